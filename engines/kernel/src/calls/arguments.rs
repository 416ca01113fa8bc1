//! The types that a row can give to an argument.
//!
//! Decoding reads no memory and cannot fail. A handler gets a pointer as an address and reads it itself,
//! because the order of its checks decides which error a program gets.

use crate::abi::Plain;
use crate::call::int;
use core::convert::identity;
use core::fmt::Debug;
use core::marker::PhantomData;

/// The type of an argument.
pub(crate) trait Argument {
    /// What the handler gets.
    type Value;
    const FORMAT: Format;

    fn decode(register: u64) -> Self::Value;
}

/// How the log shows an argument.
#[derive(Clone, Copy)]
pub(crate) enum Format {
    /// It shows the register.
    Value(fn(u64) -> String),
    /// It shows the memory at this address before the call.
    Input(Pointee),
    /// It shows that memory after the call, if the call has succeeded.
    Output(Pointee),
}

/// What an argument points to.
#[derive(Clone, Copy)]
pub(crate) enum Pointee {
    Text,
    Texts,
    Bytes,
    Vectors,
    Message,
    SocketAddress,
    Structure { size: usize, show: fn(&[u8]) -> String },
}

impl Pointee {
    const fn structure<T: Plain + Debug>() -> Self {
        Self::Structure { size: T::SIZE, show: |bytes| format!("{:?}", T::decode(bytes)) }
    }
}

macro_rules! arguments {
    ($($(#[$doc:meta])* $name:ident $(<$target:ident>)?: $value:ty = $decode:expr, $format:expr;)*) => {$(
        $(#[$doc])*
        pub(crate) struct $name $(<$target>(PhantomData<$target>))?;

        impl $(<$target: Plain + Debug>)? Argument for $name $(<$target>)? {
            type Value = $value;
            const FORMAT: Format = $format;

            fn decode(register: u64) -> $value {
                $decode(register)
            }
        }
    )*};
}

arguments! {
    /// An `int`.
    Int: i32 = int, Format::Value(|word| int(word).to_string());
    /// An `unsigned int`.
    Unsigned: u32 = unsigned, Format::Value(|word| unsigned(word).to_string());
    /// A `long` or an `off_t`.
    Long: i64 = u64::cast_signed, Format::Value(|word| word.cast_signed().to_string());
    /// A `size_t`.
    Size: u64 = identity, Format::Value(|word| word.to_string());
    /// An `int` that consists of bits.
    Flags: i32 = int, Format::Value(|word| format!("{:#x}", int(word)));
    /// The permissions of a file.
    Mode: i32 = int, Format::Value(|word| format!("0{:02o}", int(word)));
    /// A descriptor, or `AT_FDCWD`.
    Descriptor: i32 = int, Format::Value(show_descriptor);
    /// A register whose meaning depends on another argument.
    Word: u64 = identity, Format::Value(|word| format!("{word:#x}"));
    /// A pointer that the log does not follow.
    Address: u64 = identity, Format::Value(show_address);

    /// A string that ends with a zero, such as a path.
    Text: u64 = identity, Format::Input(Pointee::Text);
    /// An array of such strings that ends with a null pointer.
    Texts: u64 = identity, Format::Input(Pointee::Texts);
    /// A `sockaddr` that the call reads. The next argument is its length.
    SocketAddress: u64 = identity, Format::Input(Pointee::SocketAddress);
    /// Bytes that the call reads. The next argument is their number.
    InBytes: u64 = identity, Format::Input(Pointee::Bytes);
    /// A buffer that the call fills. The next argument is its capacity, and the result counts the bytes.
    OutBytes: u64 = identity, Format::Output(Pointee::Bytes);
    /// An array of `iovec` whose bytes the call reads. The next argument is its length.
    InVectors: u64 = identity, Format::Input(Pointee::Vectors);
    /// Such an array whose buffers the call fills.
    OutVectors: u64 = identity, Format::Output(Pointee::Vectors);
    /// A `msghdr` whose bytes the call reads.
    InMessage: u64 = identity, Format::Input(Pointee::Message);
    /// A `msghdr` whose buffers the call fills.
    OutMessage: u64 = identity, Format::Output(Pointee::Message);
    /// A structure that the call reads.
    In<T>: u64 = identity, Format::Input(Pointee::structure::<T>());
    /// A structure that the call writes whenever it succeeds.
    Out<T>: u64 = identity, Format::Output(Pointee::structure::<T>());
}

const fn unsigned(word: u64) -> u32 {
    int(word).cast_unsigned()
}

fn show_descriptor(word: u64) -> String {
    if int(word) == libc::AT_FDCWD { "AT_FDCWD".into() } else { int(word).to_string() }
}

pub(super) fn show_address(address: u64) -> String {
    if address == 0 { "NULL".into() } else { format!("{address:#x}") }
}
