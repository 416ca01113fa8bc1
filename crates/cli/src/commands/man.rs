//! `seaworthy man`: one manual page with every command and its options.

use crate::args::help;
use crate::edition::Edition;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use clap_mangen::Man;
use std::io::{self, Write};

pub(crate) fn man(edition: Edition, output: &mut Output) -> Result<Exit, Failure> {
    let mut text = Vec::new();
    render(edition, &mut text)?;
    output.raw(&text)?;
    Ok(Exit::Clean)
}

/// Writes the page as roff. `Man::render` would only refer to a page for each command, which is not
/// installed.
fn render(edition: Edition, page: &mut dyn Write) -> io::Result<()> {
    let program = help::command(edition);
    let man = Man::new(program.clone());
    man.render_title(page)?;
    man.render_name_section(page)?;
    man.render_synopsis_section(page)?;
    man.render_options_section(page)?;
    for command in program.get_subcommands().filter(|command| !command.is_hide_set()) {
        render_command(command, edition, page)?;
    }
    writeln!(page, ".SH \"ENVIRONMENT AND EXIT CODES\"")?;
    verbatim(&format!("{}\n\n{}", help::ENVIRONMENT, Exit::TABLE), page)
}

fn render_command(command: &clap::Command, edition: Edition, page: &mut dyn Write) -> io::Result<()> {
    let name = format!("{} {}", edition.name(), command.get_name());
    let mut command = command.clone().bin_name(&name).disable_help_flag(true);
    writeln!(page, ".SH \"{}\"", name.to_uppercase())?;
    verbatim(&command.render_usage().to_string(), page)?;
    let man = Man::new(command.clone());
    let mut sections = Vec::new();
    man.render_description_section(&mut sections)?;
    man.render_options_section(&mut sections)?;
    for line in String::from_utf8_lossy(&sections).lines() {
        match line.strip_prefix(".SH ") {
            Some("DESCRIPTION" | "OPTIONS") => writeln!(page, ".PP")?,
            Some(heading) => writeln!(page, ".SS {heading}")?,
            None => writeln!(page, "{line}")?,
        }
    }
    render_after_help(&command, page)
}

fn render_after_help(command: &clap::Command, page: &mut dyn Write) -> io::Result<()> {
    let text = command.get_after_long_help().or_else(|| command.get_after_help());
    text.map_or(Ok(()), |text| verbatim(&text.to_string(), page))
}

/// Writes text with its line breaks and columns.
fn verbatim(text: &str, page: &mut dyn Write) -> io::Result<()> {
    writeln!(page, ".PP\n.nf")?;
    for line in text.lines() {
        // `\&` keeps a leading dot from being read as a request.
        writeln!(page, "\\&{}", line.replace('\\', "\\e").replace('-', "\\-"))?;
    }
    writeln!(page, ".fi")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_has_a_section_with_its_options() {
        let mut page = Vec::new();
        render(Edition::Plain, &mut page).unwrap();
        let page = String::from_utf8(page).unwrap().replace("\\-", "-");
        for command in
            help::command(Edition::Plain).get_subcommands().filter(|command| !command.is_hide_set())
        {
            let heading = format!("\"SEAWORTHY {}\"", command.get_name().to_uppercase());
            let section = page.split("\n.SH ").find(|section| section.starts_with(&heading)).unwrap();
            let options = command.get_arguments().filter(|option| !option.is_hide_set());
            for option in options.filter_map(clap::Arg::get_long) {
                assert!(section.contains(&format!("--{option}")), "{heading} lacks --{option}");
            }
        }
    }
}
