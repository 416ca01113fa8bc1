//! The kinds of fault that a server can meet, with their names in reports and results files.

macro_rules! kinds {
    ($($kind:ident $name:literal)+) => {
        /// A kind of fault.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(super) enum Kind {
            $($kind,)+
        }

        impl Kind {
            /// All kinds, in the order of reports.
            pub(super) const ALL: &[Self] = &[$(Self::$kind,)+];

            pub(super) const fn name(self) -> &'static str {
                match self {
                    $(Self::$kind => $name,)+
                }
            }
        }
    };
}

kinds! {
    Kill "kill"
    KillInWrite "kill at a file operation"
    PowerLoss "power loss"
    PowerLossInWrite "power loss at a file operation"
    LostWrite "lost unsynced data"
    TornWrite "torn write"
    Shutdown "shutdown"
    Pause "paused node"
    PausedClient "paused client"
    Stall "stalled thread"

    Isolation "isolated node"
    PartitionOfOne "partition of one node"
    OtherPartition "other partition"
    Cut "cut link"
    Reset "reset connections"
    DelayedMessages "delayed messages"
    LostMessages "lost messages"
    DuplicatedMessages "duplicated messages"

    ClockJump "clock jump"
    ClockDrift "clock drift"

    SlowDisk "slow disk"
    StalledDisk "stalled disk"
    FullDisk "full disk"
    FailedWrite "failed write"
    FailedSync "failed sync"
    // No record shows whether a read has met it.
    ReadError "armed read error"
    LyingSync "lying sync"
    DamagedFile "damaged file"
    LostFile "lost file"
    WipedDisk "wiped disk"

    DuringBootstrap "fault while the cluster forms"
}

impl Kind {
    /// One kind for each [name](Self::name_for_role) that a report lists for a role.
    pub(super) const OF_ROLES: [Self; 6] =
        [Self::Kill, Self::PowerLoss, Self::Shutdown, Self::Pause, Self::Isolation, Self::SlowDisk];

    /// Returns the kind of one of [`DISK_FAULTS`](crate::DISK_FAULTS), unless the records show it better.
    pub(super) fn of_disk_fault(name: &str) -> Option<Self> {
        Some(match name {
            "slow_disk" => Self::SlowDisk,
            "hold_writes" => Self::StalledDisk,
            "fail_write append" => Self::FailedWrite,
            "fail_write fsync" => Self::FailedSync,
            "fill_disk" => Self::FullDisk,
            "rot" | "misdirect_write" => Self::DamagedFile,
            "lie_about_fsync" => Self::LyingSync,
            _ => return None,
        })
    }

    /// Returns the name under which it counts for the role of the node that it has hit.
    pub(super) fn name_for_role(self) -> &'static str {
        match self {
            Self::KillInWrite => Self::Kill.name(),
            Self::PowerLossInWrite => Self::PowerLoss.name(),
            Self::PartitionOfOne | Self::OtherPartition => Self::Isolation.name(),
            _ if self.is_of_disk() => "disk fault",
            _ => self.name(),
        }
    }

    /// Returns whether it is a disk fault other than a power loss.
    pub(super) fn is_of_disk(self) -> bool {
        (Self::SlowDisk..=Self::WipedDisk).contains(&self)
    }
}
