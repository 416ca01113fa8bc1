//! Says how to try a failure on plain Linux, and which of its faults have no command there.

use super::Report;
use super::markdown::{Markdown, SECTION_MAX, code};
use seaworthy_outcome::ServerRun;
use seaworthy_record::violation::Violation;

/// Kinds of fault by their names in results files, each with a way to cause it.
const EQUIVALENTS: &[(&[&str], &str)] = &[
    (&["kill"], "To kill a node, run `kill -KILL PID`."),
    (&["shutdown"], "To shut a node down, run `kill -TERM PID`."),
    (
        &["paused node", "paused client"],
        "To pause a process, run `kill -STOP PID`, and later `kill -CONT PID`.",
    ),
    (
        &["power loss", "lost unsynced data"],
        "To crash a node, power its virtual machine off without a shutdown. The lost writes may \
         differ.",
    ),
    (
        &["isolated node", "partition of one node", "other partition", "cut link"],
        "To cut a link, run `iptables -A INPUT -s SENDER -j DROP` on the receiver; `-D` in place of `-A` \
         heals it. For an isolation or a partition, cut the links between the sides in both directions.",
    ),
    (&["reset connections"], "To reset connections, run `ss -K dst ADDRESS`."),
    (
        &["delayed messages", "lost messages", "duplicated messages"],
        "To degrade a link, run `tc qdisc add dev eth0 root netem` with `delay`, `loss` or `duplicate`.",
    ),
    (&["clock jump"], "To make the time of day jump, run `date -s TIME`."),
    (&["full disk"], "To fill a disk, run `fallocate -l SIZE FILE`."),
    (&["wiped disk", "lost file"], "To wipe a disk or lose a file, delete the data while the node is down."),
    (&["fault while the cluster forms"], "Begin the faults before the cluster has served its first write."),
];

impl Report<'_> {
    pub(super) fn write_recipe(&self, violation: &Violation, run: &ServerRun, out: &mut Markdown) {
        out.section("Trying it on plain Linux", SECTION_MAX);
        out.paragraph(
            "Seaworthy has not tested these instructions. Use virtual machines that you can discard.",
        );
        self.write_restart(violation, run, out);

        let happened = run.activity.all_faults().into_iter().filter(|(_, runs)| *runs > 0);
        let faults = Vec::from_iter(happened.map(|(name, _)| name));
        let has_command = |fault: &&str| EQUIVALENTS.iter().any(|(names, _)| names.contains(fault));
        let others = Vec::from_iter(faults.iter().copied().filter(|fault| !has_command(fault)).map(code));
        if !others.is_empty() {
            return out.paragraph(&format!(
                "There is no recipe for the whole run, because no simple command causes these faults: {}.",
                others.join(", ")
            ));
        }

        out.paragraph(
            "To repeat the whole run, give each node its host name, address and configuration, and start its \
             commands. Then follow the steps, and make the calls with any client. Real timing differs, so \
             another node may lead, and you may need many attempts.",
        );
        for (names, advice) in EQUIVALENTS {
            if names.iter().any(|name| faults.contains(name)) {
                out.paragraph(&format!("- {advice}"));
            }
        }
    }

    /// Says how to repeat the last restart of the node that a violation names, or else of any node.
    fn write_restart(&self, violation: &Violation, run: &ServerRun, out: &mut Markdown) {
        let mut crashes = self.crashes();
        crashes.retain(|crash| violation.node.is_none_or(|node| node == crash.node));
        let last = crashes.into_iter().rev().find_map(|crash| {
            Some((crash, self.captured.commands.server_after(crash.node, crash.stamp.number)?))
        });
        let Some((crash, launch)) = last else { return };

        let introduction = format!(
            "To watch the last recovery of node {}, start the server on the files that the node had when it \
             went down. Use a machine with that node's host name, address, environment and configuration, \
             and without other data:",
            crash.node
        );
        let copy = format!("cp -R {}/after/. /", crash.folder);
        out.block(&introduction, &[vec![copy], launch.script()].concat());
        if !run.disk_faults.is_empty() {
            out.paragraph("That folder lacks any damage that a step caused while the node was down.");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::EQUIVALENTS;
    use seaworthy_outcome::Activity;

    #[test]
    fn each_fault_with_a_command_is_one_that_runs_report() {
        let activity = Activity::default();
        for name in EQUIVALENTS.iter().flat_map(|(names, _)| names.iter()) {
            assert!(activity.all_faults().contains(&(*name, 0)), "{name}");
        }
    }
}
