//! The cells of the debugger's tables, and their styles.

use anstyle::{AnsiColor, Color, Style};

/// A text and its style.
pub(super) type Cell = (Style, String);

pub(super) const PLAIN: Style = Style::new();
pub(super) const DIM: Style = Style::new().dimmed();
pub(super) const BOLD: Style = Style::new().bold();
pub(super) const WRONG: Style = Style::new().bold().fg_color(Some(Color::Ansi(AnsiColor::Red)));
pub(super) const NEW: Style = Style::new().bold().fg_color(Some(Color::Ansi(AnsiColor::Yellow)));
