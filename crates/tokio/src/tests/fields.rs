//! The description of serde messages by the names of their fields.

use super::append;
use crate::{reply_by_names, request_by_names};
use seaworthy_node::MessageFacts;
use serde::Serialize;
use serde_json::json;

const VOTE: MessageFacts =
    MessageFacts::RequestVote { term: 3, last_index: 7, last_term: 2, transfer: false };
const PRE_VOTE: MessageFacts = MessageFacts::PreVote { term: 3, last_index: 7, last_term: 2 };

fn is_undescribed(facts: MessageFacts) -> bool {
    matches!(facts, MessageFacts::Other { term: 0, .. })
}

#[test]
fn a_request_is_recognised_in_a_struct_or_in_any_kind_of_enum() {
    #[derive(Serialize)]
    struct VoteRequest {
        term: u64,
        candidate_id: String,
        last_log_index: u64,
        last_log_term: u64,
    }
    let vote = VoteRequest { term: 3, candidate_id: "a".into(), last_log_index: 7, last_log_term: 2 };
    assert_eq!(request_by_names(&vote), VOTE);
    assert_eq!(request_by_names(&json!({ "Raft": { "RequestVote": vote } })), VOTE);
    assert_eq!(request_by_names(&json!({ "PreVote": vote })), PRE_VOTE);
    let tagged = json!({ "type": "vote", "term": 3, "lastIndex": 7, "lastTerm": 2, "preVote": true });
    assert_eq!(request_by_names(&tagged), PRE_VOTE);

    let entries = json!([{ "term": 1 }, { "term": 3 }]);
    let append =
        json!({ "term": 3, "prev_index": 4, "prev_term": 1, "entries": entries, "leader_commit": 2 });
    let expected =
        MessageFacts::AppendEntries { term: 3, prev_index: 4, prev_term: 1, entries: 2, commit: 2 };
    assert_eq!(request_by_names(&append), expected);
}

#[test]
fn an_unsure_request_stays_undescribed() {
    let vote = json!({ "term": 3, "last_index": 7, "last_term": 2 });
    for unsure in [
        json!({ "Poll": vote }),
        json!({ "PreRequestVote": vote }),
        json!({ "TrialVote": vote }),
        json!({ "Vote": { "term": 3, "last_index": 7, "last_term": 2, "is_dry_run": true } }),
        json!({ "Vote": { "term": 3, "last_index": -1, "last_term": 2 } }),
        json!({ "Vote": { "vote": { "term": 3 }, "last": { "term": 2, "index": 7 } } }),
        json!({ "term": 3, "prev_index": null, "prev_term": 0, "entries": [], "commit": 0 }),
        json!({ "term": 3, "prev_index": 0, "prev_term": 0, "entries": [123, 125], "commit": 0 }),
        json!({ "term": 3, "prev_index": 0, "prev_term": 0, "entries": [] }),
        json!("Ping"),
    ] {
        assert!(is_undescribed(request_by_names(&unsure)), "{unsure}");
    }
}

#[test]
fn a_reply_needs_a_term_and_one_boolean_that_answers() {
    let granted = json!({ "term": 3, "vote_granted": true });
    assert_eq!(reply_by_names(VOTE, &granted), MessageFacts::RequestVoteResponse { term: 3, granted: true });
    let accepted = reply_by_names(append(3, 0), &json!({ "Ok": { "term": 3, "success": true, "hint": 9 } }));
    assert_eq!(accepted, MessageFacts::AppendEntriesAccepted { term: 3, match_index: 0 });

    let three = MessageFacts::AppendEntries { term: 3, prev_index: 4, prev_term: 1, entries: 3, commit: 2 };
    let accepts =
        |index: u64| reply_by_names(three, &json!({ "term": 3, "success": true, "match_index": index }));
    assert_eq!(accepts(7), MessageFacts::AppendEntriesAccepted { term: 3, match_index: 7 });
    assert!(is_undescribed(accepts(4)));

    assert!(is_undescribed(reply_by_names(MessageFacts::other("Ping", 0), &granted)));
    for unsure in [
        json!({ "term": 3, "success": true, "vote_granted": false }),
        json!({ "term": 3, "rejected": true }),
        json!({ "success": true }),
    ] {
        assert!(is_undescribed(reply_by_names(VOTE, &unsure)), "{unsure}");
    }
}
