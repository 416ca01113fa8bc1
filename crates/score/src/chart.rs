//! Draws a scorecard as SVG: a group of bars for each situation and figure.

use super::Scorecard;
use super::figures::{Cell, HEADINGS};
use core::ops::Range;
use seaworthy_record::text::{escaped, wrap};

/// The palette of Okabe and Ito, which readers with colour blindness can tell apart.
const COLOURS: [&str; 8] =
    ["#0072b2", "#e69f00", "#009e73", "#cc79a7", "#56b4e9", "#d55e00", "#808080", "#f0e442"];
const TITLES: [[&str; 2]; HEADINGS.len()] = [
    ["outage", "ms per run"],
    ["longest gap", "ms"],
    ["elections", "per run"],
    ["messages", "per commit"],
    ["bytes", "per commit"],
    ["catch-up", "ms"],
    ["call p50", "ms"],
    ["call p99", "ms"],
    ["calls served", "per second"],
];
const STYLE: &str = "text{font:12px system-ui,sans-serif;fill:#1b1f24}.head{font-weight:700}\
                     .soft{fill:#57606a}\
                     .bad{fill:#b3261e;font-weight:700}.paper{fill:#fff}path{stroke:#d0d7de}\
                     @media(prefers-color-scheme:dark){text{fill:#e6edf3}.soft{fill:#a3adb8}\
                     .bad{fill:#ff8d85}\
                     .paper{fill:#0f1318}path{stroke:#363f49}}";

// In pixels.
const MARGIN: usize = 16;
const LEFT: usize = 170;
const PANEL: usize = 104;
const BAR: usize = 56;
const LINE: usize = 15;

/// How many figures stand side by side on a narrow screen.
const NARROW_COLUMNS: usize = 2;

/// The elements so far, and the baseline of the next line.
struct Canvas {
    body: String,
    y: usize,
    width: usize,
}

/// Wraps a text to about this many pixels.
fn lines(text: &str, width: usize) -> Vec<String> {
    wrap(&[escaped(text)], width * 2 / 15)
}

impl Canvas {
    /// Draws the scorecard with `columns` figures side by side, and the others below them.
    fn of(card: &Scorecard, columns: usize) -> Self {
        let width = LEFT + PANEL * columns + MARGIN;
        let mut canvas = Self { body: String::new(), y: MARGIN + 10, width };
        let title = format!(
            "Seeds {}, virtual time. Shorter is better, except for calls served. \
             Each column has one scale from 0.",
            card.seed_range()
        );
        canvas.paragraph(MARGIN, "soft", &title);
        canvas.y += 6;

        for (contender, colour) in card.contenders.iter().zip(COLOURS.iter().cycle()) {
            canvas.bar(MARGIN, 11, colour);
            canvas.paragraph(MARGIN + 16, "", contender.warning().as_ref().unwrap_or(&contender.label));
        }

        let scales = scales(card);
        for first in (0..TITLES.len()).step_by(columns) {
            let shown = first..TITLES.len().min(first + columns);
            canvas.titles(&TITLES[shown.clone()]);
            for situation in &card.situations {
                canvas.situation(card, &situation.name, scales, shown.clone());
            }
        }
        canvas
    }

    fn titles(&mut self, titles: &[[&str; 2]]) {
        self.y += 8;
        for (line, class) in ["head", "soft"].into_iter().enumerate() {
            for (index, title) in titles.iter().enumerate() {
                self.text(LEFT + index * PANEL, self.width, class, title[line]);
            }
            self.y += LINE;
        }
    }

    /// Writes a text on as many lines as it needs.
    fn paragraph(&mut self, x: usize, class: &str, text: &str) {
        for line in lines(text, self.width - x) {
            self.line(x, class, &line);
            self.y += LINE;
        }
    }

    /// Writes a text, cut to about the width that is left before `right`.
    fn text(&mut self, x: usize, right: usize, class: &str, text: &str) {
        let lines = lines(text, right - x);
        let text = lines.first().map_or("", String::as_str);
        let more = if lines.len() > 1 { "…" } else { "" };
        self.line(x, class, &format!("{text}{more}"));
    }

