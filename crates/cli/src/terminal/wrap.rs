//! Fits a text to a terminal: breaks its lines between words, and spells out signs.

use textwrap::core::{Word, display_width};
use textwrap::{Options, WordSeparator, WordSplitter};

/// The beginnings of lines that people copy and scripts read. They stay whole.
const WHOLE: [&str; 10] = [
    "replay: ",
    "explain: ",
    "debug: ",
    "next: ",
    "capsule: ",
    "HTML report: ",
    "  try: ",
    "  to replay it: ",
    "  saved as: ",
    "saved the whole run: ",
];

/// Spells out the signs that this program uses in sentences.
pub(crate) fn with_ascii_signs(text: &str) -> String {
    let spell = |line: &str| {
        if is_whole(line) {
            line.to_string()
        } else {
            line.replace('…', "...").replace('→', "->").replace('§', "section ").chars().map(frame).collect()
        }
    };
    text.split_inclusive('\n').map(spell).collect()
}

/// Returns the ASCII for a character of the frame around an error in a file.
const fn frame(c: char) -> char {
    match c {
        '│' | '┃' | '‡' | '┆' => '|',
        '╭' | '╰' | '├' | '┬' | '┯' | '┏' | '┗' => '+',
        '─' | '╴' => '-',
        '━' | '┛' | '╿' => '^',
        '▸' => '>',
        c => c,
    }
}

fn is_whole(line: &str) -> bool {
    WHOLE.iter().any(|start| line.starts_with(start))
}

/// Returns the text with lines of at most `width` columns, except where one word is wider. Further lines are
/// indented, so user text never starts a line.
pub(crate) fn wrapped(text: &str, width: usize) -> String {
    let wrap = |line: &str| {
        if display_width(line) <= width || is_whole(line) {
            return line.to_string();
        }
        let indent = " ".repeat(hanging(line, width));
        let mut options = Options::new(width).break_words(false).word_splitter(WordSplitter::NoHyphenation);
        let words = line.trim_start_matches(' ');
        let first = &line[..line.len() - words.len()];
        options.word_separator = WordSeparator::Custom(words_with_numbers);
        if first.is_empty() && fields(line).all(|field| display_width(&field) + indent.len() <= width) {
            options.word_separator = WordSeparator::Custom(fields);
        }
        textwrap::fill(words, options.initial_indent(first).subsequent_indent(&indent))
    };
    text.split('\n').map(wrap).collect::<Vec<_>>().join("\n")
}

/// Splits a line between words, but keeps a number with its noun: "node 1".
fn words_with_numbers(line: &str) -> Box<dyn Iterator<Item = Word<'_>> + '_> {
    let is_break = move |at: &usize| match line[*at..].chars().next() {
        None | Some(' ') => false,
        Some(next) => !next.is_ascii_digit() || !line[..at - 1].ends_with(char::is_alphabetic),
    };
    let breaks = line.match_indices(' ').map(|(at, _)| at + 1).filter(is_break);
    let mut start = 0;
    Box::new(
        breaks
            .chain([line.len()])
            .map(move |end| Word::from(&line[core::mem::replace(&mut start, end)..end])),
    )
}

/// Splits a line after semicolons and double spaces: the best places to break it.
fn fields(line: &str) -> Box<dyn Iterator<Item = Word<'_>> + '_> {
    Box::new(line.split_inclusive("; ").flat_map(|part| part.split_inclusive("  ")).map(Word::from))
}

/// Returns the indent of further lines. In an indented list with columns, that is the last column on the
/// left.
fn hanging(line: &str, width: usize) -> usize {
    let indent = line.len() - line.trim_start_matches(' ').len();
    let left = if indent > 0 { line.get(indent..width / 3) } else { None };
    left.and_then(|left| left.rfind("  ")).map_or(indent + 2, |gap| indent + gap + 2).min(width / 3)
}

#[cfg(test)]
mod tests {
    use super::wrapped;

    #[test]
    fn lines_break_between_words_and_continue_below_their_column() {
        let text = "  raft    heartbeat 50ms, election timeout 150ms..300ms\nshort";
        assert_eq!(
            wrapped(text, 40),
            "  raft    heartbeat 50ms, election\n          timeout 150ms..300ms\nshort"
        );
    }

    #[test]
    fn a_number_stays_with_its_noun() {
        assert_eq!(
            wrapped("it sends a vote to node 12, 3 or 4", 23),
            "it sends a vote to\n  node 12, 3 or 4"
        );
    }

    #[test]
    fn a_line_of_fields_breaks_between_them() {
        let text = "PASS name  seed 0x0  t=2.7s records 1100 digest 972d";
        assert_eq!(wrapped(text, 40), "PASS name  seed 0x0\n  t=2.7s records 1100 digest 972d");
    }

    #[test]
    fn replay_lines_and_long_words_stay_whole_and_colours_take_no_room() {
        let colored = format!("\x1b[1;31m{}\x1b[0m", "FAIL ".repeat(8));
        for text in [format!("replay: {}", "word ".repeat(20)), "a-b/".repeat(20), colored] {
            assert_eq!(wrapped(&text, 40), text);
        }
    }
}
