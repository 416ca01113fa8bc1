//! Reads what a program says about itself. `go/sim/description.go` writes it.
//!
//! A record is a list of pairs, each a name and a value. It is not JSON, because the program would then carry
//! an encoder in the memory of every node. Owns names and types; `connect.rs` decides what the values mean.

use crate::host::value::Value;
use core::fmt;
use seaworthy_node::{Setting, TimeoutRange};
use seaworthy_record::text::escaped;

/// What a program has registered. `Program` in `go/sim/sim.go` explains the fields.
pub(crate) struct Description<'a> {
    pub(crate) name: String,
    pub(crate) version: String,
    pub(crate) methods: Vec<MethodDescription<'a>>,
    pub(crate) counts_from_zero: bool,
    pub(crate) describes_writes: bool,
    pub(crate) has_status: bool,
    pub(crate) features: Vec<String>,
    pub(crate) differences: Vec<String>,
    pub(crate) timing: Timing,
    pub(crate) settings: Vec<Setting>,
    /// The name and the description of each injected bug.
    pub(crate) bugs: Vec<(String, String)>,
    pub(crate) files: FileSystem,
    pub(crate) real_parts: String,
    pub(crate) has_sockets: bool,
    pub(crate) lacks: Vec<String>,
    pub(crate) has_course_faults: bool,
    pub(crate) is_lab: bool,
    pub(crate) operations: Vec<String>,
    pub(crate) drills: Vec<String>,
    pub(crate) has_stop: bool,
    pub(crate) ends_requests: bool,
    pub(crate) ends_heartbeats: bool,
    pub(crate) starts_elections: bool,
}

/// A method, with the types of its arguments and of its reply.
pub(crate) struct MethodDescription<'a> {
    pub(crate) name: String,
    pub(crate) arguments: &'a Value<'a>,
    pub(crate) reply: &'a Value<'a>,
}

/// The intervals of a program. All are 0 if it follows those of the scenario.
pub(crate) struct Timing {
    pub(crate) heartbeat_ns: u64,
    pub(crate) election: TimeoutRange,
}

/// The file system that a program expects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FileSystem {
    /// The program needs no files after a crash.
    None,
    /// The sync of a new file also stores its name.
    Common,
    /// Only the sync of its directory does.
    Strict,
}

/// A description does not have the fields that the simulator reads.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub(crate) enum DescriptionError {
    /// A value is not a list of named fields.
    NoRecord,
    /// This field is missing.
    Missing(&'static str),
    /// This field is unknown, or occurs twice.
    Unexpected(String),
    /// A field has the wrong kind of value.
    Invalid {
        /// The name of the field.
        field: &'static str,
        /// The values that it can have.
        expected: &'static str,
    },
}

impl fmt::Display for DescriptionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the description of the program ")?;
        match self {
            Self::NoRecord => f.write_str("has a value without a name: expected named fields"),
            Self::Missing(field) => write!(f, "lacks the field `{field}`"),
            Self::Unexpected(field) => write!(f, "has the unknown or repeated field `{}`", escaped(field)),
            Self::Invalid { field, expected } => write!(f, "has an invalid `{field}`: expected {expected}"),
        }
    }
}

impl core::error::Error for DescriptionError {}

type Result<T> = core::result::Result<T, DescriptionError>;

impl<'a> Description<'a> {
    pub(crate) fn read(value: &'a Value<'a>) -> Result<Self> {
        read_record(value, |fields| {
            Ok(Self {
                name: fields.text("name")?,
                version: fields.text("version")?,
                methods: fields.records("methods", read_method)?,
                counts_from_zero: fields.flag("counts_from_zero")?,
                describes_writes: fields.flag("describes_writes")?,
                has_status: fields.flag("has_status")?,
                features: fields.texts("features")?,
                differences: fields.texts("differences")?,
                timing: read_record(fields.take("timing")?, read_timing)?,
                settings: fields.records("settings", read_setting)?,
                bugs: fields.records("bugs", |bug| Ok((bug.text("name")?, bug.text("description")?)))?,
                files: fields.file_system("files")?,
                real_parts: fields.text("real_parts")?,
                has_sockets: fields.flag("has_sockets")?,
                lacks: fields.texts("lacks")?,
                has_course_faults: fields.flag("has_course_faults")?,
                is_lab: fields.flag("is_lab")?,
                operations: fields.texts("operations")?,
                drills: fields.texts("drills")?,
                has_stop: fields.flag("has_stop")?,
                ends_requests: fields.flag("ends_requests")?,
                ends_heartbeats: fields.flag("ends_heartbeats")?,
                starts_elections: fields.flag("starts_elections")?,
            })
        })
    }
}

