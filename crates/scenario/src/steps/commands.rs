//! The step that proposes commands.

use crate::answer::Answer;
use crate::defaults::{is_leader, leader};
use crate::name::Name;
use crate::shorthand::shorthand;
use crate::steps::Checker;
use crate::steps::StepValue;
use crate::target::Target;
use serde::{Deserialize, Serialize};

/// The bytes of commands that one step may propose: each node keeps them in memory and on disk.
const BYTES_MAX: u64 = 64 << 20;

/// Proposes commands to nodes. Takes one command as text, which goes to the leader, or an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Propose", transform = crate::transforms::or_text))]
pub struct Propose {
    /// The nodes; each gets the command. Default: leader.
    #[serde(default = "leader", skip_serializing_if = "is_leader")]
    #[serde(alias = "nodes")]
    #[cfg_attr(test, schemars(extend("also" = "nodes")))]
    pub to: Target,
    /// The command. With `count`, `x` becomes `x1`, `x2`, … `x<count>`.
    pub command: String,
    /// How many commands to propose at once, 1 to 10000. Absent: the one command as written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1, max = 10_000)))]
    pub count: Option<u32>,
    /// Pads each command to this many bytes, at most 1048576. With 0, the command must be `""`, and is empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(max = 1_048_576)))]
    pub bytes: Option<u32>,
    /// The answer that each node must give: `accepted`, `refused`, the reason of a refusal, or `any`
    /// (default).
    #[serde(default, skip_serializing_if = "Answer::is_any")]
    pub expect: Answer,
    /// Binds the node that accepted the command to a name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bind: Option<Name>,
}

shorthand!(
    Propose,
    "a command as text, or an object with `command`",
    String,
    |command| Propose::to_leader(command),
    |full| (*full == Propose::to_leader(full.command.as_str())).then_some(&full.command)
);

impl Propose {
    /// Returns a proposal of one command to the leader.
    #[must_use]
    pub fn to_leader(command: impl Into<String>) -> Self {
        let command = command.into();
        Self { to: Target::Leader, command, count: None, bytes: None, expect: Answer::Any, bind: None }
    }

    /// Returns the text of each command, before padding.
    #[inline]
    #[must_use]
    pub fn commands(&self) -> Vec<String> {
        match self.count {
            None => vec![self.command.clone()],
            Some(count) => (1..=count).map(|number| format!("{}{number}", self.command)).collect(),
        }
    }
}

impl StepValue for Propose {
    fn check(&self, c: &mut Checker) {
        c.target_at("to", &self.to);
        if self.bytes != Some(0) {
            c.under("command", |c| c.command(&self.command));
        }
        if let Some(count) = self.count {
            c.under("count", |c| c.between(u64::from(count), 1, 10_000));
        }

        let together = u64::from(self.bytes.unwrap_or(0)) * u64::from(self.count.unwrap_or(1));
        c.under("bytes", |c| {
            c.wrong_if(together > BYTES_MAX, || {
                format!(
                    "{together} bytes of commands at once: expected at most {BYTES_MAX} (`count` times \
                     `bytes`)"
                )
            });
        });
        if let Some(bytes) = self.bytes {
            c.under("bytes", |c| {
                c.between(u64::from(bytes), 0, 1 << 20);
                let digits = self.count.map_or(0, |count| count.to_string().len());
                let length = self.command.len() + digits;
                c.wrong_if(u64::from(bytes) < length as u64, || {
                    let number = if digits > 0 { ", with its number" } else { "" };
                    format!("the command has {length} bytes already{number}: expected at least {length}")
                });
            });
        }

        if let Some(name) = &self.bind {
            c.under("bind", |c| {
                c.wrong_if(self.expect.is_refusal(), || {
                    "no node accepts a command that is refused: expected `accepted` with `bind`".to_owned()
                });
            });
            c.give_nodes(name);
        }
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.to]
    }
}
