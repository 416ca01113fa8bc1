//! The values of which frames and the arguments of calls consist. Each begins with a tag; numbers are
//! varints.

const NIL: u8 = 0;
const NUMBER: u8 = 1;
const BYTES: u8 = 2;
const LIST: u8 = 3;

/// The deepest nesting of lists.
pub(crate) const DEPTH_MAX: u32 = 100;

/// A value. A struct is the list of its fields, and a boolean is 0 or 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Value<'a> {
    Nil,
    Number(i64),
    Bytes(&'a [u8]),
    List(Vec<Self>),
}

fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let length = bytes.iter().take(10).position(|byte| byte & 0x80 == 0)? + 1;
    Some(bytes.split_off(..length)?.iter().rev().fold(0, |sum, byte| sum << 7 | u64::from(byte & 0x7f)))
}

fn put_varint(out: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        out.push(number.to_le_bytes()[0] | 0x80);
        number >>= 7;
    }
    out.push(number.to_le_bytes()[0]);
}

impl<'a> Value<'a> {
    /// Parses bytes that hold exactly one value.
    pub(crate) fn parse(mut bytes: &'a [u8]) -> Option<Self> {
        let value = Self::read(&mut bytes, 0, &mut false)?;
        bytes.is_empty().then_some(value)
    }

    /// Returns whether [`DEPTH_MAX`] keeps these bytes from being parsed.
    pub(crate) fn is_too_deep(mut bytes: &'a [u8]) -> bool {
        let mut is_too_deep = false;
        Self::read(&mut bytes, 0, &mut is_too_deep).is_none() && is_too_deep
    }

    fn read(bytes: &mut &'a [u8], depth: u32, is_too_deep: &mut bool) -> Option<Self> {
        let tag = *bytes.split_off_first()?;
        if tag == NIL {
            return Some(Self::Nil);
        }

        let number = varint(bytes)?;
        match tag {
            NUMBER => Some(Self::Number((number >> 1).cast_signed() ^ -(number & 1).cast_signed())),
            BYTES => bytes.split_off(..usize::try_from(number).ok()?).map(Self::Bytes),
            LIST if depth < DEPTH_MAX => (0..number)
                .map(|_| Self::read(bytes, depth + 1, is_too_deep))
                .collect::<Option<_>>()
                .map(Self::List),
            LIST => {
                *is_too_deep = true;
                None
            }
            _ => None,
        }
    }

    pub(crate) fn write(&self, out: &mut Vec<u8>) {
        match self {
            Self::Nil => out.push(NIL),
            Self::Number(number) => {
                out.push(NUMBER);
                put_varint(out, (number << 1 ^ number >> 63).cast_unsigned());
            }
            Self::Bytes(bytes) => {
                out.push(BYTES);
                put_varint(out, bytes.len() as u64);
                out.extend_from_slice(bytes);
            }
            Self::List(items) => {
                out.push(LIST);
                put_varint(out, items.len() as u64);

                for item in items {
                    item.write(out);
                }
            }
        }
    }

    pub(crate) fn list<T: Into<Self>>(items: impl IntoIterator<Item = T>) -> Self {
        Self::List(items.into_iter().map(Into::into).collect())
    }

    /// Returns the item at a path of positions in nested lists, or `Nil`.
    pub(crate) fn at(&self, path: &[usize]) -> &Self {
        path.iter().fold(self, |value, position| value.items().get(*position).unwrap_or(&Value::Nil))
    }

    /// Returns the items of a list. Other values have none.
    pub(crate) fn items(&self) -> &[Self] {
        if let Self::List(items) = self { items } else { &[] }
    }

    /// Returns a number plus `shift`. What is negative or no number counts as 0.
    pub(crate) fn shifted(&self, shift: i64) -> u64 {
        let Self::Number(number) = self else { return 0 };
        number.saturating_add(shift).try_into().unwrap_or(0)
    }

    pub(crate) fn number(&self) -> u64 {
        self.shifted(0)
    }

    pub(crate) fn is_true(&self) -> bool {
        self.number() != 0
    }

    pub(crate) const fn bytes(&self) -> &'a [u8] {
        if let Self::Bytes(bytes) = self { bytes } else { &[] }
    }

    pub(crate) fn text(&self) -> String {
        String::from_utf8_lossy(self.bytes()).into_owned()
    }

    /// Returns the first result of `read` for the bytes in this value.
    pub(crate) fn find<T>(&self, read: &impl Fn(&[u8]) -> Option<T>) -> Option<T> {
        match self {
            Self::Bytes(bytes) => read(bytes),
            other => other.items().iter().find_map(|item| item.find(read)),
        }
    }
}

impl From<u64> for Value<'_> {
    fn from(number: u64) -> Self {
        Self::Number(number.try_into().unwrap_or(i64::MAX))
    }
}

impl From<bool> for Value<'_> {
    fn from(is_true: bool) -> Self {
        Self::Number(is_true.into())
    }
}

impl From<sim_core::ProcessId> for Value<'_> {
    fn from(node: sim_core::ProcessId) -> Self {
        Self::Number(node.0.into())
    }
}

impl<'a> From<&'a [u8]> for Value<'a> {
    fn from(bytes: &'a [u8]) -> Self {
        Self::Bytes(bytes)
    }
}

impl<'a> From<&'a str> for Value<'a> {
    fn from(text: &'a str) -> Self {
        Self::Bytes(text.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::RandomStream;

    fn draw(stream: &mut RandomStream, depth: u32) -> Value<'static> {
        match stream.below(if depth < 4 { 4 } else { 3 }) {
            0 => Value::Nil,
            1 => Value::Number(stream.bits().cast_signed() >> stream.below(64)),
            2 => Value::Bytes(&[0x80; 200][..usize::try_from(stream.below(200)).unwrap()]),
            _ => Value::List((0..stream.below(5)).map(|_| draw(stream, depth + 1)).collect()),
        }
    }

    #[test]
    fn a_value_is_read_as_it_was_written_and_no_part_of_it_is_one() {
        for seed in 0..500 {
            let mut stream = RandomStream::new(seed, "values", 0);
            let value = draw(&mut stream, 0);
            let mut bytes = Vec::new();
            value.write(&mut bytes);
            assert_eq!(Value::parse(&bytes), Some(value));
            let cut = usize::try_from(stream.below(bytes.len() as u64)).unwrap();
            assert_eq!(Value::parse(&bytes[..cut]), None);
            bytes[cut] ^= 1 << stream.below(8);
            drop(Value::parse(&bytes));
        }
    }

    #[test]
    fn endless_nesting_and_huge_lengths_are_refused() {
        assert_eq!(Value::parse(&[LIST, 1].repeat(100_000)), None);
        for tag in [BYTES, LIST] {
            assert_eq!(Value::parse(&[&[tag][..], &[0xff; 9], &[1]].concat()), None);
        }
    }
}
