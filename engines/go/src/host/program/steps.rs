//! Runs a program until it waits, and hands each of its frames to its role.

use super::{RunningProgram, StalledThread};
use crate::host::frames::ToProgram;
use seaworthy_record::record::ProgramNote;
use seaworthy_runner::adapter::program::{Fx, die, note_cut_log};
use seaworthy_server::{note_dropped_lines, stalls, take_event};
use sim_core::DeathKind;
use sim_core::program::{Death, Frame, Input, Output, StallKind};

/// The most steps per event. The simulator answers some frames at once, so a program could ask for ever.
const STEPS_MAX: u32 = 100_000;

/// What a process makes of its program: a library node, a server or a client.
pub(crate) trait Role {
    fn program(&mut self) -> &mut RunningProgram;

    /// Adds the frames that are due. It is called before each step, and after the last one.
    fn add_frames(&mut self, _: Fx<'_, '_>) {}

    /// Acts on a frame of the program.
    fn on_frame(&mut self, frame: &[u8], fx: Fx<'_, '_>);

    /// Takes the calls that lead to the program's next frame.
    fn on_origin(&mut self, _: Vec<Frame>) {}

    /// Ends the process after the program has ended.
    fn on_death(&self, death: Death, fx: Fx<'_, '_>);
}

/// Runs a program at the time of its clock until it waits. Returns false if a stall kills it instead.
pub(crate) fn run_steps(role: &mut dyn Role, fx: Fx<'_, '_>) -> bool {
    if !role.program().continue_threads(fx) {
        return false;
    }

    role.add_frames(fx);
    for _ in 0..STEPS_MAX {
        step(role, fx);
        role.add_frames(fx);
        if role.program().frames.is_empty() || fx.has_stopped() {
            return true;
        }
    }

    let stack = Vec::from_iter(role.program().machine.files.at.take());
    let message = format!("the program makes {STEPS_MAX} calls at once, and may be in an endless loop");
    die(Death { kind: DeathKind::Unsupported, message, stack }, fx)
}

fn step(role: &mut dyn Role, fx: Fx<'_, '_>) {
    let mut outputs = Vec::new();
    let result = role.program().step(&mut outputs, fx);

    // `LogCut` follows a line that was shortened, or else stands for lines that were dropped.
    let mut is_shortened = false;
    for output in outputs {
        match output {
            // It has crashed at a write.
            _ if fx.has_stopped() => return,
            Output::Frame(frame) => role.on_frame(&frame, fx),
            Output::At(frame) => role.program().machine.files.at = frame,
            Output::Origin(frames) => role.on_origin(frames),
            Output::Line(line) => {
                is_shortened = line.ends_with('…');
                if !take_event(&line, fx) {
                    fx.note(ProgramNote::Printed(line.into()).into());
                }
            }
            Output::LogCut => {
                note_cut_log(fx);
                if !core::mem::take(&mut is_shortened) {
                    note_dropped_lines(fx);
                }
            }
            Output::Stalled { id, stall } => {
                let program = role.program();
                let until = stall.end(program.machine.now());
                program.stalled.push(StalledThread { id, until, site: stall.site.clone(), kind: stall.kind });
                fx.note(ProgramNote::Stalled(stall).into());
            }
        }
    }

    match result {
        Ok(timer) => role.program().timer = timer,
        Err(_) if fx.has_stopped() => {}
        Err(death) => role.on_death(death, fx),
    }
}

impl RunningProgram {
    /// Lets the threads go on whose stalls are over. Returns false if one of those ends in a kill.
    fn continue_threads(&mut self, fx: Fx<'_, '_>) -> bool {
        let now = self.machine.now();
        for thread in self.stalled.extract_if(.., |thread| thread.until.is_some_and(|it| it <= now)) {
            if thread.kind == StallKind::Kill {
                fx.keep_machine_running();
                fx.stop();
                return false;
            }
            fx.note(ProgramNote::Continued(thread.site).into());
            ToProgram::Continue.write(&mut self.frames, [u64::from(thread.id).into()]);
        }
        true
    }

    /// Gives the instance its frames for one step. Returns its next timer.
    fn step(&mut self, outputs: &mut Vec<Output>, fx: Fx<'_, '_>) -> Result<Option<u64>, Death> {
        let random = self.machine.draw_step(fx);
        let wall_offset = self.machine.wall_offset();
        let input = Input { now: self.machine.now(), wall_offset, random, frames: &self.frames };
        let result = self.instance.get().step(input, stalls(fx), outputs);
        if !self.frames.is_empty() || !outputs.is_empty() {
            self.machine.note_activity();
        }
        self.frames.clear();
        result
    }
}
