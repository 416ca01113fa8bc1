//! The plain pages: of a history, and of a campaign.

use crate::support::{directory_with, printed};
use std::path::Path;

fn read(directory: &Path, name: &str) -> String {
    std::fs::read_to_string(directory.join(name)).expect("the page exists")
}

#[track_caller]
fn assert_has(page: &str, parts: &[&str]) {
    let body = page.split_once("<body>").expect("the page has a body").1;
    for part in parts {
        assert!(body.contains(part), "{part}\n{body}");
    }
}

const JEPSEN: &str = "{:process 0, :type :invoke, :f :write, :value 1}\n\
                      {:process 0, :type :ok, :f :write, :value 1}\n\
    {:process :nemesis, :type :info, :f :start-partition, :value nil}\n\
    {:process :nemesis, :type :info, :f :start-partition, :value [:isolated {\"n1\" #{\"n2\"}}]}\n\
    {:process 0, :type :invoke, :f :write, :value 2}\n{:process 0, :type :ok, :f :write, :value 2}\n\
    {:process 1, :type :invoke, :f :read, :value nil}\n{:process 1, :type :ok, :f :read, :value 1}\n";

#[test]
fn the_page_of_a_history_has_its_calls_its_faults_and_its_verdict() {
    let good = JEPSEN.replace(":ok, :f :read, :value 1", ":ok, :f :read, :value 2");
    let directory = &directory_with("plain_pages/history", &[("bad.edn", JEPSEN), ("good.edn", &good)]);
    assert_eq!(
        printed(directory, "check-history bad.edn --html a.html", 1),
        printed(directory, "check-history bad.edn", 1)
    );
    let page = read(directory, "a.html");
    let caption = "get #7 of process 1 returned 1, but in this order the key held 2 while it ran.";
    assert_has(&page, &["The history is not linearizable", caption, ">start-partition</text>", "put 2 → ok"]);
    printed(directory, "check-history bad.edn --html b.html", 1);
    assert_eq!(read(directory, "b.html"), page);
    let again =
        "{:process :nemesis, :type :info, :f :start-partition}\n".repeat(2) + "{:process 1, :type :invoke";
    std::fs::write(directory.join("twice.edn"), JEPSEN.replace("{:process 1, :type :invoke", &again))
        .unwrap();
    printed(directory, "check-history twice.edn --html b.html", 1);
    assert_eq!(read(directory, "b.html").matches(">start-partition</text>").count(), 2);
    printed(directory, "check-history good.edn --html a.html", 0);
    assert_has(&read(directory, "a.html"), &["The history is linearizable", "The line is a valid order"]);
    assert!(printed(directory, "check-history good.edn bad.edn --html c.html", 2).contains("one history"));
    printed(directory, "check-history bad.edn --html bad.edn", 2);
    assert_eq!(read(directory, "bad.edn"), JEPSEN);
}

/// Fails in one way if node 0 wins the first election, in another if node 1 does, and passes if node 2 does.
const LOTTERY: &str = r#"{ "name": "lottery", "nodes": 3, "end": { "stop": "only the election counts" }, "steps": [
    { "until": { "that": "single_leader" } },
    { "assert": { "not": { "role": { "of": 0, "is": "leader" } } } },
    { "until": { "that": { "not": { "role": { "of": 1, "is": "leader" } } }, "within": "1ms" } } ] }"#;

#[test]
#[ignore = "slow"]
fn the_page_of_a_campaign_links_to_its_reports_and_is_the_same_after_a_merge() {
    let directory = &directory_with("plain_pages/campaign", &[("lottery.json", LOTTERY)]);
    std::fs::create_dir(directory.join("pages")).unwrap();
    let search = "fuzz lottery.json --seed 1 --runs 30 --max-fail 30";
    printed(directory, &format!("{search} --capsules a#b --results r.ndjson --html pages/a.html"), 1);
    let page = read(directory, "pages/a.html");
    assert_has(
        &page,
        &[
            "of 30 runs failed, with 2 kinds of failure",
            "What was reached",
            "<li>no passing run installed a snapshot",
        ],
    );
    let links: Vec<&str> = page.split("href=\"").skip(1).filter_map(|rest| rest.split('"').next()).collect();
    assert_eq!(links.len(), 2);
    for link in links {
        assert!(
            link.starts_with("./../a%23b/")
                && directory.join("pages").join(link.replace("%23", "#")).is_file(),
            "{link}"
        );
    }
    printed(directory, "merge r.ndjson --scenario lottery.json --capsules a#b --html pages/b.html", 1);
    assert_eq!(read(directory, "pages/b.html"), page);

    let entry = "[[accept]]\nnode = 'builtin'\nscenario = 'lottery'\nreason = '<i>known'";
    std::fs::write(directory.join("seaworthy.toml"), entry).unwrap();
    printed(directory, &format!("{search} --no-capsule --html c.html"), 0);
    assert_has(
        &read(directory, "c.html"),
        &["No new failure in 30 runs", "Accepted findings", "(&lt;i&gt;known)"],
    );
}
