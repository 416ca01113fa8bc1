//! Decides what happens to a finished chunk. Makes no run, reads no clock and writes no file.

/// What is known when a chunk has its turn.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Facts {
    /// Whether the node is a server, whose runs are too slow to throw away.
    pub(super) is_slow: bool,
    /// Whether the campaign has a planned number of runs instead of a time limit.
    pub(super) has_bound: bool,
    /// Whether the user has asked to stop.
    pub(super) is_interrupted: bool,
    /// Whether an earlier chunk of this command lacks runs or trials.
    pub(super) follows_gap: bool,

    /// Whether the chunk has nothing that the results lack, because its first run was abandoned.
    pub(super) is_unchanged: bool,
    /// Whether it lacks runs or trials.
    pub(super) is_cut: bool,
    /// Whether it has a failed run, or one without a verdict, that no entry accepts.
    pub(super) has_finding: bool,
    /// Whether it has more new failures than its part in the results.
    pub(super) adds_failure: bool,
    /// Whether the campaign has enough failures with it, or the front end has rejected its last run.
    pub(super) is_enough: bool,
    /// Whether its next run could not be made.
    pub(super) has_error: bool,
}

/// Where a chunk goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    /// Nowhere.
    Dropped,
    /// Into the results and their file, although it is empty. `merge` can then tell it from a chunk of a lost
    /// shard.
    Marked,
    /// Into the results, but not into their file.
    Reported,
    /// Into the results and their file.
    Saved,
}

/// What happens to a chunk, and to its campaign.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Decision {
    pub(super) fate: Fate,
    /// Whether the campaign ends with it.
    pub(super) is_last: bool,
}

pub(super) const fn decide(facts: Facts) -> Decision {
    let Facts { is_slow, is_interrupted, follows_gap, has_error, is_enough, .. } = facts;

    // The failures before an error still count.
    if has_error && !facts.adds_failure {
        return Decision { fate: Fate::Dropped, is_last: true };
    }

    // The other threads of a server may still have finished runs, in later chunks.
    if facts.is_unchanged {
        let fate = if is_slow && !facts.has_bound { Fate::Marked } else { Fate::Dropped };
        return Decision { fate, is_last: !is_slow };
    }

    // A gap in the results is worth only a new finding, or the slow runs of a server.
    if follows_gap && !is_slow && !facts.has_finding {
        return Decision { fate: Fate::Dropped, is_last: false };
    }

    // In the file, a failure after a gap would end the resumed campaign before it has filled the gap. A
    // server's campaign reports that failure without saving it. Any other one ends at the gap.
    let would_end_resumed = is_slow && is_interrupted && follows_gap && is_enough;
    let ends_at_gap = !is_slow && is_interrupted && (follows_gap || facts.is_cut);
    let fate = if would_end_resumed { Fate::Reported } else { Fate::Saved };
    Decision { fate, is_last: is_enough || ends_at_gap || has_error }
}

#[cfg(test)]
mod tests {
    use super::Fate::{Dropped, Marked, Reported, Saved};
    use super::{Decision, Facts, Fate, decide};

    const LAST: bool = true;
    const GOES_ON: bool = false;

    /// Checks rows with the names of the facts that hold.
    #[track_caller]
    fn check(rows: &[(&str, Fate, bool)]) {
        for &(names, fate, is_last) in rows {
            let mut facts = Facts::default();
            for name in names.split_whitespace() {
                *match name {
                    "server" => &mut facts.is_slow,
                    "bound" => &mut facts.has_bound,
                    "interrupted" => &mut facts.is_interrupted,
                    "gap" => &mut facts.follows_gap,
                    "unchanged" => &mut facts.is_unchanged,
                    "cut" => &mut facts.is_cut,
                    "finding" => &mut facts.has_finding,
                    "failure" => &mut facts.adds_failure,
                    "enough" => &mut facts.is_enough,
                    "error" => &mut facts.has_error,
                    _ => panic!("`{name}` is no fact"),
                } = true;
            }
            assert_eq!(decide(facts), Decision { fate, is_last }, "{names}");
        }
    }

    #[test]
    fn chunks_are_saved_until_the_campaign_has_enough() {
        check(&[
            ("", Saved, GOES_ON),
            ("server", Saved, GOES_ON),
            ("cut", Saved, GOES_ON),
            ("finding failure", Saved, GOES_ON),
            ("finding failure cut enough", Saved, LAST),
            ("server finding failure cut enough", Saved, LAST),
        ]);
    }

    #[test]
    fn an_error_ends_the_campaign_and_keeps_only_new_failures() {
        check(&[
            ("error cut", Dropped, LAST),
            ("error cut finding failure", Saved, LAST),
            ("server error cut finding", Dropped, LAST),
            ("server error cut unchanged", Dropped, LAST),
            ("server error cut finding failure", Saved, LAST),
        ]);
    }

    #[test]
    fn a_chunk_without_a_run_is_marked_only_for_a_server_with_a_time_limit() {
        check(&[
            ("unchanged cut", Dropped, LAST),
            ("server unchanged cut", Marked, GOES_ON),
            ("server bound unchanged cut", Dropped, GOES_ON),
        ]);
    }

    #[test]
    fn a_gap_is_followed_only_by_findings_and_by_the_runs_of_a_server() {
        check(&[
            ("gap", Dropped, GOES_ON),
            ("gap finding", Saved, GOES_ON),
            ("gap finding failure enough", Saved, LAST),
            ("server gap", Saved, GOES_ON),
            ("server gap finding failure enough", Saved, LAST),
        ]);
    }

    #[test]
    fn an_interruption_saves_no_failure_that_would_end_the_resumed_campaign_early() {
        check(&[
            ("interrupted", Saved, GOES_ON),
            ("interrupted cut", Saved, LAST),
            ("interrupted gap finding", Saved, LAST),
            ("server interrupted cut", Saved, GOES_ON),
            ("server interrupted gap finding failure", Saved, GOES_ON),
            ("server interrupted cut finding failure enough", Saved, LAST),
            ("server interrupted gap finding failure enough", Reported, LAST),
        ]);
    }
}
