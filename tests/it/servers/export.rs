//! The logs, the files and the traffic of servers, in a folder, in the debugger and in reports.

use super::{PROBE, Project};
use crate::support::{root, text};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::process::Command;
use test_host::{assert_omits, lacks, needs, succeeds};

/// The headings that only the report of a failure has.
const FINDING: &str = "What went wrong";
const RECIPE: &str = "Trying it on plain Linux";

const CRASH: &str = "node 0 crashes";

/// Returns a project whose store does not sync, and loses a write in its scenario.
fn careless(name: &str) -> Project {
    let project = Project::new(&format!("export-{name}"), "arguments = ['serve', '/data', 'off']");
    project.write_scenario(
        r#""steps": [{ "call": { "put": { "key": "ship", "value": "<b>afloat" }, "expect": "ok" } },
            { "sleep": "1s" }, { "crash": { "nodes": 0, "keep": "lose" } }, { "sleep": "1s" }, { "restart": 0 }]"#,
    );
    project
}

fn unruly(name: &str) -> Project {
    let project = Project::new(name, "program = './unruly'\nfolders = ['store']");
    project.compile(include_str!("unruly.c"), "-o unruly");
    project.write_scenario(r#""steps": []"#);
    project
}

/// Pipes commands into the debugger, which must end with `code` and print each of `texts`.
#[track_caller]
fn debug(project: &Project, commands: &str, code: i32, texts: &[&str]) -> String {
    let (found, session) = project.debug("story.json --width 80", commands);
    assert_eq!(found, code, "{session}");
    for text in texts {
        assert!(session.contains(text), "`{text}` is missing in:\n{session}");
    }
    session
}

fn read(project: &Project, path: &str) -> String {
    let bytes = fs::read(project.path().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"));
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Returns the report in a folder, which must contain each of `texts`.
#[track_caller]
fn report(project: &Project, folder: &str, texts: &[&str]) -> String {
    let report = read(project, &format!("{folder}/report.md"));
    for text in texts {
        assert!(report.contains(text), "`{text}` is missing in:\n{report}");
    }
    report
}

fn are_equal(project: &Project, one: &str, other: &str) -> bool {
    succeeds(Command::new("diff").args(["-r", one, other]).current_dir(project.path()))
}

/// Returns a line with these fields for each packet in the folder `out` that passes a filter.
fn tshark(project: &Project, filter: &str, fields: &str) -> Vec<String> {
    let mut tshark = Command::new("tshark");
    tshark.args(["-n", "-r", "out/traffic.pcapng", "-T", "fields", "-Y", filter]);
    tshark.args(["ip", "tcp", "udp"].map(|protocol| format!("-o{protocol}.check_checksum:TRUE")));
    tshark.args(fields.split(' ').map(|field| format!("-e{field}")));

    let output = tshark.current_dir(project.path()).output().expect("tshark starts");
    assert!(output.status.success(), "{}", text(&output.stderr));
    text(&output.stdout).lines().map(|line| line.replace('\t', " ")).collect()
}

/// The filter for packets that are malformed, have a wrong checksum, or do not fit into their connection.
const FLAWED: &str =
    "_ws.expert.severity == error || tcp.analysis.lost_segment || tcp.analysis.ack_lost_segment";

#[test]
#[ignore = "slow"]
fn an_export_has_the_logs_and_the_files_around_a_crash_and_repeats() {
    needs!(native_engine);
    let project = careless("crash");
    let explanation = project.ends("explain story.json --quick", 0, &[]);
    let line = explanation.lines().find(|line| line.contains("--export")).unwrap();
    project.ends(&line[line.find("show ").unwrap()..], 0, &["before and after 1 crash"]);

    assert!(read(&project, "exported/crashes/node0-1/before/data/log").contains("afloat"));
    assert_eq!(read(&project, "exported/crashes/node0-1/after/data/log"), "");
    assert!(!read(&project, "exported/node0/data/log").contains("afloat"));
    assert_eq!(read(&project, "exported/node0.log"), "formatted\nserving 0 records\nserving 0 records\n");

    let merged = read(&project, "exported/merged.log");
    let lines = Vec::from_iter(merged.lines().map(|line| line.split_once(" node0 ").unwrap().1));
    let serving = "| serving 0 records";
    assert_eq!(
        lines,
        ["starts", "| formatted", serving, "goes down, see crashes/node0-1", "starts", serving]
    );

    debug(&project, "goto end\nexport again\n", 0, &[]);
    assert!(are_equal(&project, "exported", "again"));
}

#[test]
#[ignore = "slow"]
fn the_report_of_a_lost_write_has_the_calls_the_lost_bytes_and_a_recipe() {
    needs!(native_engine);
    let project = careless("report");
    project.ends("show story.json --export out", 0, &["the whole run fails", "may hold secrets"]);
    let texts = [
        "run\n\n**This run fails:**",
        concat!("Seaworthy: ", env!("CARGO_PKG_VERSION")),
        "  /opt/store\n",
        "\nchanged: /data/log was a file of ",
        "is now a file of 0 bytes; it differs from byte 0",
        "disk: power is lost",
        "\n/opt/store format /data\n",
        "\n/opt/store client\n",
        "\ncp -R crashes/node0-1/after/. /\n/opt/store serve /data off\n",
        FINDING,
        RECIPE,
        "- To crash a node",
        "node 0 | serving 0 records",
        r"PUT /keys/ship HTTP/1.1\r\n",
    ];
    let report = report(&project, "out", &texts);

    let (_, rest) = report.split_once("These client calls").unwrap();
    let (calls, _) = rest.split_once("\n## ").unwrap();
    assert!(calls.contains(" put ") && calls.contains(" get ") && calls.contains("at node 0"), "{calls}");

    let next = rest.split("\n## ").nth(1).unwrap();
    assert!(
        next.starts_with("The last file operations") && next.contains("to /data/log at offset"),
        "{next}"
    );
    assert!(next.ends_with(&format!("{CRASH}\n```\n")), "{next}");

    let (startup, _) = report.rsplit_once("waited until the cluster serves").unwrap();
    let (_, startup) = startup.split_once("## Logs").unwrap();
    assert!(startup.contains("node 0 | formatted") && !startup.contains(PROBE), "{startup}");
}

#[test]
#[ignore = "slow"]
fn the_report_has_the_network_and_linked_programs_and_no_indexes_of_steps() {
    needs!(native_engine);
    let project = Project::new("export-network", "operator.after_start = [['sh', '-c', 'true']]");
    project.write_scenario(
        r#""network": { "latency": { "constant": "2ms" }, "loss": "1%",
            "links": [{ "from": 0, "to": "clients", "latency": { "constant": "3ms" } }] },
        "steps": [{ "restart": 0 }, { "partition": [[0]] },
            { "set_link": { "from": "clients", "to": 0, "latency": { "constant": "40ms" }, "duplicate": "5%" } },
            { "call": { "get": { "key": "a" }, "expect": { "value": "1" } } }]"#,
    );

    project.ends("show story.json --export out", 0, &["the whole run fails"]);
    let texts = [
        "each link: latency 2ms, 1% lost\n",
        "except from node 0 to client 0: latency 3ms, 1% lost\n",
        ": latency 40ms, 1% lost, 5% duplicated\n",
        "partition ends: all nodes",
        "At least one step had no effect",
        "bin/sh\n",
    ];
    let whole = report(&project, "out", &texts);
    assert_omits(&whole, &["steps[0]"]);

    let request = whole.lines().find(|line| line.contains("GET /keys/a ")).unwrap();
    let record = request.split_whitespace().find_map(|word| word.strip_prefix('#')).unwrap();
    project.ends(&format!("show story.json --to {record} --export early"), 0, &[]);
    report(&project, "early", &["still in flight: GET /keys/a "]);
}

#[test]
#[ignore = "slow"]
fn the_report_of_a_pass_says_so_and_has_each_rendered_command_and_file() {
    needs!(native_engine);
    let keys = r#"version = '1.2'
environment.IS_RESTART = '{{ restart }}'
files.motto = "```\n<b>{{ host }}"
operator.after_start = [['touch', '/tmp/{{ host }} is up']]
roles.front = { count = 1, votes = true, serves_clients = true }"#;
    let project = Project::new("export-commands", keys);
    project.write("seaworthy.toml", &read(&project, "seaworthy.toml").replace("sizes = [1]", ""));
    project.write_scenario(r#""steps": [{ "kill": 0 }, { "restart": 0 }]"#);

    project.ends("show story.json --export out", 0, &["the whole run passes"]);
    let texts = [
        "run\n\n**This run passes all checks.**",
        "server: store 1.2",
        "node 0: address 10.0.0.1, host name front0, role front",
        "node 0 is killed  [node 0 is front0]",
        "the files are as the process left them",
        "\nIS_RESTART=False\n",
        "\nIS_RESTART=True\n",
        "````text\n```\n<b>front0\n````\n",
        "touch '/tmp/front0 is up'\n",
    ];
    assert!(!report(&project, "out", &texts).contains(RECIPE));
}

#[test]
#[ignore = "slow"]
fn the_report_of_a_run_without_a_verdict_says_so() {
    needs!(native_engine);
    let project = Project::new("export-no-verdict", "client = ['sh', 'client.sh']");
    let client = r#"read line; echo '{"protocol":1,"operations":["put","get"]}'; read line; exit 7"#;
    project.write("client.sh", client);
    project.write_scenario(r#""steps": []"#);

    project.ends("show story.json --export out", 0, &["the whole run has no verdict"]);
    report(&project, "out", &["run\n\n**This run has no verdict.**", "status 7"]);
    debug(&project, "", 3, &["the client ended"]);
}

#[test]
#[ignore = "slow"]
fn an_export_ends_with_its_event() {
    needs!(native_engine);
    let project = careless("event");
    let session = debug(&project, "export start\ngoto 900ms\nexport early\n", 0, &[]);
    assert!(read(&project, "early/node0/data/log").contains("afloat"));
    assert_eq!(read(&project, "early/node0.log"), "formatted\nserving 0 records\n");
    assert!(!project.path().join("early/crashes").exists());
    let early = report(&project, "early", &["run\n\n**This report covers only the start", "fails later"]);
    assert!(!early.contains(FINDING) && !early.contains(CRASH), "{early}");

    let traffic = read(&project, "early/traffic.pcapng");
    assert!(traffic.contains("PUT /keys/ship") && !traffic.contains("GET /keys/ship"));
    assert!(!read(&project, "start/traffic.pcapng").contains("ship"));

    let record = session.rsplit("up to #").next().unwrap().split(' ').next().unwrap();
    project.ends(&format!("show story.json --to {record} --export shown"), 0, &[]);
    assert!(are_equal(&project, "early", "shown"));
}

#[test]
#[ignore = "slow"]
fn the_export_of_a_death_has_the_last_words_and_the_files() {
    needs!(native_engine);
    let project = Project::new("export-death", "arguments = ['serve', '/data', 'abort']");
    project.write_scenario(
        r#""steps": [{ "call": { "put": { "key": "ship", "value": "afloat" } } }, { "call": { "get": { "key": "bug" } } }]"#,
    );
    project.ends("show story.json --export out", 0, &[]);
    assert!(read(&project, "out/node0.log").contains("Assertion"));
    assert!(read(&project, "out/crashes/node0-1/after/data/log").contains("afloat"));
    assert!(are_equal(&project, "out/node0", "out/crashes/node0-1/after"));
}

#[test]
#[ignore = "slow"]
fn an_export_needs_an_empty_folder_and_a_run_of_programs() {
    needs!(native_engine);
    let project = careless("refused");
    project.write("used/node0.log", "mine");
    project.ends("show story.json --export used", 3, &["used: this folder is not empty"]);
    let refusals = ["not empty", "expected the name of a new folder"];
    let session = debug(&project, "export used\nexport\nexport ~/out\nexport 'out'\n", 2, &refusals);
    assert_eq!(session.matches("a path without quotes or `~`").count(), 2, "{session}");
    assert!(!project.path().join("~").exists());
    assert_eq!(read(&project, "used/node0.log"), "mine");

    project.ends("run story.json --trace trace.ndjson", 1, &[]);
    project.ends("show trace.ndjson --export out", 2, &["a trace has no files"]);
    project.ends("show story.json --node builtin --export out", 3, &["only servers and Go programs"]);
    project.ends("show story.json --to 0 --export out", 2, &["expected a record from 1"]);
    assert!(!project.path().join("out").exists());
}

#[test]
#[ignore = "slow"]
fn names_and_bytes_of_a_server_stay_in_the_folder_and_control_no_terminal() {
    needs!(native_engine);
    let project = unruly("export-unruly");
    let commands = "goto end\nexport out\nlog 0 9999\nlog 0\ndisk 0\ndisk 0 /data/%1B[2J%0A\n\
        disk 0 /data/sparse\ndisk 0 data/sparse 0x4000000\ndisk 0 /data/..%5Cup 4\ndisk 0 /none\n";
    let answers = [
        "all lines: `log 0 ",
        "0000  1b 5d 30 3b",
        "more: `disk 0 /data/sparse 1024`",
        "| end\n",
        "expected an offset below 4",
        "has no file `/none`",
    ];
    let session = debug(&project, commands, 2, &answers);

    let log = read(&project, "out/node0.log");
    assert!(log.contains(&format!("{}.\n", "0".repeat(3_000))));
    assert_eq!(log.lines().filter(|line| line.starts_with("line ")).count(), 5_000);
    let report = report(&project, "out", &[" 120 of ", "characters left out]"]);
    assert!(report.len() < 100_000);
    for text in [session, log, report, read(&project, "out/merged.log")] {
        assert!(!text.contains(|c: char| c.is_control() && c != '\n'));
    }

    let files = Vec::from_iter(fs::read_dir(project.path().join("out/node0/data")).unwrap().flatten());
    assert_eq!(files.len(), 6);
    for file in files {
        let metadata = file.metadata().unwrap();
        assert!(metadata.is_file() && metadata.blocks() < 10_000, "{file:?}");
    }
    assert_eq!(read(&project, "out/node0/data/%1B[2J%0A"), "\x1b]0;title\x07");
    assert_eq!(read(&project, "out/node0/data/way out%link"), "../../../\\u{1b}[2J\n");
}

#[test]
#[ignore = "slow"]
fn the_session_in_the_manual_shows_messages_and_files() {
    needs!(native_engine);
    let page = fs::read_to_string(root().join("docs/debugger.md")).unwrap();
    let blocks = page.split("```text\n").skip(1).map(|rest| rest.split_once("```").unwrap().0);
    let lines = Vec::from_iter(blocks.flat_map(str::lines));
    let commands = Vec::from_iter(lines.iter().filter_map(|line| line.strip_prefix("(debug) ")));
    assert!(commands.len() > 3);

    let parts = Vec::from_iter(lines.iter().flat_map(|line| line.split('…')));
    debug(&careless("manual"), &commands.join("\n"), 0, &parts);
}

#[test]
#[ignore = "slow"]
fn each_report_has_the_bytes_of_the_messages() {
    needs!(native_engine);
    let project = careless("reports");
    project.ends("run story.json --html run.html", 1, &[]);
    let shown = project.ends("show story.json --format html", 0, &[]);
    let mut pages = vec![read(&project, "run.html"), shown];
    for options in ["--runs 1", "--runs 9 --max-fail 9 --no-shrink"] {
        let output = project.ends(&format!("fuzz story.json --seed 1 {options}"), 1, &[]);
        let path = output.lines().find_map(|line| line.strip_prefix("HTML report: ")).unwrap();
        pages.push(read(&project, path));
    }

    for page in pages {
        assert!(page.contains(r"PUT /keys/ship HTTP/1.1\\r\\n\n") && page.contains(r"\n\u003cb>afloat"));
        let (_, data) = page.split_once(r#"{"name":"#).unwrap();
        let data = format!(r#"{{"name":{}"#, data.split_once("</script>").unwrap().0);
        let data: serde_json::Value = serde_json::from_str(&data).unwrap();

        // Runs share the start of their cluster, whose messages must have their bytes too.
        let has_data = |row: &&[serde_json::Value]| {
            let text = usize::try_from(row[7].as_u64().unwrap()).unwrap();
            data["texts"][text] == "TCP data"
        };
        let messages = data["messages"].as_array().unwrap().chunks(8).filter(has_data).map(|row| &row[3]);
        let payloads = data["payloads"].as_array().unwrap().chunks(4).rev().map(|row| &row[0]);
        assert_eq!(Vec::from_iter(messages), Vec::from_iter(payloads));
    }
}

#[test]
#[ignore = "slow"]
fn tshark_decodes_the_http_of_a_run() {
    needs!(native_engine, "tshark");
    let project = careless("http");
    project.ends("show story.json --export out", 0, &[]);

    let fields = "ip.dst tcp.dstport http.request.method http.content_length frame.comment";
    let requests = tshark(&project, r#"http.request.method && http.request.uri == "/keys/ship""#, fields);
    assert!(requests[0].starts_with("10.0.0.1 8000 PUT 9 sent #"), "{requests:?}");
    assert!(requests[1].starts_with("10.0.0.1 8000 GET 0 sent #"), "{requests:?}");
    let (_, record) = requests[0].split_once("delivered #").unwrap();
    debug(&project, &format!("goto {record}"), 0, &["| PUT /keys/ship HTTP/1.1"]);

    let answers = tshark(&project, "http.request_in && frame.time_epoch > 2", "http.response.code");
    assert!(answers.contains(&"404".to_string()), "{answers:?}");
    assert_eq!(tshark(&project, FLAWED, "frame.number"), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn tshark_joins_a_large_request_within_one_machine() {
    needs!(native_engine, "tshark");
    let project = unruly("export-large");
    project.ends("show story.json --export out", 0, &[]);
    let requests = tshark(&project, r#"http.request.method == "POST""#, "ip.src tcp.reassembled.length");
    assert_eq!(requests, ["10.0.0.1 100048"]);
}

#[test]
#[ignore = "slow"]
fn tshark_follows_connections_through_losses_and_crashes() {
    needs!(native_engine, "tshark");
    let project = Project::new("export-losses", "");
    project.write_scenario(
        r#""workload": { "clients": 2, "operations": 30 }, "steps": [
            { "set_link": { "from": "all", "to": "clients", "loss": "40%" } }, { "sleep": "4s" },
            { "crash": 0 }, { "restart": 0 }, { "sleep": "1s" }, { "kill": 0 }, { "sleep": "1s" }]"#,
    );
    project.ends("show story.json --export out", 0, &["2 crashes"]);

    let repeated = tshark(&project, "tcp.analysis.retransmission && tcp.len > 0", "frame.comment");
    assert!(repeated.iter().any(|comment| comment.contains("lost #")), "{repeated:?}");
    assert_eq!(tshark(&project, FLAWED, "frame.number"), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn datagrams_are_captured_and_the_lines_of_nodes_are_merged_in_order() {
    needs!(native_engine);
    let keys = "arguments = ['beat', '{{ ips[1 - index] }}']\nbefore = []\nsizes = [2]";
    let project = Project::new("export-udp", keys);
    project.write(
        "story.json",
        r#"{ "name": "story", "nodes": 2, "down": [0, 1], "end": { "stop": "the nodes only send" }, "steps": [
            { "restart": 1 }, { "sleep": "100ms" }, { "restart": 0 }, { "sleep": "4s" }] }"#,
    );
    debug(&project, "goto 550ms\ngoto end\nexport out\n", 0, &["4 bytes:\n  | beat\n"]);

    let merged = read(&project, "out/merged.log");
    let nodes = merged.lines().filter_map(|line| line.split_once(" | ")?.0.rsplit(' ').next());
    assert_eq!(Vec::from_iter(nodes), ["node1", "node0", "node1", "node0"]);
    if !lacks("tshark") {
        let datagrams = tshark(&project, "ip.src == 10.0.0.2", "udp.dstport udp.payload");
        assert_eq!(datagrams, ["8000 62656174"; 100]);
    }
}

#[test]
#[ignore = "slow"]
fn the_debugger_finds_a_text_in_messages_and_in_printed_lines() {
    needs!(native_engine);
    let commands = "next \"afloat\"\nprev \"serving\"\nprev \"afloat\"";
    let texts = ["PUT /keys/ship", "serving 0 records", "none before this event"];
    debug(&careless("search"), commands, 0, &texts);
}
