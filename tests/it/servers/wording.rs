//! Compares the reports about a server with `reports/server.txt`.

use super::Project;
use crate::wording::assert_transcript;
use regex::Regex;
use test_host::needs;

#[test]
fn the_reports_about_a_server_are_unchanged() {
    needs!(native_engine);
    let of_host = Regex::new(r"\b[0-9a-f]{16}\b|\d+\.\d+ms|#\d+|record \d+|\d+ events|\([\w.:+]+\)").unwrap();
    // Columns are as wide as their figures.
    let padding = Regex::new("( ?) *…( ?) *").unwrap();
    let mask =
        |printed: String| padding.replace_all(&of_host.replace_all(&printed, "…"), "$1…$2").into_owned();
    let project = Project::new("wording", "");
    assert_transcript("server", project.path(), mask);
}
