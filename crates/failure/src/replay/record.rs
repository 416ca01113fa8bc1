//! Makes a run, keeps its records for drawing, and writes its trace.

use crate::recordings::Recordings;
use crate::replay::Subject;
use crate::report::page::keeper;
use crate::report::{Likelihood, Sentences};
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{MessageFacts, Note, Record};
use seaworthy_record::text::json::value_of;
use seaworthy_runner::Unavailable;
use seaworthy_scenario::Seed;
use seaworthy_view::{Keeper, Kept};
use serde_json::json;
use sim_core::record::Capture;
use sim_core::trace::{End, Header, TraceWriter};
use sim_core::{Interest, Observer, Stamp};
use std::fs::File;
use std::io::BufWriter;

/// Keeps the records for drawing, and writes them to a trace.
struct Recorder {
    keeper: Option<Keeper>,
    trace: Option<TraceWriter<BufWriter<File>>>,
}

impl Observer<MessageFacts, Note> for Recorder {
    fn interest(&self) -> Interest {
        match &self.keeper {
            Some(keeper) => keeper.interest(),
            None if self.trace.is_some() => Interest::ALL,
            None => Interest::NONE,
        }
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        if let Some(trace) = &mut self.trace {
            trace.observe(stamp, record);
        }
        if let Some(keeper) = &mut self.keeper {
            keeper.observe(stamp, record);
        }
    }

    fn capture(&mut self, stamp: Stamp, capture: Capture<'_>) {
        if let Some(keeper) = &mut self.keeper {
            keeper.capture(stamp, capture);
        }
    }
}

/// A run that was made, with the records that are needed to draw it.
pub struct RecordedRun {
    /// The result of the run.
    pub outcome: Outcome,
    /// The records that were kept.
    pub kept: Kept,
    /// The trace, until it has its last line.
    trace: Option<TraceWriter<BufWriter<File>>>,
}

impl RecordedRun {
    /// Makes the run, unless `recordings` have it. A `trace` is complete only after [`Self::finish_trace`].
    pub fn of(
        subject: &Subject,
        recordings: &Recordings,
        keeps_records: bool,
        trace: Option<File>,
    ) -> Result<Self, Unavailable> {
        let Subject { scenario, seed, limits, .. } = subject;
        let trace = trace.map(|file| {
            let about = json!({ "scenario": value_of(scenario), "seed": Seed(*seed).to_string() });
            let header = Header::of::<seaworthy_runner::adapter::AnyProcess>(scenario.nodes, about);
            TraceWriter::new(BufWriter::new(file), &header)
        });

        let mut recorder = Recorder { keeper: keeps_records.then(|| keeper(scenario)), trace };
        let outcome = recordings.read(scenario, *seed, *limits, &mut recorder, None)?;
        let kept = recorder.keeper.unwrap_or_else(|| keeper(scenario)).finish();
        Ok(Self { outcome, kept, trace: recorder.trace })
    }

    /// Writes the last line of the trace, if there is one.
    pub fn finish_trace(
        &mut self,
        likelihood: &Likelihood,
        sentences: &Sentences,
        replay_line: &str,
    ) -> std::io::Result<()> {
        let Some(trace) = self.trace.take() else { return Ok(()) };
        let outcome = &self.outcome;

        let mut about = json!({
            "verdict": outcome.verdict.word(),
            "violations": outcome.violations,
            "warnings": sentences.serious,
            "replay": replay_line,
        });
        if !sentences.minor.is_empty() {
            about["caveats"] = json!(sentences.minor);
        }
        if let Some(point) = &likelihood.point_of_no_return {
            about["inevitable"] = json!(point);
        }
        if !likelihood.curve.is_empty() {
            about["likelihood"] = json!(likelihood.curve);
        }

        let digest = format!("{:016x}", outcome.digest);
        trace.finish(End { records: outcome.records, digest, about })?;
        Ok(())
    }
}
