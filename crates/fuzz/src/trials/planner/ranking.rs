//! Chooses which action to try at which injection point. The pair with the lowest rank comes first.
//!
//! Most groups take the *basic* pairs: a crash at each promise, and then a crash and an error at each site,
//! and a kill at each completion of an operation. The other groups keep a server with hundreds of sites from
//! getting nothing else.
//!
//! The rank is a sum of the weights below. Their order sets the priorities, and their exact values are
//! judgements. Each doubling of an injection point's visits also adds 1, because random faults seldom hit
//! rare points.

use super::{Planned, TrialContext, in_order};
use crate::trials::actions::Action;
use crate::trials::discovery::Discovery;
use crate::trials::points::{InjectionPoint, InjectionPoints, Kind, Sighting, VISITS_MAX};
use sim_core::order::sort_by_key;
use sim_core::{Digest, RandomStream};

/// The most trials of a group. A larger group shares more steps, but reacts later to what its trials reveal.
const GROUP_MAX: usize = 12;

/// The most trials of a group at one injection point: enough for a site's crash and its error.
const AT_ONE_POINT_MAX: usize = 2;

/// A group takes the pairs of its parent up to this much above the lowest rank. The margin spans the small
/// weights, so that groups fill up, but stays below the weights that set priorities.
const GROUP_MARGIN: u64 = 30;

/// One in this many groups leaves the basic pairs for later. A larger share would try more kinds of fault,
/// but take longer to cover every site.
const OTHERS_ONE_IN: u64 = 6;

/// The most trials of one of those groups. It is low, so that basic pairs keep most of the budget.
const OTHERS_MAX: usize = 4;

/// The largest weight, so that untried pairs come before repeated ones.
const FOR_EACH_TRY: u64 = 1_000;

/// Another fault at the same point would probably repeat the known failure. One failure therefore outweighs
/// `GROUP_MARGIN`.
const FOR_EACH_FAILURE_AT_POINT: u64 = 50;

/// The chunks of a wave know the same injection points, and would otherwise choose the same trials.
const FOR_OTHER_LANE: u64 = 500;

/// Shards divide the injection points too. The weight is lower, so the division into lanes takes precedence.
const FOR_OTHER_SHARD: u64 = 200;

/// Keeps basic pairs and other pairs in separate groups, so it exceeds `FOR_BASIC_SITE` plus `GROUP_MARGIN`.
const FOR_LATER: u64 = 100;

/// Gives the crashes at promises their own groups, ahead of even rare sites. In a mixed group, the budget of
/// the chunk could end before their turn.
const FOR_BASIC_SITE: u64 = 45;

/// Slightly prefers a discovery run as the parent, because it is cheaper to repeat.
const FOR_RANDOM_PARENT: u64 = 5;

/// Spreads the trials over the injection points.
const FOR_EACH_TRY_AT_POINT: u64 = 3;

/// The largest random addition. It breaks ties, so that the names of the injection points do not decide the
/// order.
const BY_CHANCE_MAX: u64 = 4;

// Each priority must outweigh the lower ones together.
const _: () = {
    assert!(FOR_EACH_TRY > FOR_OTHER_LANE + FOR_OTHER_SHARD + FOR_LATER + FOR_BASIC_SITE);
    assert!(FOR_OTHER_LANE > FOR_OTHER_SHARD + FOR_LATER + FOR_BASIC_SITE);
    assert!(FOR_OTHER_SHARD > FOR_LATER + FOR_BASIC_SITE);
    assert!(FOR_LATER > FOR_BASIC_SITE + GROUP_MARGIN);
    assert!(FOR_BASIC_SITE > GROUP_MARGIN);
};

/// An action rests while its known failures have taken more than one of this many parts of all faults' cost.
/// A known bug then cannot use up the budget, and the action still returns later to find other bugs.
const WASTE_PARTS: u64 = 16;

struct Pair<'a> {
    name: &'a str,
    point: &'a InjectionPoint,
    action: &'a Action,
    tries: u64,
    rank: u64,
}

