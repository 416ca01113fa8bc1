//! The structures that programs and Linux exchange on x86-64, and their bytes.
//!
//! The fields of a structure follow each other without gaps. Padding, and fields that we do not use, have
//! names that begin with `_`. Each structure states its size, which the compiler checks.

mod constants;
mod descriptors;
mod files;
mod signals;
mod system_v;
mod tasks;
mod time;

pub(crate) use constants::*;
pub(crate) use descriptors::*;
pub(crate) use files::*;
pub(crate) use signals::*;
pub(crate) use system_v::*;
pub(crate) use tasks::*;
pub(crate) use time::*;

use core::fmt;

/// A value with a fixed number of bytes, all of whose patterns are valid.
pub(crate) trait Plain: Copy {
    const SIZE: usize;
    const ZERO: Self;

    /// Reads a value from the start of at least [`Self::SIZE`] bytes.
    fn decode(bytes: &[u8]) -> Self;

    /// Appends its bytes.
    fn encode(&self, bytes: &mut Vec<u8>);

    fn to_bytes(self) -> Vec<u8> {
        bytes_of(&[self])
    }
}

/// Returns the bytes of an array.
pub(crate) fn bytes_of<T: Plain>(values: &[T]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(values.len() * T::SIZE);
    for value in values {
        value.encode(&mut bytes);
    }
    bytes
}

macro_rules! integers {
    ($($integer:ty),*) => {$(
        impl Plain for $integer {
            const SIZE: usize = size_of::<Self>();
            const ZERO: Self = 0;

            fn decode(bytes: &[u8]) -> Self {
                Self::from_le_bytes(*bytes.first_chunk().expect("the caller has all bytes"))
            }

            fn encode(&self, bytes: &mut Vec<u8>) {
                bytes.extend_from_slice(&self.to_le_bytes());
            }
        }
    )*};
}

integers!(u8, u16, i32, i64, u64);

impl<T: Plain, const N: usize> Plain for [T; N] {
    const SIZE: usize = N * T::SIZE;
    const ZERO: Self = [T::ZERO; N];

    fn decode(mut bytes: &[u8]) -> Self {
        let mut values = Self::ZERO;
        for value in &mut values {
            *value = take(&mut bytes);
        }
        values
    }

    fn encode(&self, bytes: &mut Vec<u8>) {
        for value in self {
            value.encode(bytes);
        }
    }
}

/// Reads a value from the start of some bytes, and skips it.
fn take<T: Plain>(bytes: &mut &[u8]) -> T {
    let value = T::decode(bytes);
    *bytes = &bytes[T::SIZE..];
    value
}

/// Shows the fields that we use, as the log of calls does.
fn show(f: &mut fmt::Formatter<'_>, fields: &[(&str, &dyn fmt::Debug)]) -> fmt::Result {
    let mut set = f.debug_set();
    for (name, value) in fields.iter().filter(|(name, _)| !name.starts_with('_')) {
        set.entry(&format_args!("{name}={value:?}"));
    }
    set.finish()
}

/// Defines structures that are [`Plain`]. With `#[inline]`, only the methods in use become machine code.
macro_rules! structures {
    ($(
        $(#[$attribute:meta])*
        struct $name:ident: $size:literal bytes { $($(#[$doc:meta])* $field:ident: $kind:ty,)+ }
    )*) => {$(
        $(#[$attribute])*
        #[derive(Clone, Copy)]
        pub(crate) struct $name {
            $($(#[$doc])* pub(crate) $field: $kind,)+
        }

        const _: () = assert!(0 $(+ <$kind as super::Plain>::SIZE)+ == $size, "the fields have that size");

        impl super::Plain for $name {
            const SIZE: usize = $size;
            const ZERO: Self = Self { $($field: super::Plain::ZERO,)+ };

            #[inline]
            fn decode(mut bytes: &[u8]) -> Self {
                Self { $($field: super::take(&mut bytes),)+ }
            }

            #[inline]
            fn encode(&self, bytes: &mut Vec<u8>) {
                $(super::Plain::encode(&self.$field, bytes);)+
            }
        }

        impl core::fmt::Debug for $name {
            #[inline]
            fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
                super::show(f, &[$((stringify!($field), &self.$field),)+])
            }
        }
    )*};
}
use structures;
