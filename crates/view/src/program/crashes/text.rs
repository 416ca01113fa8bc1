//! Describes the losses before a violation: the guess, the list that replaces it, and the table of a crash.

use super::Losses;
use super::recorded::RecordedCrash;
use super::suspect::{Sighting, Suspect};
use super::symptom::Symptom;
use crate::program::files::{fate, in_words, is_torn, lookup_in_words, losses, why_unsynced, with_line};
use crate::program::outcomes::Outcomes;
use crate::text::many;
use seaworthy_record::record::wording::joined;
use seaworthy_record::record::{FileAction, ProgramNote, Record, UnsyncedOperation, WantedFile};
use seaworthy_record::text::{escaped, time, width};
use seaworthy_record::violation::node_list;
use sim_core::Stamp;
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallSet;

/// The most crashes that get a table, and the most operations in a table.
const CRASHES_MAX: usize = 3;
const OPERATIONS_MAX: usize = 8;

/// The most losses in a list, and the most files that one line names.
const LISTED_MAX: usize = 4;

/// The line above a list of losses.
const NO_GUESS: &str = "crashes lost these unsynced changes, which may be harmless:";

impl<'a> Losses<'a> {
    /// Returns the lines for a short report: the guess, or else the losses that may matter.
    pub(crate) fn gist(&self) -> Vec<String> {
        if let Some(guess) = self.guess() {
            let lookup = lookup(guess).map(|it| format!("; after its restart, it {it}")).unwrap_or_default();
            let operation = with_line(guess.node, &guess.loss.operation);
            let blame = format!(
                "{operation}, and later crashes: {}{lookup}{}",
                fate(guess.loss),
                self.likewise(guess)
            );
            return [blame].into_iter().chain(self.other_losses(guess)).collect();
        }
        if self.symptom == Symptom::Unrelated || self.suspects.is_empty() {
            return Vec::new();
        }

        let distinct = self.distinct();
        let mut lines = vec![NO_GUESS.to_string()];
        for one in distinct.iter().take(LISTED_MAX) {
            let operation = with_line(one.node, &one.loss.operation);
            lines.push(format!("  {operation}: {}{}", fate(one.loss), self.likewise(one)));
        }
        if distinct.len() > LISTED_MAX {
            lines.push(format!("  and {}", many((distinct.len() - LISTED_MAX) as u64, "more change")));
        }
        lines
    }

    /// Names the other nodes that have the loss of a suspect, if any.
    fn other_nodes(&self, suspect: &Suspect<'a>) -> Option<String> {
        let nodes =
            SmallSet::from_iter(self.restarts_like(suspect).into_iter().skip(1).map(|(node, _)| node));
        (!nodes.is_empty()).then(|| node_list(&Vec::from_iter(nodes)))
    }

    fn likewise(&self, suspect: &Suspect<'a>) -> String {
        self.other_nodes(suspect).map(|nodes| format!("; likewise on {nodes}")).unwrap_or_default()
    }

