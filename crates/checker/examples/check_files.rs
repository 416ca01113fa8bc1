//! Checks two files: a history of client calls, and the events of a Raft cluster.
#![expect(clippy::print_stdout, reason = "the example prints its results")]

use seaworthy_checker::external::{Events, How, judge};
use seaworthy_checker::linear::{BUDGET_DEFAULT, History, Model, Verdict, check};
use std::error::Error;
use std::fs::{File, read};
use std::io::BufReader;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [history, events] = arguments.as_slice() else {
        return Err("usage: check_files HISTORY EVENTS".into());
    };
    check_history(history)?;
    check_events(events)
}

fn check_history(path: &str) -> Result<(), Box<dyn Error>> {
    let history = History::parse(path, &read(path)?, &Model::kv())?;
    let checked = check(&history, &Model::kv(), BUDGET_DEFAULT);
    match checked.verdict {
        Verdict::Linearizable => match history.nothing_to_check(&checked.assumed) {
            Some(why) => println!("{path}: undecided, because {why}"),
            None => println!("{path}: linearizable"),
        },
        Verdict::Violation(explanation) => {
            println!("{path}: not linearizable\n{}", explanation.render(&history));
        }
        Verdict::Undecided { steps, .. } => println!("{path}: undecided after {steps} steps"),
    }
    Ok(())
}

fn check_events(path: &str) -> Result<(), Box<dyn Error>> {
    let run = judge(&Events::read(BufReader::new(File::open(path)?))?, ())?;
    for checked in &run.properties {
        let violation = run.violations.iter().find(|violation| violation.property == checked.property);
        match (violation, &checked.how) {
            (Some(violation), _) => println!("{path}: {} violated: {}", checked.property, violation.what),
            (None, How::Judged { times, .. }) => {
                println!("{path}: {} holds ({times} checks)", checked.property)
            }
            (None, How::Idle | How::Untold { .. }) => {}
        }
    }
    Ok(())
}
