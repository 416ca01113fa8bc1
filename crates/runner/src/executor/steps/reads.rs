//! Steps that read without a log entry.

use crate::adapter::{Reading, Request};
use crate::driver::Halt;
use crate::driver::predicates::read_kind;
use crate::executor::Executor;
use crate::observers::Cluster;
use crate::observers::requests::ReadResult;
use seaworthy_outcome::IdleReason;
use seaworthy_record::record::StepRefusal;
use seaworthy_record::violation::Facts;
use seaworthy_scenario::{Read, ReadAnswer, Step};
use sim_core::record::MarkKind;
use sim_core::{ProcessId, Span};

impl Executor<'_> {
    pub(super) fn read(&mut self, step: &Step, read: &Read) -> Result<(), Halt> {
        let kind = read_kind(read.kind);
        let nodes = self.nodes(step, &read.at)?;
        if nodes.is_empty() && read.expect != ReadAnswer::Any {
            let reason = format!("no node matches `{}` now, so none answers", read.at);
            return Err(self.driver.impossible(reason));
        }
        self.driver
            .annotate(MarkKind::Action, format_args!("{} read on {}", kind.name(), self.listed(&nodes)));

        let key = read.key.as_ref().and_then(|key| self.driver.memory.keys.get(key).copied());
        self.driver.sim.observer_mut().requests.track_reads(true);
        for node in &nodes {
            self.driver.request(*node, Request::Read(Reading { key, kind }));
        }
        self.driver.sim.observer_mut().requests.track_reads(false);

        // A paused node has not processed the request, and will not answer in time.
        let waits = nodes.iter().any(|node| self.driver.sim.is_paused(*node));
        let is_over =
            |sim: &Cluster<'_>| sim.observer().requests.tracked_reads().iter().all(|read| read.end.is_some());
        if waits || !is_over(&self.driver.sim) {
            self.driver.run_to(self.driver.sim.now().after(read.within), |sim| !waits && is_over(sim))?;
        }

        let mut served = Vec::new();
        for node in nodes {
            if self.read_result(node, read)? {
                served.push(node);
            }
        }
        self.bind_result(read.bind.as_ref(), served, "no node served the read")
    }

    /// Checks the result of a read. Returns whether the node served it.
    fn read_result(&mut self, node: ProcessId, read: &Read) -> Result<bool, Halt> {
        let followed = self.driver.sim.observer().requests.tracked_reads();
        let end = followed.iter().find(|followed| followed.node == node).and_then(|followed| followed.end);
        let (came, index) = match end {
            Some(ReadResult::Served(index)) => (ReadAnswer::Served, Some(index)),
            Some(ReadResult::Refused) => (ReadAnswer::Refused, None),
            None => (ReadAnswer::Unanswered, None),
        };
        let refusal = match came {
            ReadAnswer::Refused => Some(StepRefusal::CannotRead),
            ReadAnswer::Unanswered if !self.driver.sim.is_up(node) => Some(StepRefusal::Down),
            // Without time to wait, the step only asks.
            ReadAnswer::Unanswered if read.expect == ReadAnswer::Any && read.within > Span::ZERO => {
                Some(StepRefusal::Unanswered)
            }
            _ => None,
        };
        self.driver.result.add_request(node, refusal);
        if read.expect == came {
            self.driver.idle().meet_expectation();
        }
        if read.expect == ReadAnswer::Unanswered && refusal == Some(StepRefusal::Down) {
            self.driver.idle().miss(IdleReason::Refused { node, why: StepRefusal::Down });
        }
        if read.at_least_index.is_some() && index.is_none() {
            self.driver.idle().miss(IdleReason::UncheckedIndex(node));
        }

        let words = super::Lazy(|| match end {
            Some(ReadResult::Served(index)) => format!("served at index {index}"),
            Some(ReadResult::Refused) => "refused".to_string(),
            None => format!("not answered within {}", read.within),
        });
        let what = match index {
            Some(_) => self.driver.evaluator().value_read(node, read.key.as_ref()),
            None => None,
        };
        // A step that neither waits nor expects anything has no result to show yet.
        if end.is_some() || read.within > Span::ZERO || read.expect != ReadAnswer::Any {
            self.driver.annotate(
                MarkKind::Action,
                format_args!("read on node {node}: {words}{}", what.unwrap_or_default()),
            );
        }

        let failed = |at_least| {
            Err(self
                .driver
                .failed(Some(node), Facts::UnexpectedReadResult { result: words.to_string(), at_least }))
        };
        if read.expect != ReadAnswer::Any && read.expect != came {
            return failed(None);
        }
        if let Some(least) = read.at_least_index
            && let Some(index) = index
            && index < least
        {
            return failed(Some(least));
        }
        Ok(index.is_some())
    }
}