    /// Returns the suspects with evidence of the same kind as that for the guess, including the guess.
    fn rivals(&self, guess: &Suspect<'a>) -> impl Iterator<Item = &Suspect<'a>> {
        let is_named = guess.is_named;
        self.suspects.iter().filter(move |one| if is_named { one.is_named } else { one.fits })
    }

    /// Names the files of the other rivals.
    fn other_losses(&self, guess: &Suspect<'a>) -> Option<String> {
        let mut paths = SmallSet::from_iter(self.rivals(guess).map(Suspect::path));
        paths.remove(guess.path());

        let mut names = Vec::from_iter(paths.iter().take(LISTED_MAX).map(|path| escaped(path)));
        if paths.len() > LISTED_MAX {
            names.push(many((paths.len() - LISTED_MAX) as u64, "more file"));
        }
        (!names.is_empty()).then(|| format!("changes to {} were lost too", joined(&names)))
    }

    /// Returns the guess in whole sentences, if there is one.
    pub(crate) fn paragraph(&self) -> Option<String> {
        let guess = self.guess()?;
        let operation = with_line(guess.node, &guess.loss.operation);
        let effect = if is_torn(guess.loss) { "tears that write" } else { "undoes that change" };
        let mut text =
            format!("Before its crash, {operation}. The crash {effect}: {}.", why_unsynced(guess.loss));

        text.extend(lookup(guess).map(|it| format!(" After its restart, it {it}.")));
        text.extend(
            self.other_nodes(guess).map(|nodes| format!(" Crashes also damage this file on {nodes}.")),
        );
        Some(text)
    }

    /// Returns the [earlier tear](Self::earlier_tear) of the file that is blamed, if any.
    pub(crate) fn blamed_tear(&self) -> Option<(u64, String)> {
        self.earlier_tear(self.guess()?)
    }

    /// Returns the restart after the first crash that tore the file of a suspect, with a sentence, if that
    /// was an earlier crash. A recovery that keeps a torn record loses data only at a later start.
    fn earlier_tear(&self, suspect: &Suspect<'a>) -> Option<(u64, String)> {
        let is_earlier = |crash: &&RecordedCrash<'a>| {
            crash.node == suspect.node && crash.restart.number < suspect.restart.number
        };

        self.crashes.iter().filter(is_earlier).find_map(|crash| {
            let torn = crash.on(suspect.path()).find(|one| is_torn(one))?;
            let at = time(crash.restart.at.nanos());
            let write = with_line(suspect.node, &torn.operation);
            let sentence = format!("The file is first torn before the restart at {at}, when {write}.");
            Some((crash.restart.number, sentence))
        })
    }

    /// Returns a table for each of the most suspect crashes, or else for the last one of the violation's
    /// node. `restart` names a record.
    pub(crate) fn tables(
        &self,
        lines: &[(Stamp, Record)],
        is_verbose: bool,
        restart: impl Fn(u64) -> String,
    ) -> Vec<String> {
        if self.symptom == Symptom::Unrelated && !is_verbose {
            return Vec::new();
        }
        let shown = match self.guess() {
            Some(guess) => Vec::from_iter(self.rivals(guess).filter(|one| one.restart == guess.restart)),
            None => self.distinct(),
        };

        let mut tables = Vec::new();
        for first in &shown {
            if tables.len() < CRASHES_MAX
                && tables.iter().all(|table: &Table<'_, 'a>| table.crash.restart != first.restart)
            {
                let own = Vec::from_iter(shown.iter().copied().filter(|one| one.restart == first.restart));
                tables.extend(self.table_of_suspects(self.guess().unwrap_or(first), &own));
            }
        }
        if tables.is_empty() {
            tables.extend(self.table_of_last_crash());
        }
        sort_by_key(&mut tables, |table| table.crash.restart.number);

        let outcomes = Outcomes::among(lines);
        tables.iter().flat_map(|table| table.lines(lines, &outcomes, &restart)).collect()
    }

    /// Returns the table with the files of the suspects of one crash. `first` is the most suspect one.
    fn table_of_suspects(&self, first: &Suspect<'a>, all: &[&Suspect<'a>]) -> Option<Table<'_, 'a>> {
        let crash = self.crashes.iter().find(|crash| crash.restart == first.restart)?;
        let operations = all.iter().flat_map(|one| crash.on(one.path()).chain([one.loss])).collect();
        let path = escaped(first.path());
        let others = self.other_nodes(first).map(|nodes| format!("  Crashes also damage {path} on {nodes}."));
        let mut footer = Vec::from_iter(others);
        // The paragraph of a guess has that sentence already.
        if self.guess.is_none() {
            footer.extend(self.earlier_tear(first).map(|(_, sentence)| format!("  {sentence}")));
        }
        Some(Table { crash, operations, footer })
    }

    fn table_of_last_crash(&self) -> Option<Table<'_, 'a>> {
        let tables = self.crashes.iter().map(|crash| {
            let is_shown = |one: &&'a UnsyncedOperation| {
                let is_ignored = one.operation.is_on_process_file() || one.operation.is_on_lock_file();
                !is_ignored && (crash.is_lasting(one) || crash.removes_older_file(one))
            };
            Table { crash, operations: crash.unsynced.iter().filter(is_shown).collect(), footer: Vec::new() }
        });
        tables
            .filter(|table| !table.operations.is_empty())
            .max_by_key(|table| self.node == Some(table.crash.node))
    }
}

