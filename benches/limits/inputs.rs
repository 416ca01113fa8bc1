//! Writes input files of a given size.

use std::fmt::Write as _;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// A directory for inputs, and the program that makes some of them.
pub(crate) struct Inputs {
    pub(crate) directory: PathBuf,
    pub(crate) program: String,
}

impl Inputs {
    fn write(&self, name: &str, text: &str) -> io::Result<String> {
        let path = self.directory.join(name);
        fs::write(&path, text)?;
        Ok(path.display().to_string())
    }

    /// Writes a scenario in which 4 clients make this number of calls.
    pub(crate) fn calls(&self, count: u64) -> io::Result<String> {
        let workload = format!(r#""workload": {{ "clients": 4, "operations": {} }}"#, count / 4);
        self.scenario(&format!("calls-{count}"), &workload, r#"{ "await_clients": { "within": "10h" } }"#)
    }

    /// Writes a scenario in which each of this number of clients makes ten calls.
    pub(crate) fn clients(&self, count: u64) -> io::Result<String> {
        let workload = format!(r#""workload": {{ "clients": {count}, "operations": 10 }}"#);
        self.scenario(&format!("clients-{count}"), &workload, r#"{ "await_clients": { "within": "10h" } }"#)
    }

    /// Writes a scenario that commits this number of commands, one after the other.
    pub(crate) fn commands(&self, count: u64) -> io::Result<String> {
        let steps = format!(
            r#"{{ "until": {{ "that": "single_leader" }} }},
    {{ "repeat": {{ "times": {count}, "steps": [
      {{ "propose": {{ "to": "leader", "command": "command {{round}}" }} }},
      {{ "until": {{ "that": {{ "committed": {{ "command": "command {{round}}" }} }} }} }}
    ] }} }}"#
        );
        self.scenario(&format!("commands-{count}"), r#""shows": "Commands one after the other""#, &steps)
    }

    fn scenario(&self, name: &str, field: &str, steps: &str) -> io::Result<String> {
        let text = format!(
            "{{\n  \"name\": \"{}\",\n  \"nodes\": 3,\n  {field},\n  \"steps\": [\n    {steps}\n  ]\n}}\n",
            name.replace('-', "_")
        );
        self.write(&format!("{name}.json"), &text)
    }

    /// Writes the trace of a run of about this number of records.
    pub(crate) fn trace(&self, records: u64) -> io::Result<String> {
        let path = self.directory.join(format!("trace-{records}.ndjson"));
        if !path.exists() {
            let scenario = self.calls(records / 100)?;
            let path = path.display().to_string();
            let view = "none".to_owned();
            let arguments = ["run".into(), scenario, "--trace".into(), path, "--view".into(), view];
            crate::measure::run(&self.program, &arguments, "")?;
        }
        Ok(path.display().to_string())
    }

    /// Runs a campaign of this number of runs, and returns its results file.
    pub(crate) fn results(&self, runs: u64) -> io::Result<String> {
        let path = self.directory.join(format!("results-{runs}.ndjson"));
        if !path.exists() {
            let path = path.display().to_string();
            let arguments =
                ["fuzz", "--seed", "1", "--runs", &runs.to_string(), "--results", &path].map(String::from);
            crate::measure::run(&self.program, &arguments, "")?;
        }
        Ok(path.display().to_string())
    }

    /// Writes the events of three nodes that replicate and apply commands: ten events for each.
    pub(crate) fn events(&self, count: u64) -> io::Result<String> {
        let mut text = String::from(
            "{\"format\":\"seaworthy-events\",\"version\":1,\"nodes\":[\"a\",\"b\",\"c\"],\"unit\":\"ms\",\
             \"tells\":[\"role\",\"append\",\"commit\",\"apply\"]}\n\
             {\"at\":1,\"node\":\"a\",\"event\":\"role\",\"role\":\"leader\",\"term\":1}\n",
        );
        for index in 1..=count / 9 {
            for node in ["a", "b", "c"] {
                append(&mut text, index, node, "append", r#","term":1,"command":"set x 1""#);
            }
            for node in ["a", "b", "c"] {
                append(&mut text, index, node, "commit", "");
                append(&mut text, index, node, "apply", r#","term":1,"command":"set x 1""#);
            }
        }
        self.write(&format!("events-{count}.ndjson"), &text)
    }

    /// Writes a history of this number of operations: ten clients write and read twenty keys.
    pub(crate) fn history(&self, count: u64) -> io::Result<String> {
        let mut text = String::new();
        for number in 0..count {
            let client = number % 10;
            let key = number / 2 % 20;
            let (op, value) = if number % 2 == 0 { ("put", number) } else { ("get", number - 1) };
            let called = if op == "put" { format!(r#","value":{value}"#) } else { String::new() };
            for (kind, value) in [("invoke", called), ("ok", format!(r#","value":{value}"#))] {
                writeln!(text, r#"{{"process":{client},"type":"{kind}","op":"{op}","key":"{key}"{value}}}"#)
                    .map_err(io::Error::other)?;
            }
        }
        self.write(&format!("history-{count}.ndjson"), &text)
    }

    /// Returns a directory with this number of copies of a capsule.
    pub(crate) fn capsules(&self, count: u64) -> io::Result<String> {
        let directory = self.directory.join(format!("capsules-{count}"));
        if !directory.exists() {
            fs::create_dir_all(&directory)?;
            let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/capsules");
            let mut capsules: Vec<PathBuf> = fs::read_dir(source)?
                .map(|entry| entry.map(|entry| entry.path()))
                .collect::<io::Result<_>>()?;
            capsules.retain(|path| path.extension().is_some_and(|extension| extension == "json"));
            capsules.sort();
            for (number, path) in (0..count).zip(capsules.iter().cycle()) {
                fs::copy(path, directory.join(format!("{number}.json")))?;
            }
        }
        Ok(directory.display().to_string())
    }
}

fn append(text: &mut String, index: u64, node: &str, event: &str, rest: &str) {
    text.push_str(&format!(
        "{{\"at\":{},\"node\":\"{node}\",\"event\":\"{event}\",\"index\":{index}{rest}}}\n",
        index + 1
    ));
}
