//! Creates a node from a server configuration with a `program`. This is the only part of the engine that
//! looks for real paths.

mod command;
mod coverage;
mod digest;
mod libraries;
mod mounts;
mod programs;
mod user;
mod venv;

pub use command::prepare_command;

use crate::client::NativeClient;
use crate::engine::NativeEngine;
use crate::installation::{Installation, NAMED};
use crate::node::NativeServer;
use crate::python::CompiledModules;
use crate::stored::{self, Manifest};
use mounts::{Located, Mounts};
use seaworthy_kernel::{Kernel, Library, Setup};
use seaworthy_linux::coverage::FunctionCoverage;
use seaworthy_node::Implementation;
use seaworthy_record::text::escaped;
use seaworthy_server::{
    BuiltClient, ConnectError, Launch, NativeTable, ServerError, ServerTable, Template, Templates,
    implementation,
};
use sim_core::Digest;
use std::path::Path;
use std::sync::Arc;

/// The keys that name the folders of the two kinds of machine.
const FOLDERS: &str = "folders";
const CLIENT_FOLDERS: &str = "client_folders";

/// The inputs that do not come from the server configuration.
pub struct Surroundings<'a> {
    /// The directory of the project file.
    pub directory: &'a Path,
    /// Returns the client to use if `client` is not set.
    pub build_client: &'a mut dyn FnMut() -> Result<BuiltClient, String>,
    /// Whether `cpuid` is trapped if the processor can do that. Otherwise it is patched.
    pub traps_cpuid: bool,
    /// Whether the nodes note which functions of the server run.
    pub counts_functions: bool,
}

/// Finds and checks the configured programs, and asks the client what it offers. `native` belongs to `table`.
/// Returns the node, a hash of the server configuration and its programs, and the server's functions if they
/// are counted.
///
/// # Errors
///
/// If a template is wrong, a program cannot start, or the client does not describe itself.
pub fn load(
    table: &ServerTable,
    native: &NativeTable,
    mut surroundings: Surroundings<'_>,
) -> Result<(Implementation, String, Option<Arc<FunctionCoverage>>), ServerError> {
    let templates = Templates::checked(table)?;
    let bare = bare_installation(surroundings.traps_cpuid)?;

    let mut roles = Vec::new();
    for (role, own) in table.node_tables().iter().enumerate() {
        let mounts = Mounts::new(surroundings.directory, FOLDERS, &own.files);
        let (_, launch) = templates.first_launch(role);
        roles.push(server(native_of(own), mounts, &bare, &launch)?);
    }

    let (_, main_programs) = &roles[table.main_role()];
    let coverage = surroundings.counts_functions.then(|| coverage::of(&main_programs[0], &bare.library));
    let coverage = coverage.transpose().map_err(|why| native.program.error(why))?;
    let (client, client_program) = client(native, &mut surroundings, &bare)?;

    let mut digest = Digest::new();
    let mut servers = Vec::new();
    for (own, (server, programs)) in table.node_tables().iter().zip(roles) {
        let programs: Vec<_> = programs.iter().chain([&client_program]).collect();
        let machines = [&server.installation, &client.installation];
        digest::add(&mut digest, own, native_of(own), &programs, machines, &bare.library)?;
        servers.push(Arc::new(NativeServer { coverage: coverage.clone(), ..server }));
    }

    let digest = format!("{:016x}", digest.value());
    Ok((connect(table, native, templates, servers, client, &digest)?, digest, coverage))
}

/// Creates a node from stored files, whose copies are in `folder`. `table` was read from the manifest.
///
/// # Errors
///
/// If the manifest or a copy is damaged or missing, or the client does not describe itself.
pub fn load_stored(
    table: &ServerTable,
    manifest: &Manifest,
    folder: &Path,
    traps_cpuid: bool,
) -> Result<Implementation, ServerError> {
    let programs = manifest.programs(table, folder, bare_installation(traps_cpuid)?);
    let (servers, client) = programs.map_err(|error| ServerError::Build(escaped(&error.to_string())))?;
    connect(table, native_of(table), Templates::checked(table)?, servers, client, &manifest.digest)
}

/// Asks the client what it offers, and returns the node.
fn connect(
    table: &ServerTable,
    native: &NativeTable,
    templates: Templates,
    servers: Vec<Arc<NativeServer>>,
    mut client: NativeClient,
    digest: &str,
) -> Result<Implementation, ServerError> {
    let described = client.describe();
    if let Ok((_, used)) = &described {
        client.modules = CompiledModules::of(&client.installation, &client.arguments, used)?;
    }

    let description = described.map(|(description, _)| description);
    let engine = Arc::new(NativeEngine { servers, client, description });
    let node = implementation(table.server(templates, None), engine.clone());
    let node = node.map_err(|error| match (&error, &native.client) {
        (ConnectError::InvalidClient(_), Some(client)) => client.program.error(error.to_string()),
        _ => ServerError::Build(error.to_string()),
    })?;

    let Some(config) = native.text.clone() else { return Ok(node) };
    Ok(node.with_file_store(stored::file_store(engine, config, digest.into())))
}

