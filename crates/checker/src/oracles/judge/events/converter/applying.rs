//! Converts what the state machines of nodes apply, and what they never see.

use super::{Converter, begins_in_the_middle};
use crate::cluster_state::Difference;
use seaworthy_record::events::What;
use seaworthy_record::events::initial_state::hash;
use seaworthy_record::inference::Evidence;
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::{MessageFacts, Note};
use sim_core::{Observer, ProcessId, VirtualTime};

impl<O: Observer<MessageFacts, Note>> Converter<O> {
    pub(super) fn apply(&mut self, at: VirtualTime, node: ProcessId, what: &What) -> Result<(), String> {
        let What::Apply { index, term, command, state, effect } = what else { return Ok(()) };
        self.skip_unseen_entries(node, index.saturating_sub(1));
        if !core::mem::replace(&mut self.trackers[node.index()].has_state, true) {
            self.check_first_apply(node, *index)?;
        }

        self.infer(at, node, Evidence::Applied { index: *index, batch_end: *index }, Some((*term, command)))?;
        let state = state.as_deref().map(hash).unwrap_or_default();
        let command = hash(command);
        self.note(at, node, Note::Apply { index: *index, term: *term, command, state, effect: *effect });
        Ok(())
    }

    /// Passes over the no-ops and configurations up to `index`, if the state machine does not see them.
    pub(super) fn skip_unseen_entries(&mut self, node: ProcessId, index: u64) {
        if self.header.differs(Difference::AppliesOnlyCommands) {
            self.judge.skip_entries_without_command(node, index);
        }
    }

    /// Refuses a gap before the first entry that a node applies: the file may lack a boot or a difference.
    fn check_first_apply(&self, node: ProcessId, index: u64) -> Result<(), String> {
        let state = self.node(node);
        let next = state.applied + 1;
        let skips_command =
            self.header.differs(Difference::AppliesOnlyCommands) && state.log.get(next).is_some();
        if index <= next || skips_command {
            return Ok(());
        }

        let name = Difference::AppliesOnlyCommands.name();
        let advice =
            format!("if the state machine sees only commands, add `{name}` to `differences` in the header");
        let mut skipped = next..index.min(state.log.last_index() + 1);
        if skipped.any(|index| self.judge.lacks_command(node, index)) {
            Err(format!("`index`: found {index}, where {next} is next: {advice}"))
        } else if self.header.records(EventKind::Append) {
            Err(begins_in_the_middle(index))
        } else {
            Err(format!("{}; {advice}, and report `append`", begins_in_the_middle(index)))
        }
    }
}
