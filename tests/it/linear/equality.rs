//! Jepsen's values are equal exactly when Clojure's `=` says so, however they are spelled.

use super::cli::{reports, run};
use seaworthy_record::history::{Action, History, Model, Value};
use seaworthy_record::readers::history::{parse, value_named};
use sim_core::RandomStream;
use std::collections::{BTreeMap, BTreeSet};
use test_host::bulk;

/// Each row has spellings of one value, and the first is how reports show it. Clojure 1.12 reads the values
/// of a row as equal, and those of two rows as different, except that it rounds floats.
#[rustfmt::skip]
const ATOMS: &[&[&str]] = &[
    &["nil"], &[r#""nil""#], &["null"], &[":nil"], &["true"], &[r#""true""#], &["false"],
    &["7", "+7", "7N", "0x7", "07", "2r111", "14/2"], &[r#""7""#, r#""\u0037""#, r#""\67""#], &[r"\7", r"\o67"],
    &["-7", "-7N", "-0X7"], &[r#""-7""#], &["8", "010"], &["0", "-0", "0N", "0/5"],
    &["7.0", "7.00", "+7.", "70e-1", "0.7E1"], &[r#""7.0""#], &["0.0", "-0.0"],
    &["0.5"], &["0.50000000000000000001", "5.0000000000000000001e-1"], &["1E-999", "0.1e-998"],
    &["9007199254740992.0"], &["9007199254740993.0", "9.007199254740993e15"], &["9007199254740993"],
    &["7M", "7.00M", "0.7e1M"], &["0.5M", "0.50M", "5E-1M"], &["700M", "7e2M"], &["0M", "-0.00M"],
    &["5E-3M", "0.005M"], &["1/2", "2/4", "+3/6"], &["-1/2", "-2/4"],
    &["##Inf"], &["##-Inf"], &["1E999", "10.0e998"], &["2E999"], &["-1E999", "-1e999"],
    &["18446744073709551616", "18446744073709551616N", "0x10000000000000000"], &["18446744073709551617"],
    &["a"], &[":a"], &[r#""a""#], &[r#"":a""#], &[r"\a", r"\u0061"], &[r#""\\a""#], &[":u/a"], &[":A"],
    &[r"\newline", r"\u000a"], &[r"\u002c", r"\,"], &[r"\u0022", r#"\""#], &[r"\]"], &[r"\\"],
    &[r#""""#], &[r#""7,""#], &[r#""[7]""#], &[r#""\", \"""#], &[r#""ü😀\t""#, r#""\u00fc\ud83d\ude00\11""#],
    &[r#"#uuid "0000000a-0000-0000-0000-000000000000""#, r#"#uuid"0000000A-0000-0000-0000-000000000000""#],
    &[r#"#inst "2024-03-01T00:00:00.000Z""#, r#"#inst "2024-03""#, r#"#inst "2024-02-29T22:30:00-01:30""#],
    &[r#"#inst "2023-12-31T23:00:00.500Z""#, r#"#inst "2024-01-01T01:00:00.5009+02:00""#],
];

/// A value, for which the derived equality is that of Clojure.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Form {
    Atom(usize),
    Sequence(Vec<Self>),
    Set(BTreeSet<Self>),
    Map(BTreeMap<Self, Self>),
    Tagged(bool, Box<Self>),
}

/// Draws a value from a few atoms, so that many values are nearly equal.
fn draw(stream: &mut RandomStream, atoms: &[usize], depth: u32) -> Form {
    let kind = if depth == 0 { 0 } else { stream.below(6) };
    let length = stream.below(3);
    let is_first_tag = stream.coin();
    let atom = *stream.pick(atoms);
    let mut inner = || draw(stream, atoms, depth - 1);
    match kind {
        0 | 1 => Form::Atom(atom),
        2 => Form::Sequence((0..length).map(|_| inner()).collect()),
        3 => Form::Set((0..length).map(|_| inner()).collect()),
        4 => Form::Map((0..length).map(|_| (inner(), inner())).collect()),
        _ => Form::Tagged(is_first_tag, Box::new(inner())),
    }
}

/// Writes a value in one of its spellings.
fn spell(form: &Form, stream: &mut RandomStream) -> String {
    let gap = *stream.pick(&[" ", ", ", " #_ignored ", "\t"]);
    let (open, mut parts, close): (_, Vec<String>, _) = match form {
        Form::Atom(row) => return (*stream.pick(ATOMS[*row])).to_string(),
        Form::Tagged(is_first, inner) => {
            return format!("#my/{} {}", if *is_first { "a" } else { "b" }, spell(inner, stream));
        }
        Form::Sequence(items) => {
            let (open, close) = *stream.pick(&[("[", "]"), ("(", ")"), ("^:meta [", "]")]);
            (open, items.iter().map(|item| spell(item, stream)).collect(), close)
        }
        Form::Set(members) => ("#{", members.iter().map(|member| spell(member, stream)).collect(), "}"),
        Form::Map(entries) => {
            let entry = |(key, value)| format!("{} {}", spell(key, stream), spell(value, stream));
            ("{", entries.iter().map(entry).collect(), "}")
        }
    };
    if !matches!(form, Form::Sequence(_)) && stream.coin() {
        parts.reverse();
    }
    format!("{open}{}{close}", parts.join(gap))
}

fn parsed(text: &str) -> History {
    parse("history", text.as_bytes(), &Model::kv()).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

/// Reads a value as the one that a cas expects, in each of Jepsen's notations for EDN.
fn read(edn: &str) -> Option<Value> {
    let values = [
        format!("{{:process 0, :type :invoke, :f :cas, :value [{edn} 1]}}"),
        format!("0\t:invoke\t:cas\t[{edn} 1]"),
        format!("INFO  jepsen.util - 0\t:invoke\t:cas\t[:key [{edn} 1]]"),
    ]
    .map(|text| match &parsed(&text).operations()[0].action {
        Action::Cas { expected, .. } => expected.clone(),
        other => panic!("{other:?}"),
    });
    assert!(values[0] == values[1] && values[1] == values[2], "{edn}: {values:?}");
    values[0].clone()
}

#[test]
fn atoms_are_equal_only_to_their_other_spellings() {
    let mut seen = BTreeSet::new();
    for row in ATOMS {
        let value = read(row[0]);
        assert!(row.iter().all(|spelling| read(spelling) == value), "{row:?}");
        assert_eq!(value.as_ref().map_or_else(|| "nil".to_string(), ToString::to_string), row[0]);
        assert!(seen.insert(value), "{row:?}");
    }
    assert_eq!(read("#:u{:a 1, :_/b 2, c 3, :v/d 4, 5 6}"), read("{:u/a 1, :b 2, u/c 3, :v/d 4, 5 6}"));
}

#[test]
#[ignore = "slow"]
fn drawn_values_are_equal_exactly_if_clojure_says_so() {
    let mut equal = 0;
    let count = bulk(3_000, 200_000);
    for index in 0..count {
        let stream = &mut RandomStream::new(3, "equality", index);
        let first = stream.index(ATOMS.len());
        let atoms = [first, (first + 1) % ATOMS.len(), stream.index(ATOMS.len())];
        let depth = u32::try_from(stream.below(4)).expect("it is small");
        let one = draw(stream, &atoms, depth);
        let other = if stream.below(3) == 0 { one.clone() } else { draw(stream, &atoms, depth) };

        let texts = [spell(&one, stream), spell(&other, stream)];
        let values = [read(&texts[0]), read(&texts[1])];
        assert_eq!(values[0] == values[1], one == other, "{texts:?}");
        assert_eq!(values[0].cmp(&values[1]).is_eq(), one == other, "{texts:?}");
        // What a report shows is that value, and no other.
        let shown = values[0].as_ref().and_then(Value::edn).unwrap_or_else(|| "nil".to_string());
        assert_eq!(read(&shown), values[0], "{texts:?}: {shown}");
        equal += u64::from(one == other);
    }
    assert!((count / 3..count * 2 / 3).contains(&equal), "{equal}");
}

#[test]
fn json_has_types_only_if_it_names_its_operations_as_jepsen_does() {
    let put = |field: &str, value: &str| {
        let text =
            format!(r#"{{"process": 0, "type": "invoke", "{field}": "put", "key": 1, "value": {value}}}"#);
        parsed(&text).operations()[0].action.clone()
    };
    for (one, other) in [("7", r#""7""#), ("7", "7.0"), ("true", r#""true""#), ("[7]", r#""7,""#)] {
        assert_ne!(put("f", one), put("f", other));
        assert_eq!(put("op", one), put("op", other));
    }
    let map = r#"{"b" : [7.50, null, {}], "a":"\/\u00fc"}"#;
    assert_eq!(put("f", map), Action::Put(read(r#"{"a" "/ü", "b" (7.5 nil {})}"#).expect("a map")));
}

#[test]
fn a_token_that_only_begins_like_a_number_is_a_word_in_columns() {
    let mut seen = BTreeSet::from([read("8")]);
    for word in ["08", "-08", "019", "1.2.3", "5e1f", "1/0", "0xg", "[08 1 2 3]"] {
        for prefix in ["", "INFO  jepsen.util - "] {
            let history = parsed(&format!("{prefix}0 :invoke :write {word}"));
            let Action::Put(value) = &history.operations()[0].action else { panic!("{word}") };
            assert_eq!(value.to_string(), word);
            assert_eq!(value_named(&history, word), *value);
            assert_eq!(seen.insert(Some(value.clone())), prefix.is_empty(), "{word}");
        }

        let edn = format!("{{:process 0, :type :invoke, :f :write, :value {word}}}");
        let error = parse("history", edn.as_bytes(), &Model::kv()).expect_err("it is no EDN");
        assert!(error.message().contains("expected a number"), "{error}");
    }

    let history = |read: &str| {
        format!("0 :invoke :write 08\n0 :ok :write 08\n0 :invoke :read nil\n0 :ok :read {read}\n")
    };
    reports(&[], history("08").as_bytes(), 0);
    reports(&[], history("8").as_bytes(), 1);
}

#[test]
fn hashes_that_would_be_equal_as_floats_differ_in_columns() {
    for (written, read, code) in [
        ("12e4567", "12e4567", 0),
        ("12e4567", "89e4321", 1),
        ("0e12", "0e34", 1),
        ("100E001", "1000E00", 1),
        ("1e3", "1000.0", 0),
    ] {
        let write = format!("0 :invoke :write {written}\n0 :ok :write {written}\n");
        reports(&[], format!("{write}0 :invoke :read nil\n0 :ok :read {read}\n").as_bytes(), code);
    }

    let history = parsed("0 :invoke :write 12e4567");
    assert_eq!(history.operations()[0].action, Action::Put(value_named(&history, "12e4567")));
}

#[test]
fn a_write_of_nil_empties_the_register() {
    let history = |read: &str| {
        let writes = "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :write nil\n0 :ok :write nil\n";
        format!("{writes}0 :invoke :read nil\n0 :ok :read {read}\n")
    };
    reports(&["--null-is-absent"], history("nil").as_bytes(), 0);
    reports(&[], history("1").as_bytes(), 1);
}

#[test]
fn a_text_that_is_read_for_a_number_is_a_violation() {
    let (out, _) = run(&["text_for_number.edn"], b"", 1);
    assert!(
        out.contains("until it returns \"7\"") && out.contains("a call wrote 7, which is not \"7\""),
        "{out}"
    );

    // Nor is it taken for the initial value.
    let overlapping = b"0 :invoke :write 7\n1 :invoke :read nil\n1 :ok :read \"7\"\n0 :ok :write 7\n";
    let (out, document) = reports(&[], overlapping, 1);
    let call = &document["violation"]["fits_nowhere"];
    assert!(call["answer"] == "7" && call["edn"]["answer"] == "\"7\"", "{call}");
    let value = if cfg!(windows) { r#""""7""""# } else { r#"'"7"'"# };
    assert!(out.contains(&format!("with --initial {value}, no violation")), "{out}");
    reports(&["--initial", "7"], overlapping, 1);
    reports(&["--initial", "\"7\""], overlapping, 0);

    let path = format!("{}/text_for_number.html", env!("CARGO_TARGET_TMPDIR"));
    run(&["text_for_number.edn", "--html", &path], b"", 1);
    let page = std::fs::read_to_string(path).expect("the page is written");
    assert!(page.contains("put 7 → ok") && page.contains("get → &quot;7&quot;"));
}

#[test]
fn keys_of_two_types_are_two_keys_and_a_map_is_a_value() {
    let (out, _) = run(&["two_keys_merged.edn", "map_as_value.edn"], b"", 0);
    assert!(out.contains("3 operations on 2 keys") && out.contains("PASS map_as_value.edn"), "{out}");
}
