//! Work that consists of pieces, each of which may depend on the results of the earlier ones.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Describes numbered series of pieces, such as the runs and trials of each chunk of a campaign.
///
/// A series gets exactly the pieces that [`Self::next`] asks for, in that order. Idle threads make the pieces
/// of its [forecast](Self::forecast) early. So a forecast changes only how long the series takes.
pub trait Series {
    /// A series in progress, and then its result.
    type State;
    /// Says what to make. Equal pieces have equal results.
    type Piece: PartialEq;
    /// The result of a piece.
    type Made;
    /// What a thread keeps from one piece to the next. It must not change a result.
    type Tools: Default;

    /// Begins a series, unless the time is up.
    fn begin(&self, index: u64) -> Option<Self::State>;

    /// Returns how many results the caller must have taken before a series is *ready*. A later series must
    /// need at least as many, and none may need its own.
    fn needs(&self, index: u64) -> u64;

    /// Returns what a series does next.
    fn next(&self, state: &mut Self::State, is_ready: bool) -> Next<Self::Piece>;

    /// Returns the pieces that will probably follow the next one of a ready series, in order.
    fn forecast(&self, state: &Self::State) -> Vec<Self::Piece>;

    /// Makes a piece. Its result may be dropped, so this must have no other effect.
    fn make(&self, piece: &Self::Piece, tools: &mut Self::Tools, unwanted: &Unwanted) -> Self::Made;

    /// Adds the next piece to its series.
    fn add(&self, state: &mut Self::State, piece: &Self::Piece, made: Self::Made);
}

/// What a series does next.
pub enum Next<P> {
    /// It needs this piece.
    Piece(P),
    /// It waits until it is ready.
    Wait,
    /// It has ended.
    End,
}

/// Tells the thread that makes a piece that its result will be dropped.
#[derive(Clone, Default)]
pub struct Unwanted(Arc<AtomicBool>);

impl Unwanted {
    /// Returns whether the piece may be abandoned.
    #[must_use]
    pub fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }

    /// Allows that.
    pub fn set(&self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Makes all further pieces of a ready series in the calling thread, without a forecast.
pub fn complete<S: Series>(series: &S, state: &mut S::State) {
    let mut tools = S::Tools::default();
    let never = Unwanted::default();
    while let Next::Piece(piece) = series.next(state, true) {
        let made = series.make(&piece, &mut tools, &never);
        series.add(state, &piece, made);
    }
}
