//! Describes faults, starting with the verb of the corresponding scenario step, if there is one.

use crate::words::{Words, spared};
use seaworthy_record::record::wording::named_kind;
use sim_core::{ClockChange, CrashKeeps, CrashMode, CrashPoint, Fault, FileId, FsyncMode, ProcessId};

impl Words {
    /// Describes a fault.
    pub(crate) fn fault(&self, fault: &Fault) -> String {
        let name = |process: &ProcessId| self.name(*process);
        let link = |from: &ProcessId, to: &ProcessId| format!("from {} to {}", name(from), name(to));
        let kind = |kind: &Option<u8>, none: &str| kind.map_or_else(|| none.to_string(), named_kind);
        let verb = verb(fault);

        match fault {
            Fault::Cut { from, to, in_flight } => {
                format!("{verb} the link {}{}", link(from, to), spared(*in_flight))
            }
            Fault::Isolate { process, in_flight } => {
                format!("{verb} {}{}", name(process), spared(*in_flight))
            }
            Fault::Partition { groups, in_flight } => {
                let sides: Vec<String> = groups.iter().map(|group| self.names(group)).collect();
                format!("{verb} {}{}", sides.join(" | "), spared(*in_flight))
            }
            Fault::Heal => verb.to_string(),
            Fault::Restore { from, to } | Fault::Release { from, to } => {
                format!("{verb} the link {}", link(from, to))
            }
            Fault::Hold { from, to, capture } => {
                let captured = if *capture { ", with messages in flight" } else { "" };
                format!("{verb} the link {}{captured}", link(from, to))
            }
            Fault::DeliverOne { from, to, kind: k } => {
                format!("{verb} one {} {}", kind(k, "message"), link(from, to))
            }
            Fault::DeliverThis { id, copy } => {
                let copy = if *copy { "a copy of " } else { "" };
                let link = link(&id.from, &id.to);
                format!(
                    "{verb} {copy}one {} {link} (term {}, number {})",
                    named_kind(id.kind),
                    id.epoch,
                    id.ordinal
                )
            }
            Fault::DropPending { from, to, kind: k }
            | Fault::DeliverAll { from, to, kind: k }
            | Fault::HoldPending { from, to, kind: k }
            | Fault::DuplicatePending { from, to, kind: k }
            | Fault::Shuffle { from, to, kind: k } => {
                let ends = [("from", from), ("to", to)]
                    .map(|(word, end)| Some(format!(" {word} {}", name(end.as_ref()?))));
                format!("{verb} {}{}", kind(k, "messages"), ends.into_iter().flatten().collect::<String>())
            }
            Fault::Clog { from, to, span } => format!("{verb} the link {} for {span}", link(from, to)),
            Fault::ResetConnections { from, to } => format!("{verb} {}", link(from, to)),
            Fault::SetQuality { from, to, .. } => format!("{verb} the link {}", link(from, to)),

            Fault::KillInstead { process } => format!("{verb} {} there instead", name(process)),
            Fault::Crash { process }
            | Fault::Kill { process }
            | Fault::Restart { process }
            | Fault::Pause { process }
            | Fault::Resume { process }
            | Fault::Reconnect { process } => format!("{verb} {}", name(process)),
            Fault::StopDropping { process }
            | Fault::StallDisk { process }
            | Fault::UnstallDisk { process }
            | Fault::CompleteSync { process }
            | Fault::DisarmCrash { process } => format!("{verb} on {}", name(process)),
            Fault::WipeDisk { process } | Fault::HealDisk { process } | Fault::SetDisk { process, .. } => {
                format!("{verb} of {}", name(process))
            }
            Fault::SetCrashMode { process, mode } => {
                format!("{verb} on {} to {}", name(process), crash_mode(*mode))
            }
            Fault::DropAfter { process, count } => {
                format!("{verb} of {} after the next {count}", name(process))
            }

            Fault::FailOperation { process, nth } => {
                format!("{verb} on {}, storage operation {nth} from now", name(process))
            }
            Fault::FailSync { process, nth, .. } => {
                format!("{verb} on {}, sync {nth} from now", name(process))
            }
            Fault::LimitDisk { process, bytes: Some(bytes) } => {
                format!("{verb} of {} to {bytes} bytes", name(process))
            }
            Fault::LimitDisk { process, bytes: None } => format!("free disk on {}", name(process)),
            Fault::FlipBits { process, file, offset, .. } => {
                format!("{verb} on the disk of {}, {}{}", name(process), file_name(*file), at_byte(*offset))
            }
            Fault::Misdirect { process, file, offset } => {
                format!("{verb} on {}, {}{}", name(process), file_name(Some(*file)), at_byte(*offset))
            }
            Fault::SetHonesty { process, honesty: FsyncMode::Honest } => {
                format!("{verb} on {}, off", name(process))
            }
            Fault::SetHonesty { process, .. } => format!("{verb} on {}", name(process)),
            Fault::CrashAt { process, operation, when } => {
                format!("{verb} {} {} its storage operation {operation}", name(process), point(*when))
            }
            Fault::CrashAtComing { process, coming, when } => {
                format!("{verb} {} {} its storage operation {coming} from now", name(process), point(*when))
            }
            Fault::Redirect { from, to, receiver, .. } => {
                format!("{verb} the requests {} to {}", link(from, to), name(receiver))
            }
            Fault::KeepAtCrash { process, kept } => {
                let kept: Vec<String> = (0..u64::BITS)
                    .filter(|bit| kept >> bit & 1 == 1)
                    .map(|bit| (bit + 1).to_string())
                    .collect();
                let kept = if kept.is_empty() { "none".to_string() } else { kept.join(", ") };
                format!("{verb} {}, keeping these of its unsynced operations: {kept}", name(process))
            }
            Fault::FailRead { process, nth } => format!("{verb} on {}, read {nth} from now", name(process)),
            Fault::LoseFile { process, file } => {
                format!("{verb} on {}: {}", name(process), file_name(Some(*file)))
            }
            Fault::SetClock { process, clock } => {
                format!("{verb} on {}: {}", name(process), course(*clock, self.ascii))
            }
        }
    }
}

