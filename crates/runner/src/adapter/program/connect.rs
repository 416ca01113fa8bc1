//! Asks a program what it is, and decides which properties can be checked in it.

use super::frames::{FromProgram, ToProgram};
use super::methods::{Kind, Method};
use super::value::Value;
use seaworthy_checker::inference::cluster::Visibility;
use seaworthy_checker::violation::Property;
use seaworthy_node::{
    BUILTIN, Convention, Declaration, Difference, Implementation, Program, Recognition, Setting, TimeoutRange,
};
use seaworthy_program::{Death, Input, Module, Output, Stalls};
use seaworthy_text::escaped;
use std::sync::Arc;

/// A program that is ready to run.
pub(super) struct Connected {
    pub(super) module: Arc<dyn Module>,
    pub(super) methods: Vec<Method>,
    /// 1 if the program counts entries from 0, else 0.
    pub(super) shift: i64,
    pub(super) shows: Visibility,
    /// Whether a new file needs a sync of its directory.
    pub(super) has_strict_files: bool,
}

/// Returns the implementation whose nodes are instances of a program.
///
/// # Errors
///
/// If the program dies, declares nothing or something invalid, or does not show its leaders.
pub fn implementation(module: Arc<dyn Module>) -> Result<Implementation, String> {
    let outputs = describe(&*module).map_err(|Death { message, stack, .. }| {
        let place = stack.first().map(|frame| format!(" at {frame}")).unwrap_or_default();
        escaped(&format!("the program ended before its start{place}: {message}"))
    })?;
    let frame = outputs
        .iter()
        .find_map(|output| if let Output::Frame(frame) = output { Value::parse(frame) } else { None });
    let Some(FromProgram::Description(it)) = frame.as_ref().and_then(|frame| FromProgram::read(frame, 0))
    else {
        return Err(
            "the program registers no Raft: call `sim.Register` or `hashicorp.Register` in an `init`".into(),
        );
    };
    let field = |position: usize| it.at(&[position]);
    let methods = Method::all(field(2).items());
    let shows = Visibility {
        stores: field(4).is_true(),
        status: field(5).is_true(),
        votes: methods.iter().any(|method| method.kind == Kind::Vote),
        entries: methods.iter().any(Method::shows_entries) && !methods.iter().any(Method::hides_entries),
    };
    let shows_leader =
        |method: &Method| method.kind == Kind::Append || (shows.votes && method.may_be_heartbeat());
    if !shows.status && !methods.iter().any(shows_leader) {
        return Err("no method is recognised as AppendEntries, so no leader can be seen: give it that name and the field `Term`, \
             or set `Program.Status`"
            .into());
    }
    let mut program = Program::default();
    let timing = |position: usize| field(8).at(&[position]).number();
    program.timing = match (timing(0), timing(1), timing(2)) {
        (0, 0, 0) => None,
        (heartbeat, min_ns, max_ns) if 0 < heartbeat && heartbeat < min_ns && min_ns <= max_ns => {
            Some((heartbeat, TimeoutRange { min_ns, max_ns }))
        }
        _ => {
            return Err(
                "invalid `Program.Timing`: expected 0 < Heartbeat < ElectionMin <= ElectionMax".into()
            );
        }
    };
    for setting in field(9).items() {
        let name = setting.at(&[0]).text();
        let values = texts(setting.at(&[1]));
        if values.is_empty() {
            return Err(format!("the setting `{}` has no values", escaped(&name)));
        }
        program.settings.push(Setting { name, values });
    }
    program.bugs = field(10).items().iter().map(|bug| (bug.at(&[0]).text(), bug.at(&[1]).text())).collect();
    (program.has_files, program.has_course_faults) = (field(11).is_true(), field(13).is_true());
    program.is_lab = field(14).is_true();
    for lacked in texts(field(12)) {
        match &*lacked {
            "commands" => program.lacks_commands = true,
            "persistence" => program.lacks_persistence = true,
            _ => {
                return Err(format!(
                    "`Program.Lacks` has `{}`: expected commands or persistence",
                    escaped(&lacked)
                ));
            }
        }
    }
    program.recognition = recognition(&methods, shows, program.lacks_commands);
    let declaration = Declaration::try_new(&field(0).text(), &field(1).text())?
        .with_features(texts(field(6)).iter().map(|name| name.parse()).collect::<Result<Vec<_>, _>>()?)
        .with_differences(texts(field(7)).iter().map(|name| name.parse()).collect::<Result<Vec<_>, _>>()?)
        // Threads send and answer late.
        .with_differences([Difference::LateSends])
        .with_conventions([Convention::LateAnswers])
        .with_program(program);
    if declaration.name() == BUILTIN {
        return Err(format!("the name `{BUILTIN}` belongs to Seaworthy's own node"));
    }
    let shift = field(3).is_true().into();
    let has_strict_files = field(11).number() == 2;
    Ok(Implementation::of_program(declaration, Connected { module, methods, shift, shows, has_strict_files }))
}

