//! Creates a node from a server configuration with a `program`. This is the only part of the engine that
//! looks for real paths.

mod command;
mod coverage;
mod digest;
mod libraries;
mod mounts;
mod programs;
mod stored;
mod user;
mod venv;

pub use command::prepare_command;
pub use stored::load_stored;

use crate::client::NativeClient;
use crate::engine::NativeEngine;
use crate::installation::{Installation, NAMED};
use crate::node::NativeServer;
use crate::python::CompiledModules;
use crate::stored::file_store;
use crate::{BuildClient, Loaded};
use mounts::{Located, Mounts};
use seaworthy_kernel::{Kernel, Library, Setup};
use seaworthy_node::Implementation;
use seaworthy_server::{
    BuiltClient, ConnectError, Launch, NativeConfig, ResolvedConfig, ServerError, Template, Templates,
    implementation,
};
use sim_core::Digest;
use std::path::Path;
use std::sync::Arc;

/// The keys that name the folders of the two kinds of machine.
const FOLDERS: &str = "folders";
const CLIENT_FOLDERS: &str = "client_folders";

/// Finds and checks the configured programs, and asks the client what it offers. `native` belongs to
/// `config`, and paths begin at `directory`. With `counts_functions`, the nodes note which functions of the
/// server run.
///
/// # Errors
///
/// If a template is wrong, a program cannot start, or the client does not describe itself.
pub fn load_program(
    directory: &Path,
    config: &ResolvedConfig,
    native: &NativeConfig,
    build_client: BuildClient<'_>,
    counts_functions: bool,
) -> Result<Loaded, ServerError> {
    let templates = Templates::checked(config)?;
    let bare = bare_installation()?;

    let mut roles = Vec::new();
    for (role, own) in config.role_configs().iter().enumerate() {
        let mounts = Mounts::new(directory, FOLDERS, &own.files);
        let (_, launch) = templates.first_launch(role);
        roles.push(server(native_of(own), mounts, &bare, &launch)?);
    }

    let (_, main_programs) = &roles[config.main_role()];
    let coverage = counts_functions.then(|| coverage::of(&main_programs[0], &bare.library));
    let coverage = coverage.transpose().map_err(|why| native.program.error(why))?;
    let (client, client_program) = client(native, directory, build_client, &bare)?;

    let mut digest = Digest::new();
    let mut servers = Vec::new();
    for (own, (server, programs)) in config.role_configs().iter().zip(roles) {
        let programs: Vec<_> = programs.iter().chain([&client_program]).collect();
        let machines = [&server.installation, &client.installation];
        digest::add(&mut digest, own, native_of(own), &programs, machines, &bare.library)?;
        servers.push(Arc::new(NativeServer { coverage: coverage.clone(), ..server }));
    }

    let digest = format!("{:016x}", digest.value());
    let node = connect(config, native, templates, servers, client, &digest)?;
    Ok(Loaded { node, digest, coverage })
}

/// Asks the client what it offers, and returns the node.
fn connect(
    config: &ResolvedConfig,
    native: &NativeConfig,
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
    let node = implementation(config.server(templates, None), engine.clone());
    let node = node.map_err(|error| match (&error, &native.client) {
        (ConnectError::InvalidClient(_), Some(client)) => client.program.error(error.to_string()),
        _ => ServerError::Build(error.to_string()),
    })?;

    let Some(text) = native.text.clone() else { return Ok(node) };
    Ok(node.with_file_store(file_store(engine, text, digest.into())))
}

const fn native_of(config: &ResolvedConfig) -> &NativeConfig {
    config.native.as_ref().expect("each role of a native server has a program")
}

/// Returns a machine without any files of the user, unless the real machine cannot run one.
fn bare_installation() -> Result<Installation, ServerError> {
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
        traps_cpuid: std::env::var_os("SEAWORTHY_TRAP_CPUID").is_none_or(|value| value != "0"),
        library: Arc::default(),
    })
}

/// Returns the server, followed by the programs of `before` and of the hooks.
fn programs_of(native: &NativeConfig) -> impl Iterator<Item = &Template> {
    let commands = native.before.iter().chain(native.operator.iter().map(|command| &command.run));
    [&native.program].into_iter().chain(commands.map(|command| &command.program))
}

/// Lets a machine see the root and the folders of a node, and those programs with their libraries.
fn mount_node(
    native: &NativeConfig,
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
    native: &NativeConfig,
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
    native: &NativeConfig,
    directory: &Path,
    build_client: BuildClient<'_>,
    bare: &Installation,
) -> Result<(NativeClient, Located), ServerError> {
    let mut mounts = Mounts::new(directory, CLIENT_FOLDERS, &[]);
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
            let BuiltClient { program, arguments } = build_client().map_err(ServerError::Build)?;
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
