//! The sentences of the logs that `import` reads.

/// The beginnings of sentences in lower case, each with something that must follow.
const KNOWN: &[(&str, &str)] = &[
    ("listening", ""),
    ("becomes candidate", "currentterm="),
    ("becomes follower", "term="),
    ("becomes leader", "term="),
    ("becomes dead", ""),
    ("requestvote: ", "term:"),
    ("requestvote reply: ", "votegranted:"),
    ("sending requestvote to ", "term:"),
    ("received requestvotereply ", "votegranted:"),
    ("sending appendentries to ", "prevlogindex:"),
    ("appendentries: ", "prevlogindex:"),
    ("appendentries reply: ", "success:"),
    ("appendentries reply from ", "success"),
    ("commitchansender entries=", "savedlastapplied="),
    ("log=", "["),
    ("log is now: ", "["),
    ("setting commitindex=", ""),
    ("leader sets commitindex := ", ""),
    // These change no state that is checked.
    ("accepting no more connections", ""),
    ("all connections closed", ""),
    ("cm.stop called", ""),
    ("commitchansender done", ""),
    ("delay appendentries", ""),
    ("delay requestvote", ""),
    ("drop appendentries", ""),
    ("drop call ", ""),
    ("drop requestvote", ""),
    ("election timer started", ""),
    ("in election timer ", ""),
    ("inserting entries ", ""),
    ("send on commitchan ", ""),
    ("sendcommit completed", ""),
    ("submit received by ", ""),
    ("term out of date ", ""),
    ("waiting for existing connections to close", ""),
    ("while waiting for reply", ""),
    ("wins election with ", ""),
];

/// What only a node that runs prints. Its threads print other sentences even after it has stopped.
const LIVE: &[&str] =
    &["becomes candidate", "becomes follower", "becomes leader", "requestvote: ", "appendentries: "];

/// What the test does to a node.
const DEEDS: &[&str] = &[
    "disconnect ",
    "reconnect ",
    "crash ",
    "restart ",
    "peer ",
    "collectcommits",
    "delaying ",
    "disabling ",
    "submitting ",
];

/// Returns a sentence without the dots that mark it as a detail of the sentence before.
pub(super) fn without_dots(text: &str) -> &str {
    text.strip_prefix("...").map_or(text, str::trim_start)
}

/// Returns whether `import` knows what a sentence means. It must be in lower case, and without dots.
pub(super) fn is_known(lower: &str) -> bool {
    KNOWN.iter().any(|(begin, then)| lower.strip_prefix(begin).is_some_and(|rest| rest.contains(then)))
}

/// Returns whether a sentence shows that its node runs.
pub(super) fn is_live(lower: &str) -> bool {
    is_known(lower) && LIVE.iter().any(|begin| lower.starts_with(begin))
}

/// Returns whether `import` knows what the test did.
pub(super) fn is_known_test_action(lower: &str) -> bool {
    DEEDS.iter().any(|begin| lower.starts_with(begin))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sentences_of_other_programs_are_not_known() {
        for known in
            ["becomes leader; term=1, log=[]", "requestvote reply: &{term:1 votegranted:true}", "log=[]"]
        {
            assert!(is_known(known), "{known}");
        }
        for other in
            ["becomes leader of term 1", "started as follower at term 0", "votes for 1 in term 1", ""]
        {
            assert!(!is_known(other), "{other}");
        }
        assert_eq!(without_dots("... log is now: []"), "log is now: []");
    }
}
