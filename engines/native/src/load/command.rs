//! Prepares the machine of a single command: an empty one, or the first node of a role.

use super::mounts::{FOLDER_OPTION, Located, Mounts};
use super::{FOLDERS, bare_installation, libraries, mount_node, native_of, programs};
use crate::installation::Position;
use crate::trial::{Conditions, Trial};
use seaworthy_kernel::{Library, Setup};
use seaworthy_server::exec::{Invocation, PreparedCommand};
use seaworthy_server::{Launch, ServerError, Template, Templates};
use std::path::Path;

/// Finds and checks the files of a command.
///
/// # Errors
///
/// If the server configuration is invalid, a file is missing, or the program cannot start.
pub fn prepare_command(command: &Invocation<'_>) -> Result<PreparedCommand, ServerError> {
    let bare = bare_installation()?;
    let mut conditions = Conditions { seed: command.seed, time_max: command.time_max, disk: None };
    let mut mounts = Mounts::new(Path::new("."), FOLDERS, &[]);
    let mut launch = Launch::default();
    let mut position = Position::ALONE;
    let mut native = None;

    let placement;
    if let Some(node) = &command.node {
        let own = &node.config.role_configs()[node.role];
        (placement, launch) = Templates::checked(node.config)?.first_launch(node.role);
        mounts = Mounts::new(&node.directory, FOLDERS, &own.files);
        mount_node(native_of(own), &mut mounts, &launch, &bare.library)?;
        native = own.native.as_ref();
        conditions.disk = own.disk;
        position = Position { machine: placement.node, cluster: Some(&placement.layout) };
    }

    let mut mounts = mounts.for_command_line();
    let program = mount_command(command, &mut mounts, &bare.library).map_err(without_position)?;
    let installation = match native {
        Some(native) => mounts.install(&bare).for_node(native),
        None => mounts.install(&bare),
    };
    launch.environment.extend_from_slice(command.environment);
    programs::check(&program, &installation, &launch, FOLDER_OPTION)
        .map_err(|why| ServerError::Build(why.to_string()))?;

    let setup = installation.setup(&program.path, command.arguments, &launch, position);
    let setup =
        Setup { directory: command.directory.map(String::from).or(installation.working_directory), ..setup };
    Ok(Box::new(move |print| Trial::run_command(setup, conditions, print)))
}

fn mount_command(
    command: &Invocation<'_>,
    mounts: &mut Mounts<'_>,
    library: &Library,
) -> Result<Located, ServerError> {
    for folder in command.folders {
        mounts.add_folder(folder)?;
    }

    let written = Template { text: command.program.into(), ..Template::default() };
    let program = mounts.add_program(&written)?;
    libraries::add(&program, &written, mounts, library)?;
    Ok(program)
}

/// Quotes the wrong word of an error, because a word of the command line has no position in a file.
fn without_position(error: ServerError) -> ServerError {
    match error {
        ServerError::Template { template, message, .. } => {
            ServerError::Build(format!("`{}`: {message}", template.text))
        }
        other => other,
    }
}
