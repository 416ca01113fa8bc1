//! Checks the output files of a command before it runs, so that no hour of work is lost because of a path. An
//! output never replaces an input of its command, or a file that [`guard`] protects.

use crate::args::{Command, NodeArgs, ReportOptions};
use crate::input::file_kind::{FileKind, mismatch};
use crate::input::files;
use crate::input::text_file::read_text;
use crate::nodes::project;
use crate::reports::junit::{self, Package};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use core::fmt::Display;
use same_file::Handle;
use seaworthy_failure::capsule;
use seaworthy_failure::file_kind::guard::{self, Contents, Protected};
use seaworthy_failure::words::shown;
use seaworthy_scenario::project::FILE_SIZE_MAX;
use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// A file that an option names for writing.
struct OutputFile<'a> {
    option: &'static str,
    path: &'a Path,
    contents: Contents<'static>,
}

/// The files of a command.
#[derive(Default)]
struct Paths<'a> {
    inputs: Vec<PathBuf>,
    outputs: Vec<OutputFile<'a>>,
    /// The value of `--project`.
    project: Option<&'a Path>,
    /// The directory for capsules.
    capsules: Option<&'a Path>,
    /// The JUnit report, which is one of the outputs too.
    junit: Option<(&'a Path, Package)>,
}

impl<'a> Paths<'a> {
    fn input(mut self, path: Option<&PathBuf>) -> Self {
        self.inputs.extend(path.cloned());
        self
    }

    /// Adds an output that no command reads.
    fn output(self, option: &'static str, path: Option<&'a PathBuf>) -> Self {
        self.output_of(Contents::Report, option, path)
    }

    fn output_of(
        mut self,
        contents: Contents<'static>,
        option: &'static str,
        path: Option<&'a PathBuf>,
    ) -> Self {
        self.outputs.extend(path.map(|path| OutputFile { option, path, contents }));
        self
    }

    /// Adds the files that choose and start the node.
    fn node(mut self, node: &'a NodeArgs) -> Self {
        for command in node.node_command.iter().chain(&node.previous) {
            self.inputs.extend(files_named_in(command, Path::new("")));
        }
        self.project = node.project.as_deref();
        self.input(node.use_files.as_ref())
    }

    fn report(mut self, report: &'a ReportOptions) -> Self {
        self.inputs.extend(report.baseline.clone());
        self.capsules = (!report.no_capsule).then_some(&report.capsules);
        self.junit(report.junit.as_ref(), Package::Fuzz).output("--html", report.html.as_ref())
    }

    fn junit(mut self, path: Option<&'a PathBuf>, package: Package) -> Self {
        self.junit = path.map(|path| (path.as_path(), package));
        self.output("--junit", path)
    }

    fn of(command: &'a Command) -> Self {
        let paths = Self::default();

        match command {
            Command::Run(args) => {
                // Only an output needs a search of directories. The command reports missing
                // files.
                let writes =
                    [&args.trace, &args.strace, &args.html, &args.junit].iter().any(|path| path.is_some());
                let inputs = if writes { files::find(&args.files).unwrap_or_default() } else { Vec::new() };
                let paths =
                    Self { inputs, ..paths }.node(&args.node).junit(args.junit.as_ref(), Package::Run);
                let paths = paths.output("--strace", args.strace.as_ref());
                paths
                    .output_of(Contents::Trace, "--trace", args.trace.as_ref())
                    .output("--html", args.html.as_ref())
            }
            Command::Exec(args) => {
                let folders = args.folder.iter().map(|folder| &folder.real);
                let inputs = folders.chain(args.command.first()).map(PathBuf::from).collect();
                Self { inputs, project: args.project.as_deref(), ..paths }
                    .output("--strace", args.strace.as_ref())
            }
            Command::Fuzz(args) => {
                let paths = paths.input(args.scenario.as_ref()).node(&args.node).report(&args.report);
                paths
                    .output_of(Contents::Appended, "--results", args.results.as_ref())
                    .output("--cover-profile", args.cover_profile.as_ref())
            }
            Command::Merge(args) => {
                let paths = Self { inputs: args.files.clone(), ..paths }.input(args.scenario.as_ref());
                paths.node(&args.node).report(&args.report).output_of(
                    Contents::Results,
                    "--output",
                    args.output.as_ref(),
                )
            }
            Command::Replay(args) => paths
                .input(args.capsule())
                .node(&args.node)
                .input(args.scenario.as_ref())
                .output_of(Contents::Trace, "--trace", args.trace.as_ref())
                .output("--strace", args.strace.as_ref())
                .output("--html", args.html.as_ref())
                .output_of(Contents::SomeScenario, "--output", args.output.as_ref()),
            Command::Score(args) => {
                let mut inputs = [files::find(&args.files).unwrap_or_default(), args.load.clone()].concat();
                inputs.extend(args.node_command.iter().flat_map(|text| files_named_in(text, Path::new(""))));
                Self { inputs, project: args.project.as_deref(), ..paths }.output("--svg", args.svg.as_ref())
            }
            Command::Shrink(args) => paths
                .input(Some(&args.file))
                .input(args.run.scenario.as_ref())
                .node(&args.run.node)
                .output_of(Contents::SomeScenario, "--output", args.output.as_ref()),
            Command::Explore(args) => paths
                .input(Some(&args.file))
                .input(args.run.scenario.as_ref())
                .node(&args.run.node)
                .output_of(Contents::SomeScenario, "--output", args.output.as_ref()),
            Command::Diff(args) => {
                let paths = paths.input(Some(&args.one)).input(Some(&args.other));
                paths.output("--html", args.html.as_ref())
            }
            Command::CheckEvents(args) => {
                paths.input(Some(&args.file)).output_of(Contents::Trace, "--trace", args.trace.as_ref())
            }
            Command::Import(args) => paths.input(Some(&args.log)).output_of(
                Contents::ImportedEvents,
                "--output",
                args.output.as_ref(),
            ),
            Command::Regress(args) => {
                let inputs = if args.junit.is_some() {
                    files::find_capsules(&args.files).unwrap_or_default()
                } else {
                    Vec::new()
                };
                Self { inputs, ..paths }.node(&args.node).junit(args.junit.as_ref(), Package::Regress)
            }
            Command::Explain(args) => paths.input(Some(&args.file)),
            Command::Debug(args) => paths.input(Some(&args.file)),
            Command::Show(args) => paths.input(Some(&args.file)),
            Command::CheckHistory(args) => {
                Self { inputs: args.files.clone(), ..paths }.output("--html", args.html.as_ref())
            }
            Command::Validate(_)
            | Command::CheckNode(_)
            | Command::Init(_)
            | Command::Manual { .. }
            | Command::List(_)
            | Command::Schema(_)
            | Command::Mutations(_)
            | Command::Nodes(_)
            | Command::Completions { .. }
            | Command::Man => paths,
        }
    }
}

