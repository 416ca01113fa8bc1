//! `seaworthy import`: converts a log of Go's Raft tests to a file of events.

use crate::args::Import;
use crate::input::text_file::open_lines;
use crate::terminal::output::{Output, source_name};
use crate::{Exit, Failure};
use seaworthy_checker::external;
use seaworthy_failure::words::counted;
use seaworthy_record::events::Events;
use seaworthy_record::readers::test_logs::{self, Imported};
use seaworthy_record::text::escaped;
use std::io::{BufWriter, Write};

pub(crate) fn import(args: &Import, output: &mut Output) -> Result<Exit, Failure> {
    let path = source_name(&args.log);
    let bad = |error: &dyn core::fmt::Display| Failure::new(Exit::BadInput, format!("{path}: {error}"));
    let source = open_lines(&args.log).map_err(|error| bad(&error))?;
    let name = args.log.file_name().map_or_else(|| path.clone(), |name| name.to_string_lossy().into_owned());
    let imported = test_logs::read(source, &name, args.test.as_deref()).map_err(|error| bad(&error))?;

    let events = &imported.events;
    match &args.output {
        None => {
            let mut text = Vec::new();
            write(events, &mut text)?;
            output.raw(&text)?;
        }
        Some(out) => {
            let file = |error| Failure::file(out, error);
            let mut sink = BufWriter::new(std::fs::File::create(out).map_err(file)?);
            write(events, &mut sink).and_then(|()| sink.flush()).map_err(file)?;
        }
    }

    // Violations are left to `check-events`: here only the leaders are printed.
    let judged = external::judge(events, ()).map_err(|error| bad(&error.message))?;
    let count = counted(events.list.len(), "event");
    let nodes = counted(events.header.count(), "node");
    output.info(&format!("{count} from {nodes}: {}", judged.reigns.summary(&events.header)));
    if let Some(text) = unknown(&imported) {
        output.info(&text);
    }
    Ok(Exit::Clean)
}

/// Returns how many lines were not understood, and the first of them.
fn unknown(Imported { understood, unknown, examples, .. }: &Imported) -> Option<String> {
    let all = counted(understood + unknown, "line");
    let mut text = format!("not understood: {unknown} of {all} of nodes, so events may be missing");
    for (line, sentence) in examples {
        let short: String = sentence.chars().take(100).collect();
        let rest = if short.len() < sentence.len() { "…" } else { "" };
        text += &format!("\n  line {line}: {}{rest}", escaped(&short));
    }
    (*unknown > 0).then_some(text)
}

fn write(events: &Events, sink: &mut impl Write) -> std::io::Result<()> {
    writeln!(sink, "{}", events.header.to_json())?;
    for (_, event) in &events.list {
        writeln!(sink, "{}", event.to_json(&events.header))?;
    }
    Ok(())
}
