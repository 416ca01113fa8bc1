//! Words in errors: what a wrong word stands for, and lists of the right ones.
//!
//! The synonyms include the names that other tools use (Jepsen, turmoil, madsim, TigerBeetle, etcd).

use seaworthy_record::text::diagnostics::{is_within_one_typo, nearest};
use seaworthy_record::text::short;

/// Our words, each with others for it. They are compared without case and punctuation.
const OTHERS: &[(&str, &str)] = &[
    // Steps.
    ("sleep", "wait delay advance run runfor elapse pause timeout advancetime skip"),
    ("until", "waituntil waitfor await eventually rununtil wait awaituntil"),
    ("assert", "check verify ensure expect require assertthat"),
    ("always", "never invariant holds during throughout"),
    ("crash", "crashnode die terminate fail failnode poweroff replicacrash stopnode"),
    ("kill", "killnode sigkill startkill"),
    ("restart", "start startnode boot recover revive up restartnode replicarestart startdb"),
    ("reboot", "bounce bouncenode killandrestart crashandrestart"),
    ("shutdown", "stopnode gracefulstop close exit terminate sigterm"),
    ("pause", "freeze suspend sigstop hammertime pausenode startpause"),
    ("resume", "unfreeze unpause thaw sigcont continue resumenode"),
    ("isolate", "disconnect unplug cutoff isolatenode clognode partitionnode disconnectnode"),
    ("reconnect", "connect rejoin unclognode connectnode plug"),
    (
        "heal",
        "repair healall unpartition stoppartition fix merge healpartition resetnetwork unclog networkheal \
         healnetwork",
    ),
    ("partition", "split startpartition networkpartition splitbrain partitionhalves groups"),
    ("cut", "block sever disconnectlink partitiononeway blocklink"),
    ("join", "unblock restorelink repaironeway uncut reconnectlink"),
    ("clog", "cloglink stalllink"),
    ("set_link", "slowlink delaylink latency setlatency setlinklatency setlinkfailrate slow network"),
    ("pin", "drop dropnext lose delaymessage delaymessages delaynext filter"),
    ("drop_pending", "dropmessages dropmessage droppackets loseall"),
    ("duplicate_pending", "duplicate dup duplicatemessages"),
    ("shuffle", "reorder reordermessages"),
    ("deliver", "delivermsgs delivermessages stabilize delivermessage"),
    ("hold", "holdmessages buffer intercept"),
    ("elect", "becomeleader makeleader electleader leader lead setleader"),
    (
        "campaign",
        "startelection election triggerelection becomecandidate hup timeoutnow electiontimeout expire \
         candidate vote requestvote",
    ),
    ("transfer", "transferleader transferleadership moveleader leadershiptransfer"),
    ("hand_over", "stepdown resign abdicate"),
    ("propose", "write submit clientrequest command request execute replicate set"),
    ("call", "clientcall invoke clientput get put cas append delete invokeop op operation"),
    (
        "change",
        "addnode removenode addserver removeserver addmember removemember reconfigure confchange \
         proposeconfchange changemembership membership addvoter addlearner grow shrink promote demote",
    ),
    ("rot", "bitflip corrupt corruptfile storagecorrupt bitrot flipbits corruptdisk"),
    ("wipe", "format reformat erase losedisk wipedisk deletedata replicareformat"),
    ("fill_disk", "diskfull fulldisk fill"),
    ("slow_disk", "diskslow slowio iodelay"),
    ("fail_write", "diskerror ioerror faildisk diskfail diskfailure writeerror failfsync"),
    ("lie_about_fsync", "loseunsyncedwrites lazyfs fakefsync"),
    ("set_clock", "clockskew clockdrift clockjump skew drift clock bump bumpclock strobe setclockskew"),
    ("tick", "tickelection tickheartbeat firetimer"),
    ("snapshot", "takesnapshot makesnapshot"),
    ("compact", "truncatelog compactlog"),
    ("repeat", "loop for times foreach while"),
    ("choose", "either oneof random switch choice branch"),
    ("if", "when cond condition"),
    ("stop", "exit finish done end return quit"),
    ("note", "log print echo comment caption message say text"),
    ("mark", "remember checkpoint label"),
    ("bind", "let set name alias save var"),
    ("pick", "select sample chooserandom"),
    // Predicates.
    (
        "single_leader",
        "leader hasleader oneleader leaderelected elected exactlyoneleader leaderexists hasoneleader \
         stableleader",
    ),
    ("no_leader", "leaderless noleaders withoutleader"),
    ("committed", "applied replicated commit contains hasentry commits iscommitted"),
    ("logs_equal", "samelogs logsmatch logsagree converged consistent equallogs"),
    ("synced", "insync caughtup sync stable quiescent"),
    ("messages", "sent received delivered"),
    ("members", "voters learners configuration"),
    ("index", "appliedindex snapshotindex"),
    ("up", "alive running nodesup live"),
    ("all", "and every allof everything everyone every nodes any"),
    ("any", "or some anyof"),
    // Fields.
    (
        "nodes",
        "servers replicas size clustersize nodecount numnodes peers n cluster members node target targets \
         server who on id of among at",
    ),
    ("node", "nodes target server id on"),
    ("name", "title id scenario"),
    ("shows", "description desc about comment summary title doc"),
    ("raft", "config options settings raftconfig raftoptions"),
    ("network", "net links transport"),
    ("storage", "disk disks fs"),
    ("steps", "events actions script ops operations schedule faults nemesis commands do body timeline run"),
    ("expect", "expected result outcome expects"),
    ("mutation", "bug inject injectedbug"),
    ("workload", "load clients generator"),
    ("events_max", "maxevents eventlimit limit maxsteps"),
    ("end", "finally final ending"),
    ("heartbeat", "heartbeatinterval heartbeattimeout heartbeattick heartbeatms"),
    (
        "election_timeout",
        "election electiontick electiontimeouts timeout electiontimeoutms electiontimeoutrange",
    ),
    ("in_flight_messages", "maxinflightmsgs maxinflight inflight"),
    ("bytes_per_append", "maxsizepermsg maxmessagesize"),
    ("entries_per_append", "batchsize maxentries maxpayloadentries"),
    ("uncommitted_bytes", "maxuncommittedentriessize"),
    ("snapshot_after", "snapshotthreshold snapshotcount snapshotinterval snapshotentries"),
    ("lease_reads", "leasebased readonlylease leaseread"),
    ("latency", "delay lag ping rtt"),
    ("loss", "drop droprate packetloss lossrate messageloss faillink failrate droppercent dropprobability"),
    ("duplicate", "dup duplication duprate"),
    ("reorder", "reordering reorderrate"),
    ("corrupt", "corruption corruptrate"),
    ("fifo", "ordered inorder"),
    ("write", "latency writelatency fsync delay writedelay"),
    ("capacity", "size limit bytes"),
    ("constant", "fixed const exact exactly"),
    ("uniform", "range between random minmax"),
    ("that", "condition predicate cond expr until is holds what"),
    ("within", "timeout max deadline limit for in withinms atmost"),
    ("for", "duration time during span within"),
    ("command", "value cmd data payload entry text"),
    ("value", "val data text new"),
    ("expected", "old previous"),
    ("kind", "type consistency mode"),
    ("step", "by jump offset"),
    ("times", "count n num number rounds"),
    ("count", "times n num number"),
    ("from", "src source sender of"),
    ("to", "dst dest destination receiver target leader node"),
    ("between", "a left nodes"),
    ("and", "b right with"),
    ("equals", "exactly eq equal is value"),
    ("at_least", "min gte minimum atleast"),
    ("at_most", "max lte maximum atmost"),
    ("on", "count nodes atleast"),
    ("then", "steps do body"),
    ("of", "node nodes on target"),
    ("operation", "op at"),
    ("is", "role equals value"),
    // Words as values.
    ("violation", "fail failure failed violated error violates bug fails"),
    ("pass", "ok success succeed passes noviolation passed true none"),
    ("live", "liveness alive true heal"),
    ("quorum", "majority"),
    ("full", "mesh complete all"),
    ("chain", "line"),
    ("ring", "circle majoritiesring"),
    ("bridge", "star hub"),
    ("leader", "master primary theleader currentleader"),
    ("crashed", "dead down stopped killed"),
    ("isolated", "partitioned disconnected"),
    ("random", "anynode randomnode one any"),
    ("put", "set write store"),
    ("get", "read load"),
    ("cas", "compareandswap compareandset swap"),
    ("delete", "remove del"),
    ("read_index", "linearizable quorumread"),
    ("local", "stale dirty"),
    ("log", "wal journal"),
];

