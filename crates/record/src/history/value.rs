//! Values and keys.
//!
//! Two values are equal if they have the same bytes and the same type. Only Jepsen's histories have types. A
//! value without one equals the integer that its bytes spell, and otherwise the text.

use crate::text::{escaped, literal};
use core::cmp::Ordering;
use core::fmt::{self, Write};
use core::hash::{Hash, Hasher};

/// A value or a key: a string of bytes.
///
/// Numbers are stored as decimal digits, so that numbers and texts are treated alike. Values from Jepsen's
/// histories also have a type, so that `7` is not `"7"`. Short values need no allocation, because a history
/// holds at least two values for each call.
#[derive(Clone)]
pub struct Value(Storage);

/// Where the bytes are. Each variant has the type, which would otherwise make a value longer.
#[derive(Clone)]
enum Storage {
    Inline {
        kind: Type,
        len: u8,
        bytes: [u8; Value::INLINE_MAX],
    },
    #[expect(
        clippy::box_collection,
        reason = "in place it would make every value longer, and most are short"
    )]
    Heap {
        kind: Type,
        bytes: Box<Vec<u8>>,
    },
}

/// What the bytes of a value are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Type {
    /// A text or a number.
    Untyped,
    /// The characters of a string.
    Text,
    /// The elements of a list in canonical EDN, each followed by a comma. So appending lists is appending
    /// bytes, and no element is a prefix of another.
    Sequence,
    /// Any other value in canonical EDN.
    Literal,
}

impl Type {
    /// Returns the type that decides equality.
    #[inline]
    fn resolved(self, bytes: &[u8]) -> Self {
        let digits = bytes.strip_prefix(b"-").unwrap_or(bytes);
        match self {
            Self::Untyped if !digits.is_empty() && digits.iter().all(u8::is_ascii_digit) => Self::Literal,
            Self::Untyped => Self::Text,
            Self::Text | Self::Sequence | Self::Literal => self,
        }
    }
}

/// The maximum number of characters shown.
const SHOWN_MAX: usize = 48;

impl Value {
    /// The maximum number of bytes stored in place.
    const INLINE_MAX: usize = 22;

