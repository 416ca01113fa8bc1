//! The lines that nodes have printed, for the predicate `printed`.
//!
//! A step that waits has a *watch*, which sees each new line and keeps none. A look back needs the lines
//! themselves. The newest ones are kept from the first mark on, or from the beginning if a step may ask for
//! those. Other runs only count their lines.

use seaworthy_scenario::{Predicate, PredicateError, Printed, Scenario, Step};
use sim_core::ProcessId;
use sim_core::small_map::{SmallMap, SmallSet};
use std::collections::VecDeque;
use std::sync::Arc;

/// The most lines that are kept.
const LINES_MAX: usize = 100_000;

/// The most bytes of those lines.
const BYTES_MAX: usize = 16 << 20;

#[derive(Clone, Debug)]
struct Line {
    /// Its number among the lines of all nodes, from 1.
    number: u64,
    node: ProcessId,
    text: Arc<str>,
}

#[derive(Clone, Debug)]
struct Watch {
    asked: Printed,
    /// The number of the last matching line of each node.
    last: SmallMap<ProcessId, u64>,
    /// Whether it has seen every line that counts.
    is_complete: bool,
}

/// What the nodes have printed.
#[derive(Clone, Debug, Default)]
pub(crate) struct PrintedLines {
    /// The number of nodes. The lines of clients do not count.
    nodes: u16,
    pub(crate) is_keeping: bool,
    count: u64,
    kept: VecDeque<Line>,
    kept_bytes: usize,
    watches: Vec<Watch>,
}

impl PrintedLines {
    pub(crate) fn new(nodes: u16, is_keeping: bool) -> Self {
        Self { nodes, is_keeping, ..Self::default() }
    }

    /// Returns whether a step itself asks for the lines since the beginning.
    pub(crate) fn are_needed_by(step: &Step) -> bool {
        fn has_no_mark(predicate: &Predicate) -> bool {
            matches!(predicate, Predicate::Printed(Printed { since: None, .. }))
                || predicate.parts().iter().any(has_no_mark)
        }
        !matches!(step, Step::Until(_) | Step::TryUntil(_) | Step::Always(_))
            && step.predicate().is_some_and(has_no_mark)
    }

    pub(super) fn add(&mut self, node: ProcessId, text: &str) {
        if node.0 >= self.nodes {
            return;
        }

        self.count += 1;
        for watch in self.watches.iter_mut().filter(|watch| watch.asked.matches(text)) {
            watch.last.insert(node, self.count);
        }
        if !self.is_keeping {
            return;
        }

        self.kept.push_back(Line { number: self.count, node, text: text.into() });
        self.kept_bytes += text.len();
        while self.kept.len() > LINES_MAX || self.kept_bytes > BYTES_MAX {
            let oldest = self.kept.pop_front().expect("only lines exceed a limit");
            self.kept_bytes -= oldest.text.len();
        }
    }

    /// Keeps the lines from now on, and returns the number of earlier ones.
    pub(crate) const fn mark(&mut self) -> u64 {
        self.is_keeping = true;
        self.count
    }

    /// Follows a predicate over the lines after the first `since`, by default over those to come.
    pub(crate) fn watch(&mut self, asked: &Printed, since: Option<u64>) {
        let since = since.unwrap_or(self.count);
        let mut last = SmallMap::new();
        for line in self.newest_first(since).filter(|line| asked.matches(&line.text)) {
            last.get_or_insert(line.node, line.number);
        }
        let is_complete = self.has_all(since);
        self.watches.push(Watch { asked: asked.clone(), last, is_complete });
    }

    pub(crate) fn end_watches(&mut self) {
        self.watches.clear();
    }

    /// Returns which of these nodes has printed the last matching line. Without a watch for the predicate,
    /// the lines after the first `since` count.
    pub(crate) fn find(
        &self,
        asked: &Printed,
        nodes: &[ProcessId],
        since: u64,
    ) -> Result<Option<ProcessId>, PredicateError> {
        let (found, is_complete) = match self.watches.iter().find(|watch| watch.asked == *asked) {
            Some(watch) => {
                let last = nodes.iter().filter_map(|node| Some((*watch.last.get(node)?, *node))).max();
                (last.map(|(_, node)| node), watch.is_complete)
            }
            None => {
                let mut lines = self.newest_first(since);
                let last = lines.find(|line| nodes.contains(&line.node) && asked.matches(&line.text));
                (last.map(|line| line.node), self.has_all(since))
            }
        };
        if found.is_some() || is_complete { Ok(found) } else { Err(PredicateError::ForgottenLines) }
    }

    /// Returns a warning if a step reads the lines, and a node is among the processes whose logs were `cut`.
    pub(crate) fn warning(&self, scenario: &Scenario, cut: &SmallSet<ProcessId>) -> Option<&'static str> {
        let reads_lines = |step: &Step| step.predicate().is_some_and(seaworthy_scenario::adapt::reads_lines);
        let may_miss = cut.iter().any(|process| process.0 < self.nodes) && scenario.has_step(&reads_lines);
        may_miss.then_some("`printed` may have missed a text: a node has printed too much at once")
    }

    fn newest_first(&self, since: u64) -> impl Iterator<Item = &Line> {
        self.kept.iter().rev().take_while(move |line| line.number > since)
    }

    fn has_all(&self, since: u64) -> bool {
        since + self.kept.len() as u64 >= self.count
    }
}

#[cfg(test)]
mod tests {
    use super::{LINES_MAX, PrintedLines};
    use seaworthy_scenario::{PredicateError, Printed, Scenario};
    use sim_core::ProcessId;
    use sim_core::small_map::SmallSet;

    #[test]
    fn a_cut_log_gives_a_warning_only_if_it_belongs_to_a_node_and_a_step_reads_lines() {
        let text = r#"{ "name": "reads", "nodes": 2, "steps": [{ "assert": { "printed": "leads" } }] }"#;
        let reads = Scenario::parse("reads.json", text).unwrap();
        let lines = PrintedLines::new(2, true);

        let mut cut = SmallSet::default();
        cut.insert(ProcessId(2));
        assert_eq!(lines.warning(&reads, &cut), None);

        cut.insert(ProcessId(1));
        assert!(lines.warning(&reads, &cut).is_some());
        assert_eq!(lines.warning(&Scenario::new("empty", 2), &cut), None);
    }

    #[test]
    fn a_line_that_is_no_longer_kept_is_an_error_unless_a_watch_has_seen_it() {
        let asked = Printed { text: "leads".into(), nodes: None, since: None };
        let nodes = [ProcessId(0), ProcessId(1)];
        let mut lines = PrintedLines::new(2, true);
        lines.watch(&asked, None);
        lines.add(nodes[1], "it leads");
        lines.add(nodes[0], "it leads");
        for _ in 0..LINES_MAX {
            lines.add(nodes[1], "idle");
        }
        assert_eq!(lines.find(&asked, &nodes, 0), Ok(Some(nodes[0])));

        lines.end_watches();
        assert_eq!(lines.find(&asked, &nodes, 1), Err(PredicateError::ForgottenLines));
        assert_eq!(lines.find(&asked, &nodes, 2), Ok(None));
    }
}
