//! Recognizes the encoding of a text, and decodes UTF-8 and UTF-16 in pieces.

/// An encoding that we read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Encoding {
    Utf8,
    Utf16Little,
    Utf16Big,
}

/// How far a piece was decoded.
pub(super) struct DecodeProgress {
    /// The number of bytes that were whole characters.
    pub(super) valid: usize,
    /// The number of bytes after them that are no character. `None` if the piece ends first.
    pub(super) invalid: Option<usize>,
}

/// What the first bytes of a file say about the rest.
#[derive(Clone, Copy)]
enum FileKind {
    Encoding(Encoding),
    Packed(&'static str),
    Utf32,
    Jepsen,
}

const MARKS: [(&[u8], FileKind); 12] = [
    (b"\xef\xbb\xbf", FileKind::Encoding(Encoding::Utf8)),
    (b"\xff\xfe\0\0", FileKind::Utf32),
    (b"\0\0\xfe\xff", FileKind::Utf32),
    (b"\xff\xfe", FileKind::Encoding(Encoding::Utf16Little)),
    (b"\xfe\xff", FileKind::Encoding(Encoding::Utf16Big)),
    (b"\x1f\x8b", FileKind::Packed("gzip")),
    (b"PK\x03\x04", FileKind::Packed("zip")),
    (b"\x28\xb5\x2f\xfd", FileKind::Packed("zstd")),
    (b"\xfd7zXZ\0", FileKind::Packed("xz")),
    (b"BZh9", FileKind::Packed("bzip2")),
    (b"7z\xbc\xaf\x27\x1c", FileKind::Packed("7z")),
    (b"JEPSEN\0", FileKind::Jepsen),
];

/// Returns whether more bytes could make these a mark.
pub(super) fn may_be_mark(bytes: &[u8]) -> bool {
    MARKS.iter().any(|(mark, _)| mark.len() > bytes.len() && mark.starts_with(bytes))
}

impl Encoding {
    /// Returns the encoding of a text and the length of its byte-order mark, or says why it is no text.
    pub(super) fn of(bytes: &[u8]) -> std::io::Result<(Self, usize)> {
        let why = match MARKS.iter().find(|(mark, _)| bytes.starts_with(mark)) {
            None => return Ok((Self::without_mark(bytes), 0)),
            Some((mark, FileKind::Encoding(encoding))) => return Ok((*encoding, mark.len())),
            Some((_, FileKind::Packed(name))) => {
                format!("this is a {name} file, expected text: unpack it first")
            }
            Some((_, FileKind::Utf32)) => "this text is in UTF-32: save it as UTF-8".to_string(),
            Some((_, FileKind::Jepsen)) => {
                "this is Jepsen's binary file of a test, expected text: check the history.edn next to it"
                    .into()
            }
        };

        Err(std::io::Error::new(std::io::ErrorKind::InvalidData, why))
    }

    /// Recognizes UTF-16 by the zeros of its first letters.
    const fn without_mark(bytes: &[u8]) -> Self {
        match bytes {
            [1..=255, 0, 1..=255, 0, ..] => Self::Utf16Little,
            [0, 1..=255, 0, 1..=255, ..] => Self::Utf16Big,
            _ => Self::Utf8,
        }
    }

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Utf8 => "UTF-8",
            Self::Utf16Little => "UTF-16LE",
            Self::Utf16Big => "UTF-16BE",
        }
    }

    /// Appends the characters at the start of `bytes` to `text`.
    pub(super) fn decode(self, bytes: &[u8], text: &mut String) -> DecodeProgress {
        match self {
            Self::Utf8 => decode_utf8(bytes, text),
            Self::Utf16Little => decode_utf16(bytes, u16::from_le_bytes, text),
            Self::Utf16Big => decode_utf16(bytes, u16::from_be_bytes, text),
        }
    }
}

fn decode_utf8(bytes: &[u8], text: &mut String) -> DecodeProgress {
    let (valid, invalid) = match str::from_utf8(bytes) {
        Ok(all) => (all, None),
        Err(error) => {
            let start = str::from_utf8(&bytes[..error.valid_up_to()]).expect("the error comes later");
            (start, error.error_len())
        }
    };

    text.push_str(valid);
    DecodeProgress { valid: valid.len(), invalid }
}

fn decode_utf16(bytes: &[u8], unit: impl Fn([u8; 2]) -> u16, text: &mut String) -> DecodeProgress {
    let (pairs, _) = bytes.as_chunks();
    let mut valid = 0;

    for character in char::decode_utf16(pairs.iter().copied().map(unit)) {
        match character {
            Ok(character) => {
                text.push(character);
                valid += 2 * character.len_utf16();
            }
            // The second half of the character may be in the next piece.
            Err(error) if error.unpaired_surrogate() < 0xdc00 && bytes.len() < valid + 4 => break,
            Err(_) => return DecodeProgress { valid, invalid: Some(2) },
        }
    }

    DecodeProgress { valid, invalid: None }
}