    /// Returns the bytes.
    #[inline]
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        match &self.0 {
            Storage::Inline { len, bytes, .. } => &bytes[..usize::from(*len)],
            Storage::Heap { bytes, .. } => bytes,
        }
    }

    /// Appends `more`. The result has the type of `more`.
    #[inline]
    pub fn append(&mut self, more: &Self) {
        match &mut self.0 {
            Storage::Heap { kind, bytes } => {
                *kind = more.kind();
                bytes.extend_from_slice(more.bytes());
            }
            Storage::Inline { .. } => *self = Self::new(more.kind(), &[self.bytes(), more.bytes()].concat()),
        }
    }

    /// Returns the whole value in EDN if it is from a history of Jepsen: `7`, `"7"` or `{:a [1 2]}`.
    #[must_use]
    pub fn edn(&self) -> Option<String> {
        let text = String::from_utf8_lossy(self.bytes());
        match self.kind() {
            Type::Untyped => None,
            Type::Text => Some(edn_string(&text)),
            Type::Sequence => Some(format!("[{}]", elements(&text).join(" "))),
            Type::Literal => Some(text.into_owned()),
        }
    }

    /// Creates a string of Jepsen.
    pub fn text(text: &str) -> Self {
        Self::new(Type::Text, text.as_bytes())
    }

    /// Creates a list of Jepsen from its elements in canonical EDN.
    pub fn sequence(elements: &[String]) -> Self {
        let text: String = elements.iter().flat_map(|element| [element, ","]).collect();
        Self::new(Type::Sequence, text.as_bytes())
    }

    /// Creates any other value of Jepsen from its canonical EDN.
    pub fn literal(text: &str) -> Self {
        Self::new(Type::Literal, text.as_bytes())
    }

    /// Returns whether this is a string of Jepsen.
    pub fn is_text(&self) -> bool {
        self.kind() == Type::Text
    }

    /// Returns whether both values were created with the same type.
    #[inline]
    pub fn has_type_of(&self, other: &Self) -> bool {
        self.kind() == other.kind()
    }

    /// Returns whether this value equals its own bytes after an append of a value like `more`.
    #[inline]
    pub fn could_result_from(&self, more: &Self) -> bool {
        self.has_type_of(more) || self.resolved() == more.kind().resolved(self.bytes())
    }

    /// Returns whether the values differ, but look alike: `7`, `"7"` and `7.0`, or `:a` and `"a"`.
    pub(crate) fn differs_only_in_type(&self, other: &Self) -> bool {
        self != other && self.without_type() == other.without_type()
    }

    /// Returns the bytes without what marks a keyword, a character, a decimal or a float.
    fn without_type(&self) -> &[u8] {
        match self.bytes() {
            bytes if self.kind() != Type::Literal => bytes,
            [b':' | b'\\', name @ ..] => name,
            [digits @ .., b'M'] | [digits @ .., b'.', b'0'] => digits,
            bytes => bytes,
        }
    }

    /// Returns the value of the first `length` bytes, unless they are no value of this type.
    pub(crate) fn beginning(&self, length: usize) -> Option<Self> {
        let bytes = &self.bytes()[..length];
        let is_whole = match self.kind() {
            Type::Untyped | Type::Text => true,
            Type::Sequence => bytes.last().is_none_or(|last| *last == b','),
            Type::Literal => length == self.bytes().len(),
        };
        is_whole.then(|| Self::new(self.kind(), bytes))
    }

    #[inline]
    fn new(kind: Type, bytes: &[u8]) -> Self {
        let Some(len) = u8::try_from(bytes.len()).ok().filter(|len| usize::from(*len) <= Self::INLINE_MAX)
        else {
            return Self(Storage::Heap { kind, bytes: Box::new(bytes.to_vec()) });
        };
        let mut here = [0; Self::INLINE_MAX];
        here[..bytes.len()].copy_from_slice(bytes);
        Self(Storage::Inline { kind, len, bytes: here })
    }

    #[inline]
    const fn kind(&self) -> Type {
        let (Storage::Inline { kind, .. } | Storage::Heap { kind, .. }) = &self.0;
        *kind
    }

    #[inline]
    fn resolved(&self) -> Type {
        self.kind().resolved(self.bytes())
    }

    /// Compares the types of two values with the same bytes.
    #[inline]
    fn compare_types(&self, other: &Self) -> Ordering {
        if self.has_type_of(other) { Ordering::Equal } else { self.resolved().cmp(&other.resolved()) }
    }
}

/// Writes a string in canonical EDN.
pub fn edn_string(text: &str) -> String {
    let mut edn = String::with_capacity(text.len() + 2);
    edn.push('"');
    for c in text.chars() {
        match c {
            '"' | '\\' | '\n' | '\r' | '\t' => edn.extend(c.escape_default()),
            c if c.is_control() => write!(edn, "\\u{:04x}", u32::from(c)).expect("a string takes any text"),
            c => edn.push(c),
        }
    }
    edn.push('"');
    edn
}

/// Splits the bytes of a sequence at the commas outside strings.
fn elements(text: &str) -> Vec<&str> {
    let mut is_in_string = false;
    let mut is_escaped = false;
    let ends_element = |c: char| {
        is_in_string ^= c == '"' && !is_escaped;
        is_escaped = is_in_string && c == '\\' && !is_escaped;
        c == ',' && !is_in_string
    };
    text.split_terminator(ends_element).collect()
}

impl From<Vec<u8>> for Value {
    #[inline]
    fn from(bytes: Vec<u8>) -> Self {
        if bytes.len() <= Self::INLINE_MAX {
            return Self::from(&bytes[..]);
        }
        Self(Storage::Heap { kind: Type::Untyped, bytes: Box::new(bytes) })
    }
}

impl From<&[u8]> for Value {
    #[inline]
    fn from(bytes: &[u8]) -> Self {
        Self::new(Type::Untyped, bytes)
    }
}

impl From<&str> for Value {
    #[inline]
    fn from(text: &str) -> Self {
        Self::from(text.as_bytes())
    }
}

impl From<u64> for Value {
    /// Converts a number into its decimal digits.
    #[inline]
    fn from(number: u64) -> Self {
        let mut digits = [0; 20];
        let mut begin = 20;
        let mut rest = number;
        loop {
            begin -= 1;
            digits[begin] = b'0' + u8::try_from(rest % 10).expect("a digit is below ten");
            rest /= 10;
            if rest == 0 {
                return Self::from(&digits[begin..]);
            }
        }
    }
}

