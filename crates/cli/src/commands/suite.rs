//! The regression suite of `regress`, which `replay` also runs for several capsules.

use crate::args::{Format, NearbyOptions, NodeArgs};
use crate::conclusion::Conclusion;
use crate::conclusion::suite::SuiteCheck;
use crate::context::Context;
use crate::input::files;
use crate::nodes::Nodes;
use crate::reports::junit::{self, Package};
use crate::reports::suite;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_campaign::Watch;
use std::path::{Path, PathBuf};

/// The capsules of a regression suite, and how to report on them.
pub(super) struct Suite<'a> {
    pub(super) files: &'a [PathBuf],
    pub(super) junit: Option<&'a Path>,
    pub(super) format: Format,
    pub(super) node: &'a NodeArgs,
    pub(super) nearby: &'a NearbyOptions,
}

impl Suite<'_> {
    pub(super) fn run(&self, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
        junit::reporting(self.junit, Package::Regress, context, output, |junit, output| {
            self.check_all(junit, context, output)
        })
    }

    fn check_all(
        &self,
        junit: &mut junit::Report,
        context: &Context,
        output: &mut Output,
    ) -> Result<Conclusion, Failure> {
        if self.node.use_files.is_some() {
            let message =
                "a regression suite tests today's build: for --use-files, give `replay` one capsule";
            return Err(Failure::new(Exit::Usage, message));
        }

        let paths = files::find_capsules(self.files)?;
        let nodes = Nodes::for_any_file(self.node, context, output)?;
        let mut check = SuiteCheck::new(&nodes, self.nearby, self.format == Format::Text);
        let mut rows = Vec::new();
        for path in &paths {
            let watch = Watch::start();
            let result = check.check(path, output);
            suite::add_to_junit(junit, path, &result, watch.elapsed());
            match self.format {
                Format::Text => suite::print_row(path, &result, output)?,
                Format::Json => rows.push(suite::json_row(path, &result)),
            }
        }

        let (conclusion, counts) = check.conclude();
        match self.format {
            Format::Json => context.print_json(suite::document(&conclusion, counts, &rows), output)?,
            Format::Text if output.quiet && !conclusion.needs_attention() => {}
            Format::Text => output.line(&suite::summary(&conclusion, counts))?,
        }
        Ok(conclusion)
    }
}
