//! Positions in the source code of a program.

use core::fmt;
use serde::{Deserialize, Serialize};
use sim_core::Digest;

/// One call on a stack. It prints as `raft.go:312`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Frame {
    /// The function without its package, such as `(*Raft).runLeader`.
    pub function: String,
    /// The name of the file, without its directory.
    pub file: String,
    /// The line, from 1.
    pub line: u32,
}

impl Frame {
    /// Returns whether a scenario means this frame: `pattern` is its file and line, or its function with or
    /// without the receiver.
    #[must_use]
    pub fn is(&self, pattern: &str) -> bool {
        match pattern.rsplit_once(':') {
            Some((file, line)) => file == self.file && line.parse() == Ok(self.line),
            None => {
                self.function.strip_suffix(pattern).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
            }
        }
    }
}

impl fmt::Display for Frame {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.file, self.line)
    }
}

/// A point at which a thread can stall: a call in the program's own code, with the calls that led there.
///
/// It prints as ``before `Lock` at raft.go:312``.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Site {
    /// The function that is called, without package and receiver, such as `Lock` or `StoreLogs`.
    pub call: String,
    /// Whether the call has had its effect.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub is_after: bool,
    /// The program's own frames, innermost first: 1 to [`Site::FRAMES_MAX`].
    pub frames: Vec<Frame>,
}

impl Site {
    /// The most frames that tell two sites apart.
    pub const FRAMES_MAX: usize = 4;

    /// Returns whether the site has frames with these [names](Frame::is), in this order.
    #[must_use]
    pub fn has_frames(&self, names: &[String]) -> bool {
        let mut frames = self.frames.iter();
        names.iter().all(|name| frames.any(|frame| frame.is(name)))
    }

    /// Returns the number by which random draws know the site.
    #[must_use]
    pub fn key(&self) -> u64 {
        let mut digest = Digest::new();
        digest.text(&self.call);
        digest.word(self.is_after.into());
        for frame in &self.frames {
            digest.text(&frame.file);
            digest.word(frame.line.into());
        }
        digest.value()
    }
}

impl fmt::Display for Site {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} `{}`", if self.is_after { "after" } else { "before" }, self.call)?;
        self.frames.first().map_or(Ok(()), |frame| write!(f, " at {frame}"))
    }
}

/// A thread of a program, such as a goroutine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thread {
    /// What it waits in: the function that its innermost frame calls, such as `Lock`, `Sleep` or `Call`, or
    /// else `select`, `receive` or `send`. Empty if it is running.
    pub waits_in: String,
    /// The program's own frames, innermost first.
    pub frames: Vec<Frame>,
    /// Whether it is known to hold a lock.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub holds_lock: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frame_is_named_by_its_line_or_its_function() {
        let frame = Frame { function: "(*Raft).runLeader".into(), file: "raft.go".into(), line: 312 };
        let names = ["raft.go:312", "runLeader", "(*Raft).runLeader"];
        assert!(names.iter().all(|name| frame.is(name)));
        assert!(!["raft.go:31", "aft.go:312", "Leader", "raft.go", ""].iter().any(|name| frame.is(name)));
        let site = Site { call: "Lock".into(), is_after: false, frames: vec![frame] };
        assert_eq!(site.to_string(), "before `Lock` at raft.go:312");
    }
}
