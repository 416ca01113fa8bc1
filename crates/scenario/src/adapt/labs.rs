//! Fits a written scenario to a solution of a course, whose timeouts and compaction are unknown.

use crate::adapt::blocks::for_each_block;
use crate::{Answer, Assert, Predicate, Scenario, Step, Until, Which};
use seaworthy_node::Declaration;
use seaworthy_record::violation::Property;
use sim_core::Span;

/// How long the course's tester waits for an agreement.
const AGREEMENT_TIME_LIMIT: Span = Span::from_secs(10);

/// Makes each expectation wait as the course's tester does, and leaves out those about the size of a log.
pub(crate) fn relax(scenario: &mut Scenario, node: &Declaration) {
    if node.is_lab() {
        relax_steps(&mut scenario.steps, node);
    }
}

fn relax_steps(steps: &mut Vec<Step>, node: &Declaration) {
    for step in steps {
        // Only its log shows that a leader has accepted a command.
        if let Step::Propose(propose) = step
            && propose.expect == Answer::Accepted
            && !node.checks(Property::LogMatching)
        {
            propose.expect = Answer::Any;
        }
        if let Step::Assert(Assert { that, bind }) = step {
            *step =
                Step::Until(Until { that: that.clone(), within: AGREEMENT_TIME_LIMIT, bind: bind.clone() });
        }
        if let Step::Until(Until { that, within, .. }) = step {
            *within = AGREEMENT_TIME_LIMIT.max(*within);
            leave_out_sizes(that);
        }
        for_each_block(step, |steps| relax_steps(steps, node));
    }
}

fn leave_out_sizes(predicate: &mut Predicate) {
    match predicate {
        Predicate::All(parts) => {
            for part in parts {
                leave_out_sizes(part);
            }
        }
        Predicate::Index(index) if index.which != Which::Base => {}
        Predicate::Index(_) | Predicate::LogLength(_) | Predicate::DiskBytes(_) => {
            *predicate = Predicate::All(Vec::new())
        }
        _ => {}
    }
}