/// Checks the output files of a command, and replaces the JUnit report of an earlier one.
pub(crate) fn check(command: &Command, output: &mut Output) -> Result<(), Failure> {
    let Paths { mut inputs, outputs, project, capsules, junit } = Paths::of(command);
    if !outputs.is_empty() {
        inputs.extend(project_files(project));
    }

    // First, so that a refusal of another path leaves no stale report.
    if let Some((path, package)) = junit {
        let others = outputs.iter().filter(|other| other.option != "--junit").map(|other| other.path);
        let is_taken = others.chain(inputs.iter().map(PathBuf::as_path)).any(|other| is_same(other, path));
        if !is_taken && guard::check(path, Contents::Report).is_ok() && writable(path).is_ok() {
            junit::begin(path, package)?;
        }
    }

    for (index, &OutputFile { option, path, contents }) in outputs.iter().enumerate() {
        if let Some(input) = inputs.iter().find(|input| is_same(input, path)) {
            let what = format!("{option} must not name an input of the command: {}", shown(input));
            return Err(Failure::new(Exit::Usage, what));
        }
        if let Some(other) = outputs[..index].iter().find(|other| is_same(other.path, path)) {
            let what = format!("{} and {option} must not name the same file: {}", other.option, shown(path));
            return Err(Failure::new(Exit::Usage, what));
        }
        check_replacement(option, path, contents)?;
        writable(path).map_err(|error| Failure::file(path, error))?;
    }

    let Some(folder) = capsules else { return Ok(()) };
    match writable_directory(folder) {
        Ok(()) => {}
        // Programs run in read-only directories too. Without a capsule, the report of a failure has its whole
        // scenario.
        Err(error) if folder == Path::new(CAPSULES_DEFAULT) => {
            output.info(&format!("no capsules will be written to {CAPSULES_DEFAULT}: {error}"));
        }
        Err(error) => return Err(Failure::file(folder, error)),
    }
    Ok(())
}

fn check_replacement(option: &str, path: &Path, contents: Contents<'_>) -> Result<(), Failure> {
    guard::check(path, contents).map_err(|protected| refusal(option, protected, path))
}

/// Returns the error for an option that would replace a file.
pub(crate) fn refusal(option: &str, protected: Protected, path: &Path) -> Failure {
    let advice = "choose another name, or delete that file first";
    Failure::new(Exit::Usage, format!("{option} {protected}: {}\n{advice}", shown(path)))
}

/// Writes a scenario, unless the file holds a different one.
pub(crate) fn write_scenario(path: &Path, text: &str) -> Result<(), Failure> {
    check_replacement("--output", path, Contents::Scenario(text))?;
    capsule::replace(path, text).map_err(|error| Failure::file(path, error))
}

/// Returns the project file, and the files that it names.
fn project_files(named: Option<&Path>) -> Vec<PathBuf> {
    let Some(path) = project::locate(named) else { return Vec::new() };
    // A pipe can be read only once.
    let text =
        if path.is_file() { read_text(&path, FILE_SIZE_MAX).unwrap_or_default() } else { String::new() };
    let lines = text.lines().filter_map(|line| line.split('#').next());
    let mut files = Vec::from_iter(lines.flat_map(|line| files_named_in(line, directory_of(&path))));
    files.push(path);
    files
}

