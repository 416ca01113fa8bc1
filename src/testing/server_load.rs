//! Loads the server of a Rust test from a project file, from the keys that the test sets, or from both.

use seaworthy_native::load_program;
use seaworthy_node::Implementation;
use seaworthy_record::text::diagnostics::{Excerpt, FileError, Problem};
use seaworthy_record::text::{escaped, file, short};
use seaworthy_scenario::project::FILE_SIZE_MAX;
use seaworthy_scenario::project::keys::ServerConfig;
use seaworthy_scenario::project::place::{ConfigError, Place, Text};
use seaworthy_server::config::resolve_for_test;
use seaworthy_server::{BuiltClient, ServerError};
use std::path::Path;

/// The width of an error in columns.
const WIDTH: usize = 100;

/// Loads the node `name` of a project file, or a new one if there is no file. `keys` replace its keys, and
/// `client` replaces its client.
pub(super) fn load(
    name: &Text,
    project: Option<&Path>,
    keys: &ServerConfig,
    client: Option<&BuiltClient>,
) -> Result<Implementation, String> {
    let file_name = project.map(|path| escaped(&path.to_string_lossy())).unwrap_or_default();
    let text = project.map(|path| file::read_text(path, FILE_SIZE_MAX)).transpose();
    let text = text.map_err(|error| format!("{file_name}: {error}"))?;
    let file_text = text.as_deref().unwrap_or_default();
    let shown = |error: ConfigError| render(&error, &file_name, file_text);

    let config = resolve_for_test(name, text.as_deref(), keys, client.is_some()).map_err(shown)?;
    let Some(native) = &config.native else {
        let name = escaped(&name.value);
        return Err(format!("`{name}` needs the Go engine: a Rust test runs only a `program`"));
    };

    let parent = project.and_then(Path::parent).filter(|parent| !parent.as_os_str().is_empty());
    let in_go = "only the command line builds a client in Go: name one in Rust with `Server::client`";
    let build_client = &mut || client.cloned().ok_or_else(|| in_go.to_string());
    match load_program(parent.unwrap_or_else(|| Path::new(".")), &config, native, build_client, false) {
        Ok(loaded) => Ok(loaded.node),
        Err(ServerError::Template { template, part, message }) => {
            let start = part.as_ref().map_or(0, |part| part.start);
            let line =
                template.text.get(..start).and_then(|before| before.rfind('\n')).map_or(0, |end| end + 1);
            let found = format!("{:?}", short(&template.text[line..]));
            let place = match template.place {
                Place::File(_) => Place::File(template.locate(part, file_text)),
                Place::Code(call) => Place::Code(call),
            };
            Err(shown(ConfigError { place, found, message }))
        }
        Err(error) => Err(error.to_string()),
    }
}

/// Returns an error with its line in the project file, or with the call that has set the wrong value.
fn render(error: &ConfigError, file_name: &str, file_text: &str) -> String {
    match &error.place {
        Place::File(span) => {
            let excerpt = Excerpt::new(file_name, file_text, span.start, span.end);
            let error = FileError::new(vec![Problem::new(&error.message, "", excerpt)], 0);
            error.render(false, WIDTH).trim_end().to_string()
        }
        Place::Code(call) => {
            let message = Vec::from_iter(error.message.lines().map(escaped)).join("\n");
            format!("{call}: found {}: {message}", error.found)
        }
    }
}
