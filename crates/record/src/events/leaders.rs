//! The leaders of a run: which node led which term, and when.

use crate::events::{Header, inert_name};
use crate::record::{MessageFacts, Note, Record, Role};
use crate::text::time;
use sim_core::{Observer, ProcessId, Stamp, VirtualTime};

/// The time during which a node led a term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leadership {
    /// The leader.
    pub leader: ProcessId,
    /// The term.
    pub term: u64,
    /// The beginning.
    pub from: VirtualTime,
    /// The end; `None` if the node led until the end of the run.
    pub until: Option<VirtualTime>,
}

/// All leaders of a run, in the order in which they began to lead.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Leaders {
    /// The leaders.
    pub list: Vec<Leadership>,
    /// The positions of those that still lead. There are few.
    open: Vec<usize>,
}

/// A summary names this many leaders from the beginning of a long run, and as many from its end.
const SHOWN: usize = 6;

impl Leaders {
    fn end(&mut self, leader: ProcessId, at: VirtualTime) {
        let list = &mut self.list;
        self.open.retain(|index| {
            let is_it = list[*index].leader == leader;
            if is_it {
                list[*index].until = Some(at);
            }
            !is_it
        });
    }

    /// Returns a summary in one line: "node 2 leads term 1 from 172.000ms to 631.000ms; node 3 leads term 2
    /// from 488.000ms on".
    #[must_use]
    pub fn summary(&self, header: &Header) -> String {
        if self.list.is_empty() {
            return "no leader".to_string();
        }

        let left_out = SHOWN..self.list.len().saturating_sub(SHOWN);
        let mut parts = Vec::new();
        for (index, leadership) in self.list.iter().enumerate() {
            let Leadership { leader, term, from, until } = *leadership;
            if index == left_out.start && !left_out.is_empty() {
                parts.push(format!("… {} more …", left_out.len()));
            }
            if left_out.contains(&index) {
                continue;
            }

            let name = match header.counts_nodes() {
                true => leader.to_string(),
                false => inert_name(header.name_of(leader)),
            };
            let until = until.map_or_else(|| "on".to_string(), |until| format!("to {}", time(until.nanos())));
            parts.push(format!("node {name} leads term {term} from {} {until}", time(from.nanos())));
        }

        parts.join("; ")
    }
}

impl Observer<MessageFacts, Note> for Leaders {
    fn observe(&mut self, stamp: Stamp, record: &Record) {
        match record {
            Record::Noted { process, note: Note::Role { role, term } } => {
                let still = self.open.iter().any(|index| {
                    let leadership = self.list[*index];
                    (leadership.leader, leadership.term) == (*process, *term)
                });
                if *role == Role::Leader && still {
                    return;
                }

                self.end(*process, stamp.at);
                if *role == Role::Leader {
                    self.open.push(self.list.len());
                    self.list.push(Leadership { leader: *process, term: *term, from: stamp.at, until: None });
                }
            }
            Record::Crashed { process, .. } | Record::Panicked { process, .. } => {
                self.end(*process, stamp.at)
            }
            _ => {}
        }
    }
}
