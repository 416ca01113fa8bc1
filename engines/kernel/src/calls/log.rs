//! Describes a call in one line, like `strace`. [`World::log_call`](crate::World::log_call) has the format.
//!
//! It only reads the memory of the program, so it never changes a run. It shows a pointer that it cannot
//! follow as an address.

use super::Call;
use super::arguments::{Format, Pointee, show_address};
use crate::Current;
use crate::abi::{IoVector, MessageHeader, Plain};
use crate::call::{Result, int, size, word};
use core::net::{Ipv4Addr, Ipv6Addr};
use syscalls::Errno;

/// The most bytes of a buffer that a line shows.
const BYTES_MAX: u64 = 64;

/// The most items of an array that a line shows.
const ITEMS_MAX: u64 = 16;

/// The length of the longest string that a line shows, which is that of the longest path.
const TEXT_MAX: usize = 4_095;

fn quote(bytes: &[u8]) -> String {
    format!("\"{}\"", bytes.escape_ascii())
}

fn error_of(result: u64) -> Option<Errno> {
    (-4_095..0).contains(&result.cast_signed()).then(|| Errno::new(-int(result)))
}

impl Call {
    fn parameters(&self) -> &'static [(&'static str, Format)] {
        self.row().map_or(&[], |row| row.parameters)
    }

    fn show_result(&self, result: Option<u64>) -> String {
        let Some(result) = result else { return "?".into() };
        match (error_of(result), self.row().map(|row| row.result)) {
            (Some(error), _) => format!("-1 {}", error.name().unwrap_or("(an unknown error)")),
            (None, Some(Format::Value(show))) => show(result),
            (None, _) => result.to_string(),
        }
    }
}

impl Current<'_> {
    /// Shows the arguments before a call, which may overwrite or remove their memory.
    #[cold]
    pub(crate) fn show_arguments(&mut self, call: &Call) -> Vec<String> {
        let formats = call.parameters().iter().map(|(_, format)| *format);
        let shown = formats.enumerate().map(|(index, format)| match format {
            Format::Value(show) => show(call.arguments[index]),
            Format::Input(pointee) => self.show_pointer(call, index, pointee, u64::MAX),
            Format::Output(_) => show_address(call.arguments[index]),
        });
        shown.collect()
    }

    /// Gives the world the line of a call that has ended. `shown` comes from [`Self::show_arguments`].
    #[cold]
    pub(crate) fn log_call(&mut self, call: &Call, mut shown: Vec<String>, result: Option<u64>) {
        // A call at which its node goes down never returns, and may have had no effect.
        let result = if self.world.has_stopped() { None } else { result };
        let success = result.filter(|result| error_of(*result).is_none());
        for (index, (name, format)) in call.parameters().iter().enumerate() {
            if let (Format::Output(pointee), Some(count)) = (format, success) {
                shown[index] = self.show_pointer(call, index, *pointee, count);
            }
            shown[index] = format!("{name}={}", shown[index]);
        }

        let arguments = if call.row().is_some() { shown.join(", ") } else { "...".into() };
        let result = call.show_result(result);
        self.log_line(&format!("{}({arguments}) = {result}", call.number));
    }

    /// Gives the world a line about this thread.
    pub(super) fn log_line(&mut self, text: &str) {
        let line = format!("[{}:{}] {text}", self.process.0, self.thread.0);
        self.world.log_call(self.kernel.step_time(), &line);
    }

    /// Shows what an argument points to. Only the first `filled` bytes of its buffers have a meaning.
    fn show_pointer(&mut self, call: &Call, index: usize, pointee: Pointee, filled: u64) -> String {
        let address = call.arguments[index];
        if address == 0 {
            return show_address(address);
        }

        let length = call.arguments.get(index + 1).copied().unwrap_or(0);
        let shown = match pointee {
            Pointee::Text => self.read_string(address, TEXT_MAX).map(|text| quote(&text)),
            Pointee::Texts => self.show_texts(address),
            Pointee::Bytes => self.show_bytes(address, length.min(filled)),
            Pointee::Vectors => self.show_vectors(address, length, filled),
            Pointee::Message => self
                .read::<MessageHeader>(address)
                .and_then(|header| self.show_vectors(header.vectors, header.vector_count, filled)),
            Pointee::SocketAddress => self.show_socket_address(address, word(int(length))),
            Pointee::Structure { size, show } => self.read_bytes(address, size as u64).map(|it| show(&it)),
        };
        shown.unwrap_or_else(|_| show_address(address))
    }

    fn show_bytes(&mut self, address: u64, length: u64) -> Result<String> {
        let start = quote(&self.read_bytes(address, length.min(BYTES_MAX))?);
        Ok(if length > BYTES_MAX { start + "..." } else { start })
    }

    fn show_texts(&mut self, address: u64) -> Result<String> {
        let mut items = Vec::new();
        for index in 0..=ITEMS_MAX {
            match self.read(address.saturating_add(index * u64::SIZE as u64))? {
                0 => break,
                _ if index == ITEMS_MAX => items.push("...".into()),
                text => items.push(quote(&self.read_string(text, TEXT_MAX)?)),
            }
        }
        Ok(format!("[{}]", items.join(", ")))
    }

    fn show_vectors(&mut self, address: u64, count: u64, mut filled: u64) -> Result<String> {
        let mut items = Vec::new();
        for vector in self.read_array::<IoVector>(address, count.min(ITEMS_MAX))? {
            items.push(self.show_bytes(vector.address, vector.length.min(filled))?);
            filled = filled.saturating_sub(vector.length);
        }
        if items.len() < size(count) {
            items.push("...".into());
        }
        Ok(format!("[{}]", items.join(", ")))
    }

    fn show_socket_address(&mut self, address: u64, length: u64) -> Result<String> {
        let bytes = self.read_bytes(address, length.min(size_of::<libc::sockaddr_un>() as u64))?;
        let (family, rest) = bytes.split_first_chunk().ok_or(Errno::EINVAL)?;
        Ok(match (u16::from_le_bytes(*family).into(), rest) {
            (libc::AF_INET, &[high, low, a, b, c, d, ..]) => {
                format!("{}:{}", Ipv4Addr::new(a, b, c, d), u16::from_be_bytes([high, low]))
            }
            (libc::AF_INET6, &[high, low, _, _, _, _, ref ip @ ..]) => {
                let ip = Ipv6Addr::from(*ip.first_chunk::<16>().ok_or(Errno::EINVAL)?);
                format!("[{ip}]:{}", u16::from_be_bytes([high, low]))
            }
            // An abstract name begins with a zero, and a path ends at one.
            (libc::AF_UNIX, [0, ..]) => quote(rest),
            (libc::AF_UNIX, _) => quote(rest.split(|byte| *byte == 0).next().unwrap_or_default()),
            (family, _) => format!("{{family={family}, data={}}}", quote(rest)),
        })
    }
}
