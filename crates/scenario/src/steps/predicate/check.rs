//! Checks of predicates: that what they name exists, and that they can hold.

use crate::bounds::{Count, IndexRef, TermRef};
use crate::name::Name;
use crate::steps::checker::Checker;
use crate::steps::predicate::{
    Amount, Calls, CountOf, DiskBytes, Elapsed, Entries, InConfig, Index, IndexIs, LastEntry, MembersAre,
    MessageBytes, Messages, Predicate, Printed, Reads, SingleLeader, TermIs, ValueIs, WithoutService,
};
use crate::target::Target;
use core::fmt::Display;
use seaworthy_record::record::{MESSAGE_KINDS, Role};
use sim_core::Span;

impl Checker {
    pub(crate) fn predicate(&mut self, predicate: &Predicate) {
        let name = predicate.name();
        self.under(name, |c| c.inner_predicate(predicate));
    }

    fn inner_predicate(&mut self, predicate: &Predicate) {
        match predicate {
            Predicate::SingleLeader(single) => self.single_leader(single),
            Predicate::NoLeader(among)
            | Predicate::TermsAgree(among)
            | Predicate::LogsEqual(among)
            | Predicate::Synced(among)
            | Predicate::MachineEqual(among) => {
                self.some_target("nodes", among.among.as_ref());
            }
            Predicate::LeaderIs(target) => self.target(target),
            Predicate::Term(term) => self.term(term),
            Predicate::Role(role) => {
                self.target_at("nodes", &role.of);
                self.under("term", |c| {
                    c.wrong_if(role.term == Some(0) && role.is != Role::Follower, || {
                        "there is no leader or candidate in term 0: expected a term from 1".to_owned()
                    })
                });
            }
            Predicate::Vote(vote) => {
                self.target_at("nodes", &vote.of);
                self.some_target("is", vote.is.as_ref());
            }

            Predicate::Committed(committed) => {
                self.under("command", |c| c.command(&committed.command));
                self.some_target("nodes", committed.among.as_ref());
                if let Some(on) = &committed.on {
                    self.under("on", |c| c.node_count(on));
                }
            }
            Predicate::NotCommitted(not) => {
                self.under("command", |c| c.command(&not.command));
                self.some_target("nodes", not.among.as_ref());
            }
            Predicate::Entries(entries) => self.entries(entries),
            Predicate::CommittedAt(at) => {
                if let Some(command) = &at.command {
                    self.under("command", |c| c.command(command));
                }
                self.under("index", |c| c.log_index(Some(at.index)));
            }
            Predicate::CommitIndex(index) | Predicate::LastIndex(index) => self.index(index),
            Predicate::Durable(of) | Predicate::Halted(of) | Predicate::Joint(of) => {
                self.target_at("nodes", &of.of)
            }

            Predicate::Up(count) => self.node_count(count),
            Predicate::Count(count) => {
                self.target_at("nodes", &count.of);
                let CountOf { at_least, at_most, equals, .. } = *count;
                self.node_count(&Count { at_least, at_most, equals });
            }
            Predicate::Messages(Messages { kind, from, to, with_entries, since, at_least, at_most })
            | Predicate::MessageBytes(MessageBytes {
                kind,
                from,
                to,
                with_entries,
                since,
                at_least,
                at_most,
            }) => {
                self.some_link_target("from", from.as_ref());
                self.some_link_target("to", to.as_ref());
                let is_other =
                    kind.is_some_and(|kind| MESSAGE_KINDS[usize::from(kind.index())] != "AppendEntries");
                self.under("with_entries", |c| {
                    c.wrong_if(is_other && with_entries.is_some(), || {
                        "only AppendEntries carries entries: expected that `kind`, or none".to_owned()
                    });
                });
                self.since(since.as_ref());
                self.bounds(*at_least, *at_most, None);
            }
            Predicate::Elapsed(Elapsed { since, at_least, at_most }) => {
                self.duration(since.as_ref(), *at_least, *at_most)
            }
            Predicate::WithoutService(WithoutService { since, at_least, at_most }) => {
                self.any_clients();
                self.duration(since.as_ref(), *at_least, *at_most);
            }
            Predicate::LeadersElected(elected) => {
                self.since(elected.since.as_ref());
                self.bounds(elected.at_least, elected.at_most, None);
            }

            Predicate::Index(index) => self.one_index(index),
            Predicate::LastEntry(entry) => self.last_entry(entry),
            Predicate::LogLength(amount) | Predicate::StorageOperations(amount) => {
                let Amount { of, at_least, at_most, equals } = amount;
                self.target_at("nodes", of);
                self.bounds(*at_least, *at_most, *equals);
            }
            Predicate::DiskBytes(bytes) => {
                let DiskBytes { of, at_least, at_most, .. } = bytes;
                self.target_at("nodes", of);
                self.bounds(*at_least, *at_most, None);
            }

            Predicate::Members(members) => self.members_are(members),
            Predicate::InConfig(config) | Predicate::NotInConfig(config) => self.in_config(config),
            Predicate::Value(value) => self.value_is(value),
            Predicate::ClientsDone(done) => self.awaited_clients(done.clients.as_ref()),
            Predicate::Printed(printed) => self.printed(printed),
            Predicate::Calls(calls) => self.calls(calls),
            Predicate::Reads(reads) => {
                let Reads { at, since, at_least, at_most, .. } = reads;
                self.some_target("nodes", at.as_ref());
                self.since(since.as_ref());
                self.bounds(*at_least, *at_most, None);
            }

            Predicate::All(predicates) | Predicate::Any(predicates) => {
                self.wrong_if(predicates.is_empty(), || {
                    "an empty list: expected at least one predicate".to_owned()
                });
                self.each(predicates, Self::predicate);
            }
            Predicate::Not(inner) => self.predicate(inner),
            Predicate::BuiltinOnly(own) => {
                self.under("that", |c| c.predicate(&own.that));
                self.under("why", |c| c.reason(&own.why));
            }
        }
    }

