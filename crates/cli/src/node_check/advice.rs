//! The mistakes that the check knows, and what to change for each, in terms of the trait or the protocol.

use seaworthy_node::{Difference, Implementation};

/// How a node is connected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Interface {
    Trait,
    Protocol,
}

impl Interface {
    pub(super) fn of(implementation: &Implementation) -> Self {
        if implementation.is_in_child_process() { Self::Protocol } else { Self::Trait }
    }

    /// Returns the line that declares these differences.
    pub(super) fn declare(self, differences: &[Difference]) -> String {
        let spell = |difference: &Difference| match self {
            Self::Trait => self.spell("Difference", difference.name()).replace('`', ""),
            Self::Protocol => format!("\"{}\"", difference.name()),
        };
        let list = differences.iter().map(spell).collect::<Vec<_>>().join(", ");
        match self {
            Self::Trait => format!(".with_differences([{list}])"),
            Self::Protocol => format!("\"differences\": [{list}]"),
        }
    }

    /// Returns how a declaration spells a name of the protocol. `kind` is its enum in Rust.
    pub(super) fn spell(self, kind: &str, name: &str) -> String {
        let capital = |word: &str| word[..1].to_uppercase() + &word[1..];
        match self {
            Self::Trait => format!("`{kind}::{}`", name.split('_').map(capital).collect::<String>()),
            Self::Protocol => format!("the {} `{name}`", kind.to_lowercase()),
        }
    }

    /// Fills in a text. `{Kind name}` is something to declare, and `{word}` is one of [`WORDS`].
    fn fill(self, text: &str) -> String {
        let mut parts = text.split(['{', '}']);
        let mut filled = parts.next().unwrap_or_default().to_string();
        while let (Some(key), Some(rest)) = (parts.next(), parts.next()) {
            if let Some((kind, name)) = key.split_once(' ') {
                filled += &self.spell(kind, name);
            } else {
                let (_, rust, json) =
                    WORDS.iter().find(|(word, ..)| *word == key).expect("the word is listed");
                filled += if self == Self::Trait { rust } else { json };
            }
            filled += rest;
        }
        filled
    }
}

/// Each word of the advice, in the trait and in the protocol.
const WORDS: &[(&str, &str, &str)] = &[
    ("accept", "`host.accept`", "`accept`"),
    ("appended", "`Report::Appended`", "the action `appended`"),
    ("apply", "`host.apply`", "`apply`"),
    ("campaign", "`Event::Campaign`", "the event `campaign`"),
    ("committed", "`Report::Committed`", "the action `committed`"),
    ("configuration", "`Report::Membership`", "the action `configuration`"),
    ("description", "what `Node::describe` returns", "the listed fields of each message"),
    (
        "disk",
        "the term, vote and log in `start.durable`",
        "`term`, `vote` and `entries` of the event `start`",
    ),
    ("durable", "`Event::Durable`", "the event `durable`"),
    ("election_timer", "`Timer::Election`", "the timer `election`"),
    ("election_timeout", "`start.election_timeout()`", "`options.election_timeout_ns`"),
    ("forward", "`host.forward`", "`forward`"),
    (
        "globals",
        "statics, thread-locals or the shared `Settings`",
        "globals, class attributes or default arguments",
    ),
    ("heartbeat", "`start.heartbeat()`", "`options.heartbeat_ns`"),
    ("heartbeat_timer", "`Timer::Heartbeat`", "the timer `heartbeat`"),
    ("install", "`host.install`", "`install`"),
    ("leader", "from `Node::leader`", "in the field `leader` of every answer"),
    ("now", "`host.now()`", "`now`"),
    ("options", "`start.options`", "`options` of the event `start`"),
    (
        "ordered",
        "a `BTreeMap` or a sorted list in place of a `HashMap` or `HashSet`",
        "sorted keys in place of a map or set",
    ),
    ("persist", "`host.persist`", "`persist`"),
    ("propose", "`Event::Propose`", "the event `propose`"),
    ("reference", "`seaworthy manual your-raft`", "`seaworthy manual node-protocol`"),
    ("refuse", "`host.refuse`", "`refuse`"),
    ("role", "`Report::Role`", "the action `role`"),
    ("seed", "`start.seed`", "`seed` of the event `start`"),
    ("send", "`host.send`", "`send`"),
    (
        "set_term",
        "Make `Node::set_term` change the term that the receiver reads",
        "Take a message's term from its field `term`",
    ),
    ("set_timer", "`host.set_timer`", "`set_timer`"),
    ("start", "in `Node::start`", "in the answer to `start`"),
    ("tick", "`Event::Tick`", "the event `tick`"),
    ("ticks", "`start.ticks()`", "`options.heartbeat_ticks` and `options.election_ticks`"),
];

