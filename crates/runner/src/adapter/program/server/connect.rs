//! Asks the client of a server what it offers, and declares the server.

use super::Server;
use crate::adapter::program::ConnectError;
use crate::adapter::program::connect::{ConnectedProgram, own_timing};
use crate::adapter::program::description::Timing;
use crate::adapter::program::frames::ToProgram;
use crate::adapter::program::value::Value;
use seaworthy_checker::inference::cluster::Visibility;
use seaworthy_node::{
    BUILTIN, ClientOperation, Declaration, Difference, Implementation, Program, Recognition, ServerOffer,
};
use seaworthy_program::{Input, Module, Output, Stalls};
use seaworthy_scenario::Name;
use seaworthy_text::escaped;
use std::sync::Arc;

/// The most steps that the initialisers of a client may take.
const STEPS_MAX: u32 = 10_000;

/// A server whose client has described itself.
pub struct ConnectedServer {
    pub(crate) server: Server,
    pub(crate) offer: ServerOffer,
    /// Whether a read may return an old state.
    pub(crate) has_stale_reads: bool,
    /// Whether every position or revision has an entry.
    pub(super) is_dense: bool,
}

/// Returns the implementation whose nodes run a server.
///
/// # Errors
///
/// If the client dies or registers too little, or the server's declaration is invalid.
pub fn server_implementation(server: Server) -> Result<Implementation, ConnectError> {
    if server.name == BUILTIN {
        return Err(ConnectError::ReservedName);
    }
    if let Some(empty) = server.settings.iter().find(|setting| setting.values.is_empty()) {
        return Err(ConnectError::EmptySetting(empty.name.clone()));
    }

    let [fields, administration] = describe(&*server.client)?;
    let has = |field: &str| fields.iter().any(|own| own == field);
    let offer = offer(&server, &has, administration).map_err(ConnectError::InvalidClient)?;
    let has_stale_reads = has("StaleReads");

    let (heartbeat_ns, election) = server.timing;
    let mut program = Program::default();
    program.timing = own_timing(&Timing { heartbeat_ns, election })?;
    program.settings.clone_from(&server.settings);
    program.bugs.clone_from(&server.bugs);
    program.has_files = true;
    program.has_sockets = true;
    program.recognition = recognition(&offer, has_stale_reads);
    program.server = Some(offer.clone());

    let declaration = Declaration::try_new(&server.name, &server.version)
        .map_err(ConnectError::InvalidDeclaration)?
        .with_differences([Difference::PanicsAfterDataLoss])
        .with_program(program);
    let connected = ConnectedProgram {
        module: server.module.clone(),
        methods: Vec::new(),
        shift: 0,
        shows: Visibility { stores: false, status: false, votes: false, entries: false },
        has_strict_files: false,
        server: Some(Arc::new(ConnectedServer {
            server,
            offer,
            has_stale_reads,
            is_dense: has("Consecutive"),
        })),
    };
    Ok(Implementation::of_program(declaration, connected))
}

/// Returns the fields that a client has set, and the names of its administrative operations.
fn describe(client: &dyn Module) -> Result<[Vec<String>; 2], ConnectError> {
    let mut instance = client.start(0).map_err(ConnectError::Died)?;
    let mut frames = Vec::new();
    ToProgram::Describe.write(&mut frames, []);

    let mut now = 0;
    for _ in 0..STEPS_MAX {
        let mut outputs = Vec::new();
        let input = Input { now, wall_offset: 0, random: 0, frames: &frames };
        let timer = instance.step(input, &mut Stalls::default(), &mut outputs).map_err(ConnectError::Died)?;
        frames.clear();

        for output in &outputs {
            if let Output::Frame(frame) = output
                && let Some(frame) = Value::parse(frame)
                && let [Value::Number(0), fields, administration] = frame.items()
            {
                return Ok(
                    [fields, administration].map(|list| list.items().iter().map(Value::text).collect())
                );
            }
        }
        let Some(timer) = timer else { break };
        now = now.max(timer);
    }
    Err(ConnectError::InvalidClient("is not registered: call `client.Register` in an `init`".into()))
}

fn offer(
    server: &Server,
    has: &dyn Fn(&str) -> bool,
    mut administration: Vec<String>,
) -> Result<ServerOffer, String> {
    let has_keys = ["Put", "Get", "CompareAndSwap", "Delete"].into_iter().any(has);
    if has_keys && (has("Append") || has("Read")) {
        return Err("has operations for keys and for a log: write one client for each".into());
    }
    if ![["Put", "Get"], ["Append", "Read"]].into_iter().any(|pair| pair.into_iter().all(has)) {
        return Err("needs `Put` and `Get`, or `Append` and `Read`".into());
    }

    if let Some(why) = administration.iter().find_map(|name| name.parse::<Name>().err()) {
        return Err(format!("has an invalid key in `Administer`: {}", escaped(&why)));
    }
    for (field, name) in [("Join", ServerOffer::JOIN), ("Remove", ServerOffer::REMOVE)] {
        if administration.iter().any(|own| own == name) {
            return Err(format!("has `{name}` in `Administer`: set the field `{field}` instead"));
        }
        administration.extend(has(field).then(|| name.to_string()));
    }
    administration.sort();

    let operations = ClientOperation::ALL.into_iter().filter(|operation| has(operation.name())).collect();
    Ok(ServerOffer { sizes: server.sizes.clone(), operations, administration })
}

fn recognition(offer: &ServerOffer, has_stale_reads: bool) -> Recognition {
    let operations = offer.operations.iter().map(|operation| operation.name());
    let names: Vec<&str> = operations.chain(offer.administration.iter().map(String::as_str)).collect();

    let mut recognised = vec![format!("a client with {}", names.join(", "))];
    recognised
        .extend(has_stale_reads.then(|| "stale reads, so only those at the end are checked".to_string()));
    Recognition::opaque(recognised)
}