/// Returns the words that the caption of its step starts with. Faults from options, and parts of steps, have
/// verbs of their own.
const fn verb(fault: &Fault) -> &'static str {
    match fault {
        Fault::Cut { .. } => "cut",
        Fault::Restore { .. } => "join",
        Fault::Isolate { .. } => "isolate",
        Fault::Reconnect { .. } => "reconnect",
        Fault::Partition { .. } => "partition",
        Fault::Heal => "heal",
        Fault::Hold { .. } => "hold",
        Fault::Release { .. } => "release",
        Fault::DeliverOne { .. } | Fault::DeliverThis { .. } => "deliver",
        Fault::DropPending { .. } => "drop pending",
        Fault::DeliverAll { .. } => "deliver",
        Fault::DuplicatePending { .. } => "duplicate pending",
        Fault::HoldPending { .. } => "hold pending",
        Fault::Shuffle { .. } => "shuffle",
        Fault::DropAfter { .. } => "drop the messages",
        Fault::StopDropping { .. } => "stop dropping",
        Fault::Clog { .. } => "clog",
        Fault::ResetConnections { .. } => "reset the connections",
        Fault::SetQuality { .. } => "set the quality of",
        Fault::Crash { .. } => "crash",
        Fault::Kill { .. } | Fault::KillInstead { .. } => "kill",
        Fault::Restart { .. } => "restart",
        Fault::Pause { .. } => "pause",
        Fault::Resume { .. } => "resume",
        Fault::SetDisk { .. } => "set the speed of the disk",
        Fault::StallDisk { .. } => "hold writes",
        Fault::UnstallDisk { .. } => "release writes",
        Fault::CompleteSync { .. } => "complete write",
        Fault::FailOperation { .. } | Fault::FailSync { .. } => "fail write",
        Fault::LimitDisk { .. } => "limit the disk",
        Fault::FlipBits { .. } => "rot a byte",
        Fault::Misdirect { .. } => "misdirect write",
        Fault::SetHonesty { .. } => "lie about fsync",
        Fault::WipeDisk { .. } => "wipe the disk",
        Fault::SetCrashMode { .. } => "set crash mode",
        Fault::CrashAt { .. } | Fault::CrashAtComing { .. } | Fault::KeepAtCrash { .. } => "crash",
        Fault::Redirect { .. } => "redirect",
        Fault::FailRead { .. } => "fail read",
        Fault::LoseFile { .. } => "lose file",
        Fault::DisarmCrash { .. } => "disarm crash",
        Fault::HealDisk { .. } => "heal the disk",
        Fault::SetClock { .. } => "set clock",
    }
}

fn file_name(file: Option<FileId>) -> String {
    const NAMES: [&str; 3] = ["log", "tail", "snapshot"];
    file.map_or_else(
        || "any file".to_string(),
        |file| NAMES.get(file.index()).map_or_else(|| format!("file {}", file.0), |name| (*name).to_string()),
    )
}

fn at_byte(offset: Option<u64>) -> String {
    offset.map_or_else(String::new, |offset| format!(" at byte {offset}"))
}

const fn point(when: CrashPoint) -> &'static str {
    match when {
        CrashPoint::Before => "before",
        CrashPoint::Torn => "within",
        CrashPoint::After => "after",
    }
}

/// Describes what survives a crash, in the words of scenarios.
fn crash_mode(mode: CrashMode) -> String {
    let kept = match mode.kept {
        CrashKeeps::Nothing => "lose",
        CrashKeeps::Prefix => "prefix",
        CrashKeeps::Any => "any",
    };
    let torn = if mode.torn { ", torn" } else { "" };
    let journal = if mode.journal.is_none() { "" } else { ", ordered journal" };
    format!("{kept}{torn}{journal}")
}

fn course(clock: ClockChange, ascii: bool) -> String {
    let either_way = if ascii { "+-" } else { "±" };
    match clock {
        ClockChange::Drift { ppm: 0 } => "no drift".to_string(),
        ClockChange::Drift { ppm } => format!("drift {ppm:+} ppm"),
        ClockChange::Wander { ppm, period } => format!("{either_way}{ppm} ppm every {period}"),
        ClockChange::Ahead { by } => format!("ahead {by}"),
        ClockChange::Back { by } => format!("back {by}"),
        ClockChange::Right => "the right time".to_string(),
    }
}
