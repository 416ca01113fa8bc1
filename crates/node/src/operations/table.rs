//! The table of the operations of a client. The comment of a row is also its text in the manual.
//!
//! Reports list the operations in this order, and the admin client tries them in it. So a row comes after
//! those that are needed to try it.

use super::{Counted, Group, Kind, Returns, Row, Share, TaskField, Work};

/// What a row has in the columns that it leaves out.
const USUAL: Row = Row {
    name: "",
    protocol_name: "",
    meaning: "",
    group: Group::Cluster,
    fields: &[],
    frame_fields: &[],
    returns: Returns::Nothing,
    requires: None,
    is_suggested: true,
    is_concurrent: false,
    may_refuse: false,
    kind: Kind::Further,
    counted: Counted::AsCall,
    work: None,
};

/// Makes the enum and its rows from entries of the form `Name = "protocol_name"(fields) in Group { … }`.
macro_rules! operations {
    ($(
        $(#[doc = $line:literal])+
        $name:ident = $protocol_name:literal($($field:ident),*) in $group:ident {
            $($column:ident: $value:expr),* $(,)?
        }
    )+) => {
        /// An operation of a server's client. `docs/client-operations.md` explains them.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum ClientOperation {
            $($(#[doc = $line])+ $name,)+
        }

        const COUNT: usize = [$($protocol_name),+].len();

        impl ClientOperation {
            /// Every operation.
            pub const ALL: [Self; COUNT] = [$(Self::$name),+];
        }

        pub(super) static ROWS: [Row; COUNT] = [$(Row {
            name: stringify!($name),
            protocol_name: $protocol_name,
            meaning: concat!($($line, "\n"),+),
            group: Group::$group,
            fields: &[$(TaskField::$field),*],
            $($column: $value,)*
            ..USUAL
        }),+];
    };
}

operations! {
    /// Prepares a new cluster, for example by creating a table. Seaworthy tries it on each node in turn until
    /// it succeeds. If the run has `users`, create them here, without their permission.
    Setup = "setup"() in Cluster { is_suggested: false, kind: Kind::None, counted: Counted::Never }

    /// Sets the value of a key.
    Put = "put"(Key, Value) in Keys { returns: Returns::Revision, kind: Kind::Write }

    /// Returns the value of a key, or no value if the key does not exist. In Rust, the result is an
    /// `Option<String>`.
    Get = "get"(Key) in Keys { returns: Returns::ValueAndRevision, kind: Kind::Read }

    /// Sets a key to `value` if its current value is `expected`. Return the value that the server found,
    /// which is `expected` after a successful swap. If the swap fails and the server does not say which value
    /// it found, answer `NoEffect`.
    CompareAndSwap = "compare_and_swap"(Key, Expected, Value) in Keys {
        returns: Returns::ValueAndRevision,
        may_refuse: true,
    }

    /// Removes a key, if it exists.
    Delete = "delete"(Key) in Keys { returns: Returns::Revision }

    /// Adds a value to the end of the log, and returns the position of the new entry.
    Append = "append"(Value) in Log { returns: Returns::Position, kind: Kind::Write }

    /// Returns the value at a position of the log, or no value if the log has no entry there. A task lists
    /// several positions, and each of them gets the whole time limit. The libraries call your function once
    /// for each position.
    Read = "read"(Positions) in Log { returns: Returns::Values, kind: Kind::Read }

    /// Keeps running, and reports each change of any key with its revision, or each entry of the log with its
    /// position. The watch may begin anywhere. The time limit applies only while the client connects.
    Watch = "watch"() in Watches {
        returns: Returns::Events,
        is_concurrent: true,
        kind: Kind::None,
        counted: Counted::AsAdministration,
    }

    /// Returns the data that this node itself stores, or a hash of the data. The result must never be empty.
    /// Seaworthy compares the results of all nodes once the cluster is quiet.
    State = "state"() in Cluster {
        returns: Returns::Text("value"),
        kind: Kind::None,
        counted: Counted::AsAdministration,
    }

    /// Returns whether this node believes that it is the leader. Faults can then aim at the leader.
    /// If the server has several Raft groups, answer for one of them, because a healed cluster fails if two
    /// nodes of one role keep claiming to lead.
    Leader = "leader"() in Cluster {
        returns: Returns::Flag("leads"),
        is_concurrent: true,
        kind: Kind::None,
        counted: Counted::Never,
    }

    /// Executes a command of a test's model, and returns the server's answer.
    Execute = "execute"(Command) in Model {
        returns: Returns::Answer,
        is_suggested: false,
        kind: Kind::Execute,
    }

    /// Asks a query of a test's model, and returns the server's answer. A query changes nothing.
    Query = "query"(Query) in Model { returns: Returns::Answer, kind: Kind::Query }

    /// Succeeds only if the cluster serves requests through this node. For example, make a linearizable read.
    /// If the node refuses the request, answer `NoEffect`.
    Ping = "ping"() in Model { is_suggested: false, kind: Kind::None, counted: Counted::Never }

    /// Adds a value to the end of the log. Offer it instead of `Append` if the server does not return the
    /// position of a new entry. The positions of the log must then begin at 1.
    Publish = "publish"(Value) in Log { is_suggested: false, kind: Kind::Write }

    /// Returns all keys that begin with a prefix, with their current values. The server must read them all at
    /// one instant. Leave out any key of the server's own that holds a copy of a client's value.
    Range = "range"(Prefix) in Keys {
        returns: Returns::PairsAndRevision,
        work: Some(Work { key: "range", in_check: 1, share: Share::Third, in_search: &[1, 3] }),
    }

    /// Returns all keys that began with a prefix at an earlier revision, with the values that they had then.
    /// Return an error if that revision is compacted or in the future. The result needs no `revision`.
    RangeAt = "range_at"(Prefix, Revision) in Keys {
        returns: Returns::PairsAndRevision,
        work: Some(Work { key: "range_at", in_check: 1, share: Share::Third, in_search: &[1, 3] }),
    }

    /// Reports changes as `Watch` does, but begins with the change at `position`, which may be in the past or
    /// in the future. It runs until its time is up, and that counts as a success. Return an error if the
    /// server has compacted the position.
    ///
    /// Several of these watches run at once. Some imitate a slow reader, and wait for `pause_ms` after each
    /// event. The libraries do that waiting for you.
    WatchFrom = "watch_from"(Position, Pause) in Watches {
        returns: Returns::Events,
        is_concurrent: true,
        counted: Counted::AsAdministration,
        work: Some(Work { key: "watches", in_check: 3, share: Share::Half, in_search: &[1, 2, 2, 6] }),
    }

    /// Reads the keys in `reads`, and then applies `writes` if each key in `conditions` has the given value.
    /// A condition without a value means that the key must not exist. All of this happens at one instant and
    /// with one revision. In Rust and Go, your function gets the three fields as one `Transaction`.
    ///
    /// Return the values of `reads` from before the writes, whether or not the conditions held. If the server
    /// aborts the transaction without reading, answer `NoEffect`.
    Transact = "transact"(Reads, Conditions, Writes) in Keys {
        returns: Returns::PairsAndRevision,
        kind: Kind::FurtherReadAndWrite,
        work: Some(Work { key: "transaction", in_check: 1, share: Share::Third, in_search: &[3, 10] }),
    }

    /// Writes a key that expires after its lifetime, and returns a name for the lease. The lifetime is a
    /// whole number of seconds. Seaworthy reads the key with `Get` to see when it expires, so the client must
    /// not declare `StaleReads`. `Renew` and `Revoke` are optional. A key gets a second lease only if the
    /// client declares `Detaches`.
    Lease = "lease"(Key, Value, Lifetime) in Keys {
        returns: Returns::Text("lease"),
        kind: Kind::FurtherWrite,
        work: Some(Work { key: "lease", in_check: 4, share: Share::Quarter, in_search: &[4, 12] }),
    }

    /// Renews a lease for its whole lifetime, and returns whether the lease was still alive.
    Renew = "renew"(Lease) in Keys {
        frame_fields: &[TaskField::Key],
        returns: Returns::Flag("alive"),
        requires: Some(ClientOperation::Lease),
    }

    /// Ends a lease, and removes its key.
    Revoke = "revoke"(Lease) in Keys {
        frame_fields: &[TaskField::Key],
        requires: Some(ClientOperation::Lease),
    }

    /// Grants a user a permission of your choice if `allowed` is true, and withdraws it otherwise. `Setup`
    /// creates the users.
    Permit = "permit"(User, Allowed) in Keys {
        requires: Some(ClientOperation::Access),
        work: Some(Work { key: "permission", in_check: 1, share: Share::Quarter, in_search: &[3, 8] }),
    }

    /// Tries to do something as this user that needs the permission of `Permit`, and returns whether the
    /// server allowed it. It must see every earlier `Permit`, and must change no key of other operations.
    Access = "access"(User) in Keys {
        frame_fields: &[TaskField::Allowed],
        returns: Returns::Flag("allowed"),
        requires: Some(ClientOperation::Permit),
        is_suggested: false,
    }

    /// Adds a message to the queue. Succeed only when the server has confirmed that it will keep the message.
    Enqueue = "enqueue"(Value) in Queue { requires: Some(ClientOperation::Dequeue), kind: Kind::Write }

    /// Takes one message from the queue, or returns no value if the server has none ready. Do not wait for a
    /// message until the time limit. If the client has no `Acknowledge`, this also removes the message.
    Dequeue = "dequeue"() in Queue {
        returns: Returns::Value,
        requires: Some(ClientOperation::Enqueue),
        kind: Kind::Read,
    }

    /// Removes the message that the last `Dequeue` on this connection has returned. If that connection is
    /// gone, the answer is `NoEffect`, which the libraries give for you. If the server does not confirm an
    /// acknowledgement, declare `Redelivers`.
    Acknowledge = "acknowledge"(Value) in Queue {
        requires: Some(ClientOperation::Dequeue),
        // It needs a message, which no single dequeue is sure to get.
        kind: Kind::None,
    }
}
