//! Finds all problems of a text, although the reader stops at the first wrong value.
//!
//! After each flaw, the text is repaired and read again. The repair is the line that the help says to write.
//! Without one, the wrong value is left out, and flaws that may follow from that gap are not reported.

use super::site::{self, Site};
use super::{Advisor, Edit, Help, Respelt};
use crate::path::{Path, Segment};
use crate::read::{ExtraCheck, Flaw, Reading, Stage, flaws_in};
use crate::steps::checker::SHOWN_MAX;
use crate::tree::{Clue, UNKNOWN_FIELD};
use core::ops::Range;
use jsonc_parser::ast::Value;
use jsonc_parser::common::Ranged;
use sim_core::order::sort_by_key;

/// How many problems of a file come with a line to write.
const HELPED_MAX: usize = 10;

/// The bytes that may be read again after repairs. So a very long file shows only its first problems.
const REREAD_MAX: usize = 1 << 20;

/// The fields of a scenario whose checks read other fields, or other parts of themselves.
const COMPARED_WITH: [(&str, &[&str]); 8] = [
    ("roles", &["nodes", "roles"]),
    ("node_options", &["raft", "node_options"]),
    ("initial", &["initial", "members", "past"]),
    ("past", &["initial", "members"]),
    ("down", &["members"]),
    ("members", &["members"]),
    ("end", &["steps", "implementation"]),
    ("expect", &["steps", "end"]),
];

/// Reads a text. Its flaws have their help, and are in the order of the file.
pub(in crate::read) fn read_all(file: &str, extra: ExtraCheck) -> Reading {
    let read = |text: &str| flaws_in(text, extra);
    let mut search = Search {
        file,
        respelt: Respelt::new(file),
        advisor: Advisor::new(&read),
        gaps: Vec::new(),
        found: Vec::new(),
        omitted: 0,
    };
    let mut is_cut_short = false;

    for rereads_left in (0..=REREAD_MAX / file.len().max(1)).rev() {
        match search.respelt.read(extra, &mut search.advisor) {
            Ok(scenario) if search.found.is_empty() => return Ok(scenario),
            Ok(_) => break,
            Err((flaws, omitted)) => {
                search.omitted += omitted;
                if !search.report_and_repair(&flaws) {
                    break;
                }
                if rereads_left == 0 || search.found.len() >= SHOWN_MAX {
                    is_cut_short = true;
                    break;
                }
            }
        }
    }

    // A field that the whole file lacks comes last.
    sort_by_key(&mut search.found, |flaw| (flaw.lacks_top_field(), flaw.range.start));
    if is_cut_short && let Some(last) = search.found.last_mut() {
        last.message += "\nthe file may have more problems: fix these first";
    }
    Err((search.found, search.omitted))
}

/// A field or an element that was left out. Its positions are those in the file.
struct Gap {
    range: Range<usize>,
    /// The object or list around it.
    container: Range<usize>,
    /// Whether it is a field of an inner object, whose other fields are checked against it.
    is_inner_field: bool,
    /// The field of the scenario that it is in.
    top_field: String,
}

struct Search<'a> {
    file: &'a str,
    respelt: Respelt,
    advisor: Advisor<'a>,
    gaps: Vec<Gap>,
    found: Vec<Flaw>,
    omitted: usize,
}