fn describe(module: &dyn Module) -> Result<Vec<Output>, Death> {
    let mut frames = Vec::new();
    let mut outputs = Vec::new();
    ToProgram::Describe.write(&mut frames, []);
    module.start(0)?.step(
        Input { now: 0, random: 0, frames: &frames },
        &mut Stalls::default(),
        &mut outputs,
    )?;
    Ok(outputs)
}

fn texts(list: &Value<'_>) -> Vec<String> {
    list.items().iter().map(Value::text).collect()
}

/// Lists what is recognised, and leaves out every check that would rest on a guess.
fn recognition(methods: &[Method], shows: Visibility, lacks_commands: bool) -> Recognition {
    use Property::*;
    let mut recognised: Vec<String> = methods
        .iter()
        .filter_map(|method| method.recognised(shows.entries || shows.stores))
        .map(|text| escaped(&text))
        .collect();
    recognised.extend(shows.stores.then(|| "terms, votes, entries and snapshots in its writes".to_string()));
    recognised.extend(shows.status.then(|| "roles and commits in its status".to_string()));
    recognised.extend((!lacks_commands).then(|| "commands in the entries that it applies".to_string()));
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
        unchecked
            .extend(unchecked_in_calls(methods, shows).map(|(properties, why)| (properties, escaped(&why))));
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
        unchecked.iter_mut().for_each(|(properties, _)| properties.retain(|one| !needing.contains(one)));
        unchecked.retain(|(properties, _)| !properties.is_empty());
        unchecked.push((needing.to_vec(), "the program does not replicate commands yet".to_string()));
    }
    Recognition { recognised, unchecked }
}

/// Returns the properties that the calls of a program say too little about, with the reasons.
fn unchecked_in_calls(
    methods: &[Method],
    shows: Visibility,
) -> impl Iterator<Item = (Vec<Property>, String)> {
    use Property::*;
    let name =
        |is_it: fn(&Method) -> bool| methods.iter().find(|method| is_it(method)).map(|method| &method.name);
    let entries = (!shows.entries).then(|| {
        let fields = "the fields `PrevLogIndex`, `PrevLogTerm` and `Entries` with a `Term`, and a reply with `Success`";
        let why = name(Method::hides_entries).map_or_else(
            || format!("no AppendEntries has {fields}"),
            |name| format!("{name} may carry entries, but is no AppendEntries with {fields}"),
        );
        let twice = name(|method| method.has_two_indexes).map(|name| format!("the entries of {name} have two indexes"));
        (vec![LogMatching, LeaderCompleteness], twice.unwrap_or(why))
    });
    // Only a request for votes shows where the log of a new leader ends.
    let votes = (!shows.votes).then(|| {
        let doubt = methods.iter().find_map(|method| method.doubt.clone());
        let properties =
            if shows.entries { vec![DurableVote, LeaderCompleteness] } else { vec![DurableVote] };
        (properties, doubt.unwrap_or_else(|| "no method is recognised as RequestVote".to_string()))
    });
    let logs = name(|method| method.kind == Kind::Vote && !method.has_position())
        .filter(|_| shows.entries)
        .map(|name| {
            (vec![LeaderCompleteness], format!("{name} lacks the fields `LastLogIndex` and `LastLogTerm`"))
        });
    let leaders = name(Method::may_be_heartbeat).filter(|_| !shows.votes && !shows.status).map(|name| {
        (
            vec![Convergence],
            format!("an idle leader may call only {name}, and no votes show who leads: set `Program.Status`"),
        )
    });
    [entries, votes, logs, leaders].into_iter().flatten()
}
