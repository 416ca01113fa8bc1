//! Tests that a flood of printed events ends a run on this engine too, even during bootstrap.

use super::fake_server::Fake;
use super::servers::healthy;

#[test]
#[ignore = "slow"]
fn a_flood_of_events_during_bootstrap_leaves_no_verdict() {
    let event = format!(r#"EVENT {{"event":"commit","index":0,"x-padding":"{}"}}"#, "x".repeat(1_900));
    let printing = |count: usize| Fake { events: vec![event.clone(); count], ..healthy() };
    let fields = r#""steps": [], "end": { "stop": "only the start matters" }"#;
    assert_eq!(printing(100).run(fields).unwrap().violations, []);

    let error = printing(51_000).run(fields).unwrap_err();
    assert!(error.message.contains("node 0 printed 50001 Raft events"), "{}", error.message);
}
