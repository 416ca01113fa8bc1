//! Draws a scorecard as SVG: a group of bars for each situation and figure.

use super::Scorecard;
use super::figures::{Cell, HEADINGS};
use crate::text::{escaped, wrap};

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
const WIDTH: usize = LEFT + PANEL * TITLES.len() + MARGIN;

/// The elements so far, and the baseline of the next line.
struct Canvas {
    body: String,
    y: usize,
}

impl Canvas {
    /// Writes a text, cut to about the width that is left before `right`.
    fn text(&mut self, (x, right): (usize, usize), class: &str, text: &str) {
        let lines = wrap(&[escaped(text)], (right - x) * 2 / 15);
        let text = lines.first().map_or("", String::as_str);
        let text = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
        // XML does not allow these two characters.
        let text = text.replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}");
        let more = if lines.len() > 1 { "…" } else { "" };
        self.body += &format!("<text x=\"{x}\" y=\"{}\" class=\"{class}\">{text}{more}</text>\n", self.y);
    }

    fn bar(&mut self, x: usize, width: usize, colour: &str) {
        let y = self.y - 10;
        self.body +=
            &format!("<rect x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"11\" fill=\"{colour}\"/>\n");
    }

    fn situation(&mut self, card: &Scorecard, name: &str, scales: [u64; TITLES.len()]) {
        self.body += &format!("<path d=\"M{MARGIN} {}H{}\"/>\n", self.y - 7, WIDTH - MARGIN);
        self.y += 10;
        self.text((MARGIN, LEFT), "head", name);

        for (contender, colour) in card.contenders.iter().zip(COLOURS.iter().cycle()) {
            match contender.figures(name) {
                Ok(figures) => {
                    for (index, cell) in figures.cells().into_iter().enumerate() {
                        let (length, class) = match cell {
                            Cell::Number(number) => {
                                let length = u128::from(number) * BAR as u128 / u128::from(scales[index]);
                                (usize::try_from(length).unwrap_or(BAR).max(1), "")
                            }
                            Cell::Never => (BAR, "bad"),
                            Cell::Absent => (0, "soft"),
                        };

                        let x = LEFT + index * PANEL;
                        self.bar(x, length, colour);
                        self.text((x + length + 4, WIDTH), class, &cell.text());
                    }
                }
                Err(why) => self.text((LEFT, WIDTH), "bad", &format!("{}: {why}", contender.label)),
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

/// Returns the scorecard as an SVG image.
#[must_use]
pub fn chart(card: &Scorecard) -> String {
    let mut canvas = Canvas { body: String::new(), y: MARGIN + 10 };
    let title = format!(
        "Seeds {}, virtual time. Shorter is better, except for calls served. \
         Each column has one scale from 0.",
        card.seed_range()
    );
    canvas.text((MARGIN, WIDTH), "soft", &title);
    canvas.y += LINE + 6;

    for (contender, colour) in card.contenders.iter().zip(COLOURS.iter().cycle()) {
        canvas.bar(MARGIN, 11, colour);
        canvas.text((MARGIN + 16, WIDTH), "", contender.caveat().as_ref().unwrap_or(&contender.label));
        canvas.y += LINE;
    }

    canvas.y += 8;
    for (line, class) in ["head", "soft"].into_iter().enumerate() {
        for (index, title) in TITLES.iter().enumerate() {
            canvas.text((LEFT + index * PANEL, WIDTH), class, title[line]);
        }
        canvas.y += LINE;
    }

    let scales = scales(card);
    for situation in &card.situations {
        canvas.situation(card, &situation.name, scales);
    }

    let Canvas { body, y: height } = canvas;
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{WIDTH}\" height=\"{height}\" \
         viewBox=\"0 0 {WIDTH} {height}\">\n\
         <title>Seaworthy scorecard</title>\n<style>{STYLE}</style>\n\
         <rect width=\"100%\" height=\"100%\" class=\"paper\"/>\n{body}</svg>\n"
    )
}
