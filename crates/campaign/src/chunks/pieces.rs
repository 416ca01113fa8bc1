//! Lets several threads work on one chunk, with the results of one thread.
//!
//! The *pieces* of a chunk are its runs and trials. Making a piece has no effect on the campaign, so an idle
//! thread can make one before its turn: a later run of a chunk whose trials could begin, or a trial of the
//! planner's forecast. Threads without such a piece make the random runs of later waves.
//!
//! All else happens when the piece has its turn: the planner learns from it, a replay confirms it, and the
//! front end hears of it. If the chunk ends first or the planner chooses another trial, the piece is
//! abandoned or dropped, as if it had never been made.
//!
//! All threads share the cluster checkpoints, but each has its own bookmark. Pieces begin in order, so a
//! thread's next trial of a group lies further along the parent than its bookmark.

use super::runs::MadeRun;
use super::trials::MadeTrial;
use super::{ChunkWork, Worker};
use crate::FrontEnd;
use crate::parallel::{Next, Series, Unwanted};
use crate::trial_runner::TrialRunner;
use seaworthy_fuzz::trials::NextTrial;
use seaworthy_runner::Unavailable;

/// A random run with its number, or a trial.
#[derive(PartialEq)]
pub(crate) enum Piece {
    Run(u64),
    Trial(Box<NextTrial>),
}

/// The result of a piece.
pub(crate) enum Made {
    Run(Box<Result<MadeRun, Unavailable>>),
    Trial(Box<MadeTrial>),
}

impl<F: FrontEnd + ?Sized> Series for Worker<'_, '_, F> {
    type State = ChunkWork;
    type Piece = Piece;
    type Made = Made;
    type Tools = TrialRunner;

    fn begin(&self, position: u64) -> Option<ChunkWork> {
        self.search.begin(position)
    }

    fn needs(&self, position: u64) -> u64 {
        self.search.chunks_before_trials(position)
    }

    fn next(&self, work: &mut ChunkWork, is_ready: bool) -> Next<Piece> {
        if let Some(number) = self.next_run(work) {
            return Next::Piece(Piece::Run(number));
        }
        if !self.needs_trial(work) {
            return Next::End;
        }
        if !is_ready {
            return Next::Wait;
        }
        self.next_trial(work).map_or(Next::End, |trial| Next::Piece(Piece::Trial(Box::new(trial))))
    }

    fn forecast(&self, work: &ChunkWork) -> Vec<Piece> {
        let runs = self.missing_runs(work).skip(1).map(Piece::Run);
        runs.chain(self.later_trials(work).into_iter().map(Box::new).map(Piece::Trial)).collect()
    }

    fn make(&self, piece: &Piece, runner: &mut TrialRunner, unwanted: &Unwanted) -> Made {
        match piece {
            Piece::Run(number) => {
                // The copy of a cluster would take memory during a run that cannot use it.
                *runner = TrialRunner::default();
                Made::Run(Box::new(self.make_run(*number, unwanted)))
            }
            Piece::Trial(trial) => Made::Trial(Box::new(self.make_trial(trial, runner, unwanted))),
        }
    }

    fn add(&self, work: &mut ChunkWork, piece: &Piece, made: Made) {
        match (piece, made) {
            (Piece::Run(number), Made::Run(run)) => match self.confirm_run(*number, *run) {
                Some(run) => self.add_run(work, run),
                None => work.has_last_run = true,
            },
            (Piece::Trial(trial), Made::Trial(made)) => {
                let error = self.add_trial(work, trial, *made).err();
                work.error = error.filter(|error| !error.is_abandoned() && !self.search.plan.stop.is_set());
            }
            (Piece::Run(_), Made::Trial(_)) | (Piece::Trial(_), Made::Run(_)) => {
                unreachable!("a result has the kind of its piece")
            }
        }
    }
}
