//! Writes packets as a capture in the format pcapng, each at the time when it leaves its sender.
//!
//! The simulated TCP counts segments and sends no acknowledgements, so this module derives the sequence
//! numbers. A packet acknowledges what its sender has received. Its comment names its records.
//!
//! The module writes its three kinds of blocks itself, in about 40 lines. `pcap-file` 3.0 would add five
//! crates to the first build, among them a second `syn`, version 1, which has 44,000 lines.

use etherparse::{PacketBuilder, TcpHeader, TcpOptionElement};
use seaworthy_record::record::Record;
use sim_core::Stamp;
use sim_core::order::sorted_map;
use sim_core::record::{Packet, Sequence};
use sim_core::small_map::SmallMap;
use sim_core::tcp::{SegmentKind, SocketId, address_of};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;

pub(super) const FILE: &str = "traffic.pcapng";

/// The types of the blocks of pcapng, and the code of the option for a comment.
const SECTION: u32 = 0x0a0d_0d0a;
const INTERFACE: u32 = 1;
const PACKET: u32 = 6;
const COMMENT: u32 = 1;

/// A section has the mark of its byte order, version 1.0, and an unknown length.
const SECTION_FIELDS: [u32; 4] = [0x1a2b_3c4d, 1, u32::MAX, u32::MAX];

/// The interface carries raw IP, and cuts no packet. Its times are microseconds by default.
const INTERFACE_FIELDS: [u32; 2] = [101, 0];

/// The most data of TCP in a packet of IPv4. Only a segment within one machine can have more.
const DATA_MAX: usize = 65_495;

const TIME_TO_LIVE: u8 = 64;

/// The largest scale. Without acknowledgements, Wireshark would take a smaller window for full.
const WINDOW_SCALE: u8 = 14;

/// Spreads the first sequence numbers. Wireshark tells connections with equal ports apart by them.
const SPREAD: u32 = 0x9e37_79b1;

pub(super) struct Traffic {
    file: BufWriter<File>,
    sockets: BTreeMap<SocketId, Sender>,
    /// What becomes of each message, and in which record, by the record that sends it.
    fates: SmallMap<u64, (&'static str, u64)>,
    /// The number of packets in the file.
    pub(super) count: u64,
}

/// One end of a connection.
struct Sender {
    /// Its own port, and that of the other end.
    ports: [u16; 2],
    /// The sequence number of each segment so far, and then that of the next one.
    numbers: Vec<u32>,
}

impl Sender {
    /// Returns the sequence number of the segment at a position, or else that of the next one.
    fn number_at(&self, position: Option<u64>) -> u32 {
        let known = position.and_then(|position| self.numbers.get(usize::try_from(position).ok()?));
        *known.or_else(|| self.numbers.last()).expect("a sender begins with a number")
    }
}

impl Traffic {
    /// Creates the capture for a run with these records.
    pub(super) fn create(folder: &Path, lines: &[(Stamp, Record)]) -> io::Result<Self> {
        let file = BufWriter::new(File::create_new(folder.join(FILE))?);
        let mut traffic = Self { file, sockets: BTreeMap::new(), fates: fates(lines), count: 0 };
        traffic.write_block(SECTION, &words(&SECTION_FIELDS))?;
        traffic.write_block(INTERFACE, &words(&INTERFACE_FIELDS))?;
        Ok(traffic)
    }

    pub(super) fn add(&mut self, stamp: Stamp, packet: &Packet) -> io::Result<()> {
        // All machines have 127.0.0.1, so their connections to themselves also get their own address.
        let [from, to] = [packet.from, packet.to].map(|process| address_of(process).octets());
        let ip = || PacketBuilder::ipv4(from, to, TIME_TO_LIVE);
        let comment = match self.fates.get(&stamp.number) {
            _ if from == to => format!("sent before #{}", stamp.number),
            Some((fate, record)) => format!("sent #{}, {fate} #{record}", stamp.number),
            None => format!("sent #{}", stamp.number),
        };

        let mut frame = Vec::new();
        let Some(sequence) = packet.tcp else {
            let [source, destination] = packet.ports.unwrap_or_default();
            ip().udp(source, destination).write(&mut frame, &packet.bytes).map_err(io::Error::other)?;
            return self.write_frame(stamp, &frame, &comment);
        };

        let mut header = self.header(packet, sequence);
        let without_data = packet.bytes.is_empty().then_some(&[][..]);
        for data in packet.bytes.chunks(DATA_MAX).chain(without_data) {
            frame.clear();
            ip().tcp_header(header.clone()).write(&mut frame, data).map_err(io::Error::other)?;
            self.write_frame(stamp, &frame, &comment)?;
            header.sequence_number = header.sequence_number.wrapping_add(length(data));
        }
        Ok(())
    }