impl Default for Value {
    #[inline]
    fn default() -> Self {
        Self::from(&[][..])
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.edn() {
            Some(edn) => write!(f, "Value({edn})"),
            None => f.debug_tuple("Value").field(&self.bytes()).finish(),
        }
    }
}

// Where the bytes are stored does not matter.
impl PartialEq for Value {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        self.bytes() == other.bytes() && self.compare_types(other).is_eq()
    }
}

impl Eq for Value {}

impl PartialOrd for Value {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Value {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        self.bytes().cmp(other.bytes()).then_with(|| self.compare_types(other))
    }
}

impl Hash for Value {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.bytes().hash(state);
    }
}

impl fmt::Display for Value {
    /// Writes digits as they are, other text in quotes with escapes, and other bytes in hex. Values of Jepsen
    /// are written as Clojure prints them. Long values are cut.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes = self.bytes();
        let is_number = (1..=20).contains(&bytes.len()) && bytes.iter().all(u8::is_ascii_digit);
        // Escape only what is shown, because a value may have megabytes.
        let some = &bytes[..bytes.len().min(8 * SHOWN_MAX)];
        let valid = bytes.utf8_chunks().next().map_or("", |chunk| chunk.valid());

        let edn = if self.is_text() { None } else { self.edn() };
        let (text, show): (String, fn(&str) -> String) = match edn {
            Some(edn) => (edn, escaped),
            None if is_number && !self.is_text() => (valid.to_string(), escaped),
            None if valid.len() >= some.len() => (valid.chars().take(SHOWN_MAX + 1).collect(), literal),
            None => {
                let hex: Vec<String> = some.iter().map(|byte| format!("{byte:02x}")).collect();
                (format!("0x{}", hex.concat()), escaped)
            }
        };
        match text.char_indices().nth(SHOWN_MAX) {
            Some((end, _)) => write!(f, "{} ({} bytes)", show(&format!("{}…", &text[..end])), bytes.len()),
            None => f.write_str(&show(&text)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_shown_in_readable_form() {
        for (bytes, shown) in [
            (&b"17"[..], "17"),
            (b"", "\"\""),
            (b"a b", "\"a b\""),
            (b"a\"\n\0", "\"a\\\"\\n\\0\""),
            ("it's Zu\u{308}rich".as_bytes(), "\"it's Zu\u{308}rich\""),
            (b"\xff\x01", "0xff01"),
            ("é\u{202e}".as_bytes(), "\"é\\u{202e}\""),
        ] {
            assert_eq!(Value::from(bytes).to_string(), shown);
        }
        let long = Value::from(vec![b'x'; 10_000_000]).to_string();
        assert_eq!(long, format!("\"{}…\" (10000000 bytes)", "x".repeat(48)));
        assert!(Value::from(vec![0xff; 1_000]).to_string().ends_with("ff… (1000 bytes)"));
        assert_eq!(Value::from(12).to_string(), "12");
    }

    #[test]
    fn a_value_takes_24_bytes_and_keeps_its_contents() {
        assert_eq!(size_of::<Value>(), 24);
        let mut grown = Value::default();
        let mut all = Vec::new();
        for len in [0, 1, 20, 1, 1, 300, 0, 5] {
            let bytes = vec![b'a' + u8::try_from(all.len() % 26).unwrap(); len];
            let long = Value::from(&bytes[..]);
            let short = Value::from(bytes.clone());
            assert_eq!(long.bytes(), &bytes[..]);
            assert_eq!(short.bytes(), &bytes[..]);
            all.extend_from_slice(&bytes);
            grown.append(&long);
            assert_eq!(grown.bytes(), all);
            assert_eq!(grown, Value::from(all.clone()));
        }
        for number in [0, 7, 10, 4_294_967_296, u64::MAX] {
            assert_eq!(Value::from(number).bytes(), number.to_string().as_bytes());
        }
    }

    #[test]
    fn values_are_ordered_as_their_bytes_are() {
        let texts = ["", "a", "aa", "aaaaaaaaaaaaaaaaaaaaaaa", "aaaaaaaaaaaaaaaaaaaaaab", "ab", "b"];
        assert!(texts.map(Value::from).is_sorted_by(|one, next| one < next));
    }
}
