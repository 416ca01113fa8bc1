//! Decides what an idle thread does. Starts no thread and reads no clock, so a test can simulate both.
//!
//! A thread takes the first of these, and within each the earliest series:
//!
//! 1. What a ready series certainly needs.
//! 2. A piece of the forecast of a ready series. Later series wait for the ready ones, so this is worth the
//!    risk that the piece is dropped.
//! 3. What a later series can do before it is ready.

use super::series::{Next, Series, Unwanted};
use sim_core::PanicReport;
use sim_core::small_map::SmallMap;
use std::sync::Arc;

/// Each thread may begin this many series beyond the last result that was taken, so that few results wait.
const AHEAD_PER_THREAD: u64 = 64;

/// The result of a series, which is `None` if its time was up.
pub type Ending<S> = Result<Option<<S as Series>::State>, PanicReport>;

/// The series in progress.
pub struct Queue<'a, S: Series> {
    series: &'a S,
    ahead_max: u64,
    /// The first series that has not begun.
    next: u64,
    /// The first series that does not begin.
    end: u64,
    /// The number of results that the caller has taken.
    taken: u64,
    open: SmallMap<u64, Open<S>>,
}

/// A series that has begun and not ended.
struct Open<S: Series> {
    /// `None` while a task has it.
    state: Option<S::State>,
    /// `None` if it waits until it is ready, or if a task is choosing the piece.
    next: Option<Slot<S>>,
    /// The pieces of its last forecast.
    later: Vec<Slot<S>>,
    /// Whether that forecast has seen all results so far.
    has_forecast: bool,
}

struct Slot<S: Series> {
    piece: Arc<S::Piece>,
    progress: Progress<S>,
}

enum Progress<S: Series> {
    NotBegun,
    Begun {
        _claim: Claim,
    },
    /// A panic counts only if the series needs the piece.
    Made(Result<S::Made, PanicReport>),
}

/// Tells a thread when its piece is dropped.
struct Claim(Unwanted);

impl Drop for Claim {
    fn drop(&mut self) {
        self.0.set();
    }
}

/// What a thread does next.
pub struct Task<S: Series> {
    index: u64,
    is_ready: bool,
    action: Action<S>,
}

enum Action<S: Series> {
    Begin,
    Resume(S::State),
    Add(S::State, Arc<S::Piece>, Result<S::Made, PanicReport>),
    Forecast(S::State),
    Make(Arc<S::Piece>, Unwanted),
}

/// What a task has done.
pub struct Report<S: Series> {
    index: u64,
    news: News<S>,
}

enum News<S: Series> {
    /// The series needs this piece, or else it waits.
    Next(S::State, Option<S::Piece>),
    Forecast(S::State, Vec<S::Piece>),
    Made(Arc<S::Piece>, Result<S::Made, PanicReport>),
    Ended(Ending<S>),
}

impl<'a, S: Series> Queue<'a, S> {
    /// Prepares the series below `count` for this many threads.
    pub const fn new(series: &'a S, count: u64, threads: usize) -> Self {
        let ahead_max = AHEAD_PER_THREAD * threads as u64;
        Self { series, ahead_max, next: 0, end: count, taken: 0, open: SmallMap::new() }
    }

    /// Returns whether no further task will come.
    pub const fn is_over(&self) -> bool {
        self.taken >= self.end
    }

    /// Notes that the caller has taken one more result.
    pub const fn note_taken(&mut self) {
        self.taken += 1;
    }

    /// Drops all series in progress, and begins no further one.
    pub fn stop(&mut self) {
        self.end = 0;
        self.open.clear();
    }

    /// Returns the most urgent task, if there is any.
    pub fn take_task(&mut self) -> Option<Task<S>> {
        if self.is_over() {
            return None;
        }
        self.task_of(true, |open| open.certain_action(true))
            .or_else(|| self.begin(true))
            .or_else(|| self.task_of(true, Open::early_action))
            .or_else(|| self.task_of(false, |open| open.certain_action(false)))
            .or_else(|| self.begin(false))
    }

    /// Takes the report of a task. Returns the index and the result of its series if that has ended.
    pub fn add(&mut self, Report { index, news }: Report<S>) -> Option<(u64, Ending<S>)> {
        match news {
            News::Next(state, piece) => {
                self.open.get_or_insert_with(index, Open::new).set_next(state, piece);
            }
            News::Forecast(state, pieces) => self.open.get_mut(&index)?.set_forecast(state, pieces),
            News::Made(piece, made) => self.open.get_mut(&index)?.set_made(&piece, made),
            News::Ended(ending) => {
                self.open.remove(&index);
                if !matches!(ending, Ok(Some(_))) {
                    self.end = self.end.min(self.next);
                }
                return Some((index, ending));
            }
        }
        None
    }