    fn line(&mut self, x: usize, class: &str, text: &str) {
        let text = html_escape::encode_text(text);
        // XML does not allow these two characters.
        let text = text.replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}");
        self.body += &format!("<text x=\"{x}\" y=\"{}\" class=\"{class}\">{text}</text>\n", self.y);
    }

    fn bar(&mut self, x: usize, width: usize, colour: &str) {
        let y = self.y - 10;
        self.body +=
            &format!("<rect x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"11\" fill=\"{colour}\"/>\n");
    }

    fn situation(&mut self, card: &Scorecard, name: &str, scales: [u64; TITLES.len()], shown: Range<usize>) {
        self.body += &format!("<path d=\"M{MARGIN} {}H{}\"/>\n", self.y - 7, self.width - MARGIN);
        self.y += 10;
        self.text(MARGIN, LEFT, "head", name);

        for (contender, colour) in card.contenders.iter().zip(COLOURS.iter().cycle()) {
            match contender.figures(name) {
                Ok(figures) => {
                    for (index, cell) in
                        figures.cells().into_iter().enumerate().take(shown.end).skip(shown.start)
                    {
                        let (length, class) = match cell {
                            Cell::Number(number) => {
                                let length = u128::from(number) * BAR as u128 / u128::from(scales[index]);
                                (usize::try_from(length).unwrap_or(BAR).max(1), "")
                            }
                            Cell::Never => (BAR, "bad"),
                            Cell::Absent => (0, "soft"),
                        };

                        let x = LEFT + (index - shown.start) * PANEL;
                        self.bar(x, length, colour);
                        self.text(x + length + 4, self.width, class, &cell.text());
                    }
                }
                Err(why) => self.text(LEFT, self.width, "bad", &format!("{}: {why}", contender.label)),
            }
            self.y += LINE;
        }
    }
}

/// Returns the number that fills a bar, for each figure.
fn scales(card: &Scorecard) -> [u64; TITLES.len()] {
    let all = card
        .situations
        .iter()
        .flat_map(|one| card.contenders.iter().flat_map(|each| each.figures(&one.name)));
    let mut largest = [1; TITLES.len()];
    let mut factors = [1; TITLES.len()];
    for (index, cell) in all.flat_map(|figures| figures.cells().into_iter().enumerate()) {
        match cell {
            Cell::Number(number) => largest[index] = number.max(largest[index]),
            // No number may look as long as "never".
            Cell::Never => factors[index] = 2,
            Cell::Absent => {}
        }
    }
    core::array::from_fn(|index| largest[index].saturating_mul(factors[index]))
}

/// Returns the scorecard as an SVG image. A narrow window shows a second layout with fewer columns.
#[must_use]
pub fn chart(card: &Scorecard) -> String {
    let Canvas { body, y: height, width } = Canvas::of(card, TITLES.len());
    let Canvas { body: narrow_body, y: narrow_height, width: narrow_width } =
        Canvas::of(card, NARROW_COLUMNS);

    // An image in a page keeps its proportions, so only a window that is much taller gets the narrow layout.
    let tall = width.max(height + height / 8);
    let layouts = format!(
        "svg:root{{max-width:100%}}\
         @media(max-width:1000px) and (max-aspect-ratio:{width}/{tall}){{\
         svg:root{{height:calc(100vw*{narrow_height}/{narrow_width})}}:root>.wide{{display:none}}\
         :root>.narrow{{display:inline;transform:scale(calc({width}/{narrow_width}))}}}}"
    );
    let paper = |width, height| format!("<rect width=\"{width}\" height=\"{height}\" class=\"paper\"/>\n");
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{height}\" \
         viewBox=\"0 0 {width} {height}\" preserveAspectRatio=\"xMinYMin\">\n\
         <title>Seaworthy scorecard</title>\n<style>{STYLE}{layouts}</style>\n\
         <g class=\"wide\">\n{}{body}</g>\n<g class=\"narrow\" display=\"none\">\n{}{narrow_body}</g>\n\
         </svg>\n",
        paper(width, height),
        paper(narrow_width, narrow_height)
    )
}
