//! The steps of an overlap: the hold, the work that runs meanwhile, and the release.
//!
//! The first overlap of a pair makes the choices that bring both pieces closest together, because a short
//! campaign gets no further. The later ones draw them.

use super::{Held, Work};
use crate::one;
use crate::servers::steps::{await_leader, name, try_leader, with_peers};
use crate::servers::victims::one_of;
use crate::shares::Percent;
use crate::trials::script::{LONG_ABSENCE, Script};
use crate::trials::{Injection, Place, TrialError};
use seaworthy_node::ServerOffer;
use seaworthy_scenario::{
    Bind, Cut, Ends, Held as HeldDirection, HeldLinks, Hold, Links, Nodes, StallThread, Step, Target,
};
use sim_core::{InFlight, Span};

/// The name of the leader that an election deposes.
const OLD_LEADER: &str = "old_leader";

/// How long the clients work while a node misses a few writes.
pub(in crate::trials) const SHORT_ABSENCE: Percent = Percent(20);

/// How long a catch-up may take. A leader may first wait for its next heartbeat, and for a new connection.
pub(in crate::trials) const CATCH_UP_LENGTH: Percent = Percent(300);

/// Adds the step that begins a hold, and returns the one that ends it.
pub(in crate::trials) fn hold_at(
    held: Held,
    place: &Place,
    script: &mut Script<'_>,
) -> Result<Step, TrialError> {
    let node = Target::node(place.node);
    let (hold, release) = match held {
        Held::Thread => {
            let (site, nth) = place.visit.clone().ok_or(TrialError::DoesNotFit)?;
            let nth = nth.try_into().map_err(|_| TrialError::DoesNotFit)?;
            (Step::Stall(StallThread::at_site(node, site, nth)), Step::ReleaseThreads(one(place.node)))
        }
        Held::Disk => (Step::HoldWrites(one(place.node)), Step::ReleaseWrites(one(place.node))),
        Held::Link => {
            let peers = Target::all_but(node.clone());
            let (from, to) = if script.stream_of("direction").coin() { (node, peers) } else { (peers, node) };
            let links = HeldDirection::OneWay { from, to };
            (Step::Hold(Hold { links: links.clone(), capture: true }), Step::Release(HeldLinks { links }))
        }
    };
    script.add(hold);
    Ok(release)
}

/// Adds all that follows the beginning of a hold.
pub(in crate::trials) fn write(
    injection: &Injection,
    work: &Work,
    release: Step,
    script: &mut Script<'_>,
) -> Result<(), TrialError> {
    let node = injection.place.node;
    let is_first = injection.round == 0;
    script.stop_clients();
    // An election that is held has left its old leader isolated. The other work needs it for a quorum.
    if script.has_isolated_node() {
        script.add(Step::Reconnect(Nodes { nodes: Target::Isolated }));
    }
    Meanwhile { script, node, is_first }.run(work)?;

    script.add(release);
    // The node may answer from its old state before it hears of the others. But writes can repair a damage.
    if !is_first && script.stream_of("work after the release").coin() {
        script.work(Percent(20));
    }
    script.wait(Percent(50));
    script.add(Step::Heal);
    script.restart_crashed();

    if is_first || script.stream_of("last restart").coin() {
        let kills = is_first || script.stream_of("last kill").coin();
        script.wait(Percent(50));
        script.last_restart(node, kills);
    }
    Ok(())
}

/// Lets a node that stays up miss the calls of some time, and reconnects it.
pub(in crate::trials) fn catch_up(script: &mut Script<'_>, node: u16, absence: Percent) {
    script.cut_off(node);
    await_leader_without(Target::node(node), script);
    script.work(absence);
    script.wait(Percent(10));

    // Otherwise TCP may deliver what it has missed.
    script.add(Step::ResetConnections(Links { ends: with_peers(Target::node(node)) }));
    script.reconnect(node);
}

fn await_leader_without(node: Target, script: &mut Script<'_>) {
    script.add(await_leader(Target::all_but(node), None, script.server, &script.scenario));
}

/// The work that runs while a node is held.
struct Meanwhile<'s, 'a> {
    script: &'s mut Script<'a>,
    /// The node that is held.
    node: u16,
    /// Whether this is the first overlap of its pair.
    is_first: bool,
}

impl Meanwhile<'_, '_> {
    fn run(&mut self, work: &Work) -> Result<(), TrialError> {
        let needs_minority = !matches!(work, Work::Writes | Work::Restart | Work::Operation(_));
        if needs_minority && !self.script.victims.has_minority() {
            return Err(TrialError::DoesNotFit);
        }

        match work {
            Work::Writes => self.script.work(Percent(100)),
            Work::Election => self.election()?,
            Work::ShortCatchUp => self.catch_up(SHORT_ABSENCE),
            Work::LongCatchUp => self.catch_up(LONG_ABSENCE),
            Work::Restart => self.restart()?,
            Work::Membership => self.membership()?,
            Work::Operation(name) => self.operation(name)?,
        }
        Ok(())
    }

