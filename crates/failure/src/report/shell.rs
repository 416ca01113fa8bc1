//! Quotes the words of a printed command, so that the user can paste it into a shell.

use seaworthy_record::text::escaped;

/// The shells for which a command is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shell {
    /// `sh`, bash, zsh and fish.
    Posix,
    /// Both PowerShell and `cmd`, because a program cannot tell which of them has started it.
    Windows,
}

impl Shell {
    /// The shells of this system.
    pub const LOCAL: Self = if cfg!(windows) { Self::Windows } else { Self::Posix };

    /// Quotes an argument, if it needs quotes. The result is one line that is safe to print.
    #[must_use]
    pub fn quoted(self, word: &str) -> String {
        if !word.is_empty() && word.chars().all(|c| self.is_plain(c)) && !self.splits(word) {
            return word.to_string();
        }
        match self {
            Self::Posix => in_single_quotes(word),
            Self::Windows => in_double_quotes(word),
        }
    }

    /// Quotes the first word of a command.
    #[must_use]
    pub fn program(self, path: &str) -> String {
        match (self, path.find(|c| !self.is_plain(c))) {
            // PowerShell takes a line that begins with a quote for a string, and not for a command.
            (Self::Windows, Some(0)) => format!(r".\{}", in_double_quotes(path)),
            (Self::Windows, _) if path.starts_with('-') => format!(r".\{}", in_double_quotes(path)),
            (Self::Windows, Some(special)) => {
                let (start, rest) = path.split_at(special);
                format!("{start}{}", in_double_quotes(rest))
            }
            _ => self.quoted(path),
        }
    }

    /// Returns whether a shell may take a word of plain characters apart. PowerShell reads a word with one
    /// leading dash as a parameter, whose name ends at a dot or a colon.
    fn splits(self, word: &str) -> bool {
        let is_parameter = word.starts_with('-') && !word.starts_with("--");
        self == Self::Windows && is_parameter && word.contains(['.', ':'])
    }

    fn is_plain(self, c: char) -> bool {
        let punctuation = match self {
            Self::Posix => "/._-+=:,@%",
            Self::Windows => r"/._-+:%\",
        };
        c.is_ascii_alphanumeric() || punctuation.contains(c)
    }
}

/// Quotes a word for a shell, if it needs quotes. The result is one line that is safe to print.
pub fn quoted(word: &str) -> String {
    Shell::LOCAL.quoted(word)
}

fn in_single_quotes(word: &str) -> String {
    if escaped(word) == word {
        return format!("'{}'", word.replace('\'', "'\\''"));
    }

    // Bash, zsh and ksh read the escapes of this form.
    let spelled = |c: char| match c {
        '\'' | '\\' => format!("\\{c}"),
        c if c.is_ascii_graphic() || c == ' ' => c.to_string(),
        c => c.to_string().bytes().map(|byte| format!("\\x{byte:02x}")).collect(),
    };
    format!("$'{}'", word.chars().map(spelled).collect::<String>())
}

/// Quotes a word for Windows. Where the two shells disagree, it uses the escapes of PowerShell, which would
/// otherwise execute a part of the word. `cmd` passes those on as text.
fn in_double_quotes(word: &str) -> String {
    let spelled = |c: char| match c {
        '"' => "\"\"".to_string(),
        '$' | '`' | '“' | '”' | '„' => format!("`{c}"),
        c if escaped(&c.to_string()) != c.to_string() => format!("`u{{{:x}}}", u32::from(c)),
        c => c.to_string(),
    };
    // After `cmd`, the program would read a last backslash as an escape of the closing quote.
    let last_backslashes = &word[word.trim_end_matches('\\').len()..];
    format!("\"{}{last_backslashes}\"", word.chars().map(spelled).collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::Shell;

    #[test]
    fn a_word_is_quoted_for_a_shell_and_safe_to_print() {
        let cases = [
            ("a/b-1.json", "a/b-1.json"),
            ("", "''"),
            ("two words", "'two words'"),
            ("it's", "'it'\\''s'"),
            ("naïve", "'naïve'"),
            ("a\n\u{1b}[31m'\\", "$'a\\x0a\\x1b[31m\\'\\\\'"),
            ("\u{202e}x", "$'\\xe2\\x80\\xaex'"),
        ];
        for (word, expected) in cases {
            assert_eq!(Shell::Posix.quoted(word), expected, "{word:?}");
        }
    }

    #[test]
    fn a_word_for_windows_keeps_its_backslashes_and_executes_nothing() {
        let cases = [
            (r".seaworthy\a.json", r".seaworthy\a.json"),
            ("", r#""""#),
            ("it's a,b", r#""it's a,b""#),
            ("@all", r#""@all""#),
            (r"my folder\", r#""my folder\\""#),
            (r#"a" & b"#, r#""a"" & b""#),
            ("$(b)`”", r#""`$(b)```”""#),
            ("a\n\u{202e}", r#""a`u{a}`u{202e}""#),
        ];
        for (word, expected) in cases {
            assert_eq!(Shell::Windows.quoted(word), expected, "{word:?}");
        }
    }

    #[test]
    fn a_word_that_powershell_would_split_is_quoted() {
        for word in ["-x.json", "-a.", "-_a.b", "-a/b.c", r"-a\b.c", "-Dkey:value"] {
            assert_eq!(Shell::Windows.quoted(word), format!("\"{word}\""));
        }
        for word in ["-", "-q", "--seed", "--x.json", "./-x.json", "0..5"] {
            assert_eq!(Shell::Windows.quoted(word), word);
        }
        assert_eq!(Shell::Posix.quoted("-x.json"), "-x.json");
    }

    #[test]
    fn a_command_for_windows_never_begins_with_a_quote() {
        let cases = [
            (r"target\debug\seaworthy.exe", r"target\debug\seaworthy.exe"),
            (r"C:\Program Files\seaworthy.exe", r#"C:\Program" Files\seaworthy.exe""#),
            ("-x.exe", r#".\"-x.exe""#),
            (r"übung\seaworthy.exe", r#".\"übung\seaworthy.exe""#),
        ];
        for (path, expected) in cases {
            assert_eq!(Shell::Windows.program(path), expected);
        }
        assert_eq!(Shell::Posix.program("my tools/seaworthy"), "'my tools/seaworthy'");
    }
}
