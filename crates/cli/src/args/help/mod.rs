//! The layout of the help: `-h` has what most users need, and `--help` everything, in groups.

mod options;

use crate::Exit;
use crate::args::Cli;
use crate::edition::{Edition, HAS_SERVERS};
use clap::{Command, CommandFactory};

/// The commands that `-h` lists.
const USUAL: &[&str] = &["init", "run", "fuzz", "replay", "explain", "regress", "manual"];

/// The commands as `--help` groups them.
const GROUPS: [(&str, &[&str]); 4] = [
    ("Find and fix bugs", &["init", "run", "fuzz", "replay", "explain", "regress"]),
    ("Study runs", &["shrink", "debug", "show", "diff", "explore", "merge", "score"]),
    (
        "Check a setup or a file",
        &["check-node", "exec", "validate", "check-history", "check-events", "import"],
    ),
    ("Look up", &["list", "mutations", "nodes", "schema", "manual", "man", "completions"]),
];

/// The examples of the program, and of each command: its arguments, and what it does.
const EXAMPLES: &[(&str, &str, &str)] = &[
    ("", "init", "write a first scenario"),
    ("", "run example:figure_8", "run an example"),
    ("", "fuzz --mutation commit_not_capped", "find an injected bug"),
    ("", "init --server ./store", "set up tests of your server"),
    ("init", "", "write scenarios/first.jsonc"),
    ("init", "--proptest", "write the package raft-tests"),
    ("init", "--adapter python", "write an adapter into my-raft"),
    ("init", "--adapter go", "add an adapter to this Go package"),
    ("init", "--server ./store", "write seaworthy.toml and a client"),
    ("check-node", "--node-command ./my-raft", "check an adapter"),
    ("check-node", "--node my-server", "check a server's setup"),
    ("exec", "-- ./store --version", "see whether a program runs"),
    ("exec", "--node my-server -- ls /opt", "look at the files of a node"),
    ("run", "scenarios/first.jsonc", "run a scenario, and show the run"),
    ("run", "scenarios --seeds 0..100", "run a directory with 100 seeds"),
    ("run", "example:all", "run all examples"),
    ("run", "mine.json --node my-server", "run a scenario on your server"),
    ("fuzz", "--time 5min", "search random scenarios"),
    ("fuzz", "mine.json --runs 1000", "search seeds of one scenario"),
    ("fuzz", "--node-command ./my-raft", "search on your own Raft"),
    ("fuzz", "--node my-server", "search on your server"),
    ("fuzz", "--go ./raft", "search on a Go package"),
    ("explore", "mine.json --depth 6", "try all orders of six events"),
    ("merge", "a.ndjson b.ndjson", "report on two shards"),
    ("score", "--with pre_vote=false", "measure what an option costs"),
    ("replay", "0x2a --scenario mine.json", "repeat a run"),
    ("replay", "bug.json --html bug.html", "write a capsule's HTML report"),
    ("replay", "0x2a --node my-server", "repeat a run of your server"),
    ("explain", "", "explain the newest capsule"),
    ("explain", "bug.json --node my-server", "explain a server's failure"),
    ("regress", "bug.json", "see whether a fix has worked"),
    ("regress", "regressions", "check a directory of capsules"),
    ("regress", "bug.json --node my-server", "check a fix of your server"),
    ("shrink", "mine.json --output small.json", "shrink a failed scenario"),
    ("debug", "bug.json", "step through a capsule"),
    ("show", "bug.json --format mermaid", "draw a diagram for an issue"),
    ("diff", "old.ndjson new.ndjson", "compare two traces"),
    ("validate", "scenarios", "check a directory"),
    ("check-history", "history.edn", "check a Jepsen history"),
    ("check-events", "events.ndjson", "check the log of a cluster"),
    ("import", "test.log --output events.ndjson", "convert a log"),
    ("list", "example:all", "list the examples"),
    ("mutations", "-v", "describe each bug"),
    ("nodes", "--node-command ./my-raft", "see what your Raft declares"),
    ("schema", "--format markdown", "print the reference"),
    ("manual", "steps", "read about the usual steps"),
    ("man", "", "print the man page as roff"),
    ("completions", "bash", "print completions for bash"),
];

