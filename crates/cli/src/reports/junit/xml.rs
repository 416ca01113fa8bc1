//! The elements of a JUnit report, and their XML.
//!
//! `quick-junit` writes the same, but its libraries for dates and ids add four seconds to a first build.

use crate::terminal::annotation::plain;
use quick_xml::Writer;
use quick_xml::events::{BytesDecl, BytesText, Event};
use std::io;

/// A test. Its `result` is `None` if it has passed without a note.
pub(crate) struct TestCase {
    pub(super) name: String,
    pub(super) result: Option<Element>,
}

/// The tests of a scenario, a capsule or a command.
pub(crate) struct TestSuite {
    pub(super) class: String,
    pub(super) file: Option<String>,
    pub(super) tests: Vec<TestCase>,
    /// The time that the tests took together.
    pub(super) millis: u64,
    pub(super) properties: Vec<Element>,
    pub(crate) output: Option<String>,
}

impl TestCase {
    fn has(&self, tag: &str) -> bool {
        self.result.as_ref().is_some_and(|result| result.tag == tag)
    }
}

impl TestSuite {
    pub(crate) fn add_property(&mut self, name: &str, value: &str) {
        self.properties.push(Element::new("property").with("name", name).with("value", value));
    }

    fn count(&self, tag: &str) -> usize {
        self.tests.iter().filter(|test| test.has(tag)).count()
    }

    fn into_element(self) -> Element {
        let mut suite = Element::new("testsuite")
            .with("name", &self.class)
            .with("tests", &self.tests.len().to_string())
            .with("skipped", &self.count("skipped").to_string())
            .with("errors", &self.count("error").to_string())
            .with("failures", &self.count("failure").to_string())
            .with("time", &seconds(self.millis));
        if let Some(file) = &self.file {
            suite = suite.with("file", file);
        }

        // Build servers add up the times of the tests, so the shares are whole milliseconds that add up
        // exactly.
        let mut millis = self.millis;
        let mut sharing = (self.tests.len() - self.count("skipped")) as u64;
        if !self.properties.is_empty() {
            suite.children.push(Element { children: self.properties, ..Element::new("properties") });
        }
        for test in self.tests {
            let has_run = !test.has("skipped");
            let share = if has_run { millis.div_ceil(sharing) } else { 0 };
            millis -= share;
            sharing -= u64::from(has_run);

            let case = Element { children: Vec::from_iter(test.result), ..Element::new("testcase") };
            let case = case.with("name", &test.name).with("classname", &self.class);
            suite.children.push(case.with("time", &seconds(share)));
        }
        suite.children.extend(self.output.map(|text| Element::of_text("system-out", &text)));
        suite
    }
}

/// An element with either a text or children. It replaces the characters that XML forbids.
pub(super) struct Element {
    tag: &'static str,
    attributes: Vec<(&'static str, String)>,
    text: Option<String>,
    children: Vec<Self>,
}

impl Element {
    const fn new(tag: &'static str) -> Self {
        Self { tag, attributes: Vec::new(), text: None, children: Vec::new() }
    }

    pub(super) fn of_text(tag: &'static str, text: &str) -> Self {
        Self { text: Some(plain(text)), ..Self::new(tag) }
    }

    /// Adds an attribute.
    pub(super) fn with(mut self, name: &'static str, value: &str) -> Self {
        self.attributes.push((name, plain(value)));
        self
    }

    fn write<'a>(&self, to: &'a mut Writer<Vec<u8>>) -> io::Result<&'a mut Writer<Vec<u8>>> {
        let attributes = self.attributes.iter().map(|(name, value)| (*name, value.as_str()));
        let element = to.create_element(self.tag).with_attributes(attributes);
        match &self.text {
            Some(text) => element.write_text_content(BytesText::new(text)),
            None if self.children.is_empty() => element.write_empty(),
            None => element
                .write_inner_content(|to| self.children.iter().try_for_each(|it| it.write(to).map(drop))),
        }
    }
}

fn seconds(millis: u64) -> String {
    format!("{}.{:03}", millis / 1_000, millis % 1_000)
}

/// Returns the text of a report.
pub(super) fn document(suites: Vec<TestSuite>) -> io::Result<String> {
    let sum = |count: fn(&TestSuite) -> usize| suites.iter().map(count).sum::<usize>().to_string();
    // The schema of Jenkins's xUnit plugin allows `skipped` on a suite, but not on the root.
    let mut root = Element::new("testsuites")
        .with("name", "seaworthy")
        .with("tests", &sum(|suite| suite.tests.len()))
        .with("failures", &sum(|suite| suite.count("failure")))
        .with("errors", &sum(|suite| suite.count("error")))
        .with("time", &seconds(suites.iter().map(|suite| suite.millis).sum()));
    root.children.extend(suites.into_iter().map(TestSuite::into_element));

    let mut writer = Writer::new_with_indent(Vec::new(), b' ', 4);
    writer.write_event(Event::Decl(BytesDecl::new("1.0", Some("UTF-8"), None)))?;
    root.write(&mut writer)?.write_indent()?;
    String::from_utf8(writer.into_inner()).map_err(io::Error::other)
}
