//! Steps that propose commands.

use crate::adapter::Request;
use crate::driver::Halt;
use crate::executor::Executor;
use crate::executor::steps::Response;
use crate::observers::replies::NodeReply;
use seaworthy_outcome::IdleReason;
use seaworthy_record::record::Hash64;
use seaworthy_record::text::literal;
use seaworthy_scenario::{Answer, Propose, Step, Target};
use sim_core::ProcessId;
use sim_core::record::MarkKind;

impl Executor<'_> {
    /// Fails if an answer is expected, but no node matches the target.
    pub(super) fn require_node(
        &self,
        target: &Target,
        nodes: &[ProcessId],
        expected: Answer,
    ) -> Result<(), Halt> {
        if nodes.is_empty() && expected != Answer::Any {
            return Err(self.driver.impossible(format!("no node matches `{target}` now, so none answers")));
        }
        Ok(())
    }

    pub(super) fn propose(&mut self, step: &Step, propose: &Propose) -> Result<(), Halt> {
        let nodes = self.nodes(step, &propose.to)?;
        self.require_node(&propose.to, &nodes, propose.expect)?;
        let mut accepted = Vec::new();
        for command in propose.commands() {
            self.driver.idle().begin_round();
            let bytes = padded(&command, propose.bytes);
            let earlier = if nodes.is_empty() { None } else { self.driver.watch_proposal(&command, &bytes) };

            let mut refusal = None;
            let mut is_taken = false;
            for node in &nodes {
                let response = self.propose_to(*node, &command, &bytes, propose)?;
                refusal = refusal.or_else(|| Some((*node, response.refusal()?)));
                is_taken |= response.refusal().is_none();
                let may_be_accepted =
                    matches!(response, Response::Replied(NodeReply::Accepted) | Response::Ambiguous);
                if may_be_accepted && !accepted.contains(node) {
                    accepted.push(*node);
                }
            }

            if is_taken && let Some(earlier) = earlier {
                self.driver.idle().repeat_proposal(earlier);
            }
            if let Some((node, why)) = refusal
                && !is_taken
                && propose.expect == Answer::Any
            {
                self.driver.idle().refuse(IdleReason::Refused { node, why });
            }
        }
        self.bind_result(propose.bind.as_ref(), accepted, "no node accepted the command")
    }

    /// Proposes a command to a node, as these bytes.
    fn propose_to(
        &mut self,
        node: ProcessId,
        command: &str,
        bytes: &[u8],
        propose: &Propose,
    ) -> Result<Response, Halt> {
        if propose.bytes.is_some() {
            self.driver.memory.padded.insert(command.to_string(), Hash64::of_command(bytes));
        } else {
            self.driver.memory.padded.remove(command);
        }
        let shown = literal(command);
        self.driver.annotate(MarkKind::Action, format_args!("propose {shown} to node {node}"));
        // Only an acceptance can be bound, so it is worth waiting for.
        let binds = propose.bind.is_some() && propose.expect == Answer::Any;
        let awaited = if binds { Answer::Accepted } else { propose.expect };
        let response = self.ask_leader(node, || Request::propose_as(bytes, command), awaited)?;
        self.expect(node, format_args!("{shown}"), response, propose.expect)?;
        Ok(response)
    }
}

/// Returns the bytes of a command, padded to a length.
fn padded(command: &str, length: Option<u32>) -> Vec<u8> {
    let mut bytes = command.as_bytes().to_vec();
    if let Some(length) = length.and_then(|length| usize::try_from(length).ok()) {
        bytes.resize(length.max(bytes.len()), b'.');
    }
    bytes
}