const fn native_of(table: &ServerTable) -> &NativeTable {
    table.native.as_ref().expect("each role of a native server has a program")
}

/// Returns a machine without any files of the user, unless the real machine cannot run one.
fn bare_installation(traps_cpuid: bool) -> Result<Installation, ServerError> {
    Kernel::check_host().map_err(|death| {
        ServerError::Host(format!(
            "{}\n`seaworthy manual native` says where Linux programs can run",
            death.message
        ))
    })?;
    Ok(Installation {
        mounts: Vec::new(),
        root: None,
        user: None,
        working_directory: None,
        file_options: Default::default(),
        python_path: None,
        memory_max: Setup::MEMORY_MAX,
        traps_cpuid,
        library: Arc::default(),
    })
}

/// Returns the server, followed by the programs of `before` and of the hooks.
fn programs_of(native: &NativeTable) -> impl Iterator<Item = &Template> {
    let commands = native.before.iter().chain(native.operator.iter().map(|command| &command.run));
    [&native.program].into_iter().chain(commands.map(|command| &command.program))
}

/// Lets a machine see the root and the folders of a node, and those programs with their libraries.
fn mount_node(
    native: &NativeTable,
    mounts: &mut Mounts<'_>,
    launch: &Launch,
    library: &Library,
) -> Result<Vec<Located>, ServerError> {
    if let Some(root) = &native.root {
        mounts.set_root(root)?;
    }
    mounts.user = native.user.as_ref().map(|written| user::find(written, mounts)).transpose()?;
    if let Some((_, path)) = launch.environment.iter().find(|(name, _)| name == "PATH") {
        mounts.search_path.clone_from(path);
    }
    for folder in &native.folders {
        mounts.add_folder(folder)?;
    }
    let programs = programs_of(native).map(|program| mounts.add_program(program));
    let programs = programs.collect::<Result<Vec<_>, _>>()?;
    for (program, written) in programs.iter().zip(programs_of(native)) {
        libraries::add(program, written, mounts, library)?;
    }
    Ok(programs)
}

/// Returns what the nodes run, and their programs: the server, and then those of its commands.
fn server(
    native: &NativeTable,
    mut mounts: Mounts<'_>,
    bare: &Installation,
    launch: &Launch,
) -> Result<(NativeServer, Vec<Located>), ServerError> {
    let programs = mount_node(native, &mut mounts, launch, &bare.library)?;

    let arguments = [&launch.arguments].into_iter().chain(&launch.before);
    for ((program, written), arguments) in programs.iter().zip(programs_of(native)).zip(arguments) {
        programs::check_script(program, arguments, &mounts).map_err(|why| written.error(why.to_string()))?;
    }

    let installation = mounts.install(bare).for_node(native);
    for (program, written) in programs.iter().zip(programs_of(native)) {
        programs::check(program, &installation, launch, FOLDERS)
            .map_err(|why| written.error(why.to_string()))?;
    }

    let (before, hooks) = programs[1..].split_at(native.before.len());
    let server = NativeServer {
        installation,
        program: programs[0].path.clone(),
        hooks: hooks.iter().map(|program| program.path.clone()).collect(),
        before: before.iter().map(|program| program.path.clone()).collect(),
        catches_panics: native.catches_panics,
        coverage: None,
    };
    Ok((server, programs))
}

/// Returns what the clients run, and their program.
fn client(
    native: &NativeTable,
    surroundings: &mut Surroundings<'_>,
    bare: &Installation,
) -> Result<(NativeClient, Located), ServerError> {
    let mut mounts = Mounts::new(surroundings.directory, CLIENT_FOLDERS, &[]);
    if let Some(root) = &native.client_root {
        mounts.set_root(root)?;
    }
    for folder in &native.client_folders {
        mounts.add_folder(folder)?;
    }

    let (program, arguments) = match &native.client {
        Some(command) => {
            let program = mounts.add_program(&command.program)?;
            let arguments = command.arguments.iter().map(|argument| mounts.add_argument(argument));
            let arguments = arguments.collect::<Result<Vec<_>, _>>()?;
            programs::check_script(&program, &arguments, &mounts)
                .map_err(|why| command.program.error(why.to_string()))?;
            libraries::add(&program, &command.program, &mut mounts, &bare.library)?;
            (program, arguments)
        }
        None => {
            let BuiltClient { program, arguments } =
                (surroundings.build_client)().map_err(ServerError::Build)?;
            let mounted = mounts.add(format!("{NAMED}/client"), program);
            (mounted.map_err(|overlap| ServerError::Build(overlap.to_string()))?, arguments)
        }
    };

    let python_path =
        native.client_venv.as_ref().map(|written| venv::add(written, &program, &mut mounts)).transpose()?;
    let installation = Installation { python_path, ..mounts.install(bare).for_client(native) };
    if let Some(command) = &native.client {
        let checked = programs::check(&program, &installation, &Launch::default(), CLIENT_FOLDERS);
        checked.map_err(|why| command.program.error(why.to_string()))?;
    }
    let modules = CompiledModules::default();
    Ok((NativeClient { installation, program: program.path.clone(), arguments, modules }, program))
}
