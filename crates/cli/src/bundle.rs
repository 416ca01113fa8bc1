//! The files that come with the program: the example scenarios and their schema, the templates, the manual
//! and the Go module.
//!
//! They lie at the top of the repository, and a package contains only files below its own directory. So the
//! package `seaworthy` has them, and passes a [`Bundle`] to [`run`](crate::run).

use crate::exit::{Exit, Failure};
use seaworthy_failure::words::shown;
use sim_core::order::sort;
use std::borrow::Cow;
use std::path::Path;
use std::sync::OnceLock;
use std::{fs, io};

/// The files that come with the program.
#[derive(Debug)]
pub struct Bundle {
    /// The directory in which the package `seaworthy` was built.
    pub sources: &'static str,
    /// The JSON files in `scenarios/`, except the schema.
    pub examples: Files,
    /// The JSON schema of scenario files, `scenarios/scenario.schema.json`.
    pub schema: &'static str,
    /// The files in `templates/`.
    pub templates: Files,
    /// The pages in `docs/`. `None` reads them from the sources, so that a changed page needs no build.
    pub manual: Option<Files>,
    /// The Go module in `go/`, without its tests.
    pub go_module: Files,
}

/// The name and the text of each file, in the order of their paths. A name is the path below the directory of
/// its kind, without `.json` or `.md`.
pub type Files = &'static [(&'static str, &'static str)];

/// The name and the text of a page of the manual.
pub(crate) type Page = (String, Cow<'static, str>);

static INSTALLED: OnceLock<&Bundle> = OnceLock::new();

impl Bundle {
    /// Makes these the files of the process. Any argument can name an example, so all readers need them.
    pub(crate) fn install(&'static self) {
        INSTALLED.get_or_init(|| self);
    }

    /// Returns the files of the process.
    pub(crate) fn installed() -> &'static Self {
        INSTALLED.get().expect("the program installs its files when it starts")
    }

    /// Returns the text of a file in `templates/`.
    pub(crate) fn template(&self, path: &str) -> &'static str {
        let found = self.templates.iter().find(|(name, _)| *name == path);
        found.expect("the program has every template that it writes").1
    }

    /// Returns the pages of the manual, in the order of their paths.
    pub(crate) fn pages(&self) -> Result<Vec<Page>, Failure> {
        if let Some(pages) = self.manual {
            return Ok(pages.iter().map(|(name, text)| (name.to_string(), Cow::Borrowed(*text))).collect());
        }

        let directory = Path::new(self.sources).join("docs");
        read_pages(&directory, "").map_err(|error| {
            let message = format!(
                "cannot read the manual in {}: {error}\nthis build reads it from the checkout in which it \
                 was built; build again, or with --release for a program that contains the manual",
                shown(&directory)
            );
            Failure::new(Exit::BadInput, message)
        })
    }
}

/// Reads the pages in and below a directory. Their names begin with `prefix`.
fn read_pages(directory: &Path, prefix: &str) -> io::Result<Vec<Page>> {
    let mut paths =
        fs::read_dir(directory)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    sort(&mut paths);

    let mut pages = Vec::new();
    for path in paths {
        let name = format!("{prefix}{}", path.file_name().unwrap_or_default().to_string_lossy());
        if path.is_dir() {
            pages.extend(read_pages(&path, &format!("{name}/"))?);
        } else if let Some(name) = name.strip_suffix(".md") {
            pages.push((name.to_string(), fs::read_to_string(&path)?.into()));
        }
    }
    Ok(pages)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The manual of this checkout, and no other files.
    const CHECKOUT: Bundle = Bundle {
        sources: concat!(env!("CARGO_MANIFEST_DIR"), "/../.."),
        examples: &[],
        schema: "",
        templates: &[],
        manual: None,
        go_module: &[],
    };

    #[test]
    fn a_page_in_a_checkout_is_named_by_its_path() {
        let pages = CHECKOUT.pages().unwrap();
        for wanted in ["SUMMARY", "fuzzing"] {
            assert!(pages.iter().any(|(name, text)| name == wanted && text.starts_with("# ")), "{wanted}");
        }
    }

    #[test]
    fn only_a_program_without_the_manual_needs_its_checkout() {
        let moved = Bundle { sources: "no-such-checkout", ..CHECKOUT };
        let message = moved.pages().unwrap_err().message;
        assert!(message.contains("no-such-checkout") && message.contains("--release"), "{message}");

        let embedded = Bundle { manual: Some(&[("page", "text")]), ..moved };
        assert_eq!(embedded.pages().unwrap(), [("page".to_string(), "text".into())]);
    }
}