impl<'a> Pair<'a> {
    fn sightings(&self) -> impl Iterator<Item = &'a Sighting> {
        let suits = |it: &&Sighting| {
            it.parent.discovery != Some(Discovery::Bootstrap) || self.action.suits_bootstrap()
        };
        self.point.sightings.iter().filter(suits)
    }

    fn is_basic(&self) -> bool {
        match (self.point.kind, self.action) {
            (Kind::Site, Action::Crash) => !self.point.has_crash,
            (Kind::Site, Action::Error) => !self.point.has_error,
            (Kind::Promise, Action::Crash) | (Kind::Completion, Action::Kill) => true,
            _ => false,
        }
    }

    /// Returns whether its harm shows only by chance: a broken promise if the right node wins the next
    /// election, and an unfinished operation after the right calls.
    const fn needs_luck(&self) -> bool {
        matches!(self.point.kind, Kind::Promise | Kind::Completion)
    }

    /// Returns how many tries do not count. A basic pair that needs luck is due again whenever the number of
    /// discovery runs that reached it doubles.
    fn free_tries(&self) -> u64 {
        if self.needs_luck() && self.is_basic() { self.point.visits.max(1).ilog2().into() } else { 0 }
    }

    fn rank(&self, context: &TrialContext<'_>, wants_basic: bool) -> u64 {
        let mut digest = Digest::new();
        digest.text(self.name);
        let hash = digest.value();

        let tries_at_point = self.point.all_tries();
        let parts = [
            (FOR_EACH_TRY, self.tries.saturating_sub(self.free_tries())),
            (FOR_EACH_FAILURE_AT_POINT, self.point.failures),
            (FOR_OTHER_LANE, (hash % context.lane.count != context.lane.index).into()),
            (FOR_OTHER_SHARD, ((hash >> 32) % context.shard.count != context.shard.index).into()),
            (FOR_LATER, (self.is_basic() != wants_basic).into()),
            (FOR_BASIC_SITE, (self.is_basic() && self.point.kind != Kind::Promise).into()),
            (FOR_RANDOM_PARENT, self.sightings().all(|it| it.parent.discovery.is_none()).into()),
            (FOR_EACH_TRY_AT_POINT, tries_at_point),
            (1, self.point.visits.clamp(1, VISITS_MAX).ilog2().into()),
        ];
        parts.into_iter().map(|(weight, count)| weight.saturating_mul(count)).fold(0, u64::saturating_add)
    }
}

/// Returns the best trials with a common parent.
pub(super) fn group(
    all: &InjectionPoints,
    context: &TrialContext<'_>,
    stream: &mut RandomStream,
) -> Vec<Planned> {
    let is_wasteful =
        |action: &Action| all.wasted.get(&action.to_string()) > Some(&(all.targeted_cost / WASTE_PARTS));
    let actions = [false, true].map(|is_at_file| {
        Vec::from_iter(Action::faults(is_at_file).iter().filter(|action| !is_wasteful(action)))
    });

    let wants_basic = !stream.one_in(OTHERS_ONE_IN);
    let mut pairs = Vec::new();
    for (name, point) in &all.all {
        let Some(sighting) = point.sightings.first() else { continue };
        for &action in &actions[usize::from(sighting.place.visit.is_some())] {
            let tries = point.tries.get(&action.to_string()).copied().unwrap_or(0);
            let pair = Pair { name, point, action, tries, rank: 0 };
            let rank = pair.rank(context, wants_basic).saturating_add(stream.between(0, BY_CHANCE_MAX));
            if pair.sightings().next().is_some() {
                pairs.push(Pair { rank, ..pair });
            }
        }
    }
    sort_by_key(&mut pairs, |pair| pair.rank);

    let chosen = with_one_parent(&pairs, if wants_basic { GROUP_MAX } else { OTHERS_MAX }, stream);
    in_order(chosen.into_iter().map(|(pair, sighting)| {
        let point = Some((pair.name.to_string(), pair.point.kind));
        (sighting, Planned { point, ..Planned::at(sighting, pair.action.clone(), pair.tries) })
    }))
}

