//! Draws the calls on one key as an HTML figure.

use super::CheckedHistory;
use super::layout::{Bar, Layout, clipped, label, room, value};
use crate::page::escaped;
use crate::text::many;
use seaworthy_checker::linear::{Order, OrderEnd, Verdict};
use seaworthy_record::history::{Outcome, Value};
use seaworthy_record::record::wording::joined;
use seaworthy_record::text::time;
use sim_core::VirtualTime;

// In pixels.
const ROW: usize = 34;
const BAR: usize = 22;
const LINE: usize = 20;

/// A value that lasts longer than this is written at its end too.
const LONG: usize = 300;

const OUT_OF_STEPS: &str = "The search ran out of steps. The line is the longest valid order that it found.";

/// The heights of the rows of a picture.
struct Rows {
    first: usize,
    values: usize,
    end: usize,
}

impl Rows {
    fn of(layout: &Layout<'_>) -> Self {
        let first = if layout.faults.is_empty() { 4 } else { LINE + 8 };
        let values = first + ROW * layout.bars.iter().map(|bar| bar.row + 1).max().unwrap_or(0) + 2;
        Self { first, values, end: values + BAR + 4 + if layout.times.is_empty() { 0 } else { LINE } }
    }

    const fn top(&self, row: usize) -> usize {
        self.first + ROW * row
    }
}

fn text(x: usize, top: usize, class: &str, text: &str) -> String {
    format!("<text class=\"{class}\" x=\"{x}\" y=\"{}\">{}</text>", top + 15, escaped(text))
}

/// Returns the figure of an order, with its caption and legend.
pub(super) fn figure(drawn: &CheckedHistory<'_>, order: &Order) -> String {
    let layout = Layout::of(drawn, order);
    let rows = Rows::of(&layout);
    let blocked = layout.bars.iter().find(|bar| drawn.fits_nowhere(order) == Some(bar.id));

    let key = order.key.as_ref().filter(|key| **key != Value::default());
    let key = key.map_or_else(|| "The register".to_string(), |key| format!("Key {}", value(Some(key))));
    let verdict = match blocked {
        Some(bar) if order.end == OrderEnd::Undecided => {
            format!("The {} fits nowhere. {OUT_OF_STEPS}", name(drawn, bar))
        }
        Some(bar) => misfit(drawn, &layout, bar),
        None if drawn.checked.depends_on_null => "The line leaves out the reads of null.".to_string(),
        None if order.end == OrderEnd::Complete => "The line is a valid order of the calls.".to_string(),
        None if drawn.checked.verdict == Verdict::Linearizable => {
            "The calls have a valid order, but the search for one to draw ran out of steps.".to_string()
        }
        None => OUT_OF_STEPS.to_string(),
    };
    let part = (layout.bars.len() < layout.calls)
        .then(|| format!(" The picture has {} of {}.", layout.bars.len(), many(layout.calls as u64, "call")));
    let key = escaped(&key);
    let caption = escaped(&(verdict + &part.unwrap_or_default()));

    let names = layout.rows.iter().enumerate().map(|(row, name)| text(0, rows.top(row), "", name));
    let others = [
        ("faults", 0, !layout.faults.is_empty()),
        ("value", rows.values, true),
        ("time", rows.values + BAR + 2, !layout.times.is_empty()),
    ];
    let names: String = names
        .chain(others.iter().filter(|it| it.2).map(|(name, top, _)| text(0, *top, "soft", name)))
        .collect();
    let names_width = layout.rows.iter().map(|name| room(name)).fold(room("faults"), usize::max);

    // A picture that ends at a call opens there.
    let opens = if order.end == OrderEnd::Complete { "" } else { " at-end" };
    let width = layout.width;
    let height = rows.end;
    let body = body(drawn, &layout, &rows, blocked);
    let wrong = if blocked.is_some() {
        "<span><i class=\"swatch broken\"></i>fits nowhere</span><span>red outline: named in the \
         verdict</span>"
    } else {
        ""
    };

    format!(
        "<figure class=\"history\"><figcaption><b>{key}.</b> {caption}</figcaption>\n<div class=\"rows\">\
         <svg width=\"{names_width}\" height=\"{height}\" aria-hidden=\"true\">{names}</svg>\n\
         <div class=\"scrolls{opens}\" tabindex=\"0\" role=\"img\" aria-label=\"{key}: the calls\">\
         <svg width=\"{width}\" height=\"{height}\">\n{body}</svg></div></div>\n\
         <p class=\"legend\"><span><i class=\"swatch client\"></i>a call, until it returns</span>\
         <span><i class=\"stroke now\"></i>the longest valid order; \
         a dot is where a call takes effect</span>{wrong}\
         <span>? no result</span></p></figure>\n"
    )
}

/// Names a call: `get #3 of process 0`.
fn name(drawn: &CheckedHistory<'_>, bar: &Bar<'_>) -> String {
    format!("{} #{} of {}", bar.call.action.name(), bar.call.call.number, (drawn.name)(bar.call.process))
}

