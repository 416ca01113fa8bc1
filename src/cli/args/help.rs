//! The layout of `--help`: groups of commands, and examples.

use crate::cli::Exit;
use crate::cli::args::Cli;
use crate::cli::edition::Edition;
use clap::{Arg, Command, CommandFactory};

/// The commands as `--help` groups them.
const GROUPS: [(&str, &[&str]); 4] = [
    ("Run and search", &["init", "check-node", "run", "fuzz", "explore", "merge", "score"]),
    ("Work on a failure", &["replay", "explain", "regress", "shrink", "debug", "show", "diff"]),
    ("Check files", &["validate", "check-history", "check-events", "import"]),
    ("Look up", &["list", "mutations", "nodes", "schema", "manual", "man", "completions"]),
];

/// The examples of the program, and of each command: its arguments, and what it does.
const EXAMPLES: &[(&str, &str, &str)] = &[
    ("", "init", "write a first scenario"),
    ("", "run example:figure_8", "run an example"),
    ("", "fuzz --mutation commit_not_capped", "find an injected bug"),
    ("init", "", "write scenarios/first.jsonc"),
    ("init", "--proptest", "write the package raft-tests"),
    ("init", "--adapter python", "write an adapter into my-raft"),
    ("init", "--adapter go", "add an adapter to this Go package"),
    ("init", "--server .", "connect this main package as a server"),
    ("check-node", "--node-command ./my-raft", "check an adapter"),
    ("run", "scenarios/first.jsonc", "draw one run"),
    ("run", "scenarios --seeds 0..100", "run a directory with 100 seeds"),
    ("run", "example:all", "run all examples"),
    ("fuzz", "--time 5min", "search random scenarios"),
    ("fuzz", "mine.json --runs 1000", "search seeds of one scenario"),
    ("fuzz", "--node-command ./my-raft", "search on your own Raft"),
    ("fuzz", "--go ./raft", "search on a Go package"),
    ("explore", "mine.json --depth 6", "try all orders of six events"),
    ("merge", "a.ndjson b.ndjson", "report on two shards"),
    ("score", "--with pre_vote=false", "measure what an option costs"),
    ("replay", "0x2a --scenario mine.json", "repeat a run"),
    ("replay", "bug.json --html bug.html", "draw a capsule"),
    ("replay", ".seaworthy", "check all capsules"),
    ("explain", "", "explain the newest capsule"),
    ("regress", "bug.json", "see whether a fix has worked"),
    ("shrink", "mine.json --output small.json", "shrink a failed scenario"),
    ("debug", "bug.json", "step through a capsule"),
    ("show", "bug.json --format mermaid", "draw a diagram for an issue"),
    ("diff", "old.ndjson new.ndjson", "compare two traces"),
    ("validate", "scenarios", "check a directory"),
    ("check-history", "history.edn", "check a history of Jepsen"),
    ("check-events", "events.ndjson", "check the log of a cluster"),
    ("import", "test.log --output events.ndjson", "convert a log"),
    ("list", "example:all", "list the examples"),
    ("mutations", "-v", "describe each bug"),
    ("nodes", "--node-command ./my-raft", "see what your Raft declares"),
    ("schema", "--format markdown", "print the reference"),
    ("manual", "checks", "read what a pass means"),
    ("man", "", "print the page as roff"),
    ("completions", "bash", "print completions for bash"),
];

/// The variables of the environment. Options hide theirs (`hide_env`), so that the help of each stays short.
pub(crate) const ENVIRONMENT: &str = "\
SEAWORTHY_FORMAT, _VIEW, _JOBS, _COLOR and _QUIET set the defaults of those
options. `--color auto` respects NO_COLOR and CLICOLOR_FORCE.";

/// Returns the examples of a command as a part of its help.
fn examples(name: &str, edition: Edition) -> String {
    let rows = EXAMPLES.iter().filter(|(command, ..)| *command == name);
    let line = |arguments: &str| {
        [edition.name(), name, arguments].join(" ").replace("  ", " ").trim_end().to_string()
    };
    let width = rows.clone().map(|(_, arguments, _)| line(arguments).len()).max().unwrap_or(0);
    rows.fold("Examples:".to_string(), |text, (_, arguments, what)| {
        format!("{text}\n  {:<width$}  {what}", line(arguments))
    })
}

