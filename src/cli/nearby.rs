//! Answers "did my fix work?" for a whole program, whose runs change with every edit.

use crate::capsule::{Capsule, KeepError, Nearby, write};
use crate::cli::args::NearbyOptions;
use crate::cli::output::{Output, counted, shown};
use crate::cli::progress::{Progress, Watch};
use crate::cli::{Failure, capsules, shrink};
use crate::execute::{Outcome, Unavailable};
use crate::parallel::{Flow, in_order};
use crate::violation::Property;
use serde_json::{Value, json};
use sim_core::Digest;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// The result of a search near a capsule.
pub(crate) struct Search {
    runs: u64,
    /// The run that has the failure.
    pub(crate) found: Option<Outcome>,
    /// Its capsule.
    pub(crate) capsule: Option<PathBuf>,
    /// The number of runs that fail in another way, and what they violate.
    others: (u64, BTreeSet<Property>),
}

/// Returns the name for the new capsules of a failure. Each replaces the last, so that a suite does not grow with every edit.
fn file_name(capsule: &Capsule) -> String {
    let mut digest = Digest::new();
    let node = capsule.scenario.implementation.as_deref().and_then(|label| label.split('@').next());
    [Some(capsule.signature.as_str()), node, capsule.scenario.mutation.as_deref()]
        .into_iter()
        .flatten()
        .for_each(|text| digest.text(text));
    format!("{}-nearby-{:08x}.json", capsule.violation.property, digest.value() >> 32)
}

impl Search {
    /// Makes runs near a capsule until one has its failure, and writes a capsule of that one, unless
    /// this command has `written` one for the same failure.
    pub(crate) fn near(
        capsule: &Capsule,
        options: &NearbyOptions,
        written: &mut BTreeSet<PathBuf>,
        output: &mut Output,
    ) -> Result<Self, Unavailable> {
        let mut search = Self { runs: 0, found: None, capsule: None, others: Default::default() };
        let (mut progress, watch, mut last) =
            (Progress::new(Some(options.nearby), output), Watch::start(), None);
        let run = |number| Some(capsule.run_nearby(number));
        in_order(options.nearby, options.jobs.count(), run, |_, result| {
            search.runs += 1;
            progress.at(search.runs, 0, &watch);
            match result {
                Ok(Nearby::Passes) => {}
                Ok(Nearby::FailsOtherwise(property)) => {
                    search.others.0 += 1;
                    search.others.1.insert(property);
                }
                Ok(Nearby::StillFails(found)) => last = Some(Ok(found)),
                Err(error) => last = Some(Err(error)),
            }
            if last.is_some() { Flow::Stop } else { Flow::Continue }
        });
        progress.finish();
        if let Some(found) = last.transpose()? {
            let (outcome, scenario) = *found;
            let name = file_name(capsule);
            let path = options.capsules.join(&name);
            let new = scenario.filter(|_| !written.contains(&path));
            if let Some(mut new) =
                new.map(|it| Capsule::of(&it, &outcome, capsule.limits())).transpose()?.flatten()
            {
                shrink::with_progress(&mut new, output)?;
                match write(&options.capsules, &name, &new.to_json()) {
                    Ok(path) => _ = (capsules::write_page(&path, &new, output), written.insert(path)),
                    Err(KeepError { path, error }) => output.not_written(Failure::file(&path, error)),
                }
            }
            (search.capsule, search.found) = (written.get(&path).cloned(), Some(outcome));
        }
        Ok(search)
    }

    /// Returns the result in words.
    pub(crate) fn text(&self) -> String {
        if self.found.is_some() {
            let capsule = self.capsule.iter().map(|path| format!("; new capsule: {}", shown(path)));
            return format!("still there, in nearby run {}{}", self.runs, capsule.collect::<String>());
        }
        let names: Vec<&str> = self.others.1.iter().map(|property| property.name()).collect();
        let others = match self.others.0 {
            0 => String::new(),
            count => {
                format!("; another failure in {count} of them ({}), which `fuzz` can find", names.join(", "))
            }
        };
        format!("not found in {}{others}", counted(self.runs, "nearby run"))
    }

    /// Returns the result as JSON has it.
    pub(crate) fn json(&self) -> Value {
        let capsule = self.capsule.as_ref().map(|path| path.to_string_lossy());
        json!({ "runs": self.runs, "is_found": self.found.is_some(), "capsule": capsule, "other_failures": self.others.0 })
    }
}
