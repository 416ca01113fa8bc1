//! Which options `-h` shows, the groups of the others in `--help`, and what a program does not offer.

use crate::edition::{Edition, HAS_SERVERS};
use clap::Arg;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};

/// The options that most users of a command need. A command without a row shows all of its own.
const USUAL: [(&str, &[&str]); 17] = [
    ("init", &["proptest", "library", "adapter", "server"]),
    ("check-node", &["skip", "node-command", "go"]),
    ("exec", &["node", "folder", "env", "directory", "strace"]),
    ("run", &["seed", "seeds", "view", "html"]),
    ("fuzz", &["time", "runs", "seed", "mutation"]),
    ("explore", &["depth", "at-step"]),
    ("merge", &["output", "junit"]),
    ("score", &["with", "seeds"]),
    ("replay", &["scenario", "html"]),
    ("explain", &["whole", "format"]),
    ("regress", &["junit"]),
    ("shrink", &["output", "seed"]),
    ("debug", &["seed", "whole"]),
    ("show", &["format", "from", "to"]),
    ("check-history", &["model", "initial", "html"]),
    ("mutations", &["format"]),
    ("nodes", &["node-command", "go"]),
];

/// The groups of options that have no heading of their own.
const GROUPS: [(&str, &[&str]); 4] = [
    (
        "Search",
        &["seeds", "max-fail", "strategy", "no-trials", "interventions", "vary", "budget", "nearby", "jobs"],
    ),
    (
        "Faults and checks",
        &["mutation", "faults", "beyond-model", "check-anyway", "check-steps", "strict", "no-accept"],
    ),
    ("Output", &["view", "format", "junit", "output", "svg", "export", "capsules", "cover-profile"]),
    ("Saved scorecards", &["load", "no-run", "label"]),
];

/// The options that only `seaworthy-go` can follow. Other programs still read them, to name that program.
const ONLY_WITH_GO: [&str; 3] = ["go", "lab", "go-module"];

/// The options that only a program with the feature `servers` can follow.
const ONLY_WITH_SERVERS: [&str; 8] =
    ["server", "client", "use-files", "store-files", "strace", "no-trials", "cover-profile", "export"];

/// The parts of help texts that are true only for `seaworthy-go`.
const ABOUT_GO: [&str; 5] = [
    " or of a Go program",
    ", or . for Go",
    "; with --go-module, .seaworthy-go",
    ". For Go, write one file into your package",
    ", or the main package of one in pure Go",
];

/// Returns a text as this program shows it.
pub(super) fn text(text: &str, edition: Edition) -> String {
    let text = edition.with_name(text);
    if edition.has_go() {
        return text;
    }
    ABOUT_GO.iter().fold(text, |text, part| text.replace(part, ""))
}

/// Returns whether this program can follow an option.
pub(super) fn is_offered(long: &str, edition: Edition) -> bool {
    match long {
        "mutation" => cfg!(feature = "mutations"),
        _ if ONLY_WITH_SERVERS.contains(&long) => HAS_SERVERS,
        _ => edition.has_go() || !ONLY_WITH_GO.contains(&long),
    }
}

/// Returns an option of a command with its text, its group and its depth.
pub(super) fn laid_out(mut option: Arg, command: &str, edition: Edition) -> Arg {
    if let Some(help) = option.get_help().map(|help| text(&help.to_string(), edition)) {
        option = option.help(help);
    }
    let Some(long) = option.get_long().map(str::to_owned) else { return option };
    let long = long.as_str();

    match long {
        // The bugs of a Go package are known only once it is built.
        "mutation" if edition.has_go() => option = with_any_bug(option),
        "adapter" => option = option.value_parser(languages(edition)),
        _ => {}
    }
    // These commands read an option only to say why it does not apply.
    let is_refused = matches!((command, long), ("run", "beyond-model" | "faults") | ("regress", "use-files"));
    if is_refused || !is_offered(long, edition) {
        return option.hide(true);
    }

    let usual = USUAL.iter().find(|(name, _)| *name == command);
    if usual.is_none_or(|(_, options)| options.contains(&long)) {
        return option.help_heading(None);
    }
    let group = GROUPS.iter().find(|(_, options)| options.contains(&long)).map(|(heading, _)| *heading);
    if option.get_help_heading().is_none() {
        option = option.help_heading(group.unwrap_or("Other options"));
    }
    option.hide_short_help(true)
}

/// Lets `--mutation` take the name of a bug that this program does not know.
pub(super) fn with_any_bug(option: Arg) -> Arg {
    if option.get_long() == Some("mutation") {
        option.value_parser(clap::value_parser!(String))
    } else {
        option
    }
}

/// Returns the parser of `--adapter`, which lists only the languages of this program.
fn languages(edition: Edition) -> impl TypedValueParser<Value = crate::args::Adapter> {
    let go = PossibleValue::new("go").hide(!edition.has_go());
    PossibleValuesParser::new(["rust".into(), "tokio".into(), "python".into(), go])
        .try_map(|name| clap::ValueEnum::from_str(&name, false))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::args::Cli;
    use clap::CommandFactory;

    #[test]
    fn the_tables_name_only_options_and_texts_that_exist() {
        let program = Cli::command();
        let all = || program.get_subcommands().flat_map(clap::Command::get_arguments);
        for (name, usual) in USUAL {
            let options = program.find_subcommand(name).unwrap().get_arguments();
            let options: Vec<&str> = options.filter_map(Arg::get_long).collect();
            assert!(usual.iter().all(|long| options.contains(long)), "{name}");
        }
        for long in
            GROUPS.iter().flat_map(|(_, options)| *options).chain(&ONLY_WITH_GO).chain(&ONLY_WITH_SERVERS)
        {
            assert!(all().any(|option| option.get_long() == Some(long)), "{long}");
        }

        let about = program.get_subcommands().filter_map(clap::Command::get_about);
        let texts: String = all().filter_map(Arg::get_help).chain(about).map(ToString::to_string).collect();
        for part in ABOUT_GO {
            assert!(texts.contains(part), "{part}");
        }
    }
}