/// A longer text is not a misspelt word.
const WORD_MAX: usize = 64;

/// Returns a word in lower case, without punctuation.
fn squeezed(word: &str) -> String {
    word.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Returns a word to compare, unless it is too long or has meaningful punctuation (`!leader`, `-leader`).
fn comparable(word: &str) -> Option<String> {
    let is_word = !word.starts_with('-') && !word.contains(['!', '~', '^']);
    Some(squeezed(word)).filter(|plain| is_word && !plain.is_empty() && word.len() <= WORD_MAX)
}

/// Returns the word of `expected` that differs from `word` only in case and punctuation.
pub(crate) fn same<'e>(word: &str, expected: &[&'e str]) -> Option<&'e str> {
    let plain = comparable(word)?;
    expected.iter().copied().find(|one| squeezed(one) == plain)
}

/// Returns the word of `expected` that `word` most likely stands for.
pub(crate) fn best<'e>(word: &str, expected: &[&'e str]) -> Option<&'e str> {
    let plain = comparable(word)?;
    let find = |is_it: &dyn Fn(&str) -> bool| expected.iter().copied().find(|one| is_it(one));
    let is_plural = |plural: &str, word: &str| matches!(plural.strip_prefix(word), Some("s" | "es"));
    // The table has the likelier word first.
    let mut synonyms = OTHERS.iter().filter(|(_, others)| others.split(' ').any(|other| other == plain));
    same(word, expected)
        .or_else(|| find(&|one| is_plural(&plain, &squeezed(one)) || is_plural(&squeezed(one), &plain)))
        .or_else(|| synonyms.find_map(|(ours, _)| find(&|one| one == *ours)))
        .or_else(|| nearest(word, expected.iter().copied()).filter(|one| !has_other_part(word, one)))
        .or_else(|| {
            let without = |ends: &[&str]| ends.iter().find_map(|end| plain.strip_suffix(end));
            let response = without(&["reply", "resp", "result", "ack"]).map(|stem| format!("{stem}response"));
            same(response.as_deref().or_else(|| without(&["request", "req", "args", "rpc"]))?, expected)
        })
        // `crash leader` for `crash`.
        .or_else(|| same(word.split_once([' ', '_', '-', ':'])?.0, expected).filter(|one| one.len() > 4))
        // `assert_not` is the opposite of `assert`.
        .filter(|one| !has_part(word, "not") || has_part(one, "not") || has_part(one, "no"))
}