    fn single_leader(&mut self, single: &SingleLeader) {
        for (key, target) in [("not", &single.not), ("is", &single.is), ("nodes", &single.among)] {
            self.some_target(key, target.as_ref());
        }
        for (key, name) in [("term_above", &single.term_above), ("same_term_as", &single.same_term_as)] {
            if let Some(name) = name {
                self.under(key, |c| c.remembers_term(name));
            }
        }
        let both = single.term_above.is_some() && single.term_above == single.same_term_as;
        self.wrong_if(both, || {
            "a term cannot be equal and above: expected `term_above` or `same_term_as`".to_owned()
        });
        let both = single.is.is_some() && single.is == single.not;
        self.wrong_if(both, || {
            "a leader cannot be and not be one of these: expected `is` or `not`".to_owned()
        });
    }

    fn term(&mut self, term: &TermIs) {
        self.some_target("nodes", term.of.as_ref());
        for (key, bound) in [("above", &term.above), ("equals", &term.equals)] {
            if let Some(TermRef::Name(name)) = bound {
                self.under(key, |c| c.remembers_term(name));
            }
        }
        let given = [term.above.is_some(), term.equals.is_some(), term.at_least.is_some()];
        self.wrong_if(!given.contains(&true), || {
            "nothing to check: expected `above`, `equals` or `at_least`".to_owned()
        });
        self.wrong_if(term.equals.is_some() && given != [false, true, false], || {
            "`equals` needs no other bound: expected it alone, or `above` and `at_least`".to_owned()
        });
    }

    fn index(&mut self, index: &IndexIs) {
        self.target_at("nodes", &index.of);
        self.bounds(index.at_least, None, index.equals);
    }

    fn one_index(&mut self, index: &Index) {
        self.target_at("nodes", &index.of);
        let bounds = [("at_least", &index.at_least), ("at_most", &index.at_most), ("equals", &index.equals)];
        for (key, bound) in bounds {
            if let Some(IndexRef::Mark(mark)) = bound {
                self.under(key, |c| c.mark(mark));
            }
        }
        // The value of a mark is known only when it is set, so no bound excludes it.
        let number = |bound: &Option<IndexRef>, unknown: u64| match bound {
            Some(IndexRef::Number(number)) => Some(*number),
            Some(IndexRef::Mark(_)) => Some(unknown),
            None => None,
        };
        self.bounds(number(&index.at_least, 0), number(&index.at_most, u64::MAX), number(&index.equals, 0));
    }

    fn entries(&mut self, Entries { of, are, end_with, count, .. }: &Entries) {
        self.target_at("nodes", of);
        for (key, commands) in [("are", are.as_deref().unwrap_or_default()), ("end_with", end_with)] {
            self.under(key, |c| c.each(commands, |c, command| c.command(command)));
        }
        let is_partial = !end_with.is_empty() || count.is_some();
        self.wrong_if(are.is_none() && !is_partial, || {
            "nothing to check: expected `are`, `end_with` or `count`".to_owned()
        });
        self.wrong_if(are.is_some() && is_partial, || {
            "`are` names all entries: expected it alone, or `end_with` and `count`".to_owned()
        });
        self.under("count", |c| {
            c.wrong_if(count.is_some_and(|count| count < end_with.len() as u64), || {
                format!("`end_with` names more entries: expected at least {}", end_with.len())
            });
        });
    }

