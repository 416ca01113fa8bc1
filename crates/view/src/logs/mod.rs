//! The logs of all nodes at a few moments, side by side, as an SVG document in the style of the figures in
//! the Raft paper.
//!
//! [`moments`] selects the moments, [`panels`] finds what the logs hold at each, and [`picture`] draws that.

mod moments;
mod panels;
mod picture;
#[cfg(test)]
mod tests;

use crate::About;
use crate::records::Records;

/// The most panels in a picture: the last ones.
const PANELS_MAX: usize = 12;

impl Records<'_> {
    /// Returns the logs of the nodes as an SVG document, with a panel for the end of each chapter (`note`) in
    /// the window. Without chapters, there is a panel for each new leader and one for the end. The picture
    /// ends at the first violation.
    ///
    /// It has at most the last 12 panels, with 15 nodes and 12 log indexes each, and says what it leaves out.
    #[must_use]
    pub fn logs(self, about: &About) -> String {
        let mut moments = moments::select(self.lines, self.nodes, about);
        let earlier = moments.len().saturating_sub(PANELS_MAX);
        let since = moments.drain(..earlier).next_back().map_or(0, |moment| moment.end);
        let nodes = panels::nodes_to_draw(self, &moments);
        let mut left_out = Vec::from_iter(self.reader().missing_logs().map(str::to_string));
        if earlier > 0 || (about.window.is_none() && self.dropped().number > 0) {
            left_out.push("Earlier moments are left out.".to_string());
        }
        if nodes.len() < usize::from(self.nodes) {
            left_out.push(format!("{} of {} nodes are drawn.", nodes.len(), self.nodes));
        }
        picture::draw(about, &nodes, &panels::replay(self, about, &nodes, since, moments), &left_out)
    }
}
