//! Writes out the stalls of threads that a run has drawn, as one step each.

use super::{TimedStep, since_begin};
use seaworthy_record::record::{Frame, Stall, StallKind};
use seaworthy_scenario::{Frames, StallThread, Step, Target};
use sim_core::{Span, Stamp};

/// A stall that has happened.
#[derive(Clone, Debug)]
pub(crate) struct RecordedStall {
    pub(crate) stamp: Stamp,
    pub(crate) node: u16,
    pub(crate) stall: Stall,
}

impl RecordedStall {
    /// Returns the step that asks for the stall, if it comes just before the stall's instant.
    pub(crate) fn step(&self) -> StallThread {
        let Stall { site, nth, span, kind } = &self.stall;
        StallThread {
            nodes: Target::Node(self.node),
            before: (!site.is_after).then(|| site.call.clone()),
            after: site.is_after.then(|| site.call.clone()),
            at: Frames(site.frames.iter().map(Frame::to_string).collect()),
            site: None,
            nth: *nth,
            span: *span,
            kill: *kind == StallKind::Kill,
        }
    }
}

/// Replaces the steps that ask for stalls by one step for each stall up to `last`, so that the run stays the
/// same. Stalls that are in progress at `ending` end there.
pub(super) fn write_out(
    events: &mut Vec<TimedStep>,
    stalls: &[RecordedStall],
    last: u64,
    ending: Option<Stamp>,
) {
    events.retain(|event| !matches!(event.step, Step::Stall(_) | Step::StallRandomly(_)));

    for one in stalls.iter().filter(|one| one.stamp.number <= last) {
        let left = ending.map(|ending| ending.at.since(one.stamp.at).max(Span::from_nanos(1)));
        let step = Step::Stall(match left.filter(|left| *left < one.stall.span) {
            Some(span) => StallThread { span, kill: false, ..one.step() },
            None => one.step(),
        });

        // `nth` counts the visits of one instant, so the step comes after all that is earlier.
        let now = since_begin(one.stamp.at);
        let at = Span::from_nanos(now.nanos().saturating_sub(1));
        events.insert(events.partition_point(|event| event.at < now), TimedStep { at, step });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_record::record::Site;
    use seaworthy_scenario::document;
    use sim_core::VirtualTime;

    #[test]
    fn a_recorded_stall_becomes_a_step_before_all_of_its_instant() {
        let stamp = |number: u64, at: u64| Stamp { number, at: VirtualTime::from_nanos(at) };
        let stalled = |number: u64, at: u64| {
            let frames = vec![Frame { function: "run".into(), file: "a.go".into(), line: 7 }];
            let site = Site { call: "Lock".into(), is_after: at > 0, frames };
            RecordedStall {
                stamp: stamp(number, at),
                node: 2,
                stall: Stall { site, nth: 3, span: Span::from_nanos(50), kind: StallKind::Plain },
            }
        };
        let event =
            |at: u64, step: &str| TimedStep { at: Span::from_nanos(at), step: document(step).unwrap() };
        let stall = |at: u64, side: &str, span: &str| {
            let fields =
                format!(r#""nodes": 2, "{side}": "Lock", "at": "a.go:7", "nth": 3, "for": "{span}""#);
            event(at, &format!(r#"{{ "stall": {{ {fields} }} }}"#))
        };
        let campaign = event(0, r#"{ "campaign": 2 }"#);
        let heal = |at| event(at, r#""heal""#);
        let random = event(0, r#"{ "stall_randomly": { "nodes": 2, "sites": "5%" } }"#);
        let mut events = vec![random, campaign.clone(), heal(99), heal(100)];
        write_out(&mut events, &[stalled(1, 0), stalled(5, 100), stalled(9, 100)], 8, Some(stamp(7, 120)));
        assert_eq!(
            events,
            [stall(0, "before", "50ns"), campaign, heal(99), stall(99, "after", "20ns"), heal(100)]
        );
    }
}