/// The variables of the environment. Options hide theirs (`hide_env`), so that the help of each stays short.
pub(crate) const ENVIRONMENT: &str = "\
SEAWORTHY_FORMAT, _VIEW, _JOBS, _COLOR and _QUIET set the defaults of those
options. `--color auto` respects NO_COLOR and CLICOLOR_FORCE.";

/// Returns the examples of a command that this program can run, as a part of its help.
fn examples(name: &str, edition: Edition) -> String {
    let can_run = |arguments: &str| {
        let mut options = arguments.split(' ').filter_map(|word| word.strip_prefix("--"));
        options.all(|long| options::is_offered(long, edition))
            && (edition.has_go() || arguments != "--adapter go")
            && (HAS_SERVERS || !arguments.contains("my-server"))
    };
    let rows = EXAMPLES.iter().filter(|(command, arguments, _)| *command == name && can_run(arguments));

    let line = |arguments: &str| {
        [edition.name(), name, arguments].join(" ").replace("  ", " ").trim_end().to_string()
    };
    let width = rows.clone().map(|(_, arguments, _)| line(arguments).len()).max().unwrap_or(0);
    rows.fold("Examples:".to_string(), |text, (_, arguments, what)| {
        format!("{text}\n  {:<width$}  {what}", line(arguments))
    })
}

/// Returns a command with the texts of this program, and its examples.
fn laid_out(command: Command, edition: Edition) -> Command {
    let name = command.get_name().to_string();
    let about = command.get_about().map(ToString::to_string).unwrap_or_default();
    let details = command.get_after_help().map(|text| format!("{text}\n\n")).unwrap_or_default();
    let examples = examples(&name, edition);

    let is_offered = match name.as_str() {
        "mutations" => cfg!(feature = "mutations"),
        "exec" => HAS_SERVERS,
        _ => true,
    };

    command
        .hide(!is_offered)
        .about(options::text(&about, edition))
        .after_long_help(edition.with_name(&details) + &examples)
        .after_help(examples)
        .mut_args(|option| options::laid_out(option, &name, edition))
}

/// Returns a heading and some commands of the program, as a part of its help.
fn listed(program: &Command, heading: &str, names: &[&str]) -> String {
    let header = program.get_styles().get_header();
    let literal = program.get_styles().get_literal();

    let mut text = format!("{header}{heading}:{header:#}\n");
    for command in names.iter().filter_map(|name| program.find_subcommand(name)) {
        if !command.is_hide_set()
            && let Some(about) = command.get_about()
        {
            text += &format!("  {literal}{:<14}{literal:#} {about}\n", command.get_name());
        }
    }
    text
}

/// Returns the command line with its help.
pub(crate) fn command(edition: Edition) -> Command {
    let program = Cli::command()
        .name(edition.name())
        .mut_args(|global| global.hide_short_help(true))
        .mut_subcommands(|command| laid_out(command, edition));
    let examples = examples("", edition);

    let more = "`seaworthy COMMAND -h` lists the usual options; `--help` lists all commands.";
    let usual = listed(&program, "Usual commands", USUAL);
    let short = format!("{usual}\n{examples}\n\n{}", edition.with_name(more));

    let groups = GROUPS.map(|(heading, names)| listed(&program, heading, names)).join("\n");
    let more = "`seaworthy COMMAND --help` lists options; `--version` prints the version.";
    let long =
        format!("{groups}\n{examples}\n\n{}\n{ENVIRONMENT}\n\n{}", edition.with_name(more), Exit::TABLE);

    // Every command lists the global options.
    let template = "{about-with-newline}{usage-heading} {usage}{after-help}";
    program.help_template(template).after_help(short).after_long_help(long)
}

