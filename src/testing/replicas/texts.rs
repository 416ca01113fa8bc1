//! States, calls and answers as texts of one short line.

use core::fmt::{self, Debug};

/// The most characters of a state or an answer in a violation.
const SHOWN_MAX: usize = 300;

/// Prints a query so that it cannot be taken for a command.
pub(super) struct Query<'a>(pub(super) &'a dyn Debug);

impl Debug for Query<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the query {:?}", self.0)
    }
}

pub(super) fn shown(value: &dyn Debug) -> String {
    excerpt(&format!("{value:?}"), 0)
}

/// Returns two values as texts. Of long ones, it returns the part around their first difference.
pub(super) fn contrasted(one: &dyn Debug, other: &dyn Debug) -> [String; 2] {
    let texts = [format!("{one:?}"), format!("{other:?}")];
    if texts[0] == texts[1] {
        return [
            shown(one),
            format!("{} (prints the same, but `==` is false, as it is for NaN)", shown(other)),
        ];
    }

    let common = texts[0].chars().zip(texts[1].chars()).take_while(|(one, other)| one == other).count();
    let is_long = texts.iter().any(|text| text.chars().count() > SHOWN_MAX);
    let start = if is_long { common.saturating_sub(SHOWN_MAX / 2) } else { 0 };
    texts.map(|text| excerpt(&text, start))
}

/// Returns at most [`SHOWN_MAX`] characters from `start` on, in one line.
pub(super) fn excerpt(text: &str, start: usize) -> String {
    let mut rest = text.chars().skip(start);
    let middle: String = rest.by_ref().take(SHOWN_MAX).collect();
    let ellipsis = |is_cut: bool| if is_cut { "…" } else { "" };
    format!("{}{}{}", ellipsis(start > 0), middle.replace('\n', " "), ellipsis(rest.next().is_some()))
}

#[cfg(test)]
mod tests {
    use super::{SHOWN_MAX, contrasted};

    #[test]
    fn long_states_are_shown_where_they_differ() {
        let one = vec!["é"; 1_000];
        let mut other = one.clone();
        other[700] = "odd";

        let [one, other] = contrasted(&one, &other);
        assert!(other.contains("odd") && !one.contains("odd"));
        assert_eq!(other.chars().count(), SHOWN_MAX + 2);
        assert!(contrasted(&1, &1)[1].contains("NaN"));
        assert_eq!(contrasted(&[1, 2], &[1, 3]), ["[1, 2]", "[1, 3]"]);
    }
}
