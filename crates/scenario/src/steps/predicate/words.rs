//! Puts predicates into words, for the captions and the failures of `until`, `assert` and `always`.

use super::{
    Amount, Calls, Entries, InConfig, Index, IndexIs, MembersAre, MessageBytes, Messages, Predicate, Reads,
    SingleLeader, TermIs, Which,
};
use crate::bounds::{IndexRef, TermRef};
use crate::name::Name;
use crate::target::Target;
use core::fmt::Display;
use seaworthy_record::record::MESSAGE_KINDS;
use seaworthy_record::record::wording::{joined, named_processes};
use seaworthy_record::text::literal;
use serde::Serialize;
use sim_core::ProcessId;
use std::collections::BTreeMap;

/// The nodes that a name stands for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BoundNodes {
    /// The nodes.
    pub nodes: Vec<ProcessId>,
    /// The highest term of these nodes when the name was bound.
    pub term: u64,
}

/// What the names in a predicate stand for.
#[derive(Clone, Copy)]
pub struct PredicateWords<'a> {
    /// The nodes that steps have bound to names.
    pub names: &'a BTreeMap<Name, BoundNodes>,
    /// The number of nodes.
    pub count: u16,
    /// The node that the predicate has found: a leader, or the node that has printed a line.
    pub leader: Option<ProcessId>,
    /// Whether every node is the built-in one.
    pub is_builtin: bool,
    /// Whether a bound name is written in front of its nodes.
    pub shows_names: bool,
}

/// Returns "at least 2 and at most 4", or "3".
fn bounds<T: Display>(at_least: Option<T>, at_most: Option<T>, equals: Option<T>) -> String {
    let all = [("at least ", at_least), ("at most ", at_most), ("", equals)];
    let given = all.into_iter().filter_map(|(words, bound)| Some(format!("{words}{}", bound?)));
    given.collect::<Vec<_>>().join(" and ")
}

/// Returns the words and the value, or nothing without a value.
fn optional(words: &str, value: Option<impl Display>) -> String {
    value.map(|value| format!("{words}{value}")).unwrap_or_default()
}

/// Returns the name of a variant in scenario files, as words.
fn word(variant: &impl Serialize) -> String {
    serde_json::to_string(variant).unwrap_or_default().replace('"', "").replace('_', " ")
}

fn since(mark: Option<&Name>) -> String {
    optional(" since the mark ", mark)
}