/// Returns the command line of a project with a server, whose configuration may define its own bugs.
pub(crate) fn command_with_any_bug(edition: Edition) -> Command {
    command(edition).mut_subcommands(|command| command.mut_args(options::with_any_bug))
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
        }
    }

    #[test]
    fn every_help_fits_80_columns_and_names_no_file_of_the_repository() {
        let mut command = command(Edition::Plain);
        command.build();
        let main = command.render_long_help().to_string();
        assert!(main.lines().count() <= 60, "{main}");
        let both = |one: &mut Command| format!("{}{}", one.render_help(), one.render_long_help());
        let helps: Vec<String> = command.get_subcommands_mut().map(both).collect();
        for line in helps.iter().chain([&main]).flat_map(|help| help.lines()) {
            assert!(line.chars().count() <= 80 && !line.contains("docs/"), "{line}");
        }
    }

    const GO: Edition = Edition::Go(crate::Go {
        package: |_, _, _, _| unreachable!("the help builds nothing"),
        #[cfg(feature = "servers")]
        server: |_, _, _, _| unreachable!("the help builds nothing"),
        adapter: |_| unreachable!("the help builds nothing"),
        module: &[],
    });

    /// Returns what the program prints for `-h` or `--help`: for itself, and for each command.
    fn helps(edition: Edition, flag: &str) -> Vec<String> {
        let names = GROUPS.iter().flat_map(|(_, names)| names.iter().copied());
        let help = |name| {
            let line = format!("seaworthy {name} {flag}");
            command(edition).try_get_matches_from(line.split_whitespace()).unwrap_err().to_string()
        };
        [""].into_iter().chain(names).map(help).collect()
    }

    #[test]
    #[ignore = "slow"]
    fn the_short_help_fits_a_screen_and_the_long_one_has_every_option() {
        for help in [Edition::Plain, GO].into_iter().flat_map(|edition| helps(edition, "-h")) {
            assert!(help.lines().count() <= 28, "{help}");
        }

        let program = command(GO);
        let names = GROUPS.iter().flat_map(|(_, names)| names.iter());
        for (name, help) in names.zip(&helps(GO, "--help")[1..]) {
            let options =
                program.find_subcommand(name).unwrap().get_arguments().chain(program.get_arguments());
            for long in options.filter(|option| !option.is_hide_set()).filter_map(clap::Arg::get_long) {
                assert!(help.contains(&format!(" --{long}")), "{name} --help lacks --{long}");
            }
        }
    }

    #[test]
    fn run_does_not_offer_the_option_that_it_refuses() {
        let mut program = command(Edition::Plain);
        for (name, is_offered) in [("run", false), ("fuzz", true)] {
            let help = program.find_subcommand_mut(name).unwrap().render_long_help().to_string();
            assert_eq!(help.contains("--beyond-model"), is_offered, "{help}");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn only_the_go_edition_offers_go() {
        let offers = ["--go", "--lab ", "Go package", "Go program", "for Go", "pure Go", "python, go"];
        let plain = helps(Edition::Plain, "--help").concat() + &helps(Edition::Plain, "-h").concat();
        let with_go = helps(GO, "--help").concat();
        // The help may wrap a line between two words.
        let [plain, with_go] = [plain, with_go].map(|text| Vec::from_iter(text.split_whitespace()).join(" "));
        for offer in offers {
            assert!(!plain.contains(offer) && with_go.contains(offer), "{offer}");
        }
    }

    #[test]
    fn only_the_go_edition_takes_a_bug_that_it_does_not_know() {
        for line in ["fuzz", "run a.json", "replay 0x1", "explain 0x1"] {
            let line = format!("seaworthy {line} --mutation bug_of_a_package");
            assert!(command(GO).try_get_matches_from(line.split(' ')).is_ok(), "{line}");
            assert!(command(Edition::Plain).try_get_matches_from(line.split(' ')).is_err(), "{line}");
        }
    }
}
