//! `check-node` passes correct nodes, and names the typical mistakes in an adapter. The nodes are what `init`
//! writes for Python.

use crate::support::{directory_with, printed, program, text};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use test_host::needs;

const SKIP: &str = "SKIP";

/// Replacements in the adapter, or else in its library.
type Edits = &'static [(&'static str, &'static str)];

/// Returns a directory with the adapter of `init` after some edits.
fn edited(name: &str, edits: &[(&str, &str)]) -> PathBuf {
    let directory = directory_with(&format!("adapter_mistakes/{name}"), &[]);
    printed(&directory, "init --adapter python .", 0);
    for (old, new) in edits {
        let files = ["adapter.py", "raft.py"].map(|file| directory.join(file));
        let read = |file: &PathBuf| fs::read_to_string(file).expect("`init` wrote the file");
        let file = files
            .iter()
            .find(|file| read(file).contains(old))
            .unwrap_or_else(|| panic!("no file has `{old}`"));
        fs::write(file, read(file).replace(old, new)).expect("the file can be written");
    }
    directory
}

/// Returns the last step of the check.
fn last_step(directory: &Path) -> Value {
    let arguments = ["check-node", "--node", "my-raft", "--format", "json"];
    let output = program().current_dir(directory).args(arguments).output().expect("the program starts");
    let report: Value =
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}", text(&output.stderr)));
    assert_eq!(output.status.code(), Some((report["verdict"] == "FAIL").into()));
    report["steps"].as_array().and_then(|steps| steps.last()).expect("there is a step").clone()
}

const NO_BLOCKING: (&str, &str) = ("\"blocking_storage\",  #", "#");
const NO_TICKS: (&str, &str) = ("\"ticks\",  #", "#");
const SEND: &str = "self.host.send(to, message)";
const APPLY: &str = "self.host.apply(index, encode(entry))";

/// Makes the adapter set timers in place of ticks.
const TIMERS: Edits = &[
    NO_TICKS,
    ("log, self)", "log, self)\n        self.options = options\n        self.wait()  # at the start"),
    (
        "== \"tick\":\n            self.raft.tick()",
        "in (\"timer\", \"campaign\"):\n            self.raft.ticks = 10**6\n            self.raft.tick()",
    ),
    (
        "    def leader(self)",
        "        if self.raft.ticks == 0:\n            self.wait()  # again\n\n    def wait(self):\n        \
         self.raft.ticks, leads = 1, self.raft.role == 'leader'\n        \
         span = [self.options['heartbeat_ns']] * 2 if leads else \
         self.options['election_timeout_ns']\n        \
         self.host.act('cancel_timer', timer='election' if leads else 'heartbeat')\n        \
         self.host.set_timer('heartbeat' if leads else 'election', *span)\n\n    def leader(self)",
    ),
];

/// Makes a new leader append an empty entry.
const EMPTY_ENTRY: (&str, &str) = (
    "self.matched = dict.fromkeys(self.peers, 0)",
    "self.matched = dict.fromkeys(self.peers, 0)\n            self._replace_after(len(self.log), \
     [Entry(self.term, None)])",
);