fn read_method<'a>(fields: &mut UnreadFields<'a>) -> Result<MethodDescription<'a>> {
    Ok(MethodDescription {
        name: fields.text("name")?,
        arguments: fields.take("arguments")?,
        reply: fields.take("reply")?,
    })
}

fn read_timing(fields: &mut UnreadFields<'_>) -> Result<Timing> {
    let heartbeat_ns = fields.number("heartbeat_ns")?;
    let min_ns = fields.number("election_min_ns")?;
    let max_ns = fields.number("election_max_ns")?;
    Ok(Timing { heartbeat_ns, election: TimeoutRange { min_ns, max_ns } })
}

fn read_setting(fields: &mut UnreadFields<'_>) -> Result<Setting> {
    Ok(Setting { name: fields.text("name")?, values: fields.texts("values")? })
}

/// Reads a record with `read`, which must take all of its fields.
fn read_record<'a, T>(record: &'a Value<'a>, read: fn(&mut UnreadFields<'a>) -> Result<T>) -> Result<T> {
    let Value::List(pairs) = record else { return Err(DescriptionError::NoRecord) };
    let mut fields = UnreadFields(Vec::new());
    for pair in pairs {
        let [name @ Value::Bytes(_), value] = pair.items() else { return Err(DescriptionError::NoRecord) };
        fields.0.push((name.text(), value));
    }

    let result = read(&mut fields)?;
    match fields.0.pop() {
        Some((name, _)) => Err(DescriptionError::Unexpected(name)),
        None => Ok(result),
    }
}

/// The fields of a record that were not taken yet.
struct UnreadFields<'a>(Vec<(String, &'a Value<'a>)>);

impl<'a> UnreadFields<'a> {
    fn take(&mut self, field: &'static str) -> Result<&'a Value<'a>> {
        let index =
            self.0.iter().position(|(name, _)| name == field).ok_or(DescriptionError::Missing(field))?;
        Ok(self.0.remove(index).1)
    }

    fn number(&mut self, field: &'static str) -> Result<u64> {
        match self.take(field)? {
            value @ Value::Number(_) => Ok(value.number()),
            _ => Err(DescriptionError::Invalid { field, expected: "a number" }),
        }
    }

    fn flag(&mut self, field: &'static str) -> Result<bool> {
        match self.take(field)? {
            value @ Value::Number(0 | 1) => Ok(value.is_true()),
            _ => Err(DescriptionError::Invalid { field, expected: "a boolean" }),
        }
    }

    fn text(&mut self, field: &'static str) -> Result<String> {
        match self.take(field)? {
            value @ Value::Bytes(_) => Ok(value.text()),
            _ => Err(DescriptionError::Invalid { field, expected: "a text" }),
        }
    }

    fn texts(&mut self, field: &'static str) -> Result<Vec<String>> {
        match self.take(field)? {
            Value::List(items) if items.iter().all(|item| matches!(item, Value::Bytes(_))) => {
                Ok(items.iter().map(Value::text).collect())
            }
            _ => Err(DescriptionError::Invalid { field, expected: "a list of texts" }),
        }
    }

    fn records<T>(&mut self, field: &'static str, read: fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        match self.take(field)? {
            Value::List(items) => items.iter().map(|item| read_record(item, read)).collect(),
            _ => Err(DescriptionError::Invalid { field, expected: "a list" }),
        }
    }

    fn file_system(&mut self, field: &'static str) -> Result<FileSystem> {
        match self.take(field)?.bytes() {
            b"none" => Ok(FileSystem::None),
            b"common" => Ok(FileSystem::Common),
            b"strict" => Ok(FileSystem::Strict),
            _ => Err(DescriptionError::Invalid { field, expected: "none, common or strict" }),
        }
    }
}