    /// Returns the first action of the series that are ready, or of those that are not.
    fn task_of(
        &mut self,
        is_ready: bool,
        action: impl Fn(&mut Open<S>) -> Option<Action<S>>,
    ) -> Option<Task<S>> {
        self.open
            .iter_mut()
            .filter(|(index, _)| (self.series.needs(**index) <= self.taken) == is_ready)
            .find_map(|(index, open)| Some(Task { index: *index, is_ready, action: action(open)? }))
    }

    fn begin(&mut self, is_ready: bool) -> Option<Task<S>> {
        let index = self.next;
        let may_begin = index < self.end && index - self.taken < self.ahead_max;
        if !may_begin || (self.series.needs(index) <= self.taken) != is_ready {
            return None;
        }
        self.next += 1;
        Some(Task { index, is_ready, action: Action::Begin })
    }
}

impl<S: Series> Open<S> {
    const fn new() -> Self {
        Self { state: None, next: None, later: Vec::new(), has_forecast: false }
    }

    /// Returns what the series certainly needs, unless a thread does that already.
    fn certain_action(&mut self, is_ready: bool) -> Option<Action<S>> {
        let Some(next) = &mut self.next else {
            return if is_ready { self.state.take().map(Action::Resume) } else { None };
        };
        if !matches!(next.progress, Progress::Made(_)) {
            return next.begin();
        }

        let state = self.state.take()?;
        let Some(Slot { piece, progress: Progress::Made(made) }) = self.next.take() else {
            unreachable!("the next piece is made")
        };
        self.has_forecast = false;
        Some(Action::Add(state, piece, made))
    }

    /// Returns a piece of the forecast. An outdated forecast is renewed first, unless a task has the state:
    /// adding a piece may take long.
    fn early_action(&mut self) -> Option<Action<S>> {
        if !self.has_forecast
            && let Some(state) = self.state.take()
        {
            return Some(Action::Forecast(state));
        }
        self.later.iter_mut().find_map(Slot::begin)
    }

    fn set_next(&mut self, state: S::State, piece: Option<S::Piece>) {
        self.state = Some(state);
        self.next = piece.map(|piece| self.take_slot(piece));
    }

    /// Drops the pieces that only the previous forecast had.
    fn set_forecast(&mut self, state: S::State, pieces: Vec<S::Piece>) {
        self.state = Some(state);
        self.later = pieces.into_iter().map(|piece| self.take_slot(piece)).collect();
        self.has_forecast = true;
    }

    fn set_made(&mut self, piece: &Arc<S::Piece>, made: Result<S::Made, PanicReport>) {
        // An equal piece may have been dropped, and abandoned, before this slot was added.
        let mut slots = self.next.iter_mut().chain(&mut self.later);
        if let Some(slot) = slots.find(|slot| Arc::ptr_eq(&slot.piece, piece)) {
            slot.progress = Progress::Made(made);
        }
    }

    /// Takes the slot of a piece out of the forecast, or returns a new one.
    fn take_slot(&mut self, piece: S::Piece) -> Slot<S> {
        match self.later.iter().position(|slot| *slot.piece == piece) {
            Some(index) => self.later.remove(index),
            None => Slot { piece: Arc::new(piece), progress: Progress::NotBegun },
        }
    }
}

impl<S: Series> Slot<S> {
    fn begin(&mut self) -> Option<Action<S>> {
        let Progress::NotBegun = self.progress else { return None };
        let unwanted = Unwanted::default();
        self.progress = Progress::Begun { _claim: Claim(unwanted.clone()) };
        Some(Action::Make(Arc::clone(&self.piece), unwanted))
    }
}

impl<S: Series> Task<S> {
    /// Does the work, with the `tools` of the calling thread. The report contains any panic.
    pub fn perform(self, series: &S, tools: &mut S::Tools) -> Report<S> {
        let Self { index, is_ready, action } = self;
        let go_on = |mut state| match series.next(&mut state, is_ready) {
            Next::Piece(piece) => News::Next(state, Some(piece)),
            Next::Wait => News::Next(state, None),
            Next::End => News::Ended(Ok(Some(state))),
        };

        let news = sim_core::catch_panic(|| match action {
            Action::Begin => series.begin(index).map_or_else(|| News::Ended(Ok(None)), go_on),
            Action::Resume(state) => go_on(state),
            Action::Add(_, _, Err(panic)) => News::Ended(Err(panic)),
            Action::Add(mut state, piece, Ok(made)) => {
                series.add(&mut state, &piece, made);
                go_on(state)
            }
            Action::Forecast(state) => {
                let pieces = series.forecast(&state);
                News::Forecast(state, pieces)
            }
            Action::Make(piece, unwanted) => {
                let made = sim_core::catch_panic(|| series.make(&piece, tools, &unwanted));
                News::Made(piece, made)
            }
        });
        Report { index, news: news.unwrap_or_else(|panic| News::Ended(Err(panic))) }
    }
}