/// Says why a call fits nowhere.
fn misfit(drawn: &CheckedHistory<'_>, layout: &Layout<'_>, bar: &Bar<'_>) -> String {
    let first = layout.values.partition_point(|(left, _)| *left <= bar.left).saturating_sub(1);
    let mut held: Vec<&str> = Vec::new();
    for (_, value) in layout.values[first..].iter().filter(|(left, _)| *left < bar.right) {
        held.extend(Some(value.as_str()).filter(|value| !held.contains(value)));
    }

    let is_cut = first == 0 && layout.bars.len() < layout.calls;
    let part = if is_cut { ", as far as the picture shows" } else { "" };
    let result = match &bar.call.outcome {
        Outcome::Read(read) => format!("returned {}", value(read.as_ref())),
        Outcome::Mismatch(seen) => format!("found {}", value(seen.as_ref())),
        Outcome::Done | Outcome::Unknown | Outcome::Failed => "succeeded".to_string(),
    };

    format!(
        "The {} {result}, but in this order the key held {} while it ran{part}. No other order \
         gets past it.",
        name(drawn, bar),
        clipped(&joined(&held), 160)
    )
}

/// Returns the shapes of a picture, those in the background first.
fn body(drawn: &CheckedHistory<'_>, layout: &Layout<'_>, rows: &Rows, blocked: Option<&Bar<'_>>) -> String {
    let mut shapes = Vec::new();
    let top = rows.first - 4;
    let bottom = rows.values + BAR + 3;
    if let Some(Bar { left, right, .. }) = blocked {
        shapes.push(format!(
            "<rect class=\"during\" x=\"{left}\" y=\"{top}\" width=\"{}\" height=\"{}\"/>",
            right - left,
            bottom - top
        ));
    }

    for (x, label, all) in &layout.faults {
        let all = escaped(all);
        let label = text(x + 4, 0, "fault", label);
        shapes.push(format!(
            "<g><title>{all}</title><path class=\"fault\" d=\"M{x} 3V{}\"/>{label}</g>",
            rows.values
        ));
    }

    let points: Vec<(usize, usize)> =
        layout.points.iter().map(|(x, bar)| (*x, rows.top(layout.bars[*bar].row) + BAR)).collect();
    for ((x, y), (_, bar)) in points.iter().zip(&layout.points) {
        // A call without a result can take effect at any later time.
        let right = layout.bars[*bar].right;
        shapes.extend((*x > right).then(|| format!("<path class=\"pending\" d=\"M{right} {y}H{x}\"/>")));
    }
    let line: Vec<String> = points.iter().map(|(x, y)| format!("{x},{y}")).collect();

    // No value is known after the call that fits nowhere.
    let last = layout.values.last().map_or(0, |(left, value)| left + room(value));
    let end = blocked.map_or(layout.width, |bar| bar.right.max(last));
    let ends = layout.values.iter().skip(1).map(|(left, _)| *left).chain([end]);
    for ((left, value), right) in layout.values.iter().zip(ends) {
        shapes.push(format!(
            "<rect class=\"value\" x=\"{left}\" y=\"{}\" width=\"{}\" height=\"{BAR}\"/>",
            rows.values,
            right - left
        ));
        shapes.push(text(left + 7, rows.values, "", value));
        shapes.extend(
            (right - left > LONG + room(value)).then(|| text(right - room(value), rows.values, "", value)),
        );
    }
    shapes.extend(layout.times.iter().map(|(x, time)| text(*x, rows.values + BAR + 2, "soft", time)));

    let is_blocked = |bar: &Bar<'_>| blocked.is_some_and(|blocked| blocked.id == bar.id);
    shapes.extend(layout.bars.iter().map(|it| bar(drawn, it, rows.top(it.row), is_blocked(it))));
    shapes.push(format!("<polyline class=\"order\" points=\"{}\"/>", line.join(" ")));
    shapes.extend(
        points.iter().map(|(x, y)| format!("<circle class=\"point\" cx=\"{x}\" cy=\"{y}\" r=\"3.5\"/>")),
    );
    shapes.join("\n")
}

fn bar(drawn: &CheckedHistory<'_>, bar: &Bar<'_>, top: usize, is_blocked: bool) -> String {
    let Bar { call, left, right, .. } = bar;
    let class = match call.outcome {
        _ if is_blocked => "misfit",
        _ if bar.conflicts => "conflicts",
        Outcome::Unknown | Outcome::Failed => "unsure",
        Outcome::Read(_) | Outcome::Done | Outcome::Mismatch(_) => "plain",
    };

    let moment = |number: u64, at: VirtualTime| {
        if at == VirtualTime::ZERO {
            format!("#{number}")
        } else {
            format!("#{number} at {}", time(at.nanos()))
        }
    };
    let end = call.end.map_or_else(
        || "never returned".to_string(),
        |end| format!("returned {}", moment(end.number, end.at)),
    );
    let begin = moment(call.call.number, call.call.at);
    let title = escaped(&format!("{}: {}, called {begin}, {end}", (drawn.name)(call.process), label(call)));

    // The end of a long call may be all that is visible.
    let again = (right - left > LONG + room(&bar.label))
        .then(|| text(right - room(&bar.label) - 15, top, "", &format!("… {}", bar.label)));
    format!(
        "<g class=\"{class}\" data-call=\"{}\"><title>{title}</title>\
         <rect x=\"{left}\" y=\"{top}\" width=\"{}\" height=\"{BAR}\" rx=\"3\"/>{}{}</g>",
        call.call.number,
        right - left,
        text(left + 7, top, "", &bar.label),
        again.unwrap_or_default()
    )
}