/// Returns the existing files in a command, such as `raft.py` in `python3 raft.py`. A plain word is no path.
fn files_named_in(command: &str, directory: &Path) -> Vec<PathBuf> {
    let words = command.split(|c: char| c.is_whitespace() || "\"'=,;|<>[]".contains(c));
    let paths = words.filter(|word| word.contains(['.', '/'])).map(|word| directory.join(word));
    paths.filter(|path| path.is_file()).collect()
}

/// The default of `--capsules`.
const CAPSULES_DEFAULT: &str = ".seaworthy";

/// Returns whether two paths name the same file, also through links. Pipes and devices may have several uses.
pub(crate) fn is_same(one: &Path, other: &Path) -> bool {
    let handle = |path: &Path| {
        let handle = if path == Path::new("-") {
            Handle::stdin()
        } else {
            // Opening a pipe would take data from its reader.
            path.metadata().and_then(|there| if there.is_file() { Handle::from_path(path) } else { none() })
        };
        handle.ok().filter(|handle| handle.as_file().metadata().is_ok_and(|there| there.is_file()))
    };
    match (handle(one), handle(other)) {
        (Some(one), Some(other)) => one == other,
        (None, None) => absent(one).is_some_and(|one| absent(other) == Some(one)),
        _ => false,
    }
}

fn none<T>() -> io::Result<T> {
    Err(ErrorKind::InvalidInput.into())
}

/// Returns the full path of a file that does not exist yet.
fn absent(path: &Path) -> Option<PathBuf> {
    let is_absent = path.metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound);
    if !is_absent {
        return None;
    }

    let path = capsule::target(path);
    let folder = directory_of(&path).canonicalize().ok()?;
    Some(folder.join(path.file_name()?))
}

fn directory_of(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or_else(|| Path::new("."))
}

fn refused(why: impl Display) -> io::Error {
    io::Error::other(why.to_string())
}

/// Checks that a file can be written. Changes neither the file nor its directory.
fn writable(path: &Path) -> io::Result<()> {
    match path.metadata() {
        Ok(there) if there.is_dir() => Err(refused("this is a directory, expected the name of a file")),
        Ok(there) if !there.is_file() => Ok(()),
        Ok(there) if there.permissions().readonly() => Err(refused("the file is read-only")),
        Ok(_) => OpenOptions::new().append(true).open(path).map(drop),
        Err(error) if error.kind() == ErrorKind::NotFound => {
            let path = capsule::target(path);
            let folder = directory_of(&path);
            if folder.metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound) {
                return Err(refused(format!("the directory {} does not exist", shown(folder))));
            }
            accepts_files(folder)
        }
        Err(error) => Err(error),
    }
}

/// Checks that files can be written to a directory, which may have to be created.
fn writable_directory(folder: &Path) -> io::Result<()> {
    let there = folder.ancestors().find(|folder| folder.symlink_metadata().is_ok());
    accepts_files(there.unwrap_or_else(|| Path::new(".")))
}

/// Creates and removes a file. Permissions do not show read-only file systems, and do not hold for root.
fn accepts_files(folder: &Path) -> io::Result<()> {
    if !folder.metadata()?.is_dir() {
        return Err(refused(format!("{} is not a directory", shown(folder))));
    }
    let path = folder.join(format!(".seaworthy-{}.tmp", std::process::id()));
    match File::create_new(&path) {
        Ok(_) => std::fs::remove_file(&path),
        // On a shared file system, a process with the same number on another machine does the same.
        Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(()),
        Err(error) => Err(refused(format!("no file can be created there: {error}"))),
    }
}

/// Returns the kinds of file that a command takes; none if its reader calls [`mismatch`]
/// itself.
const fn taken_by(command: &Command) -> &'static [FileKind] {
    use FileKind::{Capsule, Events, History, Results, Scenario, Trace};
    match command {
        Command::Explain(_) | Command::Explore(_) | Command::Shrink(_) | Command::Debug(_) => {
            &[Scenario, Capsule]
        }
        Command::Show(_) => &[Trace, Scenario, Capsule],
        Command::Diff(_) => &[Trace],
        Command::Merge(args) if args.scenario.is_some() => &[Results, Scenario],
        Command::Merge(_) => &[Results],
        Command::CheckEvents(_) => &[Events],
        Command::CheckHistory(_) => &[History],
        _ => &[],
    }
}

/// Replaces the error about an invalid input with a better one, if the input is meant for another command.
pub(crate) fn redirect(command: &Command, failure: Failure) -> Failure {
    let taken = taken_by(command);

    if failure.exit != Exit::BadInput || taken.is_empty() {
        return failure;
    }
    let path = Paths::of(command).inputs.into_iter().find(|path| failure.path.as_ref() == Some(path));
    path.and_then(|path| mismatch(&path, taken)).unwrap_or(failure)
}