    fn last_entry(&mut self, entry: &LastEntry) {
        self.target_at("nodes", &entry.of);
        self.wrong_if(entry.index.is_none() && entry.term.is_none(), || {
            "nothing to check: expected `index` or `term`".to_owned()
        });
        let empty = entry.index.map(|index| index == 0);
        let no_term = entry.term.map(|term| term == 0);
        self.wrong_if(empty.zip(no_term).is_some_and(|(empty, no_term)| empty != no_term), || {
            "only an empty log ends at index 0 and term 0: expected both or neither to be 0".to_owned()
        });
    }

    fn value_is(&mut self, value: &ValueIs) {
        self.target_at("nodes", &value.of);
        if let Some(text) = &value.equals {
            self.under("equals", |c| c.value(text));
        }
        self.wrong_if(value.equals.is_none() && !value.absent, || {
            "nothing to check: expected `equals` or `\"absent\": true`".to_owned()
        });
        self.wrong_if(value.equals.is_some() && value.absent, || {
            "an absent key has no value: expected `equals` or `absent`".to_owned()
        });
    }

    fn printed(&mut self, Printed { text, nodes, since }: &Printed) {
        self.under("text", |c| {
            c.pattern(text);
            c.wrong_if(text.is_empty(), || "an empty text: expected a part of a line".to_owned());
            c.wrong_if(text.contains('\n'), || "more than one line: expected a single line".to_owned());
        });
        self.some_target("nodes", nodes.as_ref());
        self.since(since.as_ref());
    }

    fn calls(&mut self, calls: &Calls) {
        match &calls.by {
            Some(target) => self.under("by", |c| c.client_target(target)),
            None => self.any_clients(),
        }
        self.since(calls.since.as_ref());
        self.bounds(calls.at_least, calls.at_most, None);
    }

    fn duration(&mut self, since: Option<&Name>, at_least: Option<Span>, at_most: Option<Span>) {
        self.since(since);
        self.bounds(at_least, at_most, None);
        for (key, span) in [("at_least", at_least), ("at_most", at_most)] {
            self.under(key, |c| c.longest(span.unwrap_or_default()));
        }
    }

    fn since(&mut self, mark: Option<&Name>) {
        if let Some(mark) = mark {
            self.under("since", |c| c.mark(mark));
        }
    }

    /// Checks a number of nodes of the cluster.
    fn node_count(&mut self, count: &Count) {
        let nodes = u64::from(self.nodes);
        self.bounds(count.at_least, count.at_most, count.equals);
        for (key, bound) in [("at_least", count.at_least), ("equals", count.equals)] {
            let too_many = bound.is_some_and(|bound| bound > nodes);
            self.under(key, |c| {
                c.wrong_if(too_many, || {
                    format!(
                        "{} nodes are too many: the cluster has {nodes}, so expected at most {nodes}",
                        bound.unwrap_or(0)
                    )
                });
            });
        }
    }

    /// Checks that bounds exist and do not exclude each other.
    fn bounds<T: Ord + Display>(&mut self, at_least: Option<T>, at_most: Option<T>, equals: Option<T>) {
        let none = at_least.is_none() && at_most.is_none() && equals.is_none();
        self.wrong_if(none, || "nothing to check: expected a bound, such as `at_least`".to_owned());
        let both = equals.is_some() && (at_least.is_some() || at_most.is_some());
        self.wrong_if(both, || "an exact number needs no bounds: expected `equals`, or bounds".to_owned());
        if let Some((least, most)) = at_least.zip(at_most) {
            self.wrong_if(least > most, || {
                format!("no number is at least {least} and at most {most}: expected bounds in order")
            });
        }
    }

    pub(crate) fn members_are(&mut self, members: &MembersAre) {
        self.target_at("nodes", &members.of);
        let lists =
            [("voters", &members.voters), ("outgoing", &members.outgoing), ("learners", &members.learners)];
        for (key, list) in lists {
            if let Some(list) = list {
                self.under(key, |c| c.target_or_empty(list));
            }
        }

        let asked = lists.iter().any(|(_, list)| list.is_some());
        self.wrong_if(!asked && !members.absent, || {
            "nothing to check: expected `voters`, `outgoing`, `learners` or `absent`".to_owned()
        });
        self.wrong_if(asked && members.absent, || {
            "an absent configuration has no members: expected `absent` alone, or members".to_owned()
        });
        self.wrong_if(members.absent && members.at.is_none(), || {
            "a node always has a configuration in effect: expected `at` with `absent`".to_owned()
        });

        self.under("at", |c| c.log_index(members.at));
        let no_voters = matches!(&members.voters, Some(Target::List(items)) if items.is_empty());
        self.under("voters", |c| {
            c.wrong_if(no_voters, || "a configuration without voters: expected at least one".to_owned());
        });
    }

    pub(crate) fn in_config(&mut self, config: &InConfig) {
        self.target_at("nodes", &config.nodes);
        self.some_target("of", config.of.as_ref());
    }
}
