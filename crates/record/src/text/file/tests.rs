//! Compares decoding in pieces with the standard library's decoding of the whole.

use super::Text;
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
        assert_eq!(io::read_to_string(split(bytes, at).replacing()).unwrap(), lossy, "{bytes:x?} at {at}");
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
    for units in sequences(&[0x61, 0xfeff, 0xd83d, 0xde00]) {
        for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
            let marked: Vec<u8> = [0xfeff].into_iter().chain(units).flat_map(to_bytes).collect();
            assert_decoded(&marked, &String::from_utf16_lossy(&units));
        }
    }
}

#[test]
fn a_text_that_ends_within_a_character_is_cut_off() {
    for bytes in [&b"a\xe2\x82"[..], b"\xff\xfea\0b", b"\xff\xfea\0\x3d\xd8", b"\xff\xfea\0\x3d\xd8\0"] {
        let error = io::read_to_string(split(bytes, 0)).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::UnexpectedEof);
        assert!(error.to_string().starts_with("line 1, column 2: "), "{error}");
    }
}
