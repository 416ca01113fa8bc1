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
use crate::args::{Format, ReportOptions};
use crate::conclusion::campaign::CampaignConclusion;
use crate::context::Context;
use crate::reports::warnings::print_reason;
use crate::terminal::output::Output;

/// At most this many seeds are listed for a kind of failure.
const SEEDS_SHOWN: usize = 10;

/// Prints and writes each report that the options ask for.
pub(crate) fn report(
    campaign: &CampaignConclusion<'_>,
    args: &ReportOptions,
    context: &Context,
    output: &mut Output,
) -> std::io::Result<()> {
    match args.format {
        Format::Text => text::print(campaign, output)?,
        Format::Json => context.print_json(json::document(campaign), output)?,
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