macro_rules! mistakes {
    ($($mistake:ident $id:literal $advice:literal;)+) => {
        /// A mistake in an adapter.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Mistake {
            $($mistake,)+
        }

        impl Mistake {
            #[cfg(test)]
            const ALL: &[Self] = &[$(Self::$mistake),+];

            /// Returns the name in reports.
            pub(crate) const fn id(self) -> &'static str {
                match self {
                    $(Self::$mistake => $id,)+
                }
            }

            /// Returns what to change.
            pub(super) fn advice(self, interface: Interface) -> String {
                interface.fill(match self {
                    $(Self::$mistake => $advice,)+
                })
            }
        }
    };
}

mistakes! {
    Panic "panic"
        "Fix the failure above. Ignore the events that your node has no use for; {reference} lists all of \
         them.";
    InvalidAction "invalid_action"
        "Change the action so that a server can carry it out; {reference} has the rules.";
    Ids "node_ids"
        "Seaworthy numbers nodes from 0. If your Raft numbers them from 1, declare \
         {Convention ids_from_one}, and pass all ids on unchanged.";
    MessageToItself "message_to_itself"
        "Handle a node's messages to itself in the adapter, without {send}. If the message was meant for \
         another node, and your Raft numbers nodes from 1, declare {Convention ids_from_one}.";
    NoTimer "no_timer"
        "Start {election_timer} with {set_timer} {start}, from {election_timeout}. If your Raft counts \
         ticks, declare {Convention ticks} instead.";
    TimerUnit "timer_unit"
        "Give {set_timer} nanoseconds. {election_timeout} and {heartbeat} already have that unit.";
    NoElection "no_election"
        "Start an election when {election_timer} fires, and set it again: a timer fires once. If your Raft \
         counts ticks, declare {Convention ticks} instead.";
    Ticks "ticks"
        "If your Raft counts ticks, declare {Convention ticks}, configure it from {ticks}, and tick it once \
         whenever {tick} arrives. Pass on its writes and messages after every tick.";
    OwnTimeouts "own_timeouts"
        "Take the timeouts from {election_timeout} and {heartbeat}. If your Raft counts ticks, declare \
         {Convention ticks}, and configure it from {ticks}.";
    CampaignIgnored "campaign_ignored"
        "Start an election on {campaign}, as if {election_timer} had fired. With {Convention ticks}, \
         Seaworthy does that for you. If your Raft keeps its timers to itself, declare \
         {Difference own_timers}.";
    NoHeartbeats "no_heartbeats"
        "Let a leader set {heartbeat_timer} when it is elected, and again each time that it fires. Let a \
         follower set {election_timer} again for each message from its leader.";
    EarlyPromise "sent_before_durable"
        "If your Raft expects a write to block, declare {Convention blocking_storage}. Otherwise hold back \
         each vote and acknowledgement until {durable} reports the write that it rests on.";
    SentBeforePersist "sent_before_persist"
        "Put {persist} before the {send} that rests on it: {Convention blocking_storage} holds back only the \
         actions that follow a write.";
    NeverSent "never_sent"
        "Send the messages that wait for a write when {durable} reports it. Writes count from 1 after each \
         start. With {Convention blocking_storage} there is no such event: send at once, and Seaworthy waits \
         for you.";
    NotPersisted "not_persisted"
        "Pass every change of the term, vote and log to {persist}, also empty entries, before a message \
         rests on it. If a leader sends or commits entries before it persists them, report them first with \
         {appended}.";
    NotRestored "not_restored"
        "Give your Raft {disk} each time that it starts.";
    RoleNotReported "role_not_reported"
        "Report each new role, and each election, with {role}, before the first message that the node sends \
         in that role.";
    NoLeader "no_leader"
        "Pass each message to your Raft with its sender, and pass on what your Raft does after every event. \
         Report each new role with {role}, also when a candidate becomes a follower.";
    LeaderNotNamed "leader_not_named"
        "Return the leader that the node knows of {leader}, also if it is the node itself.";
    Unanswered "unanswered"
        "Answer a proposal or change during its event, with {accept}, {refuse} or {forward}. If your Raft \
         answers later or never, declare {Convention late_answers}.";
    FollowerAccepts "follower_accepts"
        "Answer {propose} with {accept} only as the leader, and with {refuse} only if the command has no \
         effect. If a follower sends it on to the leader, answer with {forward}.";
    NotReplicated "not_replicated"
        "Pass {propose} to your Raft. Then pass on its new entries with {persist}, and its messages with \
         {send}.";
    NotApplied "not_applied"
        "Pass each committed entry to {apply}, once and in order, before any message announces the commit. \
         If your Raft applies entries later, report each commit at once with {committed}.";
    EmptyNotApplied "empty_entry_not_applied"
        "Pass every committed entry to {apply}, also empty entries and configurations.";
    NotAppliedAgain "not_applied_again"
        "After each start, pass all committed entries after the snapshot to {apply} again: a crash loses the \
         state machine.";
    EarlyCommit "early_commit"
        "Pass an entry to {apply} only once it is committed, and count the leader's own copy only after \
         {durable}. If your Raft expects a write to block, declare {Convention blocking_storage}.";
    Index "index_off_by_one"
        "Number log entries from 1 in {persist}, {apply} and messages, and leave out no entry. If entry 1 of \
         your Raft holds the founding configuration, or is a placeholder, declare \
         {Convention founding_entry}.";
    Described "message_described_wrongly"
        "Correct {description}. The terms are those of the Raft paper: the previous index is the one before \
         the first entry of the message, and the match index is the last one that matches, not the next \
         one.";
    NoFailover "no_failover"
        "A leader must keep sending to a follower that has missed messages. If your Raft expects that none \
         is lost, declare {Convention ordered_transport}, and reset that peer when it reconnects. Let a \
         deposed leader report its role with {role}, and restart its election timeout. Pass entries that \
         replace others to {persist} from the first replaced index on.";
    NotAlone "single_node"
        "A single node gets no messages. Let it count its own vote and its own log once they are durable, \
         and pass on what your Raft does after every event.";
    Configuration "configuration_not_reported"
        "Pass each configuration to {persist} as a complete entry, and report it with {configuration} when \
         it takes effect. If that is only when it is applied, declare {Difference configuration_on_apply}.";
    Snapshot "snapshot"
        "Pass a snapshot on with its index, term, configuration and data unchanged. Call {install} for a \
         snapshot of the leader, then {persist}. Compact the log only up to a persisted snapshot.";
    HashOrder "hash_order"
        "Do not let the order of a hash map decide the order of actions: use {ordered}.";
    SharedState "shared_state"
        "Keep all state in the node, not in {globals}: one process runs all nodes of many runs.";
    Randomness "not_deterministic"
        "Take the time from {now}, random numbers from {seed}, and random timeouts from the range of \
         {set_timer}. Use no threads, and keep no state in {globals}.";
    SetTerm "set_term"
        "{set_term}, or do not declare {Feature set_term}.";
    FeatureIgnored "feature_ignored"
        "Pass the feature's events and its settings in {options} on to your Raft, or do not declare it; \
         `seaworthy manual node-protocol` says what each feature needs.";
    ConventionIgnored "convention_not_followed"
        "Follow the convention, or do not declare it; {reference} says what it means.";
    Difference "difference_not_declared"
        "Declare the difference if your Raft is meant to work that way; `seaworthy manual node-protocol` \
         says what it means.";
    Unsafe "rule_broken"
        "Compare the run with what your Raft did: the adapter may report something else. If it does not, you \
         have found a bug in your Raft, and --skip goes on with the other steps.";

    // For servers.
    ServerEnds "server_ends"
        "Compare `arguments`, `environment` and `files` in the project file with the log. If a node exits \
         because it cannot join yet, set `start_interval`. On localhost, its peers cannot reach it. A \
         `program` must stay in the foreground. It sees only the real files in `folders`, and `before` can \
         prepare its empty disk.";
    FailedAssertion "failed_assertion"
        "An assertion in the server has failed, so you may have found a bug. To go on without the server's \
         assertions, set ANTITHESIS_SDK_LOCAL_OUTPUT to /dev/null in `environment`.";
    NoService "no_service"
        "Let each node listen on its `host` or on 0.0.0.0, not on localhost, and at the ports that its \
         peers and the client use. If a follower refuses reads, report `NoEffect`, in Go \
         `client.ErrNoEffect`. If the server needs more time, raise `election_timeout`. If a node has failed \
         to join, set `start_interval`.";
    ServiceStops "service_stops"
        "The cluster has served calls, and then the service stopped although no fault was injected. That is \
         probably a bug in the server, and --skip goes on. Otherwise the client may not reconnect after an \
         error. If a follower refuses reads, report `NoEffect`, in Go `client.ErrNoEffect`. If the server is \
         only slow, raise `election_timeout`. If a node has failed to join, set `start_interval`.";
    UnnamedLeader "unnamed_leader"
        "Let `Leader` return whether the node of its connection leads, not whether it knows a leader.";
    WrongEvents "wrong_events"
        "Print each kind in `tells` whenever it happens, or remove it there. Write each line at once and \
         without a buffer, before any other node can learn of the change. If your Raft differs from the \
         paper, declare that in `differences`. No other line may contain the `prefix`.";
    FailingOperation "failing_operation"
        "Fix that operation in the client file, or remove it. A key or a position without a value is no \
         error: return no value, which in Go is an empty string. `State` must return one. `Watch` must keep \
         running, and report the changes of all keys.";
    WrongAnswer "wrong_answer"
        "Return values as they were written, and never send a write twice. Set `StaleReads` if a read may \
         be old. If the log shows that a node has failed to join, set `start_interval`. Otherwise you \
         have found a bug in the server, and --skip goes on.";
    LostMessage "wrong_answer"
        "If an acknowledgement also removes all earlier messages, as a committed offset does, set \
         `Cumulative`. Let `Enqueue` wait for the server's confirmation, and let `Dequeue` take only one \
         message. Otherwise you have found a bug in the server, and --skip goes on.";
    LocalState "local_state"
        "Let `State` return only replicated data, in a fixed order, without names or times of the node.";
    NoRestart "no_restart"
        "Give the server a directory for its data. If a flag is only for the first start, make it depend on \
         the variable `restart`. If the server configuration is right, you have found a bug in the server.";
    BadSetting "bad_setting"
        "The server passes with the first value of that setting. Correct this value in `settings`, or the \
         template that uses it. If both are right, you have found a bug in the server.";
    IdleSetting "idle_setting"
        "Let a template give another result for each value, or remove the value. In a condition, every \
         string but the empty one is true, and no string equals a number: write `false` and `0` without \
         quotes.";
    IdleBug "idle_bug"
        "Let a template pass the bug on to the server: `bugs.NAME` is true if that bug is on. Or remove it \
         from `bugs`.";
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_node::{Convention, Feature};

    #[test]
    fn advice_has_only_the_words_of_its_interface() {
        let all = |interface| String::from_iter(Mistake::ALL.iter().map(|it| it.advice(interface) + "\n"));
        let rust = all(Interface::Trait);
        let json = all(Interface::Protocol);
        assert!(!json.contains("::") && !json.contains("host."), "{json}");
        for words in ["the event `", "the action `"] {
            assert!(json.contains(words) && !rust.contains(words), "{words}: {rust}");
        }
    }

    #[test]
    fn names_are_spelled_as_in_rust() {
        let check =
            |variant: String, name| assert_eq!(Interface::Trait.spell("K", name), format!("`K::{variant}`"));
        for one in Convention::ALL {
            check(format!("{one:?}"), one.name());
        }
        for one in Difference::ALL {
            check(format!("{one:?}"), one.name());
        }
        for one in Feature::ALL {
            check(format!("{one:?}"), one.name());
        }
    }
}
