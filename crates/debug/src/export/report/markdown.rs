//! Writes Markdown of a bounded size, in which the text of a server or a user stays text.
//!
//! Such text appears only in fenced blocks and code spans, whose delimiters are longer than any run of
//! backticks in it. It never appears in a table, because a pipe ends a cell even inside a code span.

use crate::export::logs::printable;
use seaworthy_failure::words::counted;
use seaworthy_record::text::{escaped, shortened};

/// The usual size at which a section ends, in bytes.
pub(super) const SECTION_MAX: usize = 32 << 10;

/// The most characters in a line of a block, and in a code span.
const LINE_MAX: usize = 4_000;
const SPAN_MAX: usize = 200;

const SECTION_IS_CUT: &str = "The rest of this section is left out, because it is too long.";

pub(super) struct Markdown {
    text: String,
    /// The length of the text at which the current section is full.
    limit: usize,
    is_cut: bool,
}

impl Markdown {
    pub(super) fn new(title: &'static str) -> Self {
        Self { text: format!("# {title}\n"), limit: SECTION_MAX, is_cut: false }
    }

    /// Begins a section, which takes no further paragraph or block once it has `bytes_max` bytes.
    pub(super) fn section(&mut self, title: &'static str, bytes_max: usize) {
        self.text += &format!("\n## {title}\n");
        self.limit = self.text.len() + bytes_max;
        self.is_cut = false;
    }

    /// Adds our own Markdown. Any other text in it must come from [`code`].
    pub(super) fn paragraph(&mut self, markdown: &str) {
        if self.is_cut {
            return;
        }
        self.is_cut = self.text.len() >= self.limit;
        self.text += &format!("\n{}\n", if self.is_cut { SECTION_IS_CUT } else { markdown });
    }

    /// Adds an introduction and lines of any text, unless there are no lines.
    pub(super) fn block(&mut self, introduction: &str, lines: &[String]) {
        self.short_block(introduction, lines, usize::MAX);
    }

    /// Does the same, but leaves out lines in the middle to stay within `bytes_max`.
    pub(super) fn short_block(&mut self, introduction: &str, lines: &[String], bytes_max: usize) {
        if lines.is_empty() {
            return;
        }
        self.paragraph(introduction);

        let mut lines = Vec::from_iter(lines.iter().map(|line| clipped(&printable(line), LINE_MAX)));
        cut_middle(&mut lines, bytes_max.min(self.limit.saturating_sub(self.text.len())));

        let text = lines.join("\n");
        let fence = delimiter(&text, 3);
        self.paragraph(&format!("{fence}text\n{text}\n{fence}"));
    }

    pub(super) fn finish(self) -> String {
        self.text
    }
}

/// Returns any text as a code span.
pub(super) fn code(text: &str) -> String {
    let text = clipped(&escaped(text), SPAN_MAX);
    let ticks = delimiter(&text, 1);
    let gap = if text.is_empty() || text.contains('`') { " " } else { "" };
    format!("{ticks}{gap}{text}{gap}{ticks}")
}

/// Returns at most `count` characters of a text, and says how many more it has.
pub(super) fn clipped(text: &str, count: usize) -> String {
    let left_out = counted(text.chars().count().saturating_sub(count), "character");
    shortened(text, count, &format!(" [{left_out} left out]")).into_owned()
}

/// Splits a text at its line breaks. A carriage return stays visible.
pub(super) fn lines_of(text: &str) -> Vec<String> {
    text.split_terminator('\n').map(String::from).collect()
}

/// Returns a run of at least `least` backticks that is longer than each run in a text.
fn delimiter(text: &str, least: usize) -> String {
    let longest = text.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    "`".repeat(least.max(longest + 1))
}

