//! Steps about disks.

use super::at_site;
use crate::adapter::program::SiteFault;
use crate::driver::Halt;
use crate::executor::Executor;
use seaworthy_scenario::{
    DiskOperation, FailWrite, File, FilePlace, FillDisk, LieAboutFsync, LoseFile, MisdirectWrite, Nodes, Rot,
    SlowDisk, Step, Target,
};
use sim_core::{DiskQuality, Fault, FileId, FsyncMode, Latency, OperationFault, ProcessId, Unsynced};

const fn offset(at: FilePlace) -> Option<u64> {
    match at {
        FilePlace::Offset(offset) => Some(offset),
        FilePlace::Random => None,
    }
}

/// The key of the draw of a `rot`. Capsules of servers replay it, so it is independent of the file format.
#[derive(serde::Serialize)]
struct RotKey<'a> {
    nodes: &'a Target,
    file: File,
    #[serde(skip_serializing_if = "Option::is_none")]
    at: Option<FilePlace>,
    #[serde(skip_serializing_if = "Option::is_none")]
    bits: Option<u32>,
}

impl<'a> RotKey<'a> {
    fn of(rot: &'a Rot) -> Self {
        let at = (rot.at != FilePlace::Random).then_some(rot.at);
        let bits = (rot.bits != 1).then_some(rot.bits);
        Self { nodes: &rot.nodes, file: rot.file, at, bits }
    }
}