impl PredicateWords<'_> {
    /// Returns a predicate as a clause, such as "node 2 is a leader".
    #[must_use]
    pub fn clause(self, predicate: &Predicate) -> String {
        let among = |target: &Option<Target>| self.among(target.as_ref(), "all connected nodes");
        let is = |target: &Target, what: &str| format!("{} {what}", self.subject(target, ["is", "are"]));
        let has = |target: &Target, what: &str| format!("{} {what}", self.subject(target, ["has", "have"]));
        let index = |name: &str, IndexIs { of, at_least, equals }: &IndexIs| {
            format!("the {name} index of {} is {}", self.nodes(of), bounds(*at_least, None, *equals))
        };
        let amount = |Amount { of, at_least, at_most, equals }: &Amount, what: &str| {
            format!("the number of {what} of {} is {}", self.nodes(of), bounds(*at_least, *at_most, *equals))
        };
        let all = |parts: &[&Predicate], word: &str| {
            let part = |part: &Predicate| match part {
                Predicate::All(_) | Predicate::Any(_) => format!("({})", self.without_leader().clause(part)),
                part if predicate.subject().is_some_and(|subject| core::ptr::eq(subject, part)) => {
                    self.clause(part)
                }
                part => self.without_leader().clause(part),
            };
            parts.iter().copied().map(part).collect::<Vec<_>>().join(word)
        };

        match predicate {
            Predicate::SingleLeader(asked) => self.single_leader(asked),
            Predicate::NoLeader(asked) => match &asked.among {
                Some(target) => format!("there is no leader among {}", self.nodes(target)),
                None => "no connected node leads".to_string(),
            },
            Predicate::LeaderIs(target) => match self.leader {
                Some(leader) => format!("node {leader} leads"),
                None => format!("the leader is {}", self.nodes(target)),
            },
            Predicate::Term(TermIs { of, above, equals, at_least }) => {
                let terms = [
                    above.as_ref().map(|term| format!("above {}", self.term(term))),
                    equals.as_ref().map(|term| self.term(term)),
                    at_least.map(|term| format!("at least {term}")),
                ];
                let terms: Vec<String> = terms.into_iter().flatten().collect();
                format!("the term of {} is {}", self.among(of.as_ref(), "the leader"), terms.join(" and "))
            }
            Predicate::TermsAgree(asked) => format!("{} agree on the term", among(&asked.among)),
            Predicate::Role(asked) => {
                let role = word(&asked.is).replace(' ', "-");
                let clause = self.subject(&asked.of, [&format!("is a {role}"), &format!("are {role}s")]);
                clause + &optional(" in term ", asked.term)
            }
            Predicate::Vote(asked) => match &asked.is {
                Some(candidate) => has(&asked.of, &format!("voted for {}", self.nodes(candidate))),
                None => has(&asked.of, "not voted"),
            },

            Predicate::Committed(asked) => {
                let of = asked.among.as_ref().map(|target| self.nodes(target));
                let on = match (asked.on, of) {
                    (Some(count), Some(of)) => format!("{count} of {of}"),
                    (Some(count), None) => format!("{count} of the nodes"),
                    (None, of) => of.unwrap_or_else(|| "all nodes".to_string()),
                };
                format!("{} is applied on {on}", literal(&asked.command))
            }
            Predicate::NotCommitted(asked) => {
                format!(
                    "{} is not applied on {}",
                    literal(&asked.command),
                    self.among(asked.among.as_ref(), "any node")
                )
            }
            Predicate::Entries(asked) => self.entries(asked),
            Predicate::CommittedAt(asked) => match &asked.command {
                Some(command) => format!("{} is applied at index {}", literal(command), asked.index),
                None => format!("index {} is applied", asked.index),
            },
            Predicate::CommitIndex(asked) => index("commit", asked),
            Predicate::LastIndex(asked) => index("last", asked),
            Predicate::Index(asked) => self.index(asked),
            Predicate::LogsEqual(asked) => format!("the logs of {} are equal", among(&asked.among)),
            Predicate::Synced(asked) => is(asked.among.as_ref().unwrap_or(&Target::Connected), "in sync"),
            Predicate::MachineEqual(asked) => {
                format!("the state machines of {} are equal", among(&asked.among))
            }
            Predicate::Durable(asked) => format!("the state of {} is on disk", self.nodes(&asked.of)),

            Predicate::Up(count) => format!("the number of running nodes is {count}"),
            Predicate::Count(asked) => {
                format!(
                    "the number of `{}` is {}",
                    asked.of,
                    bounds(asked.at_least, asked.at_most, asked.equals)
                )
            }
            Predicate::Messages(asked) => format!("the number of {}", self.messages(asked)),
            Predicate::MessageBytes(asked) => {
                let MessageBytes { kind, from, to, with_entries, since, at_least, at_most } = asked.clone();
                let messages = Messages { kind, from, to, with_entries, since, at_least, at_most };
                format!("the size of {} bytes", self.messages(&messages))
            }
            Predicate::Elapsed(asked) => {
                format!(
                    "{} passed{}",
                    bounds(asked.at_least, asked.at_most, None),
                    since(asked.since.as_ref())
                )
            }
            Predicate::LastEntry(asked) => {
                let index = optional(" at index ", asked.index);
                let term = optional(" in term ", asked.term);
                format!("the log of {} ends{index}{term}", self.nodes(&asked.of))
            }
            Predicate::LogLength(asked) => amount(asked, "log entries"),
            Predicate::StorageOperations(asked) => amount(asked, "storage operations"),
            Predicate::DiskBytes(asked) => {
                let file =
                    asked.file.as_ref().map_or_else(|| "disk".to_string(), |file| word(file) + " file");
                let bytes = bounds(asked.at_least, asked.at_most, None);
                format!("the {file} of {} holds {bytes} bytes", self.nodes(&asked.of))
            }
            Predicate::Halted(asked) => has(&asked.of, "stopped after a disk failure"),

            Predicate::Members(asked) => self.members(asked),
            Predicate::Joint(asked) => is(&asked.of, "in a joint configuration"),
            Predicate::InConfig(asked) => is(&asked.nodes, &self.in_config(asked)),
            Predicate::NotInConfig(asked) => is(&asked.nodes, &format!("not {}", self.in_config(asked))),

            Predicate::Value(asked) => {
                let value = asked.equals.as_deref().map_or_else(|| "absent".to_string(), literal);
                format!("{} is {value} on {}", literal(asked.key.as_str()), self.nodes(&asked.of))
            }
            Predicate::ClientsDone(asked) => is(asked.clients.as_ref().unwrap_or(&Target::Clients), "done"),
            Predicate::Calls(Calls { by, op, outcome, since: mark, at_least, at_most }) => format!(
                "the number of{} calls{}{}{} is {}",
                optional(" ", op.as_ref().map(word)),
                optional(" by ", by.as_ref().map(|by| self.nodes(by))),
                optional(" with the result ", outcome.as_ref().map(word)),
                since(mark.as_ref()),
                bounds(*at_least, *at_most, None)
            ),
            Predicate::Reads(Reads { at, kind, outcome, since: mark, at_least, at_most }) => format!(
                "the number of{}{} reads{}{} is {}",
                optional(" ", outcome.as_ref().map(word)),
                optional(" ", kind.as_ref().map(word)),
                optional(" on ", at.as_ref().map(|at| self.nodes(at))),
                since(mark.as_ref()),
                bounds(*at_least, *at_most, None)
            ),
            Predicate::LeadersElected(asked) => {
                let count = bounds(asked.at_least, asked.at_most, None);
                format!("the number of new leaders{} is {count}", since(asked.since.as_ref()))
            }
            Predicate::WithoutService(asked) => {
                let span = bounds(asked.at_least, asked.at_most, None);
                format!("the longest outage{} is {span}", since(asked.since.as_ref()))
            }
            Predicate::Printed(asked) => {
                let who = match (self.leader, &asked.nodes) {
                    (Some(node), _) => format!("node {node}"),
                    (None, Some(Target::Node(node))) => format!("node {node}"),
                    (None, Some(target)) => format!("a node of `{target}`"),
                    (None, None) => "a node".to_string(),
                };
                format!("{who} has printed {}{}", literal(&asked.text), since(asked.since.as_ref()))
            }

            Predicate::All(parts) => all(&self.asked_of_node(parts), ", and "),
            Predicate::Any(parts) => all(&Vec::from_iter(parts), ", or "),
            Predicate::Not(inner) => format!("it is false that {}", all(&[inner], "")),
            Predicate::BuiltinOnly(own) if self.is_builtin => self.without_leader().clause(&own.that),
            Predicate::BuiltinOnly(own) => format!("(left out for this node: {})", own.why),
        }
    }

    /// Returns the parts of an `all` that this node must meet, or all parts if it must meet none.
    fn asked_of_node(self, parts: &[Predicate]) -> Vec<&Predicate> {
        let is_asked = |part: &&Predicate| self.is_builtin || !matches!(part, Predicate::BuiltinOnly(_));
        let asked = Vec::from_iter(parts.iter().filter(is_asked));
        if asked.is_empty() { Vec::from_iter(parts) } else { asked }
    }

    const fn without_leader(self) -> Self {
        Self { leader: None, ..self }
    }

    /// Returns the processes of a target that names them outright.
    fn fixed(self, target: &Target) -> Option<Vec<ProcessId>> {
        match target {
            Target::Node(node) => Some(vec![ProcessId(*node)]),
            Target::Named(name) => Some(self.names.get(name)?.nodes.clone()),
            Target::List(items) => {
                Some(items.iter().map(|item| self.fixed(item)).collect::<Option<Vec<_>>>()?.concat())
            }
            _ => None,
        }
    }

    fn nodes(self, target: &Target) -> String {
        if let Some(nodes) = self.fixed(target) {
            let nodes = named_processes(&nodes, self.count);
            let is_named = self.shows_names && matches!(target, Target::Named(_));
            return if is_named { format!("`{target}` ({nodes})") } else { nodes };
        }
        match target {
            Target::List(items) => joined(&items.iter().map(|item| self.nodes(item)).collect::<Vec<_>>()),
            Target::AllBut(other) => format!("all but {}", self.nodes(other)),
            Target::All => "all nodes".to_string(),
            Target::Up => "all running nodes".to_string(),
            Target::Crashed | Target::Connected | Target::Isolated | Target::Halted => {
                format!("all {target} nodes")
            }
            Target::Role { name, ordinal: None } => format!("all nodes with the role {name}"),
            Target::Role { name, ordinal: Some(ordinal) } => format!("{name} {ordinal}"),
            Target::Follower(_) | Target::Client(_) | Target::Named(_) => target.to_string(),
            target => format!("the {target}"),
        }
    }

    fn among(self, target: Option<&Target>, otherwise: &str) -> String {
        target.map_or_else(|| otherwise.to_string(), |target| self.nodes(target))
    }

    /// Returns the nodes of a target, and the singular or the plural of a verb.
    fn subject(self, target: &Target, [one, many]: [&str; 2]) -> String {
        let is_one = self.fixed(target).map_or_else(
            || {
                matches!(
                    target,
                    Target::Leader
                        | Target::LeaderOfTerm(_)
                        | Target::Follower(_)
                        | Target::Client(_)
                        | Target::Role { ordinal: Some(_), .. }
                )
            },
            |nodes| nodes.len() <= 1,
        );
        format!("{} {}", self.nodes(target), if is_one { one } else { many })
    }

    fn term(self, term: &TermRef) -> String {
        match term {
            TermRef::Number(term) => term.to_string(),
            TermRef::Name(name) => self.term_of(name),
        }
    }

    fn term_of(self, name: &Name) -> String {
        self.names.get(name).map_or_else(|| format!("that of `{name}`"), |bound| bound.term.to_string())
    }

    fn single_leader(self, asked: &SingleLeader) -> String {
        let nodes =
            |words, target: &Option<Target>| optional(words, target.as_ref().map(|it| self.nodes(it)));
        let term = |words, name: &Option<Name>| optional(words, name.as_ref().map(|name| self.term_of(name)));
        let who = match self.leader {
            Some(leader) => format!("node {leader} leads"),
            None => format!(
                "one node{}{}{} leads",
                nodes(" of ", &asked.is),
                nodes(" among ", &asked.among),
                nodes(" other than ", &asked.not)
            ),
        };
        format!(
            "{who}{}{}",
            term(" in a term above ", &asked.term_above),
            term(" in term ", &asked.same_term_as)
        )
    }

    fn entries(self, asked: &Entries) -> String {
        let list = |commands: &[String]| joined(&commands.iter().map(|one| literal(one)).collect::<Vec<_>>());
        let [one, many] = ["entry", "entries"];
        let what = match (&asked.are, asked.count) {
            (Some(all), _) if all.is_empty() => "no command".to_string(),
            (Some(all), _) => list(all),
            (None, Some(count)) => format!("{count} {}", if count == 1 { one } else { many }),
            (None, None) => many.to_string(),
        };
        let end = optional(" ending with ", (!asked.end_with.is_empty()).then(|| list(&asked.end_with)));

        let (verb, place) = match asked.which {
            Which::Commit => ("committed ", ""),
            Which::Applied => ("applied ", ""),
            Which::Last => ("", " in the log"),
            Which::Base => ("compacted ", ""),
            Which::Snapshot => ("", " in the snapshot"),
        };
        format!("{} {verb}{what}{end}{place}", self.subject(&asked.of, ["has", "have"]))
    }

    fn index(self, asked: &Index) -> String {
        let bound = |bound: &Option<IndexRef>| {
            bound.as_ref().map(|bound| match bound {
                IndexRef::Number(index) => index.to_string(),
                IndexRef::Mark(mark) => format!("that at the mark {mark}"),
            })
        };
        let which =
            if asked.which == Which::Base { "last compacted".to_string() } else { word(&asked.which) };
        let bounds = bounds(bound(&asked.at_least), bound(&asked.at_most), bound(&asked.equals));
        format!("the {which} index of {} is {bounds}", self.nodes(&asked.of))
    }

    fn messages(self, asked: &Messages) -> String {
        format!(
            "{}messages{}{}{}{} is {}",
            asked
                .kind
                .map(|kind| format!("{} ", MESSAGE_KINDS[usize::from(kind.index())]))
                .unwrap_or_default(),
            optional(
                " ",
                asked.with_entries.map(|with| if with { "with entries" } else { "without entries" })
            ),
            optional(" from ", asked.from.as_ref().map(|from| self.nodes(from))),
            optional(" to ", asked.to.as_ref().map(|to| self.nodes(to))),
            since(asked.since.as_ref()),
            bounds(asked.at_least, asked.at_most, None)
        )
    }

    fn members(self, asked: &MembersAre) -> String {
        let parts =
            [("voters", &asked.voters), ("outgoing voters", &asked.outgoing), ("learners", &asked.learners)];
        let parts = parts
            .into_iter()
            .filter_map(|(what, target)| Some(format!("{} as {what}", self.nodes(target.as_ref()?))));
        let parts: Vec<String> = parts.chain(asked.absent.then(|| "no configuration".to_string())).collect();
        let subject = self.subject(&asked.of, ["has", "have"]);
        format!("{subject} {}{}", parts.join(", "), optional(" at index ", asked.at))
    }

    fn in_config(self, asked: &InConfig) -> String {
        let role = optional(" as ", asked.membership.as_ref().map(word));
        format!("in the configuration of {}{role}", self.among(asked.of.as_ref(), "the leader"))
    }
}
