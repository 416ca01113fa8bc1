//! Formats a concluded campaign: for the terminal, as JSON, JUnit or HTML, and as GitHub's annotations.

mod baseline;
pub(super) mod github;
pub(super) mod json;
pub(super) mod junit;
mod kind;
mod overview;
pub(super) mod page;
mod reach;
pub(super) mod text;

use crate::Failure;
use crate::args::Format;
use crate::conclusion::campaign::CampaignConclusion;
use crate::failures::kind::{Examination, FailureKind, KINDS_EXAMINED_MAX};
use crate::reports::warnings::print_reason;
use crate::terminal::output::Output;
use kind::Part;
use std::io;

/// At most this many seeds are listed for a kind of failure.
const SEEDS_SHOWN: usize = 10;

/// Saves and shrinks the failures, and prints and writes each report that the options ask for. The terminal
/// gets each result as soon as it is known.
pub(crate) fn report(
    campaign: &mut CampaignConclusion<'_>,
    examination: &Examination<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let Examination { args, context, .. } = *examination;
    match args.format {
        Format::Text => {
            text::print_beginning(campaign, output)?;
            examine(campaign, examination, output, kind::print)?;
            if let Some(warning) = campaign.update_losses(context.loss_warning()) {
                output.line(&warning.printable())?;
            }
            text::print_end(campaign, output)?;
        }
        Format::Json => {
            examine(campaign, examination, output, kind::announce)?;
            campaign.update_losses(context.loss_warning());
            context.print_json(json::document(campaign), output)?;
        }
    }

    if let Some(path) = &args.junit {
        junit::report(campaign).write(path, &campaign.conclusion, output);
    }
    if let Some(path) = &args.html
        && let Err(error) = std::fs::write(path, page::text(campaign, path))
    {
        output.not_written(Failure::file(path, error));
    }
    if args.github {
        for line in github::annotations(campaign) {
            output.annotate(&line);
        }
    }

    print_reason(&campaign.conclusion, output);
    Ok(())
}

/// Saves each kind of failure. Then shrinks each, and searches for its impact. `print` gets each part of a
/// kind's report when that is ready.
fn examine(
    campaign: &mut CampaignConclusion<'_>,
    examination: &Examination<'_>,
    output: &mut Output,
    print: fn(Part, &FailureKind<'_>, &CampaignConclusion<'_>, &mut Output) -> io::Result<()>,
) -> Result<(), Failure> {
    let count = campaign.kinds.len().min(KINDS_EXAMINED_MAX);
    // A capsule takes another run, so the first verdict does not wait for one.
    if let Some(first) = campaign.kinds.first() {
        print(Part::Verdict, first, campaign, output)?;
    }
    let mut capsules = Vec::new();
    for kind in &campaign.kinds[..count] {
        capsules.push(examination.save(kind, output)?);
    }

    for (index, saved) in capsules.into_iter().enumerate() {
        if index > 0 {
            print(Part::Verdict, &campaign.kinds[index], campaign, output)?;
        }
        examination.shrink_first(&mut campaign.kinds[index..count], saved, output)?;
        print(Part::Reproduction, &campaign.kinds[index], campaign, output)?;
        examination.find_impact(&mut campaign.kinds[index], output)?;
        print(Part::Impact, &campaign.kinds[index], campaign, output)?;
    }
    Ok(())
}
