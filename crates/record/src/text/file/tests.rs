//! Compares decoding in pieces with the standard library's decoding of the whole.

use super::{CHUNK, Text};
use std::io::{self, Cursor, ErrorKind, Read};

/// Returns a text whose source delivers its bytes in two pieces.
fn split(bytes: &[u8], at: usize) -> Text {
    let first = Cursor::new(bytes[..at].to_vec());
    let second = Cursor::new(bytes[at..].to_vec());
    Text::new(Box::new(first.chain(second))).unwrap()
}

/// Returns all sequences of four of these values.
fn sequences<T: Copy>(values: &[T]) -> impl Iterator<Item = [T; 4]> {
    let count = values.len();
    (0..count.pow(4)).map(move |number| [0, 1, 2, 3].map(|digit| values[number / count.pow(digit) % count]))
}

#[track_caller]
fn assert_decoded(bytes: &[u8], lossy: &str) {
    let strict = Some(lossy).filter(|text| !text.contains('\u{fffd}'));

    for at in 0..bytes.len() {
        assert_eq!(io::read_to_string(split(bytes, at)).ok().as_deref(), strict, "{bytes:x?} at {at}");

        let mut unchecked = Vec::new();
        split(bytes, at).replacing().read_to_end(&mut unchecked).unwrap();
        assert_eq!(String::from_utf8_lossy(&unchecked), lossy, "{bytes:x?} at {at}");
    }
}

/// Expects an error that begins with `expected`, however the bytes are split and however often they are read.
#[track_caller]
fn assert_refused(bytes: &[u8], kind: ErrorKind, expected: &str) {
    for at in 0..bytes.len() {
        let mut text = split(bytes, at);
        for _ in 0..2 {
            let error = text.read_to_end(&mut Vec::new()).unwrap_err();
            assert_eq!(error.kind(), kind, "{bytes:x?} at {at}");
            assert!(error.to_string().starts_with(expected), "{bytes:x?} at {at}: {error}");
        }
    }
}

#[test]
fn utf8_may_be_split_anywhere() {
    for bytes in sequences(&[b'a', 0x80, 0x9f, 0xc3, 0xe2, 0xf0]) {
        let marked = ["\u{feff}".as_bytes(), &bytes].concat();
        assert_decoded(&marked, &String::from_utf8_lossy(&bytes));
    }
}

#[test]
fn utf16_may_be_split_anywhere() {
    for units in sequences(&[0x61, 0x20ac, 0xd83d, 0xde00]) {
        for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
            let marked: Vec<u8> = [0xfeff].into_iter().chain(units).flat_map(to_bytes).collect();
            assert_decoded(&marked, &String::from_utf16_lossy(&units));
        }
    }
}

#[test]
fn a_mark_alone_is_an_empty_text() {
    for mark in [&b"\xef\xbb\xbf"[..], b"\xff\xfe", b"\xfe\xff"] {
        assert_decoded(mark, "");
    }
}

#[test]
fn a_text_that_ends_within_a_character_is_cut_off() {
    assert_refused(b"a\xe2\x82", ErrorKind::UnexpectedEof, "line 1, column 2: ends within a character");
}

#[test]
fn other_encodings_are_refused() {
    let cases: [(&[u8], &str); 8] = [
        (b"\n\xc3\xa9\xe9a", "line 2, column 2: byte 0xe9 is not UTF-8"),
        (b"a\0b\0", "line 1, column 2: found the control character U+0000"),
        (b"\n\0b\0", "line 2, column 1: found the control character U+0000"),
        (b"\0a\0b", "line 1, column 1: found the control character U+0000"),
        (b"\xff\xfe\0\0a\0\0\0", "line 1, column 1: found the control character U+0000"),
        (b"\0\0\xfe\xff\0\0\0a", "line 1, column 1: found the control character U+0000"),
        (b"\xff\xfea\0b", "line 1, column 2: found invalid UTF-16"),
        (b"\xff\xfea\0\x3d\xd8", "line 1, column 2: found invalid UTF-16"),
    ];
    for (bytes, expected) in cases {
        assert_refused(bytes, ErrorKind::InvalidData, expected);
    }
}

#[test]
fn lines_that_end_in_carriage_returns_are_refused() {
    for bytes in [&b"a\rb\r"[..], b"a\rb\n", b"\r\rb", b"\xff\xfea\0\r\0b\0"] {
        assert_refused(bytes, ErrorKind::InvalidData, "line 1, column 3: no line feed follows");
    }
}

#[test]
fn a_log_keeps_its_carriage_returns_zeros_and_replacement_characters() {
    for text in ["a\r\nb\r\n", "a\r\r\n", "a\n1%\r2%\n", "a whole line\n\0\0", "a\u{fffd}"] {
        for at in 0..text.len() {
            assert_eq!(io::read_to_string(split(text.as_bytes(), at)).unwrap(), text);
        }
    }
}

#[test]
fn a_text_may_be_longer_than_the_buffer() {
    let text = "€\n".repeat(CHUNK);
    let utf16: Vec<u8> = [0xfeff].into_iter().chain(text.encode_utf16()).flat_map(u16::to_le_bytes).collect();
    for bytes in [text.as_bytes(), utf16.as_slice()] {
        assert_eq!(io::read_to_string(split(bytes, 5)).unwrap(), text);
    }
}