/// Keeps the first and the last lines that fit into `room` bytes, and counts the others.
fn cut_middle(lines: &mut Vec<String>, mut room: usize) {
    let mut cut = 0..lines.len();
    while !cut.is_empty() {
        let takes_first = cut.start <= lines.len() - cut.end;
        let line = &lines[if takes_first { cut.start } else { cut.end - 1 }];
        let Some(rest) = room.checked_sub(line.len() + 1) else {
            let notice = format!("[{} left out]", counted(cut.len(), "line"));
            lines.splice(cut, [notice]);
            return;
        };

        room = rest;
        if takes_first {
            cut.start += 1;
        } else {
            cut.end -= 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::RandomStream;

    /// Pieces of text that mean something to Markdown, HTML or a terminal, with commas between them.
    const PIECES: &[u8] =
        b"`,```,`````,~~~,\n,\r,\t, ,    ,|,\\,# ,<b>,<!--,[a](b),&lt;,\x1b[2J,\0,\xff,\xc3,\
        \xe2\x80\xae,\xc2\x85,word";

    fn draw(stream: &mut RandomStream) -> String {
        let pieces = Vec::from_iter(PIECES.split(|byte| *byte == b','));
        let mut bytes = Vec::new();
        for _ in 0..stream.below(8) {
            bytes.extend_from_slice(pieces[stream.index(pieces.len())]);
        }
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// Returns what a CommonMark parser finds outside fenced blocks and code spans.
    fn prose(markdown: &str) -> String {
        let mut prose = Vec::new();
        let mut fence: Option<usize> = None;
        for line in markdown.split(['\n', '\r']).map(str::trim) {
            let rest = line.trim_start_matches('`');
            let ticks = line.len() - rest.len();
            match fence {
                Some(length) if ticks >= length && rest.is_empty() => fence = None,
                Some(_) => {}
                None if ticks >= 3 && !rest.contains('`') => fence = Some(ticks),
                None => prose.extend(without_spans(line.as_bytes())),
            }
        }
        String::from_utf8(prose).unwrap()
    }

    fn without_spans(line: &[u8]) -> Vec<u8> {
        let mut prose = Vec::new();
        let mut open: Option<&[u8]> = None;
        for run in line.chunk_by(|one, next| (*one == b'`') == (*next == b'`')) {
            match open {
                Some(ticks) if ticks == run => open = None,
                Some(_) => {}
                None if run[0] == b'`' => open = Some(run),
                None => prose.extend_from_slice(run),
            }
        }
        prose
    }

    #[test]
    fn no_text_leaves_its_block_or_its_span() {
        for seed in 0..500 {
            let mut stream = RandomStream::new(seed, "markdown", 0);
            let name = draw(&mut stream);
            let lines = [draw(&mut stream), draw(&mut stream), draw(&mut stream)];

            let mut out = Markdown::new("Title");
            out.block(&format!("File {}:", code(&name)), &lines);
            out.paragraph("End");
            let text = out.finish();

            assert_eq!(prose(&text), "# TitleFile :End", "seed {seed}:\n{text}");
            assert!(!text.contains(|c: char| c.is_control() && !"\n\t".contains(c)), "seed {seed}");
            assert!(!text.contains('\u{202e}'), "seed {seed}");
            let given = format!("{name}{}", lines.concat());
            assert_eq!(text.matches("word").count(), given.matches("word").count(), "seed {seed}");
        }
    }

    #[test]
    fn a_full_section_says_what_it_leaves_out() {
        let mut out = Markdown::new("Title");
        out.section("First", 1_000);
        let numbers = Vec::from_iter((100..1_000).map(|number: u32| number.to_string()));
        out.short_block("Few:", &numbers, 16);
        for _ in 0..50 {
            out.block("All:", &numbers);
        }
        out.section("Second", SECTION_MAX);
        out.block("Long:", &["x".repeat(LINE_MAX + 7)]);

        let text = out.finish();
        assert!(text.contains("\n100\n101\n[896 lines left out]\n998\n999\n"), "{text}");
        assert_eq!(text.matches(SECTION_IS_CUT).count(), 1);
        assert!(text.find("## Second").unwrap() < 1_200);
        assert!(text.contains("x [7 characters left out]\n"));
    }
}
