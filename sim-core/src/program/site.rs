//! Positions in the source code of a program.

use crate::Digest;
use core::fmt;
use serde::{Deserialize, Serialize};

/// One call on a stack. It prints as `node.go:312`, or as its function if it has no line.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Frame {
    /// The function without its package, such as `(*Node).runLeader`, or its path: `store::Store::apply`.
    pub function: String,
    /// The name of the file, without its directory. It is empty for a program without debug information.
    pub file: String,
    /// The line, from 1, or 0 without a file.
    pub line: u32,
}

impl Frame {
    /// Returns the frame of a function whose lines are unknown.
    #[must_use]
    pub const fn without_line(function: String) -> Self {
        Self { function, file: String::new(), line: 0 }
    }

    /// Returns the frame of code without a name, such as `libstore.so.2+0x1a2b`. `address` is the one that
    /// its file gives it, so it does not depend on where that file is loaded.
    #[must_use]
    pub fn in_stripped_file(file: &str, address: u64) -> Self {
        Self::without_line(format!("{file}+{address:#x}"))
    }

    /// Returns whether it is [in a stripped file](Self::in_stripped_file).
    #[must_use]
    pub fn is_stripped(&self) -> bool {
        !self.has_line() && self.function.contains("+0x")
    }

    /// Returns whether it has a file and a line.
    #[must_use]
    pub const fn has_line(&self) -> bool {
        !self.file.is_empty()
    }

    /// Returns the file and the line that a name such as `node.go:312` means, or `None` for a function.
    #[must_use]
    pub fn line_named(pattern: &str) -> Option<(&str, u32)> {
        let (file, line) = pattern.rsplit_once(':')?;
        Some((file, line.parse().ok()?))
    }

    /// Returns whether a scenario means this frame: `pattern` is its file and line, or its function with or
    /// without the receiver or the start of its path.
    #[must_use]
    pub fn is(&self, pattern: &str) -> bool {
        let is_qualifier = |rest: &str| rest.is_empty() || rest.ends_with(['.', ':']);
        match Self::line_named(pattern) {
            Some((file, line)) => file == self.file && line == self.line,
            None => self.function.strip_suffix(pattern).is_some_and(is_qualifier),
        }
    }
}

impl fmt::Display for Frame {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.has_line() { write!(f, "{}:{}", self.file, self.line) } else { f.write_str(&self.function) }
    }
}

/// A point at which a thread can stall: a call in the program's own code, with the calls that led there.
///
/// It prints as ``before `Lock` at node.go:312``.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Site {
    /// The function that is called, without package and receiver, such as `Lock` or `StoreLogs`. In a
    /// native program it is a system call, or [`Site::LINE`].
    pub call: String,
    /// Whether the call has had its effect.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub is_after: bool,
    /// The program's own frames, innermost first: at most [`Site::FRAMES_MAX`]. Only a stall at a file
    /// site can have none.
    pub frames: Vec<Frame>,
}

impl Site {
    /// The most frames that tell two sites apart.
    pub const FRAMES_MAX: usize = 4;

    /// The call of a site at the start of a source line, which need not call anything.
    pub const LINE: &str = "line";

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
            digest.text(if frame.has_line() { &frame.file } else { &frame.function });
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
        let frame = Frame { function: "(*Node).runLeader".into(), file: "node.go".into(), line: 312 };
        let names = ["node.go:312", "runLeader", "(*Node).runLeader"];
        assert!(names.iter().all(|name| frame.is(name)));
        assert!(!["node.go:31", "ode.go:312", "Leader", "node.go", ""].iter().any(|name| frame.is(name)));
        let site = Site { call: "Lock".into(), is_after: false, frames: vec![frame] };
        assert_eq!(site.to_string(), "before `Lock` at node.go:312");
    }

    #[test]
    fn a_frame_without_a_line_is_named_by_what_it_prints() {
        let frame = Frame::without_line("store::Store::apply".into());
        assert_eq!(frame.to_string(), "store::Store::apply");
        assert!(["store::Store::apply", "Store::apply", "apply"].iter().all(|name| frame.is(name)));
        assert!(!["ore::apply", "store::Store", "store.rs:0"].iter().any(|name| frame.is(name)));

        let key = |function: &str| {
            Site { call: "write".into(), is_after: false, frames: vec![Frame::without_line(function.into())] }
                .key()
        };
        assert_ne!(key("append"), key("apply"));
    }
}
