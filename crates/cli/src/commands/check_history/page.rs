//! The page of `check-history --html`.

use super::assumptions::Assumptions;
use super::{idle, text};
use seaworthy_checker::linear::{Checked, Verdict};
use seaworthy_record::history::{History, Model};
use seaworthy_view::{Content, Document};

pub(super) fn page(
    name: &str,
    history: &History,
    model: &Model,
    checked: &Checked,
    assumptions: &Assumptions<'_>,
) -> String {
    let (verdict, headline) = match (&checked.verdict, idle(history, checked)) {
        (Verdict::Violation(_), _) => ("FAIL", "The history is not linearizable"),
        (Verdict::Undecided { .. }, _) if checked.depends_on_null => {
            ("UNDECIDED", "The verdict depends on the reads of null")
        }
        (Verdict::Undecided { .. }, _) => ("UNDECIDED", "The search reached no verdict"),
        (Verdict::Linearizable, Some(_)) => ("UNDECIDED", "The history has nothing to check"),
        (Verdict::Linearizable, None) => ("PASS", "The history is linearizable"),
    };

    let mut page = Document::new(verdict, verdict != "PASS", name, headline);
    page.list(&assumptions.notes());
    page.history(history, model, checked);
    page.heading("The verdict in words");
    page.paragraph(&Content::Code(text(name, history, checked, assumptions)));
    page.finish()
}
