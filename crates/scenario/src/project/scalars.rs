//! The values of a server configuration that are written as one string or one number.

use super::forms::{Form, mismatch};
use crate::target::NODES_MAX;
use seaworthy_node::Difference;
use seaworthy_record::text::short;
use serde::{Serialize, Serializer};
use serde_json::Number;
use sim_core::Span;

/// What an error expects of a key with alternatives that a search tries.
pub(super) const ALTERNATIVES: &str = "a list, with the default first";

/// The only numbers of this type count nodes.
impl Form for u16 {
    const EXPECTED: &'static str = "a number of nodes";
    const EXPECTED_LIST: &'static str = ALTERNATIVES;

    fn of_number(number: Number) -> Result<Self, String> {
        if number.is_f64() {
            return Err(mismatch(Self::EXPECTED, "float"));
        }
        small(&number).ok_or_else(|| format!("expected 1 to {NODES_MAX} nodes"))
    }
}

fn small(number: &Number) -> Option<u16> {
    u16::try_from(number.as_u64()?).ok()
}

impl Form for Span {
    const EXPECTED: &'static str = "a string with a duration, such as \"150ms\"";
    const EXPECTED_LIST: &'static str = "the shortest and the longest timeout, such as [\"1s\", \"2s\"]";

    fn of_text(text: &str) -> Result<Self, String> {
        text.parse::<Self>().map_err(|error| error.to_string())
    }
}

/// The name of a kind of warning. `seaworthy-server` checks it, because this crate is below the warnings.
#[derive(Clone, Debug, Serialize)]
#[serde(transparent)]
pub struct WarningName(pub String);

impl Form for WarningName {
    const EXPECTED: &'static str = "a string";
    const EXPECTED_LIST: &'static str = r#"a list of kinds of warning, such as ["slow_shutdown"]"#;

    fn of_text(text: &str) -> Result<Self, String> {
        Ok(Self(text.into()))
    }
}

impl Form for Difference {
    const EXPECTED: &'static str = "a string";
    const EXPECTED_LIST: &'static str = "a list of differences";

    fn of_text(text: &str) -> Result<Self, String> {
        short(text).parse()
    }
}

/// A limit on memory or on a disk.
#[derive(Clone, Copy, Debug)]
pub struct Mebibytes(pub u64);

impl Form for Mebibytes {
    const EXPECTED: &'static str = "1MiB to 1024GiB as a whole number, such as \"512MiB\"";

    fn of_text(text: &str) -> Result<Self, String> {
        let in_unit = |unit: &str, factor: u64| {
            text.strip_suffix(unit)?.trim_end().parse::<u64>().ok()?.checked_mul(factor)
        };
        let mebibytes = in_unit("MiB", 1).or_else(|| in_unit("GiB", 1 << 10));
        mebibytes.map(Self).ok_or_else(|| format!("expected {}", Self::EXPECTED))
    }
}

impl Serialize for Mebibytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&format!("{}MiB", self.0))
    }
}

/// The permissions of a file.
#[derive(Clone, Copy, Debug)]
pub struct Mode(pub u32);

impl Form for Mode {
    const EXPECTED: &'static str = r#"an octal mode from "400" to "777""#;

    fn of_text(text: &str) -> Result<Self, String> {
        u32::from_str_radix(text, 8).map(Self).map_err(|_| format!("expected {}", Self::EXPECTED))
    }
}

impl Serialize for Mode {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&format!("{:o}", self.0))
    }
}

/// What a dead thread means for a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Panics {
    /// It fails.
    Fail,
    /// It gets a warning.
    Warn,
}

impl Form for Panics {
    const EXPECTED: &'static str = r#""warn" or "fail""#;

    fn of_text(text: &str) -> Result<Self, String> {
        match text {
            "fail" => Ok(Self::Fail),
            "warn" => Ok(Self::Warn),
            _ => Err(format!("expected {}", Self::EXPECTED)),
        }
    }
}

/// How many voters a server can lose and still serve.
#[derive(Clone, Copy, Debug)]
pub enum Tolerance {
    /// Any minority.
    Minority,
    /// At most this many.
    Voters(u16),
}

impl Form for Tolerance {
    const EXPECTED: &'static str = "the number of voters that may be down, such as 0 or 1, or \"minority\"";

    fn of_text(text: &str) -> Result<Self, String> {
        if text == "minority" { Ok(Self::Minority) } else { Err(format!("expected {}", Self::EXPECTED)) }
    }

    fn of_number(number: Number) -> Result<Self, String> {
        small(&number).map(Self::Voters).ok_or_else(|| format!("expected {}", Self::EXPECTED))
    }
}

impl Serialize for Tolerance {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Minority => serializer.serialize_str("minority"),
            Self::Voters(count) => serializer.serialize_u16(*count),
        }
    }
}

/// Checks the name of a main package in Go.
pub fn main_package(text: &str) -> Result<String, String> {
    if text.is_empty() || text.starts_with(['-', '/']) || text.contains("...") {
        return Err("expected one main package: an import path, or a directory such as ./cmd/server".into());
    }
    if text.contains('@') {
        return Err("expected a package without a version\n`go get -tool PACKAGE@VERSION` sets that".into());
    }
    Ok(text.into())
}
