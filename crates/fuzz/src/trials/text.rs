//! Writes a trial as one word that a shell needs no quotes for, and reads it again.
//!
//! The word begins with the kind of discovery run or `random`, and each injection follows after a `+`. An
//! injection consists of its action, its round and its place: step, nanoseconds and node. A file operation
//! adds its visit, action, path and line:
//!
//! ```text
//! election+crash,0,5,1204000,2,1,sync,/data/@.wal,wal.go:582
//! ```

use super::actions::Action;
use super::discovery::Discovery;
use super::{INJECTIONS_MAX, Injection, Place, Trial, TrialError};
use core::fmt;
use core::str::FromStr;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use seaworthy_scenario::{FileSite, SiteAction};
use sim_core::Span;

const RANDOM: &str = "random";
const ADMINISTER: &str = "administer:";

/// The characters that get a percent sign. A `*` becomes `@`.
const ENCODED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'_').remove(b'-').remove(b':').remove(b'*');

fn encode(text: Option<&str>) -> String {
    utf8_percent_encode(text.unwrap_or_default(), ENCODED).to_string().replace('*', "@")
}

fn decode(field: &str) -> Result<Option<String>, TrialError> {
    let starred = field.replace('@', "*");
    let text = percent_decode_str(&starred).decode_utf8().map_err(|_| TrialError::Malformed)?;
    Ok((!text.is_empty()).then(|| text.into_owned()))
}

fn number<T: FromStr>(field: &str) -> Result<T, TrialError> {
    field.parse().map_err(|_| TrialError::Malformed)
}

impl fmt::Display for Trial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.discovery.map_or(RANDOM, Discovery::name))?;
        self.injections.iter().try_for_each(|injection| write!(f, "+{injection}"))
    }
}

impl FromStr for Trial {
    type Err = TrialError;

    fn from_str(text: &str) -> Result<Self, TrialError> {
        let mut parts = text.split('+');
        let name = parts.next().unwrap_or_default();
        let discovery = Discovery::ALL.into_iter().find(|discovery| discovery.name() == name);
        if (discovery.is_none() && name != RANDOM) || parts.clone().count() > INJECTIONS_MAX {
            return Err(TrialError::Malformed);
        }
        Ok(Self { discovery, injections: parts.map(str::parse).collect::<Result<_, _>>()? })
    }
}

impl fmt::Display for Injection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{},{},{}", self.action, self.round, self.place)
    }
}

impl FromStr for Injection {
    type Err = TrialError;

    fn from_str(text: &str) -> Result<Self, TrialError> {
        let [action, round, place] = Vec::from_iter(text.splitn(3, ','))[..] else {
            return Err(TrialError::Malformed);
        };
        Ok(Self { action: action.parse()?, round: number(round)?, place: place.parse()? })
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Crash => "crash",
            Self::Kill => "kill",
            Self::CrashAll => "crash_all",
            Self::Error => "error",
            Self::FullDisk => "full_disk",
            Self::Stall => "stall",
            Self::CutOff => "cut_off",
            Self::Pause => "pause",
            Self::Shutdown => "shutdown",
            Self::Administer(name) => return write!(f, "{ADMINISTER}{}", encode(Some(name))),
        })
    }
}

impl FromStr for Action {
    type Err = TrialError;

    fn from_str(text: &str) -> Result<Self, TrialError> {
        let mut faults = [Self::ANYWHERE, Self::AT_FILES, Self::ELSEWHERE].into_iter().flatten();
        let action = match text.strip_prefix(ADMINISTER) {
            Some(name) => decode(name)?.map(Self::Administer),
            None => faults.find(|fault| fault.to_string() == text),
        };
        action.ok_or(TrialError::Malformed)
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{},{},{}", self.step, self.offset.nanos(), self.node)?;
        let Some((FileSite { action, path, at }, nth)) = &self.visit else { return Ok(()) };
        let action = action.map_or("", SiteAction::name);
        write!(f, ",{nth},{action},{},{}", encode(path.as_deref()), encode(at.as_deref()))
    }
}

impl FromStr for Place {
    type Err = TrialError;

    fn from_str(text: &str) -> Result<Self, TrialError> {
        let fields = Vec::from_iter(text.split(','));
        let [step, offset, node, rest @ ..] = &fields[..] else { return Err(TrialError::Malformed) };
        let visit = match rest {
            [] => None,
            [nth, action, path, at] => {
                let action = SiteAction::ALL.iter().find(|one| one.name() == *action);
                let action = Some(*action.ok_or(TrialError::Malformed)?);
                let site = FileSite { action, path: decode(path)?, at: decode(at)? };
                Some((site, number::<core::num::NonZeroU64>(nth)?.get()))
            }
            _ => return Err(TrialError::Malformed),
        };
        Ok(Self {
            step: number(step)?,
            offset: Span::from_nanos(number(offset)?),
            node: number(node)?,
            visit,
        })
    }
}

/// Lets serde store a type as its text.
macro_rules! stored_as_text {
    ($type:ty) => {
        impl From<$type> for String {
            fn from(value: $type) -> Self {
                value.to_string()
            }
        }

        impl TryFrom<String> for $type {
            type Error = TrialError;

            fn try_from(text: String) -> Result<Self, TrialError> {
                text.parse()
            }
        }
    };
}

stored_as_text!(Trial);
stored_as_text!(Place);
