//! Writes a trial as one word that a shell needs no quotes for, and reads it again. Also describes it.
//!
//! The word begins with the kind of discovery run or `random`, and each injection follows after a `+`. An
//! injection consists of its action, its round and its place: step, nanoseconds and node. A file operation
//! adds its visit, action, path and line. `+quorum` asks for bare quorums at the end, and `+brief` for the
//! brief liveness check. The event limit comes last:
//!
//! ```text
//! election+crash,0,5,1204000,2,1,sync,/data/@.wal,wal.go:582+quorum+brief+limit:200000
//! ```
//!
//! The action of an overlap names what it holds and what runs meanwhile, as in `overlap:disk:election`.

use super::actions::Action;
use super::discovery::Discovery;
use super::overlaps::{Held, Work};
use super::{INJECTIONS_MAX, Injection, Place, Trial, TrialError};
use core::fmt;
use core::str::FromStr;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use seaworthy_scenario::{FileSite, Origin, SiteAction};
use sim_core::Span;

const RANDOM: &str = "random";
const ADMINISTER: &str = "administer:";
const OVERLAP: &str = "overlap:";
const QUORUM: &str = "+quorum";
const BRIEF: &str = "+brief";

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

/// Returns a text without a suffix, and whether it had that.
fn without_suffix<'a>(text: &'a str, suffix: &str) -> (&'a str, bool) {
    text.strip_suffix(suffix).map_or((text, false), |rest| (rest, true))
}

impl Trial {
    /// Describes its faults and the run that they hit. The text may contain a server's words.
    ///
    /// `last_point` names the injection point of the last fault. A trial itself knows only file sites.
    #[must_use]
    pub fn in_words(&self, last_point: Option<&str>) -> String {
        let run = match self.discovery {
            None => "a random run",
            Some(Discovery::Election) => "a run that forces an election",
            Some(Discovery::CatchUp) => "a run that makes a node catch up",
            Some(Discovery::Operations) => "a run that calls the admin operations",
            Some(Discovery::Restart) => "a run that restarts a node",
            Some(Discovery::Replacement) => "a run that replaces a member",
            Some(Discovery::Lag) => "a run in which a node misses a few writes",
            Some(Discovery::Bootstrap) => "a run that bootstraps the cluster",
        };
        let Some((last, earlier)) = self.injections.split_last() else {
            return format!("{run}, with no targeted fault");
        };

        let mut faults = Vec::from_iter(earlier.iter().map(|injection| injection.in_words(None)));
        faults.push(last.in_words(last_point));
        format!("{}, in {run}", faults.join(", then "))
    }
}

impl Injection {
    fn in_words(&self, point: Option<&str>) -> String {
        let Place { step, node, visit, .. } = &self.place;
        let fault = match &self.action {
            Action::Crash => format!("node {node} loses power"),
            Action::Kill => format!("node {node} is killed"),
            Action::CrashAll => "all nodes lose power".to_string(),
            Action::Error => format!("node {node} gets a disk error"),
            Action::FullDisk => format!("the disk of node {node} fills up"),
            Action::Stall => format!("node {node} stalls"),
            Action::CutOff => format!("node {node} is cut off from its peers"),
            Action::Pause => format!("node {node} is paused"),
            Action::Shutdown => format!("node {node} is shut down"),
            Action::Overlap(held, work) => {
                let what = match held {
                    Held::Thread => "a thread",
                    Held::Disk => "the disk",
                    Held::Link => "one direction of the links",
                };
                format!("{what} of node {node} is held during {}", work.in_words())
            }
            Action::Administer(name) => format!("`{name}` starts on node {node}"),
        };
        match (point, visit) {
            (Some(point), _) => format!("{fault} ({point})"),
            (None, Some((site, _))) => format!("{fault} ({site})"),
            (None, None) => format!("{fault} (at steps[{step}])"),
        }
    }
}

impl fmt::Display for Trial {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.discovery.map_or(RANDOM, Discovery::name))?;
        self.injections.iter().try_for_each(|injection| write!(f, "+{injection}"))?;
        if self.has_quorum_end {
            f.write_str(QUORUM)?;
        }
        if self.has_brief_end {
            f.write_str(BRIEF)?;
        }
        self.events_max.map_or(Ok(()), |events| write!(f, "{}{events}", Origin::TRIAL_LIMIT))
    }
}

impl FromStr for Trial {
    type Err = TrialError;

    fn from_str(text: &str) -> Result<Self, TrialError> {
        let (text, events_max) = match text.split_once(Origin::TRIAL_LIMIT) {
            Some((rest, events)) => (rest, Some(number(events)?)),
            None => (text, None),
        };
        let (text, has_brief_end) = without_suffix(text, BRIEF);
        let (text, has_quorum_end) = without_suffix(text, QUORUM);

        let mut parts = text.split('+');
        let name = parts.next().unwrap_or_default();
        let discovery = Discovery::ALL.into_iter().find(|discovery| discovery.name() == name);
        if (discovery.is_none() && name != RANDOM) || parts.clone().count() > INJECTIONS_MAX {
            return Err(TrialError::Malformed);
        }
        let injections = parts.map(str::parse).collect::<Result<_, _>>()?;
        Ok(Self { discovery, injections, has_quorum_end, has_brief_end, events_max })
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
            Self::Overlap(held, work) => return write!(f, "{OVERLAP}{}:{work}", held.name()),
            Self::Administer(name) => return write!(f, "{ADMINISTER}{}", encode(Some(name))),
        })
    }
}

impl FromStr for Action {
    type Err = TrialError;

    fn from_str(text: &str) -> Result<Self, TrialError> {
        if let Some(rest) = text.strip_prefix(OVERLAP) {
            let (held, work) = rest.split_once(':').ok_or(TrialError::Malformed)?;
            let held = Held::ALL.into_iter().find(|it| it.name() == held).ok_or(TrialError::Malformed)?;
            return Ok(Self::Overlap(held, work.parse()?));
        }

        let action = match text.strip_prefix(ADMINISTER) {
            Some(name) => decode(name)?.map(Self::Administer),
            None => Self::SIMPLE.into_iter().find(|fault| fault.to_string() == text),
        };
        action.ok_or(TrialError::Malformed)
    }
}

impl fmt::Display for Work {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Writes => "writes",
            Self::Election => "election",
            Self::ShortCatchUp => "short_catch_up",
            Self::LongCatchUp => "long_catch_up",
            Self::Restart => "restart",
            Self::Membership => "membership",
            Self::Operation(name) => return write!(f, "{ADMINISTER}{}", encode(Some(name))),
        })
    }
}

impl FromStr for Work {
    type Err = TrialError;

    fn from_str(text: &str) -> Result<Self, TrialError> {
        let work = match text.strip_prefix(ADMINISTER) {
            Some(name) => decode(name)?.map(Self::Operation),
            None => Self::COMMON.into_iter().find(|work| work.to_string() == text),
        };
        work.ok_or(TrialError::Malformed)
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
stored_as_text!(Work);