impl Executor<'_> {
    /// Returns the file of a node that a step names.
    fn file_of(&self, node: ProcessId, role: File) -> Result<FileId, Halt> {
        let kind = &self.driver.kinds[node];
        kind.file(role).ok_or_else(|| {
            self.driver.impossible(format!("{} on node {node} has no such file", kind.declaration().name()))
        })
    }

    pub(super) fn is_server(&self, node: ProcessId) -> bool {
        self.driver.kinds[node].abilities().is_opaque
    }

    pub(super) fn fill_disk(&mut self, step: &Step, fill: &FillDisk) -> Result<(), Halt> {
        for process in self.annotate_step(step, &fill.nodes, "")? {
            let bytes = Some(self.driver.sim.disk_bytes(process).saturating_add(fill.free));
            self.driver.inject(&Fault::LimitDisk { process, bytes })?;
        }
        Ok(())
    }

    pub(super) fn free_disk(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        for process in self.annotate_step(step, &nodes.nodes, "")? {
            let bytes = self.driver.scenario.storage.of(process.0).capacity;
            self.driver.inject(&Fault::LimitDisk { process, bytes })?;
        }
        Ok(())
    }

    pub(super) fn misdirect_write(&mut self, step: &Step, misdirect: &MisdirectWrite) -> Result<(), Halt> {
        for process in self.annotate_step(step, &misdirect.nodes, "")? {
            let file = self.file_of(process, misdirect.file)?;
            let offset = offset(misdirect.at);
            self.driver.expect_damage(process, file);
            self.driver.inject(&Fault::Misdirect { process, file, offset })?;
        }
        Ok(())
    }

    pub(super) fn lie_about_fsync(&mut self, step: &Step, lie: &LieAboutFsync) -> Result<(), Halt> {
        let (honesty, rest) =
            if lie.on { (FsyncMode::LiesWhenDue, "") } else { (FsyncMode::Honest, ", off") };
        self.each(step, &lie.nodes, rest, |process| Fault::SetHonesty { process, honesty })
    }

    /// Fails unless a node is down, so that its disk can be `changed`.
    pub(super) fn require_down(&self, node: ProcessId, changed: &str) -> Result<(), Halt> {
        if self.driver.sim.is_up(node) {
            let what = format!("the disk of node {node} cannot be {changed} while the node is up");
            return Err(self.driver.impossible(format!("{what}: `crash` it first")));
        }
        Ok(())
    }

    pub(super) fn lose_file(&mut self, step: &Step, lose: &LoseFile) -> Result<(), Halt> {
        for process in self.annotate_step(step, &lose.nodes, "")? {
            self.require_down(process, "changed")?;
            let file = self.file_of(process, lose.file)?;
            let is_empty = if self.is_server(process) {
                self.driver.sim.disk_bytes(process) == 0
            } else {
                self.driver.sim.file(process, file).is_empty()
            };
            if is_empty {
                self.driver.result.add_effect(false);
                continue;
            }
            self.driver.inject(&Fault::LoseFile { process, file })?;
            // No node can tell that it has lost its only file.
            if self.driver.sim.disk_bytes(process) == 0 {
                self.driver.note_wipe(process);
            } else {
                self.driver.note_damage(process, file);
            }
        }
        Ok(())
    }

    pub(super) fn wipe(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        for process in self.annotate_step(step, &nodes.nodes, "")? {
            self.require_down(process, "wiped")?;
            self.driver.inject(&Fault::WipeDisk { process })?;
            self.driver.note_wipe(process);
        }
        Ok(())
    }

    pub(super) fn complete_write(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        let nodes = self.annotate_step(step, &nodes.nodes, "")?;
        if let Some(node) = nodes.iter().find(|node| self.driver.sim.syncs_stalled(**node) == 0) {
            let what = format!("node {node} has no stalled write to complete");
            return Err(self.driver.impossible(format!("{what}: `hold_writes` it before it writes")));
        }
        for process in nodes {
            self.driver.inject(&Fault::CompleteSync { process })?;
        }
        self.catch_up()
    }

    pub(super) fn fail_write(&mut self, step: &Step, fail: &FailWrite) -> Result<(), Halt> {
        let unsynced =
            if fail.what == DiskOperation::CachedFsync { Unsynced::Cached } else { Unsynced::Gone };
        if let Some(site) = fail.site.as_deref() {
            let (fault, what) = match fail.what {
                DiskOperation::Append => (OperationFault::FailChange, "a change"),
                DiskOperation::Fsync | DiskOperation::CachedFsync => {
                    (OperationFault::FailSync(unsynced), "a sync")
                }
            };
            let rest = format!(", {what}: {}", at_site(site, fail.after));
            for process in self.annotate_step(step, &fail.nodes, &rest)? {
                self.driver.arm_site(process, SiteFault { site: site.clone(), after: fail.after, fault })?;
            }
            return Ok(());
        }

        let nth = u32::try_from(fail.after.saturating_add(1)).unwrap_or(u32::MAX);
        match fail.what {
            DiskOperation::Append => {
                self.each(step, &fail.nodes, ", an append", |process| Fault::FailOperation { process, nth })
            }
            DiskOperation::Fsync | DiskOperation::CachedFsync => {
                self.each(step, &fail.nodes, ", a sync", |process| Fault::FailSync { process, nth, unsynced })
            }
        }
    }

    pub(super) fn slow_disk(&mut self, step: &Step, slow: &SlowDisk) -> Result<(), Halt> {
        let rest = slow.write.map(|write| format!(": a write takes {}", in_words(write))).unwrap_or_default();
        for process in self.annotate_step(step, &slow.nodes, &rest)? {
            let usual = self.driver.sim.disk_quality(process);
            let quality = DiskQuality {
                write: slow.write.unwrap_or(usual.write),
                notice: slow.notice.unwrap_or(usual.notice),
                bandwidth: slow.bandwidth.unwrap_or(usual.bandwidth),
                ..usual
            };
            self.driver.inject(&Fault::SetDisk { process, quality: Box::new(quality) })?;
        }
        Ok(())
    }

    pub(super) fn rot(&mut self, step: &Step, rot: &Rot) -> Result<(), Halt> {
        let mut order = [1u8, 2, 4, 8, 16, 32, 64, 128];
        for process in self.annotate_step(step, &rot.nodes, "")? {
            let file = self.file_of(process, rot.file)?;
            let offset = offset(rot.at);
            self.driver.draws_for(&RotKey::of(rot)).shuffle(&mut order);
            let count = usize::try_from(rot.bits).unwrap_or(usize::MAX).min(order.len());
            let bits = order[..count].iter().fold(0, |all, bit| all | bit);
            let fault = Fault::FlipBits { process, file: Some(file), offset, bits: Some(bits) };

            // No scenario can know when a server first syncs.
            if self.is_server(process) && offset.is_none() && !self.driver.sim.has_effect(&fault) {
                self.driver.result.add_effect(false);
                continue;
            }
            self.driver.sim.inject(&fault).map_err(|why| {
                self.driver
                    .impossible(format!("{why}: choose another file or place, or let the node write first"))
            })?;
            self.driver.note_damage(process, file);
        }
        Ok(())
    }
}

/// Returns the range of a latency for a caption.
fn in_words(latency: Latency) -> String {
    match latency {
        Latency::Constant(span) => span.to_string(),
        Latency::Uniform(min, max) => format!("{min} to {max}"),
        Latency::HeavyTail { min, typical, max } => format!("{min} to {max}, typically {typical}"),
        Latency::Bimodal { fast, slow, slow_share } => {
            format!("{} to {}, or in {slow_share} of cases {} to {}", fast.0, fast.1, slow.0, slow.1)
        }
    }
}