/// Chooses a parent for the first pair, and returns up to `count` good pairs of that parent.
fn with_one_parent<'a>(
    pairs: &'a [Pair<'a>],
    count: usize,
    stream: &mut RandomStream,
) -> Vec<(&'a Pair<'a>, &'a Sighting)> {
    let Some(best) = pairs.first() else { return Vec::new() };
    let mut ways = Vec::from_iter(best.sightings());
    if best.needs_luck() && best.tries > 0 {
        ways.reverse();
    } else {
        sort_by_key(&mut ways, |sighting| (sighting.parent.discovery.is_none(), sighting.cost));
    }
    let way = if best.is_basic() && best.tries <= best.free_tries() { ways[0] } else { *stream.pick(&ways) };

    let mut chosen: Vec<(&Pair<'_>, &Sighting)> = Vec::new();
    for pair in pairs.iter().take_while(|pair| pair.rank - best.rank <= GROUP_MARGIN) {
        let at_point = chosen.iter().filter(|(other, _)| other.name == pair.name).count();
        if chosen.len() < count
            && at_point < AT_ONE_POINT_MAX
            && let Some(sighting) = pair.sightings().find(|it| it.seed == way.seed && it.parent == way.parent)
        {
            chosen.push((pair, sighting));
        }
    }
    chosen
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::servers::tests::offering_everything;
    use crate::trials::{Share, Trial};
    use seaworthy_scenario::Seed;

    /// Returns two sites in different runs, one rare and one frequent.
    fn two_sites() -> InjectionPoints {
        let site = |visits| {
            let place = "1,0,0,1,write,/log,".parse().unwrap();
            let sightings = vec![Sighting { seed: Seed(visits), parent: Trial::default(), place, cost: 0 }];
            InjectionPoint { kind: Kind::Site, visits, sightings, ..InjectionPoint::default() }
        };
        let all = [("frequent".to_string(), site(900)), ("rare".to_string(), site(1))].into();
        InjectionPoints { all, targeted_cost: 1_600, ..InjectionPoints::default() }
    }

    /// Returns how many of 60 groups try this action at this injection point.
    fn groups_with(all: &InjectionPoints, name: &str, action: &Action) -> usize {
        let node = &offering_everything();
        let whole = Share { index: 0, count: 1 };
        let draw = &|_| unreachable!("a group needs no scenario");
        let scope = &crate::Scope::default();
        let context =
            TrialContext { node, draw, scope, seed: 1, chunk: 0, known: all, lane: whole, shard: whole };

        let is_it =
            |it: &Planned| it.point.as_ref().unwrap().0 == name && it.trial.injections[0].action == *action;
        (0..60)
            .filter(|seed| group(all, &context, &mut RandomStream::new(*seed, "", 0)).iter().any(is_it))
            .count()
    }

    #[test]
    fn a_rare_site_gets_its_crash_and_its_error_first_and_then_a_frequent_one() {
        let mut all = two_sites();
        assert!(
            groups_with(&all, "rare", &Action::Crash) > 40 && groups_with(&all, "rare", &Action::Error) > 40
        );
        assert_eq!(groups_with(&all, "frequent", &Action::Crash), 0);

        all.all.get_mut("rare").unwrap().tries = [("crash".into(), 1), ("error".into(), 1)].into();
        assert!(groups_with(&all, "frequent", &Action::Crash) > 40);
    }

    #[test]
    fn a_promise_gets_its_crash_before_a_rarer_site_and_again_after_twice_as_many_discovery_runs() {
        let mut all = two_sites();
        for (visits, tries, is_due) in
            [(1, 0, true), (1, 1, false), (2, 1, true), (3, 2, false), (4, 2, true)]
        {
            let promise = all.all.get_mut("frequent").unwrap();
            promise.kind = Kind::Promise;
            promise.visits = visits;
            promise.tries = [("crash".into(), tries)].into();
            assert_eq!(groups_with(&all, "frequent", &Action::Crash) > 40, is_due);
            assert_eq!(groups_with(&all, "rare", &Action::Crash) == 0, is_due);
        }
    }

    #[test]
    fn the_completion_of_an_operation_gets_its_kill_with_the_rare_sites_and_again_later() {
        let mut all = two_sites();
        for (visits, tries, is_due) in [(1, 0, true), (1, 1, false), (2, 1, true)] {
            let completion = all.all.get_mut("rare").unwrap();
            completion.kind = Kind::Completion;
            completion.visits = visits;
            completion.tries = [("kill".into(), tries)].into();
            assert_eq!(groups_with(&all, "rare", &Action::Kill) > 40, is_due);
        }
    }

    #[test]
    fn the_search_turns_away_from_the_injection_point_and_from_the_action_of_a_known_failure() {
        let mut all = two_sites();
        all.all.get_mut("rare").unwrap().failures = 1;
        assert_eq!(groups_with(&all, "rare", &Action::Error), 0);

        all.wasted.insert("crash".into(), 101);
        assert_eq!(groups_with(&all, "frequent", &Action::Crash), 0);
        assert!(groups_with(&all, "frequent", &Action::Error) > 40);

        all.targeted_cost *= 2;
        assert!(groups_with(&all, "frequent", &Action::Crash) > 40);
    }
}