fn for_edition(mut option: Arg, edition: Edition) -> Arg {
    // The bugs of a Go package are known only once it is built.
    if edition.has_go() && option.get_id() == "mutation" {
        option = option.value_parser(clap::value_parser!(String));
    }

    match option.get_help().map(|help| edition.with_name(&help.to_string())) {
        Some(help) => option.help(help),
        None => option,
    }
}

/// Returns the command line with its help.
pub(crate) fn command(edition: Edition) -> Command {
    let mut command = Cli::command().name(edition.name());
    let styles = command.get_styles().clone();
    let header = styles.get_header();
    let literal = styles.get_literal();

    let mut template = "{about-with-newline}{usage-heading} {usage}\n".to_string();
    for (heading, names) in GROUPS {
        template += &format!("\n{header}{heading}:{header:#}\n");
        for name in names {
            let about = command.find_subcommand(name).and_then(Command::get_about);
            template += &format!(
                "  {literal}{name:<14}{literal:#} {}\n",
                about.map(ToString::to_string).unwrap_or_default()
            );
            command = command.mut_subcommand(name, |command| {
                let before = command.get_after_help().map(|text| format!("{text}\n\n")).unwrap_or_default();
                command
                    .after_help(before + &examples(name, edition))
                    .mut_args(|option| for_edition(option, edition))
            });
        }
    }

    // Every command lists the global options.
    template = format!("{}{{after-help}}", template.trim_end());
    let more = "`seaworthy COMMAND --help` lists options; `--version` prints the version.";
    command.help_template(template).after_help(format!(
        "{}\n\n{}\n{ENVIRONMENT}\n\n{}",
        examples("", edition),
        edition.with_name(more),
        Exit::TABLE
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_help_lists_every_command_in_one_group_and_with_an_example() {
        let mut listed: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| names.iter().copied()).collect();
        let command = Cli::command();
        let visible = command.get_subcommands().filter(|command| !command.is_hide_set());
        let mut commands: Vec<&str> = visible.map(Command::get_name).collect();
        listed.sort_unstable();
        commands.sort_unstable();
        assert_eq!(listed, commands);
        for name in listed {
            assert!(EXAMPLES.iter().any(|(command, ..)| *command == name), "{name}");
        }
    }

    #[cfg(feature = "mutations")]
    #[test]
    fn every_example_is_a_valid_command_line() {
        for (name, arguments, _) in EXAMPLES {
            let line = format!("seaworthy {name} {arguments}");
            command(Edition::Plain)
                .try_get_matches_from(line.split_whitespace())
                .unwrap_or_else(|error| panic!("{line}: {error}"));
            for example in line.split(' ').filter(|word| word.starts_with("example:")) {
                let files = crate::cli::input::files::find(&[example.into()]).unwrap();
                assert!(crate::cli::input::files::read_text(&files[0]).is_ok(), "{line}");
            }
        }
    }

    #[test]
    fn every_help_fits_80_columns_and_names_no_file_of_the_repository() {
        let mut command = command(Edition::Plain);
        command.build();
        let main = command.render_long_help().to_string();
        assert!(main.lines().count() <= 60, "{main}");
        let helps: Vec<String> =
            command.get_subcommands_mut().map(|one| one.render_help().to_string()).collect();
        for line in helps.iter().chain([&main]).flat_map(|help| help.lines()) {
            assert!(line.chars().count() <= 80 && !line.contains("docs/"), "{line}");
        }
    }

    #[test]
    fn only_the_go_edition_takes_a_bug_that_it_does_not_know() {
        let go = crate::cli::Go {
            load: |_, _, _| Err(String::new()),
            adapter: |_| Err(String::new()),
            module: &[],
        };

        for line in ["fuzz", "run a.json", "replay 0x1", "explain 0x1"] {
            let line = format!("seaworthy {line} --mutation bug_of_a_package");
            assert!(command(Edition::Go(go, None)).try_get_matches_from(line.split(' ')).is_ok(), "{line}");
            assert!(command(Edition::Plain).try_get_matches_from(line.split(' ')).is_err(), "{line}");
        }
    }
}