    /// Cuts the leader off, or any other voter if the client cannot name it. The next leader may get writes.
    fn election(&mut self) -> Result<(), TrialError> {
        let voters = self.script.victims.voters.clone();
        let old = || Target::Named(name(OLD_LEADER));
        let held = Target::node(self.node);

        // If no other node says that it leads, the held one probably does.
        let guess = if self.script.server.names_leader() { self.node } else { self.peer(voters)? };
        self.script.add(Step::Bind(Bind { name: name(OLD_LEADER), to: Target::node(guess) }));
        if self.script.server.names_leader() {
            let within = self.script.span(Percent(30));
            self.script.add(try_leader(Target::all_but(held.clone()), Some(name(OLD_LEADER)), within));
        }

        // With this head start, the held node is the first candidate. It then changes its role most often.
        let (shortest_timeout, longest_timeout) = self.script.scenario.raft.election_timeout;
        if self.is_first || self.script.stream_of("head start").coin() {
            self.script.add(Step::Cut(Cut { ends: Ends::Between(old(), held), in_flight: InFlight::Drop }));
            let spread = Span::from_nanos(longest_timeout.nanos().saturating_sub(shortest_timeout.nanos()));
            self.script.sleep(spread.max(self.script.span(Percent(10))));
        }
        self.script.add(Step::Cut(Cut { ends: with_peers(old()), in_flight: InFlight::Drop }));

        // The election may need the held node. A long wait would then make that node a candidate at its
        // release, before it could go on with its work.
        if !self.is_first && self.script.stream_of("long election").one_in(3) {
            await_leader_without(old(), self.script);
        } else if self.script.server.names_leader() {
            self.script.add(try_leader(Target::all_but(old()), None, longest_timeout));
        } else {
            self.script.sleep(longest_timeout);
        }
        if self.script.stream_of("work after the election").coin() {
            self.script.work(Percent(20));
        }
        Ok(())
    }

    fn catch_up(&mut self, absence: Percent) {
        let voters = self.script.victims.voters.clone();
        let node = self.rather_held(&voters);
        catch_up(self.script, node, absence);
        // A watch that breaks in each catch-up would end the trial before the release could show anything.
        if self.is_first || self.script.stream_of("reset of clients").coin() {
            let ends = Ends::Between(Target::node(node), Target::Clients);
            self.script.add(Step::ResetConnections(Links { ends }));
        }
        self.script.wait(CATCH_UP_LENGTH);
    }

    /// Restarts a peer. A restart of the held node would only end the hold.
    fn restart(&mut self) -> Result<(), TrialError> {
        let peer = self.peer(self.script.victims.all.clone())?;
        if self.script.stream_of("kill of the peer").coin() {
            self.script.kill(peer);
        } else {
            self.script.crash(peer);
        }
        self.script.restart_crashed();
        self.script.wait(Percent(200));
        Ok(())
    }

    /// Replaces a peer. If the parent has begun to replace a member, it goes on with that one, because few
    /// servers can lose two.
    fn membership(&mut self) -> Result<(), TrialError> {
        let voters = self.script.victims.voters.clone();
        let last_change = self.script.scenario.steps.iter().rev().find_map(|step| match step {
            Step::Administer(it) if ServerOffer::MEMBERSHIP.contains(&it.operation.as_str()) => {
                let member = voters.iter().find(|node| it.node == Target::node(**node))?;
                Some((*member, it.operation.as_str() == ServerOffer::REMOVE))
            }
            _ => None,
        });
        let (member, is_removed) = match last_change {
            Some(change) => change,
            None => (self.peer(voters)?, false),
        };

        for change in ServerOffer::MEMBERSHIP.into_iter().skip(is_removed.into()) {
            if self.script.server.administers(change) {
                // A server may refuse the change until its cluster has been stable for a while.
                self.script.await_election();
                self.script.administer(change, member);
            }
        }
        self.script.wait(Percent(100));
        Ok(())
    }

    fn operation(&mut self, name: &str) -> Result<(), TrialError> {
        let able = self.script.victims.of_operation(name);
        if able.is_empty() {
            return Err(TrialError::DoesNotFit);
        }
        let node = self.rather_held(&able);
        self.script.administer_and_wait(name, node);
        // An operation may go on after its answer.
        self.script.wait(Percent(50));
        Ok(())
    }

    /// Draws one of these nodes, and prefers the held one: two pieces share most on one node.
    fn rather_held(&self, nodes: &[u16]) -> u16 {
        let takes_held =
            nodes.contains(&self.node) && (self.is_first || self.script.stream_of("held node").coin());
        if takes_held { self.node } else { one_of(nodes, &mut self.script.stream_of("any node")) }
    }

    /// Draws one of these nodes that is not held.
    fn peer(&self, mut nodes: Vec<u16>) -> Result<u16, TrialError> {
        nodes.retain(|node| *node != self.node);
        if nodes.is_empty() {
            Err(TrialError::DoesNotFit)
        } else {
            Ok(one_of(&nodes, &mut self.script.stream_of("peer")))
        }
    }
}
