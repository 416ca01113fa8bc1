//! Plain HTML pages, in the style of the report. Every text is escaped here.
//!
//! They work without a script. Only a page with a command or a history has a small one.

use crate::page::{COPY, TIMES, escaped};

const STYLE: &str =
    concat!(include_str!("page/base.css"), include_str!("document.css"), include_str!("history/style.css"));

/// The tags that begin a history and a command.
const HISTORY: &str = "<figure class=\"history\">";
const COMMAND: &str = "<span class=\"command\">";

/// A page in one file that loads nothing.
#[derive(Clone, Debug)]
pub struct Document {
    title: String,
    body: String,
}

/// The content of a cell, or of an item in a list.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Content {
    /// A text.
    Text(String),
    /// A text that stands out.
    Strong(String),
    /// Lines that keep their layout.
    Code(String),
    /// A command, with a button that copies it.
    Command(String),
    /// A text, and the parts of the path to the file that it opens, from the directory of the page.
    Link(String, Vec<Vec<u8>>),
    /// A bar for a part of a whole, with the part as a number.
    Share(u64, u64),
}

impl Content {
    fn markup(&self) -> String {
        let lines = |text: &str| text.lines().map(escaped).collect::<Vec<_>>().join("\n");

        match self {
            Self::Text(text) => escaped(text),
            Self::Strong(text) => format!("<b>{}</b>", escaped(text)),
            Self::Code(text) => format!("<code>{}</code>", lines(text)),
            Self::Command(text) => {
                format!("{COMMAND}<code>{}</code><button type=\"button\">Copy</button></span>", lines(text))
            }
            Self::Link(text, path) => {
                let byte = |byte: &u8| match byte {
                    b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'.' | b'-' | b'_' => {
                        char::from(*byte).to_string()
                    }
                    _ => format!("%{byte:02X}"),
                };
                let path: Vec<String> = path.iter().map(|part| part.iter().map(byte).collect()).collect();
                format!("<a href=\"./{}\">{}</a>", path.join("/"), escaped(text))
            }
            Self::Share(part, whole) => {
                format!(
                    "<meter value=\"{part}\" max=\"{}\" aria-hidden=\"true\"></meter> {part}",
                    whole.max(&1)
                )
            }
        }
    }
}

impl Document {
    /// Returns a page that begins with a verdict on a subject, and a headline.
    #[must_use]
    pub fn new(verdict: &str, failed: bool, subject: &str, headline: &str) -> Self {
        let verdict = escaped(verdict);
        let subject = escaped(subject);
        let class = if failed { "failed" } else { "" };
        let body = format!(
            "<p id=\"subject\"><span id=\"verdict\" class=\"{class}\">{verdict}</span> \
             <span>{subject}</span></p>\n\
             <h1 id=\"headline\">{}</h1>\n",
            escaped(headline)
        );
        Self { title: format!("{subject}: {verdict}"), body }
    }

    pub(crate) fn markup(&mut self, markup: &str) {
        self.body += markup;
    }

    /// Adds a heading.
    pub fn heading(&mut self, text: &str) {
        self.body += &format!("<h2>{}</h2>\n", escaped(text));
    }

    /// Adds a paragraph.
    pub fn paragraph(&mut self, content: &Content) {
        self.body += &format!("<p>{}</p>\n", content.markup());
    }

    /// Adds paragraphs that belong together.
    pub fn block(&mut self, paragraphs: &[Content]) {
        self.body += "<div class=\"block\">\n";
        for content in paragraphs {
            self.paragraph(content);
        }
        self.body += "</div>\n";
    }

    /// Adds a list, unless it is empty.
    pub fn list(&mut self, items: &[String]) {
        if !items.is_empty() {
            let items: String = items.iter().map(|item| format!("<li>{}</li>\n", escaped(item))).collect();
            self.body += &format!("<ul>\n{items}</ul>\n");
        }
    }

    /// Adds a table of names and their values.
    pub fn table(&mut self, headings: [&str; 2], rows: &[(String, Content)]) {
        let [name, value] = headings.map(escaped);
        self.body +=
            &format!("<table>\n<tr><th scope=\"col\">{name}</th><th scope=\"col\">{value}</th></tr>\n");
        for (name, value) in rows {
            self.body += &format!("<tr><td>{}</td><td>{}</td></tr>\n", escaped(name), value.markup());
        }
        self.body += "</table>\n";
    }

    /// Returns the text of the page.
    #[must_use]
    pub fn finish(self) -> String {
        let Self { title, body } = self;
        let mut policy = "default-src 'none'; style-src 'unsafe-inline'".to_string();
        let mut script = String::new();
        if body.contains(COMMAND) || body.contains(HISTORY) {
            policy += "; script-src 'unsafe-inline'";
            script = format!("<script>\n{COPY}{TIMES}</script>\n");
        }

        format!(
            "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
             <meta name=\"generator\" content=\"seaworthy\">\n\
             <meta http-equiv=\"Content-Security-Policy\" content=\"{policy}\">\n\
             <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
             <meta name=\"color-scheme\" content=\"light dark\">\n\
             <title>{title}</title>\n<style>\n{STYLE}</style>\n</head>\n\
             <body>\n<main>\n{body}</main>\n{script}</body>\n</html>\n"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page_with(content: &Content) -> String {
        let mut page = Document::new("FAIL", true, "subject", "headline");
        page.paragraph(content);
        page.finish()
    }

    #[test]
    fn a_command_brings_a_script_and_no_text_does() {
        let hostile = format!("{COMMAND}<script>alert(1)</script>");
        for (content, scripts) in [(Content::Code(hostile.clone()), 0), (Content::Command(hostile), 1)] {
            let page = page_with(&content);
            for part in ["<script", "script-src", "<button"] {
                assert_eq!(page.matches(part).count(), scripts, "{part} in {content:?}");
            }
        }
    }
}
