//! The likelihood of a failure over time, as text.

use crate::narration::sentence;
use crate::text::aligned;
use seaworthy_record::record::Record;
use seaworthy_record::text::time;
use sim_core::Stamp;

/// A moment of a run, and how many branches from there fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moment {
    /// The record that starts an event, after which randomness is redrawn; number 0 before the first.
    pub after: Stamp,
    /// The number of branches that fail.
    pub failed: u32,
    /// The number of branches.
    pub of: u32,
}

/// The likelihood of a failure over the run, and its point of no return.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PointOfNoReturn {
    /// Moments from the start to the failure, spread as widely as possible.
    pub course: Vec<Moment>,
    /// The first moment from which all branches fail, if there is one before the failure itself.
    pub since: Option<Moment>,
    /// The moment before it: some branches pass.
    pub before: Option<Moment>,
}

impl PointOfNoReturn {
    /// Returns the moments before and after the point of no return, unless their difference may be an
    /// accident of the sample.
    pub(crate) fn clear_step(&self) -> Option<(Moment, Moment)> {
        let step = self.before.zip(self.since)?;
        self.qualifier().is_empty().then_some(step)
    }

    /// Returns a warning if the point of no return may be an accident of the sample.
    fn qualifier(&self) -> &'static str {
        match self.before {
            Some(Moment { failed, of, .. }) if u64::from(failed) * 20 >= u64::from(of) * 19 => {
                " Such a small difference may be sampling noise: look for the cause earlier."
            }
            _ => "",
        }
    }
}

/// The length of the longest bar.
const BAR: usize = 24;

/// Returns a chart of how likely the failure was during the run, and the point of no return.
#[must_use]
pub fn course(nodes: u16, lines: &[(Stamp, Record)], point: &PointOfNoReturn) -> String {
    let PointOfNoReturn { course, since, before } = point;
    let mut text = vec![
        "Likelihood of the failure over time (branches that fail when randomness is redrawn from here):"
            .to_string(),
    ];
    let times = aligned(course.iter().map(|moment| moment.after.at));
    for (Moment { failed, of, .. }, at) in course.iter().zip(times) {
        let bar = "#".repeat(*failed as usize * BAR / (*of).max(1) as usize);
        text.push(format!("      {at}  {failed:>3} of {of}  {bar}").trim_end().to_string());
    }
    if course.iter().all(|moment| moment.failed == moment.of) {
        // A chart of full bars says nothing.
        text.clear();
    }

    let since = since.map(|moment| (moment, sentence(nodes, lines, moment.after.number)));
    text.push(match (since, before) {
        (None, _) => "No point of no return: some branches pass until the event that violates the property."
            .to_string(),
        (Some((Moment { of, .. }, _)), None) => {
            format!("Point of no return: the beginning. {of} of {of} runs of the same steps fail.")
        }
        (Some((Moment { after, of, .. }, said)), Some(before)) => {
            let said = said.map_or_else(String::new, |said| format!(" ({said})"));
            format!(
                "Point of no return: {}{said}. After it {of} of {of} branches fail, before it {} of {}.{}",
                time(after.at.nanos()),
                before.failed,
                before.of,
                point.qualifier()
            )
        }
    });

    text.push(String::new());
    text.join("\n")
}

/// Returns the record of the point of no return, and a sentence about it, if there is one.
#[must_use]
pub fn since(nodes: u16, lines: &[(Stamp, Record)], point: &PointOfNoReturn) -> Option<(u64, String)> {
    let Moment { after, failed, of } = point.since?;
    let record = lines.iter().find(|(stamp, _)| stamp.number == after.number).map(|(_, record)| record);
    let said = match record {
        Some(Record::Marked { text } | Record::Captioned { text, .. }) => {
            format!(", with the step \"{text}\"")
        }
        _ => sentence(nodes, lines, after.number).map_or_else(String::new, |said| format!(", when {said}")),
    };
    let before = match point.before {
        Some(before) => format!("just before it, {} of {} did", before.failed, before.of),
        None => "branches from the start fail too".to_string(),
    };

    let text = format!(
        "Point of no return (at {}{said}): from here on {failed} of {of} branches fail; {before}.{}",
        time(after.at.nanos()),
        point.qualifier()
    );
    Some((after.number, text))
}