/// Says how a node comes upon the file of a suspect, if it does.
fn lookup(suspect: &Suspect<'_>) -> Option<String> {
    let Sighting::Wanted(WantedFile { path, lookup, .. }) = suspect.sighting? else {
        return Some("uses that file again".to_string());
    };
    let file = match suspect.loss.operation.action {
        _ if path != suspect.path() => path,
        FileAction::Rename(_) | FileAction::Remove => path,
        FileAction::MakeDirectory => "that directory",
        _ => "that file",
    };
    Some(escaped(&lookup_in_words(*lookup, file)))
}

/// What a node did with some files, from their first unsynced operation to a crash.
struct Table<'l, 'a> {
    crash: &'l RecordedCrash<'a>,
    /// The unsynced operations on those files.
    operations: Vec<&'a UnsyncedOperation>,
    footer: Vec<String>,
}

impl Table<'_, '_> {
    /// Returns the cells of a record, if it has a row.
    fn row(&self, stamp: Stamp, record: &Record, outcomes: &Outcomes) -> Option<[String; 4]> {
        let (node, ProgramNote::File(operation)) = ProgramNote::of(record)? else { return None };
        let mut shown = self.operations.iter().map(|one| &one.operation);
        let is_before_crash = node == self.crash.node
            && stamp.number < self.crash.restart.number
            && shown.clone().any(|it| it.number <= operation.number);
        let is_affected = shown.any(|it| {
            it.path == operation.path || matches!(&it.action, FileAction::Rename(to) if *to == operation.path)
        });
        if !is_before_crash || !is_affected {
            return None;
        }

        let mut known = self.crash.unsynced.iter().chain(self.operations.iter().copied());
        let (what, result) = match known.find(|one| one.operation.number == operation.number) {
            Some(own) => (in_words(operation), fate(own)),
            None => (outcomes.in_words(stamp, operation), String::new()),
        };
        let at = operation.at.as_ref().map(ToString::to_string).unwrap_or_default();
        Some([time(stamp.at.nanos()), what, at, result].map(|cell| escaped(&cell)))
    }

    fn lines(
        &self,
        records: &[(Stamp, Record)],
        outcomes: &Outcomes,
        restart: impl Fn(u64) -> String,
    ) -> Vec<String> {
        let mut rows =
            Vec::from_iter(records.iter().filter_map(|(stamp, record)| self.row(*stamp, record, outcomes)));
        let more = rows.len().saturating_sub(OPERATIONS_MAX) as u64;
        rows.truncate(OPERATIONS_MAX);

        let widths = [0, 1, 2, 3].map(|column| rows.iter().map(|row| width(&row[column])).max().unwrap_or(0));
        let line = |[at, rest @ ..]: &[String; 4]| {
            let cells = rest
                .iter()
                .zip(&widths[1..])
                .map(|(cell, widest)| format!("  {cell}{:1$}", "", widest - width(cell)));
            format!("  {at:>0$}{1}", widths[0], cells.collect::<String>().trim_end())
        };

        let RecordedCrash { node, unsynced, .. } = self.crash;
        let restart = restart(self.crash.restart.number);
        let heading =
            format!("Before the restart in {restart}, the crash of node {node} {}:", losses(unsynced));
        let more = (more > 0).then(|| format!("  and {} until the crash", many(more, "more operation")));
        [heading].into_iter().chain(rows.iter().map(line)).chain(more).chain(self.footer.clone()).collect()
    }
}
