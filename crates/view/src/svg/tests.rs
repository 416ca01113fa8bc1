//! Tests of the picture.

use super::*;
use crate::tests::trace::{Trace, append, heartbeat, isolate};
use sim_core::DropReason;

const REQUEST: &str = "RequestVote (term 1)";

const CANDIDATE: &str = ">C1<";

#[test]
fn what_happens_is_drawn_and_what_is_said_stays_a_text() {
    let mut trace = Trace::elected();
    let lost = trace.send(1, 0, heartbeat(1));
    trace.lose(lost, DropReason::Loss).fault(isolate(2)).crash(0, 0).mark("over");
    let about = About { name: "<a> & \"b\"".to_string(), verdict: "PASS".to_string(), ..About::default() };
    let drawn = svg(3, &trace.lines, &about);
    assert_eq!(drawn, svg(3, &trace.lines, &about));
    assert!(drawn.starts_with("<svg ") && drawn.ends_with("</svg>\n") && !drawn.contains("<a>"), "{drawn}");
    assert_eq!(drawn.matches("marker-end").count(), 4, "two asked for, two given");
    assert_eq!(drawn.matches("class=\"arrow lost\"").count(), 1);
    for part in [CANDIDATE, ">L1<", REQUEST, "becomes leader in term 1", "&lt;a&gt; &amp; &quot;b&quot;"] {
        assert!(drawn.contains(part), "{part} is not in {drawn}");
    }
    assert_eq!(drawn.matches("class=\"cut\"").count(), 1);
    assert!(drawn.matches('<').count() == drawn.matches('>').count());
}

#[test]
fn of_many_events_the_last_are_drawn_with_what_their_nodes_are() {
    let mut trace = Trace::elected();
    for beat in 0..10 {
        trace.beat(200_000 + 10_000 * beat, 1, 1);
    }
    for _ in 0..EVENTS_MAX {
        let id = trace.send(1, 0, append(1, 0, 1));
        trace.deliver(id, append(1, 0, 1));
    }
    let drawn = svg(3, &trace.lines, &About::default());
    assert!(drawn.contains("earlier events are left out") && !drawn.contains(REQUEST), "{drawn}");
    assert!(drawn.contains(">L1<") && !drawn.contains(CANDIDATE), "{drawn}");
}
