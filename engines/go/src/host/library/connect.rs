//! Asks a program what it is, and decides which properties can be checked in it.
//!
//! The records of a Go program are inferred, and may arrive late. This module switches off each check that
//! could then fail a correct program, and gives the reason.

use super::config::Library;
use super::methods::{Method, MethodKind};
use crate::host::description::{Description, FileSystem, Timing};
use crate::host::error::ConnectError;
use crate::host::frames::{FromProgram, ToProgram};
use crate::host::inference::Visibility;
use crate::host::value::Value;
use seaworthy_node::{BUILTIN, Convention, Declaration, Difference, Implementation, Program, Recognition};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::Property;
use seaworthy_runner::internals::{InvalidTiming, implementation_of, own_timing};
use seaworthy_scenario::{Drill, Name};
use sim_core::program::{Death, Input, Module, Output, Stalls};
use std::sync::Arc;

/// Returns the implementation whose nodes are instances of a program.
///
/// # Errors
///
/// If the program dies, declares nothing or something invalid, or does not show its leaders.
pub(crate) fn implementation(module: Arc<dyn Module>) -> Result<Implementation, ConnectError> {
    let outputs = describe(&*module).map_err(ConnectError::Died)?;
    let frame = outputs
        .iter()
        .find_map(|output| if let Output::Frame(frame) = output { Value::parse(frame) } else { None });
    let Some(FromProgram::Description(value)) = frame.as_ref().and_then(|frame| FromProgram::read(frame, 0))
    else {
        return Err(ConnectError::NotRegistered);
    };
    let description = Description::read(value).map_err(ConnectError::Description)?;

    let methods = Method::all(&description.methods);
    let shows = Visibility {
        stores: description.describes_writes,
        status: description.has_status,
        votes: methods.iter().any(|method| matches!(method.kind, MethodKind::Vote | MethodKind::Any)),
        entries: methods.iter().any(Method::shows_entries) && !methods.iter().any(Method::hides_entries),
    };
    let shows_leader = |method: &Method| {
        matches!(method.kind, MethodKind::Append | MethodKind::Any)
            || (shows.votes && method.may_be_heartbeat())
    };
    if !shows.status && !methods.iter().any(shows_leader) {
        return Err(ConnectError::NoVisibleLeader);
    }

    let mut program = program(&description)?;
    program.recognition = recognition(&methods, shows, program.lacks_commands);
    let declaration = declaration(&description)?.with_program(program);

    let shift = description.counts_from_zero.into();
    let has_strict_files = description.files == FileSystem::Strict;
    Ok(implementation_of(declaration, Arc::new(Library { module, methods, shift, shows, has_strict_files })))
}

fn program(description: &Description<'_>) -> Result<Program, ConnectError> {
    let mut program = Program::default();
    let Timing { heartbeat_ns, election } = description.timing;
    program.timing =
        own_timing(heartbeat_ns, election).map_err(|InvalidTiming| ConnectError::InvalidTiming)?;
    program.bugs.clone_from(&description.bugs);
    program.has_files = description.files != FileSystem::None;
    program.has_sockets = description.has_sockets;
    program.has_course_faults = description.has_course_faults;
    program.real_parts = Some(escaped(&description.real_parts)).filter(|parts| !parts.is_empty());
    program.is_lab = description.is_lab;
    program.has_stop = description.has_stop;
    program.ends_requests = description.ends_requests;
    program.shows_status = description.has_status;
    program.ends_heartbeats = description.ends_heartbeats;
    program.starts_elections = description.starts_elections;

    for name in &description.operations {
        let invalid = |why: String| format!("`Program.Operations` has an invalid key: {}", escaped(&why));
        name.parse::<Name>().map_err(|why| ConnectError::InvalidDeclaration(invalid(why)))?;
    }
    program.operations.clone_from(&description.operations);

    let drills: Vec<String> = Drill::EACH.iter().map(ToString::to_string).collect();
    if let Some(unknown) = description.drills.iter().find(|name| !drills.contains(name)) {
        let why =
            format!("`Program.Drills` has `{}`: expected one of {}", escaped(unknown), drills.join(", "));
        return Err(ConnectError::InvalidDeclaration(why));
    }
    program.drills.clone_from(&description.drills);

    if let Some(empty) = description.settings.iter().find(|setting| setting.values.is_empty()) {
        return Err(ConnectError::EmptySetting(empty.name.clone()));
    }
    program.settings.clone_from(&description.settings);

    for lacked in &description.lacks {
        match lacked.as_str() {
            "commands" => program.lacks_commands = true,
            "persistence" => program.lacks_persistence = true,
            _ => return Err(ConnectError::UnknownLack(lacked.clone())),
        }
    }
    Ok(program)
}