/// Checks the id of each mistake, and a part of its advice.
fn names(group: &str, mistakes: &[(&[Edits], &str, &str)]) {
    let mut wrong = Vec::new();
    for (number, (edits, id, advice)) in mistakes.iter().enumerate() {
        let last = last_step(&edited(&format!("{group}_{number}"), &edits.concat()));
        if last["mistake"]["id"] != *id || !last["mistake"]["advice"].to_string().contains(advice) {
            wrong.push(format!("expected {id} with `{advice}`, found {last}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
#[ignore = "slow"]
fn a_string_in_place_of_a_list_is_one_name() {
    needs!("python3");
    let directory = edited("one_name", &[(r#"["set_term"]"#, r#""set_term", operations="ping""#)]);
    let steps = r#"[{ "administer": { "operation": "ping", "node": 0 } }]"#;
    fs::write(directory.join("ping.json"), format!(r#"{{ "name": "ping", "nodes": 3, "steps": {steps} }}"#))
        .unwrap();
    let ran = printed(&directory, "run ping.json --node my-raft --seed 1", 0);
    assert!(ran.contains("PASS"), "{ran}");
}

#[test]
#[ignore = "slow"]
fn a_declaration_of_the_wrong_type_is_an_error_without_a_traceback() {
    needs!("python3");
    for (argument, why) in [
        ("settings={'cache': {'on', 'off'}}", "found a set in the setting `cache`"),
        ("settings={'size': range(2)}", "found 0 in the setting `size`"),
        ("settings={'cache'}", "in `settings`: expected a dict"),
        ("operations=[b'ping']", "found b'ping' in `operations`"),
        ("drills=None", "found None in `drills`"),
    ] {
        let directory = edited("wrong_type", &[(r#"["set_term"]"#, &format!("['set_term'], {argument}"))]);
        let output = printed(&directory, "fuzz --node my-raft --runs 1", 3);
        assert!(output.contains(why) && !output.contains("Traceback"), "{output}");
    }
}

#[test]
#[ignore = "slow"]
fn a_message_that_json_cannot_hold_is_an_error_of_the_adapter() {
    needs!("python3");
    let directory = edited("not_json", &[("host.send(", "host.actions.append({b'raw'}) or self.host.send(")]);
    let output = printed(&directory, "fuzz --node my-raft --seed 1 --runs 3 --no-shrink", 1);
    assert!(output.contains("a value that JSON cannot hold") && !output.contains("Traceback"), "{output}");
}

#[test]
#[ignore = "slow"]
fn an_explanation_names_the_settings_that_are_not_at_their_defaults() {
    needs!("python3");
    let settings = "['set_term'], settings={'cache': ('on', 'off'), 'colour': ['red', 'blue']}";
    let directory = edited("explained_setting", &[(r#"["set_term"]"#, settings)]);
    let scenario = r#"{ "name": "off", "nodes": 3, "program": { "settings": { "cache": "off" } },
        "steps": [{ "assert": { "up": 2 } }] }"#;
    fs::write(directory.join("off.json"), scenario).unwrap();

    let output = printed(&directory, "explain off.json --node my-raft --quick", 0);
    assert!(output.contains("The nodes run with cache=off (default on)."), "{output}");
}

#[test]
#[ignore = "slow"]
fn what_init_writes_passes_the_check_and_a_search() {
    needs!("python3");
    let directory = edited("unchanged", &[]);
    let checked = printed(&directory, "check-node --node my-raft", 0);
    assert!(checked.starts_with("PASS start ") && checked.contains("\nPASS blocking_storage "), "{checked}");
    assert_eq!(checked, printed(&directory, "check-node --node my-raft", 0));
    printed(
        &directory,
        &format!("fuzz --node my-raft --seed 1 --jobs 1 --runs {}", test_host::bulk(5, 1_000)),
        0,
    );
}

#[test]
#[ignore = "slow"]
fn a_node_with_timers_and_an_empty_entry_passes() {
    needs!("python3");
    assert_eq!(last_step(&edited("timers", &[TIMERS, &[EMPTY_ENTRY]].concat()))["verdict"], "PASS");
}

/// Returns the report of a check that passes.
fn passed(directory: &Path) -> Value {
    let report = printed(directory, "check-node --node my-raft --format json", 0);
    serde_json::Deserializer::from_str(&report).into_iter().next().expect("it prints").expect("it is JSON")
}

#[test]
#[ignore = "slow"]
fn advice_names_the_design_and_leaves_the_exit_code_alone() {
    const DECLARES_NOOP: (&str, &str) = ("differences=[]", "differences=['always_noop']");
    const NO_EMPTY_ENTRY: (&str, &str) =
        ("entry.get(\"command\")) for entry in start", "entry.get(\"command\") or '') for entry in start");
    const FAILS_ON_EMPTY_ENTRY: (&str, &str) =
        ("entry.get(\"command\")) for entry in start", "entry.get(\"command\") + '') for entry in start");
    const OWN_COMMAND: (&str, &str) = ("[Entry(self.term, None)]", "[Entry(self.term, 'bm9vcA==')]");

    needs!("python3");
    let cases: [(Edits, &[&str], Option<&str>); 7] = [
        (&[], &[], None),
        (&[EMPTY_ENTRY], &["always_noop"], Some(r#""differences": ["always_noop"]"#)),
        (&[EMPTY_ENTRY, DECLARES_NOOP], &[], None),
        (&[DECLARES_NOOP], &["no_first_entry"], Some(r#""differences": []"#)),
        (&[EMPTY_ENTRY, OWN_COMMAND], &["first_entry_is_a_command"], None),
        (&[NO_EMPTY_ENTRY], &["no_empty_entries"], Some(r#""differences": ["no_empty_entries"]"#)),
        (&[FAILS_ON_EMPTY_ENTRY], &["no_empty_entries"], Some(r#""differences": ["no_empty_entries"]"#)),
    ];
    for (number, (edits, ids, line)) in cases.into_iter().enumerate() {
        let report = passed(&edited(&format!("design_{number}"), edits));
        let advice = report["advice"].as_array().unwrap();
        assert_eq!(Vec::from_iter(advice.iter().map(|it| it["id"].as_str().unwrap())), ids, "{edits:?}");
        assert_eq!(report["declare"]["line"].as_str(), line, "{edits:?}");
    }

    let directory = edited("design_text", &[EMPTY_ENTRY]);
    let text = printed(&directory, "check-node --node my-raft", 0);
    assert!(text.contains("\n  \"differences\": [\"always_noop\"]\n"), "{text}");
    assert_eq!(text, printed(&directory, "check-node --node my-raft", 0));

    let skipping = printed(&directory, "check-node --node my-raft --skip vote,own_vote", 0);
    let next = skipping.lines().find(|line| line.starts_with("next: ")).unwrap();
    assert!(next.contains(" check-node ") && next.ends_with(" --skip vote,own_vote"), "{next}");
}

#[test]
fn the_built_in_node_passes_the_step_of_every_feature() {
    let checked = printed(crate::support::root(), "check-node", 0);
    assert!(!checked.contains(SKIP), "{checked}");
    assert!(checked.lines().filter(|line| line.starts_with("PASS")).count() > 40, "{checked}");
}

#[test]
#[ignore = "slow"]
fn a_missing_convention_is_named() {
    const FROM_ONE: (&str, &str) =
        ("        self.commit = 0\n", "        self.commit = 0\n        assert config.id > 0\n");
    const ZERO_IS_NONE: (&str, &str) = ("self.ticks += 1", "self.ticks += self.config.id > 0");
    const SILENT: (&str, &str) = ("self.host.accept(index, self.raft.term)", "pass");
    const SHIFTED: Edits = &[
        ("id=start[\"id\"]", "id=start[\"id\"] + 1"),
        ("voters=start[\"configuration\"][\"voters\"]", "voters=[1, 2, 3]"),
    ];
    const PLACEHOLDER: Edits =
        &[("for entry in start[\"entries\"]]", "for entry in start[\"entries\"]] or [raft.Entry(0, None)]")];

    needs!("python3");
    names(
        "conventions",
        &[
            (&[&[FROM_ONE]], "node_ids", "passes if the node declares the convention `ids_from_one`"),
            (&[SHIFTED], "node_ids", "`ids_from_one`, and pass all ids on unchanged"),
            (&[&[NO_TICKS]], "ticks", "passes if the node declares the convention `ticks`"),
            (
                &[&[NO_BLOCKING]],
                "sent_before_durable",
                "passes if the node declares the convention `blocking_storage`",
            ),
            (&[&[NO_TICKS, ZERO_IS_NONE]], "node_ids", "`ids_from_one` and the convention `ticks`"),
            (&[&[SILENT]], "unanswered", "passes if the node declares the convention `late_answers`"),
            (
                &[PLACEHOLDER],
                "index_off_by_one",
                "passes if the node declares the convention `founding_entry`",
            ),
        ],
    );
}

#[test]
#[ignore = "slow"]
fn mistakes_with_time_are_named() {
    needs!("python3");
    names(
        "time",
        &[
            (&[TIMERS, &[("self.wait()  # at the start", "")]], "no_timer", "in the answer to `start`"),
            (&[TIMERS, &[("self.wait()  # again", "pass")]], "no_election", "a timer fires once"),
            (&[TIMERS, &[("*span)", "*[ns // 10**6 for ns in span])")]], "timer_unit", "nanoseconds"),
            (&[TIMERS, &[("(\"timer\", \"campaign\")", "(\"timer\",)")]], "campaign_ignored", "`campaign`"),
            (
                &[
                    TIMERS,
                    &[(
                        "self.options = options",
                        "self.options = {'heartbeat_ns': 10**7, 'election_timeout_ns': [10**8, 10**9]}",
                    )],
                ],
                "own_timeouts",
                "`options.election_timeout_ns`",
            ),
            (&[&[("self.ticks >= self.config.heartbeat_ticks", "False")]], "no_heartbeats", "`heartbeat`"),
        ],
    );
}

#[test]
#[ignore = "slow"]
fn mistakes_with_the_disk_are_named() {
    const LATE_WRITE: Edits = &[
        (
            "self.host.persist(first=first, entries=[encode(entry) for entry in entries])",
            "self.late = dict(first=first, entries=[encode(entry) for entry in entries])\n        \
          if self.raft.role == 'leader':\n            self.host.persist(**self.__dict__.pop('late'))",
        ),
        (
            SEND,
            "self.host.send(to, message)\n        if 'late' in self.__dict__:\n            \
                self.host.persist(**self.__dict__.pop('late'))",
        ),
    ];

    needs!("python3");
    names(
        "disk",
        &[
            (&[&[("self.host.persist(term=term, vote=vote)", "pass")]], "not_persisted", "`persist`"),
            (&[&[("self.host.persist(first=", "dict(first=")]], "not_persisted", "`persist`"),
            (&[LATE_WRITE], "sent_before_persist", "Put `persist` before the `send`"),
            (&[&[("persist(first=first", "persist(first=first - 1")]], "index_off_by_one", "from 1"),
            (&[&[("start[\"term\"], start[\"vote\"]", "0, None")]], "not_restored", "`term`, `vote`"),
            (&[&[("for entry in start[\"entries\"]", "for entry in []")]], "not_restored", "`entries`"),
            (&[&[("start[\"vote\"]", "None")]], "not_restored", "`vote`"),
            (
                &[&[("vote=vote)", "vote=None if vote == self.raft.config.id else vote)")]],
                "not_restored",
                "`vote`",
            ),
        ],
    );
}

#[test]
#[ignore = "slow"]
fn mistakes_in_reports_are_named() {
    const SKIPS_EMPTY: (&str, &str) = (APPLY, "entry.command and self.host.apply(index, encode(entry))");
    const NEXT_INDEX: (&str, &str) =
        ("match_index=previous + len(entries))", "match_index=previous + len(entries) + 1)");
    const NO_ENTRIES: Edits = &[
        (SEND, "self.host.send(to, {**message, 'entries': 0, 'own': message.get('entries')})"),
        ("request[\"entries\"]", "request[\"own\"]"),
    ];

    needs!("python3");
    names(
        "reports",
        &[
            (&[&[("self.host.role(role, term)", "pass")]], "role_not_reported", "the action `role`"),
            (&[&[("return self.raft.leader", "return None")]], "leader_not_named", "the field `leader`"),
            (&[&[(APPLY, "pass")]], "not_applied", "`apply`"),
            (&[&[EMPTY_ENTRY, SKIPS_EMPTY]], "empty_entry_not_applied", "also empty entries"),
            (&[&[("self.commit = 0", "self.commit = len(log)")]], "not_applied_again", "After each start"),
            (&[&[("host.apply(index,", "host.apply(index - 1,")]], "index_off_by_one", "from 1"),
            (&[&[NEXT_INDEX]], "message_described_wrongly", "not the next one"),
            (&[NO_ENTRIES], "message_described_wrongly", "the listed fields"),
            (
                &[&[("refuse(\"not_leader\", leader=self.leader())", "accept(1, 1)")]],
                "follower_accepts",
                "`refuse`",
            ),
            (
                &[&[("[\"set_term\"]", "[\"set_term\", \"pre_vote\"]")]],
                "feature_ignored",
                "do not declare it",
            ),
            (
                &[&[
                    (SEND, "self.host.send(to, {**message, 'own': message})"),
                    ("[\"message\"])", "[\"message\"][\"own\"])"),
                ]],
                "set_term",
                "its field `term`",
            ),
        ],
    );
}

#[test]
#[ignore = "slow"]
fn nodes_that_are_not_deterministic_are_named() {
    const RANDOM: (&str, &str) = ("import raft\n", "import raft, random\n");
    const SHUFFLED: (&str, &str) =
        ("self.raft.tick()", "random.shuffle(self.raft.peers)\n            self.raft.tick()");
    const SHARED: Edits = &[
        ("self.raft = raft.Raft(", "Adapter.log = log\n        self.raft = raft.Raft("),
        (
            "    def handle(self, event: Json) -> None:",
            "    def handle(self, event):\n        self.raft.log = Adapter.log",
        ),
    ];

    needs!("python3");
    names(
        "determinism",
        &[
            (&[&[RANDOM, SHUFFLED]], "hash_order", "sorted"),
            (
                &[TIMERS, &[RANDOM, ("*span)", "span[0] + random.randrange(99), span[1] + 99)")]],
                "not_deterministic",
                "`seed`",
            ),
            (&[SHARED], "shared_state", "class attributes"),
        ],
    );
}

#[test]
#[ignore = "slow"]
fn a_failure_has_a_command_that_shows_its_run_and_can_be_skipped() {
    needs!("python3");
    let directory = edited("shown", &[("start[\"vote\"]", "None")]);
    let checked = printed(&directory, "check-node --node my-raft", 1);
    assert!(checked.contains("your Raft may have a bug. Go on with --skip vote."), "{checked}");
    let (_, command) = checked.trim_end().rsplit_once("\nsee the run: ").unwrap();
    let shown =
        std::process::Command::new("sh").args(["-c", command]).current_dir(&directory).output().unwrap();
    assert!(text(&shown.stdout).contains("in check_node_vote on my-raft@0.1"), "{command}: {shown:?}");
    let explains =
        |flag| printed(&directory, &format!("explain example:check-node/vote --node my-raft {flag}"), 0);
    assert!(
        explains("-v").contains("Point of no return") && !explains("--quick").contains("Point of no return")
    );
    assert!(
        printed(&directory, "check-node --node my-raft --skip vote,own_vote", 0)
            .contains(&format!("\n{SKIP} vote "))
    );
    assert!(printed(&directory, "check-node --skip votes", 2).contains("did you mean `vote`"));
}

#[test]
#[ignore = "slow"]
fn an_invalid_action_points_to_the_check() {
    needs!("python3");
    let directory = edited("invalid", &[("host.send(to,", "host.send(7,")]);
    for command in ["run example:check-node/election", "fuzz --seed 1 --runs 5 --no-capsule"] {
        assert!(
            printed(&directory, &format!("{command} --node my-raft"), 1).contains("`seaworthy check-node`")
        );
    }
}
