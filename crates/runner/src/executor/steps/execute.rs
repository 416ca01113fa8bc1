//! The execution of each step: one `match` without a wildcard, so that a step without an execution does not
//! compile.

use super::marks::mark_kind;
use crate::adapter::{ChangeRequest, Request};
use crate::driver::{Driver, Halt};
use crate::executor::Executor;
use seaworthy_scenario::Step;
use sim_core::Fault;

impl Executor<'_> {
    /// Executes a step.
    #[forbid(clippy::wildcard_enum_match_arm, clippy::match_wildcard_for_single_variants)]
    pub(crate) fn execute(&mut self, step: &Step) -> Result<(), Halt> {
        match step {
            // flow.rs
            Step::Sleep(sleep) => self.sleep(step, *sleep),
            Step::Until(until) => self.watching_lines(&until.that, |executor| executor.until(until)),
            Step::TryUntil(until) => self.watching_lines(&until.that, |executor| executor.try_until(until)),
            Step::Assert(assert) => self.assert(assert),
            Step::Always(always) => self.watching_lines(&always.that, |executor| executor.always(always)),
            Step::Bind(bind) => self.nodes(step, &bind.to).map(|nodes| self.bind(&bind.name, nodes)),
            Step::Pick(pick) => self.pick(step, pick),
            Step::Mark(name) => self.mark(name),
            Step::Note(text) => {
                self.driver.annotate(mark_kind(step), text);
                Ok(())
            }
            Step::Repeat(repeat) => self.repeat(repeat.times, &repeat.steps),
            Step::Choose(branches) => self.choose(step, branches),
            Step::Provoke(provoke) => crate::executor::provoke::execute(self, provoke),
            Step::If(condition) => self.branch(condition),
            Step::Stop(stop) => self.stop(stop),

            // commands.rs, reads.rs, clients.rs
            Step::Propose(propose) => self.propose(step, propose),
            Step::Read(read) => self.read(step, read),
            Step::Call(call) => self.call(step, call),
            Step::StartClients(set) => self.request_clients(step, set, || Request::Start),
            Step::StopClients(set) => self.request_clients(step, set, || Request::Stop),
            Step::AwaitClients(awaited) => self.await_clients(awaited),

            // links.rs
            Step::Isolate(isolate) => {
                let in_flight = isolate.in_flight;
                self.each(step, &isolate.nodes, "", |process| Fault::Isolate { process, in_flight })
            }
            Step::Reconnect(nodes) => {
                self.each(step, &nodes.nodes, "", |process| Fault::Reconnect { process })
            }
            Step::Cut(cut) => self.cut_links(step, cut),
            Step::Join(links) => self.join(step, links),
            Step::Partition(partition) => self.partition(step, partition),
            Step::Heal => {
                self.driver.annotate(mark_kind(step), "heal");
                self.driver.inject(&Fault::Heal)
            }
            Step::Clog(clog) => self.clog(step, clog),
            Step::ResetConnections(links) => self.reset_connections(step, links),
            Step::SetLink(rule) => self.set_link(step, rule),
            Step::Hold(hold) => self.hold(step, hold),
            Step::Release(held) => self.release(step, held),

            // messages.rs
            Step::Deliver(deliver) => self.deliver(step, deliver),
            Step::DeliverOne(one) => self.deliver_one(step, one),
            Step::HoldPending(which) => {
                self.pending(step, which, |from, to, kind| Fault::HoldPending { from, to, kind })
            }
            Step::DropPending(which) => {
                self.pending(step, which, |from, to, kind| Fault::DropPending { from, to, kind })
            }
            Step::DuplicatePending(which) => {
                self.pending(step, which, |from, to, kind| Fault::DuplicatePending { from, to, kind })
            }
            Step::Shuffle(which) => {
                self.pending(step, which, |from, to, kind| Fault::Shuffle { from, to, kind })
            }
            Step::DropAfter(drop) => self.drop_after(step, drop),
            Step::StopDropping(nodes) => {
                self.each(step, &nodes.nodes, "", |process| Fault::StopDropping { process })
            }
            Step::Pin(pin) => self.pin(step, pin),
            Step::Unpin(unpin) => self.unpin(step, unpin),

            // processes.rs
            Step::Crash(crash) => self.crash(step, crash),
            Step::Restart(nodes) => self.restart_each(step, nodes),
            Step::Shutdown(nodes) => self.shutdown(step, nodes),
            Step::Reboot(nodes) => self.reboot(step, nodes),
            Step::Pause(nodes) => self.each(step, &nodes.nodes, "", |process| Fault::Pause { process }),
            Step::Resume(nodes) => self.each(step, &nodes.nodes, "", |process| Fault::Resume { process }),
            Step::CrashAt(crash) => self.crash_at(step, crash),
            Step::Kill(nodes) => self.each(step, &nodes.nodes, "", |process| Fault::Kill { process }),
            Step::KillAt(kill) => self.kill_at(step, kill),
            Step::Disarm(nodes) => self.disarm(step, nodes),
            Step::SetCrashMode(set) => self.set_crash_mode(step, set),
            Step::HoldTimers(nodes) => self.for_each_node(step, nodes, Driver::hold_timers),
            Step::ReleaseTimers(nodes) => self.for_each_node(step, nodes, Driver::release_timers),
            Step::Tick(tick) => self.tick(step, tick),
            Step::SetClock(set) => self.set_clock(step, set),

            // stalls.rs
            Step::Stall(stall) => self.stall(step, stall),
            Step::StallRandomly(stall) => self.stall_randomly(step, stall),
            Step::ReleaseThreads(nodes) => self.release_threads(step, nodes),

            // operations.rs, replace.rs, servers.rs
            Step::Administer(administer) => self.administer(step, administer),
            Step::AwaitService(awaited) => self.await_service(step, awaited),
            Step::RestartWith(restart) => self.restart_with(step, restart),
            Step::Redirect(redirect) => self.redirect(step, redirect),
            Step::Backup(nodes) => self.for_each_node(step, nodes, Driver::back_up),
            Step::Restore(nodes) => self.restore(step, nodes),
            Step::ForceNewCluster(nodes) => self.force_new_cluster(step, nodes),
            Step::Replace(replace) => self.replace(step, replace),
            // elect.rs, members.rs
            Step::Elect(target) => self.elect(step, target),
            Step::Campaign(target) => self.request_each(step, target, "", |_| Request::Campaign),
            Step::Transfer(transfer) => self.transfer(step, transfer),
            Step::HandOver(hand_over) => self.hand_over(step, hand_over),
            Step::ForgetLeader(nodes) => self.request_each(step, &nodes.nodes, "", |_| Request::ForgetLeader),
            Step::ReportUnreachable(report) => self.report(step, report),
            Step::Change(change) => self.change(step, change),
            Step::LeaveJoint(leave) => {
                self.ask_for_change(step, &leave.to, &ChangeRequest::leave(), leave.expect)
            }

            // snapshots.rs
            Step::Snapshot(nodes) => self.request_each(step, &nodes.nodes, "", |_| Request::Snapshot),
            Step::Compact(compact) => {
                self.request_each(step, &compact.nodes, "", |_| Request::Compact { keep: compact.keep })
            }
            Step::SendSnapshot(send) => self.send_snapshot(step, send),
            Step::HoldApplies(nodes) => self.hold_applies(step, nodes, true),
            Step::CompleteApply(nodes) => self.complete_apply(step, nodes),
            Step::ReleaseApplies(nodes) => self.hold_applies(step, nodes, false),

            // disks.rs
            Step::HoldWrites(nodes) => {
                self.each(step, &nodes.nodes, "", |process| Fault::StallDisk { process })
            }
            Step::CompleteWrite(nodes) => self.complete_write(step, nodes),
            Step::ReleaseWrites(nodes) => {
                self.each(step, &nodes.nodes, "", |process| Fault::UnstallDisk { process })
            }
            Step::FailWrite(fail) => self.fail_write(step, fail),
            Step::FailRead(fail) => {
                let nth = u32::try_from(fail.after.saturating_add(1)).unwrap_or(u32::MAX);
                self.each(step, &fail.nodes, "", |process| Fault::FailRead { process, nth })
            }
            Step::LoseFile(lose) => self.lose_file(step, lose),
            Step::FillDisk(fill) => self.fill_disk(step, fill),
            Step::FreeDisk(nodes) => self.free_disk(step, nodes),
            Step::SlowDisk(slow) => self.slow_disk(step, slow),
            Step::Rot(rot) => self.rot(step, rot),
            Step::MisdirectWrite(misdirect) => self.misdirect_write(step, misdirect),
            Step::LieAboutFsync(lie) => self.lie_about_fsync(step, lie),
            Step::Wipe(nodes) => self.wipe(step, nodes),
        }
    }
}