impl Search<'_> {
    /// Reports the flaws of one reading. Returns whether the text was repaired, so that it can show more.
    fn report_and_repair(&mut self, flaws: &[Flaw]) -> bool {
        let mut edits = Vec::new();
        for (index, flaw) in flaws.iter().enumerate() {
            if !self.follows_from_gap(flaw) {
                edits = self.report(flaws, index);
            }
        }

        let first = &flaws[0];
        match (first.stage, first.clue) {
            (Stage::Sense, _) => return false,
            (_, Clue::Repeated) => return self.omitted == 0 && flaws.iter().all(|flaw| self.leave_out(flaw)),
            _ if !edits.is_empty() => {}
            (_, Clue::Missing("name")) if first.lacks_top_field() => {
                let inside = first.range.start + 1;
                edits.push(Edit::new(inside..inside, "\"name\": \"x\","));
            }
            (_, Clue::Comma) if self.is_before_object(first) => {
                edits.push(Edit::new(first.range.start..first.range.start, ","));
            }
            (Stage::Syntax, _) => return false,
            (Stage::Types, _) => return self.leave_out(first),
        }
        self.respelt.apply(edits);
        true
    }

    /// Returns whether an object follows a flaw. A missing comma elsewhere may be in a value, as in `5ms`.
    fn is_before_object(&self, flaw: &Flaw) -> bool {
        self.respelt.text[flaw.range.start..].trim_start().starts_with('{')
    }

    /// Reports one flaw, and returns the edits that repair it.
    fn report(&mut self, flaws: &[Flaw], index: usize) -> Vec<Edit> {
        if self.found.len() >= SHOWN_MAX {
            self.omitted += 1;
            return Vec::new();
        }

        let flaw = &flaws[index];
        let can_help = self.found.len() < HELPED_MAX && !self.has_gap_in_line(flaw);
        let help = can_help.then(|| self.advisor.help(&self.respelt.text, flaws, index)).flatten();
        let edits = match &help {
            Some(Help::Write { edits, .. } | Help::Syntax { edits, .. }) => edits.clone(),
            Some(Help::Example(_)) | None => Vec::new(),
        };

        let range = self.respelt.original(&flaw.range);
        // A repair can move the later elements of its list.
        let is_moved = self.respelt.is_repaired && flaw.stage != Stage::Syntax;
        let label = is_moved.then(|| path_of(self.file, &range)).flatten();
        let label = label.unwrap_or_else(|| flaw.label.clone());
        if flaw.stage != Stage::Syntax || !self.repeats_early_end(range.start) {
            self.found.push(Flaw { range, label, ..flaw.clone() }.helped(help));
        }
        edits
    }

    /// Returns whether a syntax error is at the end of the file, whose last line already has one. A file that
    /// is cut off has one problem, however much it leaves open.
    fn repeats_early_end(&self, position: usize) -> bool {
        let content = self.file.trim_end();
        let last_line = content.rfind('\n').unwrap_or(0);
        let is_in_last_line = |old: &Flaw| old.stage == Stage::Syntax && old.range.start >= last_line;
        position >= content.len() && self.found.iter().any(is_in_last_line)
    }

    /// Returns whether the line that help would show lacks a value of the user.
    fn has_gap_in_line(&self, flaw: &Flaw) -> bool {
        let unit = (!self.gaps.is_empty()).then(|| site::unit(&self.respelt.text, &flaw.range)).flatten();
        let unit = unit.map(|unit| self.respelt.original(&unit));
        unit.is_some_and(|unit| self.gaps.iter().any(|gap| unit.contains(&gap.range.start)))
    }

    /// Returns whether a flaw may exist only because something was left out.
    fn follows_from_gap(&self, flaw: &Flaw) -> bool {
        if self.gaps.is_empty() {
            return false;
        }
        let range = self.respelt.original(&flaw.range);
        if flaw.stage != Stage::Sense {
            return self.gaps.iter().any(|gap| gap.container == range);
        }

        let top_field = flaw.label.split(['.', '[']).next().unwrap_or_default();
        // The options of a `restart_with` change those of the cluster.
        let top_field = if flaw.label.contains(".raft") { "node_options" } else { top_field };
        let compared = COMPARED_WITH.iter().find(|(field, _)| *field == top_field);
        self.gaps.iter().any(|gap| {
            (flaw.clue == Clue::Undefined && self.may_define(gap, flaw))
                || range.contains(&gap.range.start)
                || (gap.is_inner_field && gap.container.contains(&range.start))
                || compared.is_some_and(|(_, others)| others.contains(&gap.top_field.as_str()))
        })
    }

    /// Returns whether a gap may have defined what a flaw misses. It binds a name only if it has that name.
    fn may_define(&self, gap: &Gap, flaw: &Flaw) -> bool {
        let name = self.respelt.text[flaw.range.clone()].trim_matches('"');
        let is_name = flaw.message.contains(&format!("`{name}`"));
        let left_out = &self.file[gap.range.clone()];
        !is_name || [name, "bind", "name", "mark"].iter().any(|word| left_out.contains(word))
    }

    /// Leaves out the field or element with a flaw. Returns false if that is the whole text.
    fn leave_out(&mut self, flaw: &Flaw) -> bool {
        let text = self.respelt.text.clone();
        let Some(tree) = site::parse(&text) else { return false };
        let mut site = Site::find(&tree, &flaw.range);
        // The other keys of an unknown step or predicate mean nothing.
        let is_unknown = matches!(flaw.clue, Clue::Words(_)) && !flaw.message.starts_with(UNKNOWN_FIELD);
        if (is_unknown && site.as_key().is_some()) || flaw.clue == Clue::ShorterList {
            site.links.pop();
        }
        let [.., container, wrong] = site.links[..] else { return false };

        // Up to the next value, so that the comma goes too.
        let start = wrong.property.map_or_else(|| wrong.value.start(), Ranged::start);
        let next = starts_in(container.value).into_iter().find(|next| *next > start);
        let range = start..next.unwrap_or_else(|| container.value.end() - 1);
        self.gaps.push(Gap {
            range: self.respelt.original(&range),
            container: self.respelt.original(&(container.value.start()..container.value.end())),
            is_inner_field: wrong.property.is_some() && site.links.len() > 2,
            top_field: site.links[1].property.map(|it| it.name.as_str().to_owned()).unwrap_or_default(),
        });
        self.respelt.blank(range);
        true
    }
}

/// Returns where each field of an object, or each element of a list, starts.
fn starts_in(container: &Value<'_>) -> Vec<usize> {
    match container {
        Value::Object(object) => object.properties.iter().map(Ranged::start).collect(),
        Value::Array(array) => array.elements.iter().map(Ranged::start).collect(),
        _ => Vec::new(),
    }
}

/// Returns the path of the value at a position, or of the object around a key.
fn path_of(text: &str, position: &Range<usize>) -> Option<String> {
    let tree = site::parse(text)?;
    let site = Site::find(&tree, position);
    let links = &site.links[..site.links.len() - usize::from(site.as_key().is_some())];
    let segment = |pair: &[site::Link<'_, '_>]| match pair[1].property {
        Some(property) => Segment::Key(property.name.as_str().to_owned()),
        None => Segment::Index(starts_in(pair[0].value).partition_point(|it| *it < pair[1].value.start())),
    };
    Some(Path(links.windows(2).map(segment).collect()).to_string())
}