    pub(super) fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }

    /// Numbers a segment, and returns its header.
    fn header(&mut self, packet: &Packet, sequence: Sequence) -> TcpHeader {
        let Sequence { socket, kind, position, received } = sequence;
        let [own, other] = packet.ports.unwrap_or_default();
        let acknowledged = self.sender(socket.other_end(), [other, own]).number_at(received);
        let sender = self.sender(socket, [own, other]);

        let mut header =
            TcpHeader::new(sender.ports[0], sender.ports[1], sender.number_at(position), u16::MAX);
        header.syn = matches!(kind, SegmentKind::Connect | SegmentKind::Accept);
        header.psh = kind == SegmentKind::Data;
        header.fin = kind == SegmentKind::Close;
        header.rst = kind == SegmentKind::Reset;
        if kind != SegmentKind::Connect {
            header.ack = true;
            header.acknowledgment_number = acknowledged;
        }
        if header.syn {
            let options = [TcpOptionElement::Noop, TcpOptionElement::WindowScale(WINDOW_SCALE)];
            header.set_options(&options).expect("a header has room for two options");
        }

        let is_new = position == Some(sender.numbers.len() as u64 - 1);
        if is_new {
            let used = length(&packet.bytes) + u32::from(header.syn || header.fin);
            sender.numbers.push(header.sequence_number.wrapping_add(used));
        }
        header
    }

    /// Returns an end of a connection. It keeps the ports of the first packet, which always has them.
    fn sender(&mut self, socket: SocketId, ports: [u16; 2]) -> &mut Sender {
        let first = lower_half(self.sockets.len() as u64 + 1).wrapping_mul(SPREAD);
        self.sockets.entry(socket).or_insert_with(|| Sender { ports, numbers: vec![first] })
    }

    fn write_frame(&mut self, stamp: Stamp, frame: &[u8], comment: &str) -> io::Result<()> {
        let micros = stamp.at.nanos() / 1_000;
        let interface = 0;
        let fields = [interface, lower_half(micros >> 32), lower_half(micros), length(frame), length(frame)];
        let option = [COMMENT | length(comment.as_bytes()) << 16];
        let end_of_options = [0; 4];

        let mut body = words(&fields);
        for part in [frame, &words(&option), comment.as_bytes(), &end_of_options] {
            body.extend_from_slice(part);
            body.resize(body.len().next_multiple_of(4), 0);
        }
        self.count += 1;
        self.write_block(PACKET, &body)
    }

    /// Writes a block, which has its whole length at both ends.
    fn write_block(&mut self, kind: u32, body: &[u8]) -> io::Result<()> {
        let whole = length(body) + 12;
        self.file.write_all(&words(&[kind, whole]))?;
        self.file.write_all(body)?;
        self.file.write_all(&words(&[whole]))
    }
}

/// Returns the [fates](Traffic::fates) of messages. A message is delivered if any copy of it is.
pub(super) fn fates(lines: &[(Stamp, Record)]) -> SmallMap<u64, (&'static str, u64)> {
    let mut undelivered = BTreeMap::new();
    let mut fates = Vec::new();
    for (stamp, record) in lines {
        let (sent, fate) = match record {
            Record::Sent { id, .. } => {
                undelivered.insert(*id, stamp.number);
                continue;
            }
            Record::Delivered { id, .. } => (undelivered.remove(&id.original()), "delivered"),
            Record::Dropped { id, .. } => (undelivered.get(id).copied(), "lost"),
            _ => continue,
        };

        if let Some(sent) = sent {
            fates.push((sent, (fate, stamp.number)));
        }
    }
    sorted_map(fates)
}

fn words(words: &[u32]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_le_bytes()).collect()
}

fn length(bytes: &[u8]) -> u32 {
    bytes.len().try_into().expect("a packet is small")
}

fn lower_half(number: u64) -> u32 {
    (number & u64::from(u32::MAX)).try_into().expect("the upper half is zero")
}