/// Returns whether two names differ by a whole word, as `first_index` and `last_index` do. That is no typo.
fn has_other_part(name: &str, other: &str) -> bool {
    let name = name.to_lowercase();
    let [own, others] = [name.as_str(), other].map(|name| Vec::from_iter(name.split('_')));
    let differs =
        |(one, other): (&&str, &&str)| !is_within_one_typo(one, other) && one.get(..3) != other.get(..3);
    own.len() > 1 && own.len() == others.len() && own.iter().zip(&others).any(differs)
}

/// Returns whether one of the words of a name is `part`.
fn has_part(name: &str, part: &str) -> bool {
    name.split([' ', '_', '-', ':']).any(|word| word == part)
}

/// The longest list of words in an error. A longer one hides the line that helps.
const LISTED_MAX: usize = 11;

/// Returns what was expected instead of an unknown word: all words if they are few, else `best` or two of
/// them as examples. After the first line comes where to find the others.
pub(crate) fn listed(what: &str, best: Option<&str>, expected: &[&str]) -> String {
    if expected.len() <= LISTED_MAX {
        return one_of(expected);
    }
    let usual: Vec<&str> = expected.iter().copied().filter(|word| !word.starts_with('$')).collect();
    match best {
        Some(best) => format!("a {what} such as `{best}`"),
        None => format!(
            "a {what} such as {}\n`seaworthy schema --format markdown` lists all",
            one_of(&usual[..2])
        ),
    }
}

/// Returns "`a`, `b` or `c`".
pub(crate) fn one_of(words: &[&str]) -> String {
    match words {
        [] => "nothing".to_owned(),
        [only] => format!("`{only}`"),
        [first @ .., last] => {
            let first: Vec<String> = first.iter().map(|word| format!("`{word}`")).collect();
            format!("{} or `{last}`", first.join(", "))
        }
    }
}

/// Returns the start of a text from the file for a message, in which a line break would begin the help.
pub(crate) fn in_one_line(text: &str) -> String {
    short(text).replace('\n', "\\n")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Scenario, Step};

    #[test]
    fn words_of_other_tools_lead_to_ours() {
        let verbs: Vec<&str> = Step::verbs().collect();
        for (word, our) in [
            ("sigkill", "kill"),
            ("wait", "sleep"),
            ("start-partition", "partition"),
            ("clog_node", "isolate"),
            ("bounce", "reboot"),
            ("replica_crash", "crash"),
            ("transferLeadership", "transfer"),
            ("dropPending", "drop_pending"),
            ("isolte", "isolate"),
            ("crashes", "crash"),
        ] {
            assert_eq!(best(word, &verbs), Some(our), "{word}");
        }
        assert_eq!(best("frobnicate", &verbs), None);
        assert_eq!(same("drop-pending", &verbs), Some("drop_pending"));
        assert_eq!(same("sigkill", &verbs), None);
    }

    #[test]
    fn no_advice_drops_a_negation() {
        let error = |step: &str| {
            let text = format!(r#"{{ "name": "negated", "nodes": 3, "steps": [{step}] }}"#);
            Scenario::parse("negated.json", &text).unwrap_err().render(false, 200)
        };
        // The second word of each row is no negation, so it gets the advice.
        for (step, negated, plain, advice) in [
            (
                r#"{ "assert": { "WORD": "x" } }"#,
                "!committed",
                "comitted",
                r#"write { "assert": { "committed""#,
            ),
            (r#"{ "WORD": "synced" }"#, "assert_not", "asert", r#"write { "assert": "synced" }"#),
            (
                r#"{ "assert": { "WORD": 0 } }"#,
                "leader_is_not",
                "leadr_is",
                r#"write { "assert": { "leader_is""#,
            ),
            (r#"{ "crash": "WORD" }"#, "no leader", "the leader", r#"write { "crash": "leader" }"#),
            (r#"{ "crash": "WORD" }"#, "-leader", "leadr", "did you mean `leader`"),
        ] {
            let [negated, plain] = [negated, plain].map(|word| error(&step.replace("WORD", word)));
            assert!(!negated.contains(advice) && plain.contains(advice), "{negated}{plain}");
        }
    }
}
