//! `seaworthy schema`: prints the scenario format.

mod reference;

use crate::args::{Schema, SchemaFormat};
use crate::bundle::Bundle;
use crate::input::files::{find, parse, read_text};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use reference::{LibraryFile, reference};

pub(crate) fn schema(args: &Schema, output: &mut Output) -> Result<Exit, Failure> {
    if args.format == SchemaFormat::Json && args.examples.is_some() {
        return Err(Failure::new(
            Exit::Usage,
            "--examples needs --format markdown: a JSON schema has no examples",
        ));
    }

    let files = args.examples.as_ref().map_or(Ok(Vec::new()), |folder| find(std::slice::from_ref(folder)))?;
    let mut library = Vec::new();
    for file in files {
        let text = read_text(&file)?;
        let scenario = parse(&file, &text, output)?;
        library.push(LibraryFile { path: file.to_string_lossy().replace('\\', "/"), text, scenario });
    }

    let schema = Bundle::installed().schema;
    match args.format {
        SchemaFormat::Json => output.json(&schema.trim_end())?,
        SchemaFormat::Markdown => output.raw(reference(schema, &library).as_bytes())?,
    }
    Ok(Exit::Clean)
}
