//! The library reads a folder as the commands do, and gives their answers.

use crate::support::{directory_with, printed};
use seaworthy_failure::stored::{LoadError, Stored, files_in};

const SCENARIO: &str = r#"{ "name": "plain", "nodes": 3, "steps": [] }"#;

#[test]
fn a_folder_has_the_scenarios_that_run_finds() {
    let folder =
        directory_with("stored/listed", &[("b.jsonc", SCENARIO), ("a.schema.json", ""), ("a.html", "")]);
    let utf16: Vec<u8> = format!("\u{feff}{SCENARIO}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    std::fs::create_dir(folder.join("a")).unwrap();
    std::fs::write(folder.join("a/z.json"), utf16).unwrap();

    let files = files_in(&folder);
    assert_eq!(files, [folder.join("a/z.json"), folder.join("b.jsonc")]);
    assert!(files.iter().all(|file| matches!(Stored::load(file), Ok(Stored::Scenario(_)))));
    assert!(printed(&folder, "run .", 0).contains("2 scenarios passed"));
}

#[test]
fn an_error_begins_with_its_file() {
    let folder =
        directory_with("stored/invalid", &[("a.json", "{"), ("b.json", r#"{ "capsule_version": 1 }"#)]);
    let error_of = |name: &str| {
        let path = folder.join(name);
        let error = Stored::load(&path).unwrap_err();
        assert!(error.to_string().starts_with(&format!("{}:", path.display())), "{error}");
        error
    };

    assert!(matches!(error_of("a.json"), LoadError::Scenario(_)));
    assert!(matches!(error_of("b.json"), LoadError::Capsule(..)));
    assert!(matches!(error_of("missing.json"), LoadError::Unreadable(..)));
}

#[cfg(feature = "mutations")]
#[test]
fn a_capsule_gets_the_answer_of_regress() {
    use seaworthy_failure::capsule::Standing;

    let folder = crate::support::root().join("tests/promises/stored/capsules");
    let cases = [
        ("injected_bugs_v14/durable_vote.json", Standing::AsExpected, 0),
        ("waived_v14.json", Standing::Unexpected, 1),
    ];

    for (name, standing, code) in cases {
        let Ok(Stored::Capsule(capsule)) = Stored::load(&folder.join(name)) else {
            panic!("{name} is no capsule")
        };
        let regression = capsule.regress().unwrap();

        assert_eq!(regression.standing, standing);
        assert!(printed(&folder, &format!("regress {name}"), code).contains(&regression.reason));
    }
}
