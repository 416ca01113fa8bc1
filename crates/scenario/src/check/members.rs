//! Checks of predicates about configurations.

use super::Checker;
use crate::predicate::InConfig;
use crate::predicate::MembersAre;
use crate::target::Target;

impl Checker {
    pub(crate) fn members_are(&mut self, members: &MembersAre) {
        self.target_at("of", &members.of);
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

    pub(crate) fn log_index(&mut self, index: Option<u64>) {
        self.wrong_if(index == Some(0), || "the log begins at index 1: expected at least 1".to_owned());
    }
}
