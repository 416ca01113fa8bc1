//! Reads a log in the form of a table: a column for the time, one for each node, and long sentences broken
//! into several lines.

use crate::events::EventError;
use crate::readers::test_logs::{Log, Sentence, plain::time_of_day};

/// The table that is being read.
#[derive(Debug, Default)]
pub(super) struct Table {
    /// The number of columns including the time; `None` before the header.
    columns: Option<usize>,
    /// The test name in the line before the table.
    title: Option<(String, u64)>,
    /// The row that is not complete yet.
    row: Option<Row>,
}

#[derive(Debug)]
struct Row {
    line: u64,
    time: String,
    cells: Vec<String>,
}

impl Table {
    /// Reads a line. Returns whether it belongs to a table.
    pub(super) fn read(&mut self, number: u64, line: &str, log: &mut Log) -> Result<bool, EventError> {
        match line.chars().next() {
            Some('┌') => {
                self.columns = None;
                let (name, line) = self.title.take().unwrap_or_default();
                log.begin(&name, line.max(1));
            }
            Some('├' | '└') => self.close(log)?,
            Some('│') => self.cells(number, line)?,
            _ => {
                self.finish(log)?;
                let mut words = line.split_whitespace();
                if let (Some("PASS" | "FAIL"), Some(name)) = (words.next(), words.next()) {
                    self.title = Some((name.to_string(), number));
                }
                return Ok(false);
            }
        }

        Ok(true)
    }

    fn cells(&mut self, number: u64, line: &str) -> Result<(), EventError> {
        let wrong = |message: String| Err(EventError { line: number, column: 1, message });
        let inner = line.trim_end().strip_prefix('│').and_then(|inner| inner.strip_suffix('│'));
        let Some(inner) = inner else {
            return wrong("a row of the table that does not end in │".to_string());
        };
        // Each cell has a space on either side. Everything between is text.
        let cells = inner.split('│').map(|cell| cell.strip_prefix(' ').unwrap_or(cell));
        let cells: Vec<&str> = cells.map(|cell| cell.strip_suffix(' ').unwrap_or(cell)).collect();

        let Some(columns) = self.columns else {
            // The columns are named by the numbers of the nodes.
            if cells[0].trim() != "TIME" || cells.len() < 2 {
                return wrong("the head of the table, expected TIME and a column for each node".to_string());
            }
            if let Some(index) =
                (1..cells.len()).find(|index| cells[*index].trim() != (index - 1).to_string())
            {
                return wrong(format!("column {index} of the table, expected the name {}", index - 1));
            }
            self.columns = Some(cells.len());
            return Ok(());
        };

        if cells.len() != columns {
            return wrong(format!("{} columns, expected {columns}", cells.len()));
        }
        let row = self.row.get_or_insert_with(|| Row {
            line: number,
            time: cells[0].trim().to_string(),
            cells: vec![String::new(); columns - 1],
        });
        for (whole, part) in row.cells.iter_mut().zip(&cells[1..]) {
            whole.push_str(part);
        }
        Ok(())
    }

    fn close(&mut self, log: &mut Log) -> Result<(), EventError> {
        let Some(Row { line, time, cells }) = self.row.take() else { return Ok(()) };
        let wrong = |message: String| Err(EventError { line, column: 1, message });
        let count = u16::try_from(cells.len()).unwrap_or(u16::MAX);
        let mut filled = (0..count).zip(cells).filter(|(_, text)| !text.trim().is_empty());
        let Some((node, text)) = filled.next() else { return Ok(()) };
        if filled.next().is_some() {
            return wrong("two nodes in one row of the table".to_string());
        }
        let Some(at) = time_of_day(&time) else {
            return wrong("no time of day in the first column, expected such as 19:13:08.952016".to_string());
        };

        log.add_sentence(Sentence {
            line,
            at,
            node,
            is_test_action: false,
            text: text.trim_end().to_string(),
        })?;
        // Nodes without any sentence count too.
        log.test(line).columns = count;
        Ok(())
    }

    /// Ends the table.
    pub(super) fn finish(&mut self, log: &mut Log) -> Result<(), EventError> {
        self.close(log)?;
        self.columns = None;
        Ok(())
    }
}
