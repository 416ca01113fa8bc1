//! Predicates about leaders, terms, roles and votes.

use super::{Evaluation, Evaluator, no};
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_scenario::{Name, PredicateError, RoleIs, SingleLeader, Target, TermIs, TermRef, VoteIs};
use sim_core::ProcessId;

impl Evaluator<'_> {
    pub(super) fn no_leader(&self, among: Option<&Target>, explain: bool) -> Evaluation {
        let Some(node) = self.among(among)?.into_iter().find(|node| self.leads(*node)) else {
            return Ok(None);
        };
        match self.kinds.cluster.term(self.sim, node) {
            Some(term) => no!(explain, "node {node} leads term {term}"),
            None => no!(explain, "node {node} leads"),
        }
    }

    pub(super) fn leader_is(&self, target: &Target, explain: bool) -> Evaluation {
        let asked = SingleLeader { is: Some(target.clone()), ..SingleLeader::default() };
        self.single_leader(&asked, explain)
    }

    pub(super) fn terms_agree(&self, among: Option<&Target>, explain: bool) -> Evaluation {
        let nodes = self.nonempty(among.unwrap_or(&Target::Connected))?;
        let term = |node| self.node(node).term;
        let how = |one, other| {
            format!("node {one} is in term {} and node {other} in term {}", term(one), term(other))
        };
        self.all_equal(&nodes, explain, "term", term, how)
    }

    /// Returns whether a node believes that it leads.
    #[must_use]
    pub fn leads(&self, node: ProcessId) -> bool {
        self.kinds.cluster.leads(self.sim, node)
    }

    pub(crate) fn remembered_term(&self, name: &Name) -> Result<u64, PredicateError> {
        let bound = self.memory.names.get(name).map(|bound| bound.term);
        let term = bound.or_else(|| self.memory.marks.get(name).map(|mark| mark.term));
        term.ok_or_else(|| PredicateError::UnboundName(name.clone()))
    }

    pub(super) fn single_leader(&self, asked: &SingleLeader, explain: bool) -> Evaluation {
        let mut among = self.among(asked.among.as_ref())?;
        self.kinds.cluster.drop_replaced_leaders(self.sim, &mut among);

        let mut leader: Option<ProcessId> = None;
        for (index, node) in among.iter().copied().enumerate().filter(|(_, node)| self.leads(*node)) {
            let term = self.node(node).term;
            let same = |rival: &&ProcessId| self.leads(**rival) && self.node(**rival).term == term;
            if let Some(rival) = among[..index].iter().find(same) {
                no!(explain, "nodes {rival} and {node} both lead term {term}");
            }
            if leader.is_none_or(|leader| self.node(leader).term < term) {
                leader = Some(node);
            }
        }

        let Some(leader) = leader else { no!(explain, "none of these nodes leads") };
        let term = self.node(leader).term;
        if let Some(not) = &asked.not
            && self.nodes_of(not)?.contains(&leader)
        {
            no!(explain, "node {leader} leads, but must not be `{not}`";
                worded(format!("node {leader} leads")));
        }
        if let Some(is) = &asked.is
            && !self.nodes_of(is)?.contains(&leader)
        {
            no!(explain, "node {leader} leads, expected `{is}`");
        }

        if let Some(name) = &asked.term_above {
            let above = self.remembered_term(name)?;
            if term <= above {
                no!(explain, "node {leader} leads term {term}, expected a term above {above} (`{name}`)");
            }
        }
        if let Some(name) = &asked.same_term_as {
            let same = self.remembered_term(name)?;
            if term != same {
                no!(explain,
                    "node {leader} leads term {term}, expected {same} (`{name}`)"; too_high(term > same));
            }
        }

        Ok(Some(leader))
    }

    pub(super) fn term(&self, asked: &TermIs, explain: bool) -> Evaluation {
        let nodes = match &asked.of {
            Some(target) => self.nonempty(target)?,
            None => match self.leader() {
                Some(leader) => vec![leader],
                None => no!(explain, "no node leads"),
            },
        };

        let number = |reference: &TermRef| match reference {
            TermRef::Number(term) => Ok(*term),
            TermRef::Name(name) => self.remembered_term(name),
        };

        for node in nodes {
            let term = self.node(node).term;
            if let Some(above) = asked.above.as_ref().map(number).transpose()?
                && term <= above
            {
                no!(explain, "node {node} is in term {term}, expected a term above {above}");
            }
            if let Some(equals) = asked.equals.as_ref().map(number).transpose()?
                && term != equals
            {
                no!(explain, "node {node} is in term {term}, expected {equals}"; too_high(term > equals));
            }
            if let Some(least) = asked.at_least.filter(|least| term < *least) {
                no!(explain, "node {node} is in term {term}, expected at least {least}");
            }
        }
        Ok(None)
    }

    pub(super) fn role(&self, asked: &RoleIs, explain: bool) -> Evaluation {
        for node in &self.nonempty(&asked.of)? {
            let NodeState { up, role, term, .. } = self.node(*node);
            if !up {
                no!(explain, "node {node} is down");
            }
            if *role != asked.is || asked.term.is_some_and(|wanted| wanted != *term) {
                no!(explain, "node {node} is {} in term {term}", role.name();
                    worded(format!("node {node} is a {} in term {term}", role.name().replace('_', "-"))));
            }
        }
        Ok(None)
    }

    pub(super) fn vote(&self, asked: &VoteIs, explain: bool) -> Evaluation {
        let wanted = match &asked.is {
            Some(target) => self.nodes_of(target)?,
            None => Vec::new(),
        };
        for node in self.nonempty(&asked.of)? {
            let vote = self.node(node).vote;
            if vote.as_slice() != wanted {
                let has = vote.map_or_else(|| "no node".to_string(), |vote| format!("node {vote}"));
                no!(explain, "node {node} has voted for {has}");
            }
        }
        Ok(None)
    }
}
