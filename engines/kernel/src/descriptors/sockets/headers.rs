//! The structures of `sendmsg` and `recvmsg`.

use crate::Current;
use crate::abi::{ControlHeader, MessageHeader, Plain};
use crate::call::{Incomplete, Result, fail_if, int, size};
use crate::descriptors::buffers::{Buffers, PARTS_MAX};
use syscalls::Errno;

/// The size of an `mmsghdr`, and the offset of its length.
const BATCHED_SIZE: u64 = 64;
const BATCHED_LENGTH: u64 = 56;

/// A `msghdr` whose vectors have been read.
#[derive(Clone, Debug)]
pub(super) struct Header {
    pub(super) name: u64,
    pub(super) name_length: i32,
    pub(super) buffers: Buffers,
    pub(super) control: u64,
    pub(super) control_length: u64,
}

impl Header {
    /// The offset of `msg_namelen`, and that of `msg_controllen`, which `msg_flags` follows.
    pub(super) const NAME_LENGTH: u64 = 8;
    pub(super) const CONTROL_LENGTH: u64 = 40;
}

/// A control message.
#[derive(Clone, Copy, Debug)]
pub(super) struct Control<'a> {
    pub(super) level: i32,
    pub(super) kind: i32,
    pub(super) data: &'a [u8],
}

impl<'a> Control<'a> {
    /// Returns the messages in the control buffer of a program.
    pub(super) fn parse_all(mut bytes: &'a [u8]) -> Result<Vec<Self>> {
        let mut messages = Vec::new();
        while bytes.len() >= ControlHeader::SIZE {
            let ControlHeader { length, level, kind } = ControlHeader::decode(bytes);
            let length = size(length);
            let data = bytes.get(ControlHeader::SIZE..length).ok_or(Errno::EINVAL)?;
            messages.push(Self { level, kind, data });
            bytes = bytes.get(length.next_multiple_of(8)..).unwrap_or_default();
        }
        Ok(messages)
    }

    /// Returns its bytes, with their padding.
    pub(super) fn to_bytes(self) -> Vec<u8> {
        let length = ControlHeader::SIZE + self.data.len();
        let mut bytes =
            ControlHeader { length: length as u64, level: self.level, kind: self.kind }.to_bytes();
        bytes.extend(self.data);
        bytes.resize(length.next_multiple_of(8), 0);
        bytes
    }
}

impl Current<'_> {
    pub(super) fn read_header(&mut self, address: u64) -> Result<Header> {
        let MessageHeader {
            name, name_length, vectors, vector_count: count, control, control_length, ..
        } = self.read(address)?;
        fail_if(count > PARTS_MAX, Errno::EMSGSIZE)?;
        Ok(Header {
            name,
            name_length: if name == 0 { 0 } else { name_length },
            buffers: self.read_vectors(vectors, count)?,
            control,
            control_length,
        })
    }

    /// Makes a transfer for each of `count` `mmsghdr`, which gets the address of its `msghdr` and its index.
    /// Returns how many have succeeded. An error after the first only ends the call.
    pub(super) fn for_each_header(
        &mut self,
        address: u64,
        count: i32,
        mut transfer: impl FnMut(&mut Self, u64, u64) -> Result,
    ) -> Result {
        let count = PARTS_MAX.min(count.cast_unsigned().into());
        for index in self.thread().attempt.progress..count {
            let header = address.saturating_add(index * BATCHED_SIZE);
            let length = match transfer(self, header, index) {
                Err(Incomplete::Failed(_)) if index > 0 => return Ok(index),
                other => other?,
            };
            self.write::<i32>(header + BATCHED_LENGTH, int(length))?;
            self.thread().attempt.progress += 1;
        }
        Ok(count)
    }
}
