//! The tables of sockets in `/proc/net`. They show no timers, and no bytes that wait to be sent.

use super::address::{Address, NO_ADDRESS, NO_IPV6_ADDRESS};
use super::{Phase, Protocol, Socket};
use crate::Kernel;
use crate::descriptors::field;
use crate::identity::USER;
use core::net::IpAddr;

/// The header of a table: the addresses of each family, and the further columns.
const IPV4_COLUMNS: &str = "local_address rem_address  ";
const IPV6_COLUMNS: &str = "local_address                         remote_address                       ";
const COLUMNS: &str = "st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode";

/// An address in the kernel, as Linux shows it to users.
const HIDDEN: &str = "0000000000000000";

/// The states of a socket, here and in `TCP_INFO`.
const ESTABLISHED: u8 = 1;
const SYN_SENT: u8 = 2;
const FIN_WAIT2: u8 = 5;
const CLOSE: u8 = 7;
const CLOSE_WAIT: u8 = 8;
const LISTEN: u8 = 10;

/// Shows an address of a socket, or that it has none.
fn hexadecimal(socket: &Socket, address: Option<&Address>) -> String {
    let none = if socket.is_ipv6() { NO_IPV6_ADDRESS } else { NO_ADDRESS };
    let address = address.map_or(none, |address| socket.for_program(address).internet());
    let bytes = match address.ip() {
        IpAddr::V4(ip) => ip.octets().to_vec(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    let words = bytes.chunks(4).map(|word| format!("{:08X}", u32::from_le_bytes(field(word, 0))));
    format!("{}:{:04X}", String::from_iter(words), address.port())
}

impl Socket {
    /// Returns the number of its state, as a socket for TCP.
    pub(super) fn tcp_state(&self) -> u8 {
        match self.phase {
            Phase::Listening => LISTEN,
            Phase::Connecting => SYN_SENT,
            _ if !self.can_carry_bytes() => CLOSE,
            _ if self.has_peer_ended => CLOSE_WAIT,
            _ if self.is_write_shut => FIN_WAIT2,
            _ => ESTABLISHED,
        }
    }

    /// Returns the number of its state, if Linux would list it.
    fn listed_state(&self) -> Option<u8> {
        if self.protocol == Protocol::Udp {
            let state = if self.remote.is_some() { ESTABLISHED } else { CLOSE };
            return (self.local.internet().port() != 0).then_some(state);
        }
        Some(self.tcp_state()).filter(|state| *state != CLOSE)
    }
}

impl Kernel {
    pub(crate) fn list_tcp_sockets(&self, family: i32) -> String {
        self.socket_table(Protocol::Tcp, family, "", "100 0 0 10 0")
    }

    pub(crate) fn list_udp_sockets(&self, family: i32) -> String {
        self.socket_table(Protocol::Udp, family, " ref pointer drops", "0")
    }

    fn socket_table(&self, protocol: Protocol, family: i32, last_names: &str, last_columns: &str) -> String {
        let mut rows = Vec::new();
        let sockets = self.descriptors.sockets.all.iter();
        for (id, socket) in sockets.filter(|(_, it)| it.protocol == protocol && it.family == family) {
            let Some(state) = socket.listed_state() else { continue };
            rows.push(format!(
                "{:4}: {} {} {state:02X} 00000000:{:08X} 00:00000000 00000000 {USER:5}        0 {} 1 \
                 {HIDDEN} {last_columns}\n",
                rows.len(),
                hexadecimal(socket, Some(&socket.local)),
                hexadecimal(socket, socket.remote.as_ref()),
                socket.inbox.length() + socket.backlog.len(),
                id.0,
            ));
        }
        let addresses = if family == libc::AF_INET6 { IPV6_COLUMNS } else { IPV4_COLUMNS };
        format!("  sl  {addresses} {COLUMNS}{last_names}\n{}", rows.concat())
    }

    pub(crate) fn list_unix_sockets(&self) -> String {
        let mut text = String::from("Num       RefCount Protocol Flags    Type St Inode Path\n");
        for (id, socket) in &self.descriptors.sockets.all {
            let Address::Unix(name) = &socket.local else { continue };
            let flags = u32::from(socket.phase == Phase::Listening) << 16;
            let state = if socket.phase == Phase::Connected { "03" } else { "01" };
            let name = String::from_utf8_lossy(name).trim_end_matches('\0').replace('\0', "@");
            let row = format!("{flags:08X} {:04X} {state} {:5} {name}", socket.kind, id.0);
            text += &format!("{HIDDEN}: 00000002 00000000 {}\n", row.trim_end());
        }
        text
    }
}