fn declaration(description: &Description<'_>) -> Result<Declaration, ConnectError> {
    let features: Result<Vec<_>, _> = description.features.iter().map(|name| name.parse()).collect();
    let differences: Result<Vec<_>, _> = description.differences.iter().map(|name| name.parse()).collect();
    let declaration = Declaration::try_new(&description.name, &description.version)
        .map_err(ConnectError::invalid_declaration)?
        .with_features(features.map_err(ConnectError::invalid_declaration)?)
        .with_differences(differences.map_err(ConnectError::invalid_declaration)?)
        // Threads send and answer late.
        .with_differences([Difference::LateSends])
        .with_conventions([Convention::LateAnswers]);

    if declaration.name() == BUILTIN {
        return Err(ConnectError::ReservedName);
    }
    Ok(declaration)
}

fn describe(module: &dyn Module) -> Result<Vec<Output>, Death> {
    let mut frames = Vec::new();
    let mut outputs = Vec::new();
    ToProgram::Describe.write(&mut frames, []);
    module.start(0)?.step(
        Input { now: 0, wall_offset: 0, random: 0, frames: &frames },
        &mut Stalls::default(),
        &mut outputs,
    )?;
    Ok(outputs)
}

/// Lists what is recognised, and leaves out every check that would rest on a guess.
fn recognition(methods: &[Method], shows: Visibility, lacks_commands: bool) -> Recognition {
    use Property::*;
    let mut recognised: Vec<String> = methods
        .iter()
        .filter_map(|method| method.recognised(shows.entries || shows.stores))
        .map(|text| escaped(&text))
        .collect();
    if shows.stores {
        recognised.push("terms, votes, entries and snapshots in its writes".to_string());
    }
    if shows.status {
        recognised.push("roles and commits in its status".to_string());
    }
    if !lacks_commands {
        recognised.push("commands in the entries that it applies".to_string());
    }

    let racing = [
        CommitLegality,
        CommitMonotonic,
        MessageSanity,
        ConfigSafety,
        StateOrder,
        Durability,
        CandidateIsVoter,
    ];
    let mut unchecked =
        vec![(racing.to_vec(), "a thread can change the state before a call or write shows it".to_string())];
    if !shows.stores {
        let stored = vec![LeaderAppendOnly, MonotonicDurableTerm, NoTruncationBelowCommit];
        unchecked.push((stored, "the program does not say what its writes mean".to_string()));
        for (properties, why) in unchecked_in_calls(methods, shows) {
            unchecked.push((properties, escaped(&why)));
        }
    }

    if lacks_commands {
        let needing = [
            LogMatching,
            LeaderCompleteness,
            StateMachineSafety,
            SnapshotConsistency,
            Linearizability,
            ExactlyOnce,
        ];
        for (properties, _) in &mut unchecked {
            properties.retain(|one| !needing.contains(one));
        }
        unchecked.retain(|(properties, _)| !properties.is_empty());
        unchecked.push((needing.to_vec(), "the program does not replicate commands yet".to_string()));
    }
    Recognition { recognised, unchecked, events: None }
}

/// Returns the properties that the calls of a program say too little about, with the reasons.
fn unchecked_in_calls(methods: &[Method], shows: Visibility) -> Vec<(Vec<Property>, String)> {
    use Property::*;
    let mut unchecked = Vec::new();
    if !shows.entries {
        unchecked.push((vec![LogMatching, LeaderCompleteness], why_entries_are_hidden(methods)));
    }

    // Only a request for votes shows where the log of a new leader ends.
    if !shows.votes {
        let ambiguity = methods.iter().find_map(|method| method.ambiguity.clone());
        let properties =
            if shows.entries { vec![DurableVote, LeaderCompleteness] } else { vec![DurableVote] };
        unchecked.push((
            properties,
            ambiguity.unwrap_or_else(|| "no method is recognised as RequestVote".to_string()),
        ));
    }
    if shows.entries
        && let Some(name) =
            first_name(methods, |method| method.kind == MethodKind::Vote && !method.has_position())
    {
        let why = format!("{name} lacks the fields `LastLogIndex` and `LastLogTerm`");
        unchecked.push((vec![LeaderCompleteness], why));
    }

    if !shows.votes
        && !shows.status
        && let Some(name) = first_name(methods, Method::may_be_heartbeat)
    {
        let why =
            format!("an idle leader may call only {name}, and no votes show who leads: set `Program.Status`");
        unchecked.push((vec![Convergence], why));
    }
    unchecked
}

fn why_entries_are_hidden(methods: &[Method]) -> String {
    if let Some(name) = first_name(methods, |method| method.has_two_indexes) {
        return format!("the entries of {name} have two indexes");
    }
    for method in methods.iter().filter(|method| method.hides_entries()) {
        if let Some(field) = &method.odd_answer {
            return format!("the field `{field}` in the reply to {} is not a `bool`", method.name);
        }
    }

    let fields = "the fields `PrevLogIndex`, `PrevLogTerm` and `Entries` with a `Term`, \
                  and a reply with `Success`";
    match first_name(methods, Method::hides_entries) {
        Some(name) => format!("{name} may carry entries, but is no AppendEntries with {fields}"),
        None => format!("no AppendEntries has {fields}"),
    }
}

/// Returns the name of the first method that fits.
fn first_name(methods: &[Method], fits: fn(&Method) -> bool) -> Option<&str> {
    methods.iter().find(|method| fits(method)).map(|method| method.name.as_str())
}
