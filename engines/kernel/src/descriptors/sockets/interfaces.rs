//! The interfaces `lo` and `eth0`, as netlink and `ioctl` describe them.
//!
//! Netlink answers the dumps of links, addresses and routes. It sends no notices, because none of these
//! change.

use super::address::{Address, NETWORK_MASK, family_of, mapped};
use super::inbox::Packet;
use super::{Phase, Protocol, ints};
use crate::Current;
use crate::abi::{self, InterfaceList};
use crate::call::{Result, fail_if, int, size, word};
use crate::calls::names;
use crate::descriptors::buffers::Source;
use crate::descriptors::{DescriptionId, READABLE, field};
use core::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddrV4};
use syscalls::Errno;

const LOOPBACK_INDEX: i32 = 1;
const ETHERNET_INDEX: i32 = 2;

/// The length of the queue of an interface.
const QUEUE_LENGTH: i32 = 1_000;

/// The size of an `nlmsghdr`.
const HEADER_SIZE: usize = 16;

/// The size of an `ifreq`, and of the name with which it begins.
const REQUEST_SIZE: usize = 40;
const NAME_SIZE: usize = 16;

/// The `ioctl` that asks whether urgent data comes next.
const SIOCATMARK: u64 = 0x8905;

#[derive(Clone, Copy, Debug)]
struct Interface {
    index: i32,
    name: &'static str,
    flags: i32,
    hardware: u16,
    hardware_address: [u8; 6],
    mtu: i32,
    ip: Ipv4Addr,
    mask: Ipv4Addr,
}

impl Interface {
    fn both(own_ip: Ipv4Addr) -> [Self; 2] {
        let up = libc::IFF_UP | libc::IFF_RUNNING;
        let [a, b, c, d] = own_ip.octets();
        let loopback = Self {
            index: LOOPBACK_INDEX,
            name: "lo",
            flags: up | libc::IFF_LOOPBACK,
            hardware: libc::ARPHRD_LOOPBACK,
            hardware_address: [0; 6],
            mtu: 65_536,
            ip: Ipv4Addr::LOCALHOST,
            mask: Ipv4Addr::new(255, 0, 0, 0),
        };
        let ethernet = Self {
            index: ETHERNET_INDEX,
            name: "eth0",
            flags: up | libc::IFF_BROADCAST | libc::IFF_MULTICAST,
            hardware: libc::ARPHRD_ETHER,
            hardware_address: [2, 0, a, b, c, d],
            mtu: 1_500,
            ip: own_ip,
            mask: NETWORK_MASK,
        };
        [loopback, ethernet]
    }

    fn broadcast(&self) -> Option<Ipv4Addr> {
        (self.index == ETHERNET_INDEX).then(|| self.ip | !self.mask)
    }

    fn name_with_zero(&self) -> Vec<u8> {
        [self.name.as_bytes(), &[0]].concat()
    }

    /// Returns the body of its `RTM_NEWLINK`.
    fn link(&self) -> Vec<u8> {
        [
            ints(&[i32::from(self.hardware) << 16, self.index, self.flags, 0]),
            attribute(libc::IFLA_IFNAME, &self.name_with_zero()),
            attribute(libc::IFLA_MTU, &self.mtu.to_le_bytes()),
            attribute(libc::IFLA_TXQLEN, &QUEUE_LENGTH.to_le_bytes()),
            attribute(libc::IFLA_ADDRESS, &self.hardware_address),
        ]
        .concat()
    }

    /// Returns the body of its `RTM_NEWADDR`.
    fn address(&self) -> Vec<u8> {
        [
            address_header(self.ip.into(), self.mask.to_bits().count_ones()),
            attribute(libc::IFA_ADDRESS, &self.ip.octets()),
            attribute(libc::IFA_LOCAL, &self.ip.octets()),
            self.broadcast().map(|ip| attribute(libc::IFA_BROADCAST, &ip.octets())).unwrap_or_default(),
            attribute(libc::IFA_LABEL, &self.name_with_zero()),
        ]
        .concat()
    }

    /// Returns the body of the `RTM_NEWROUTE` that makes it the default.
    fn default_route(&self) -> Vec<u8> {
        let kind = [libc::RT_TABLE_MAIN, libc::RTPROT_BOOT, libc::RT_SCOPE_UNIVERSE, libc::RTN_UNICAST];
        [
            ints(&[libc::AF_INET, i32::from_le_bytes(kind), 0]),
            attribute(libc::RTA_PREFSRC, &self.ip.octets()),
            attribute(libc::RTA_OIF, &self.index.to_le_bytes()),
        ]
        .concat()
    }

    /// Returns what an `ioctl` puts after the name in its `ifreq`, or `None` if we do not know it.
    fn answer(&self, request: u64) -> Option<Vec<u8>> {
        let sockaddr = |ip| Address::Internet(SocketAddrV4::new(ip, 0).into()).to_bytes();
        Some(match request {
            libc::SIOCGIFINDEX | libc::SIOCGIFNAME => ints(&[self.index]),
            libc::SIOCGIFFLAGS => ints(&[self.flags]),
            libc::SIOCGIFMTU => ints(&[self.mtu]),
            libc::SIOCGIFMETRIC => ints(&[0]),
            libc::SIOCGIFTXQLEN => ints(&[QUEUE_LENGTH]),
            libc::SIOCGIFADDR | libc::SIOCGIFDSTADDR => sockaddr(self.ip),
            libc::SIOCGIFNETMASK => sockaddr(self.mask),
            libc::SIOCGIFBRDADDR => sockaddr(self.broadcast().unwrap_or(Ipv4Addr::UNSPECIFIED)),
            libc::SIOCGIFHWADDR => [&self.hardware.to_le_bytes()[..], &self.hardware_address].concat(),
            _ => return None,
        })
    }

    /// Returns the `ifreq` with that answer.
    fn request_with(&self, answer: &[u8]) -> Vec<u8> {
        let mut bytes = self.name_with_zero();
        bytes.resize(NAME_SIZE, 0);
        bytes.extend(answer);
        bytes.resize(REQUEST_SIZE, 0);
        bytes
    }
}

/// Returns an `rtattr` with its value and its padding.
fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let length = 4 + value.len();
    let mut bytes = [&length.to_le_bytes()[..2], &kind.to_le_bytes(), value].concat();
    bytes.resize(length.next_multiple_of(4), 0);
    bytes
}

/// Returns the index of the interface that has an address of this machine.
const fn index_of(ip: IpAddr) -> i32 {
    if ip.is_loopback() { LOOPBACK_INDEX } else { ETHERNET_INDEX }
}

/// Returns the `ifaddrmsg` of such an address, whose network has `prefix` bits.
fn address_header(ip: IpAddr, prefix: u32) -> Vec<u8> {
    let family = if ip.is_ipv4() { libc::AF_INET } else { libc::AF_INET6 };
    let scope = if ip.is_loopback() { libc::RT_SCOPE_HOST } else { libc::RT_SCOPE_UNIVERSE };
    let flags = libc::IFA_F_PERMANENT.cast_signed();
    ints(&[family | prefix.cast_signed() << 8 | flags << 16 | i32::from(scope) << 24, index_of(ip)])
}

/// Returns the body of the `RTM_NEWADDR` for ::1.
fn ipv6_address() -> Vec<u8> {
    let ip = Ipv6Addr::LOCALHOST;
    [address_header(ip.into(), Ipv6Addr::BITS), attribute(libc::IFA_ADDRESS, &ip.octets())].concat()
}

/// Returns the `in_pktinfo` of a datagram that was sent to an address of this machine.
pub(super) fn packet_info(to: Ipv4Addr) -> Vec<u8> {
    [index_of(to.into()).to_le_bytes(), to.octets(), to.octets()].concat()
}

/// Returns the `in6_pktinfo` of such a datagram.
pub(super) fn ipv6_packet_info(to: IpAddr) -> Vec<u8> {
    [&mapped(to).octets()[..], &index_of(to).to_le_bytes()].concat()
}

impl Current<'_> {
    pub(super) fn bind_route(&mut self, id: DescriptionId, address: &[u8]) -> Result<()> {
        fail_if(address.len() < 12 || family_of(address)? != libc::AF_NETLINK, Errno::EINVAL)?;
        self.socket(id).local = Address::Route(i32::from_le_bytes(field(address, 4)));
        self.name_route(id);
        Ok(())
    }

    /// Gives a netlink socket the id of its process as its port, unless it has one.
    pub(super) fn name_route(&mut self, id: DescriptionId) {
        if self.socket(id).local == Address::Route(0) {
            self.socket(id).local = Address::Route(self.process.0);
        }
    }

    pub(super) fn send_route_request(&mut self, id: DescriptionId, source: Source<'_>) -> Result {
        fail_if(source.length() <= HEADER_SIZE, Errno::EINVAL)?;
        fail_if(self.socket(id).is_full(), Errno::ENOBUFS)?;
        let request = self.fetch(source, HEADER_SIZE + 1)?;
        let kind = u16::from_le_bytes(field(&request, 4));
        let is_dump = i32::from(u16::from_le_bytes(field(&request, 6))) & libc::NLM_F_DUMP != 0;
        let wants_ipv4 = matches!(request[HEADER_SIZE].into(), libc::AF_UNSPEC | libc::AF_INET);
        let wants_ipv6 = matches!(request[HEADER_SIZE].into(), libc::AF_UNSPEC | libc::AF_INET6);

        let interfaces = Interface::both(self.kernel.own_ip());
        let (reply, bodies) = match kind {
            libc::RTM_GETLINK if is_dump => {
                (libc::RTM_NEWLINK, interfaces.iter().map(Interface::link).collect())
            }
            libc::RTM_GETADDR if is_dump => {
                let mut bodies = Vec::new();
                if wants_ipv4 {
                    bodies.extend(interfaces.iter().map(Interface::address));
                }
                if wants_ipv6 {
                    bodies.push(ipv6_address());
                }
                (libc::RTM_NEWADDR, bodies)
            }
            libc::RTM_GETROUTE if is_dump && !wants_ipv4 => (kind, Vec::new()),
            libc::RTM_GETROUTE if is_dump => (libc::RTM_NEWROUTE, vec![interfaces[1].default_route()]),
            _ => {
                let what = format!("netlink({})", names::ROUTE_REQUESTS.of(kind.into()));
                return Err(self.refuse(&what, Errno::EOPNOTSUPP));
            }
        };

        self.name_route(id);
        let sequence = i32::from_le_bytes(field(&request, 8));
        for body in bodies {
            self.reply_on_route(id, reply.into(), sequence, &body);
        }
        self.reply_on_route(id, libc::NLMSG_DONE, sequence, &[0; 4]);
        Ok(source.length() as u64)
    }

    fn reply_on_route(&mut self, id: DescriptionId, kind: i32, sequence: i32, body: &[u8]) {
        let socket = self.socket(id);
        let port = if let Address::Route(port) = socket.local { port } else { 0 };
        let length = int((HEADER_SIZE + body.len()) as u64);
        let bytes = [&ints(&[length, kind | libc::NLM_F_MULTI << 16, sequence, port]), body].concat();

        socket.inbox.push(Packet { bytes, from: Some(Address::Route(0)), ..Packet::default() });
        self.kernel.wake(id, READABLE);
    }

    pub(in crate::descriptors) fn socket_ioctl(
        &mut self,
        id: DescriptionId,
        request: u64,
        address: u64,
    ) -> Result {
        let socket = self.socket(id);
        let count = match request {
            abi::FIONREAD if socket.phase == Phase::Listening => return Err(Errno::EINVAL.into()),
            abi::FIONREAD if socket.needs_connection() => socket.inbox.length(),
            abi::FIONREAD => socket.inbox.next_datagram().map_or(0, |packet| packet.bytes.len()),
            abi::TIOCOUTQ | libc::SIOCOUTQNSD if socket.protocol == Protocol::Tcp => {
                fail_if(socket.phase == Phase::Listening, Errno::EINVAL)?;
                let bytes = self.undelivered(id);
                if request == abi::TIOCOUTQ { bytes.queued + bytes.sent } else { bytes.queued }
            }
            abi::TIOCOUTQ if socket.needs_connection() => {
                let peer = socket.peer.and_then(|peer| self.kernel.descriptors.sockets.all.get(&peer));
                peer.map_or(0, |peer| peer.inbox.length())
            }
            // A datagram counts as sent at once, and no byte is urgent.
            abi::TIOCOUTQ | SIOCATMARK if socket.protocol != Protocol::Route => 0,
            libc::SIOCGIFCONF => return self.list_interfaces(address),
            libc::SIOCGIFNAME..=libc::SIOCSIFMAP => return self.describe_interface(request, address),
            _ => return Err(self.refuse_request(request)),
        };
        self.write::<i32>(address, int(count as u64))?;
        Ok(0)
    }

    /// Fills an `ifconf`. Without a buffer, it says how large that must be.
    fn list_interfaces(&mut self, address: u64) -> Result {
        let InterfaceList { capacity, buffer, .. } = self.read(address)?;
        let interfaces = Interface::both(self.kernel.own_ip());
        let requests =
            interfaces.iter().filter_map(|it| Some(it.request_with(&it.answer(libc::SIOCGIFADDR)?)));
        let mut bytes: Vec<u8> = requests.flatten().collect();

        if buffer != 0 {
            bytes.truncate(size(word(capacity.max(0))) / REQUEST_SIZE * REQUEST_SIZE);
            self.write_bytes(buffer, &bytes)?;
        }
        self.write::<i32>(address, int(bytes.len() as u64))?;
        Ok(0)
    }

    fn describe_interface(&mut self, request: u64, address: u64) -> Result {
        let bytes = self.read_bytes(address, REQUEST_SIZE as u64)?;
        let is_meant = |interface: &Interface| match request {
            libc::SIOCGIFNAME => interface.index == i32::from_le_bytes(field(&bytes, NAME_SIZE)),
            _ => bytes.starts_with(&interface.name_with_zero()),
        };
        let interface =
            Interface::both(self.kernel.own_ip()).into_iter().find(is_meant).ok_or(Errno::ENODEV)?;

        let Some(answer) = interface.answer(request) else {
            let what = format!("ioctl({})", names::INTERFACE_REQUESTS.of(int(request)));
            return Err(self.refuse(&what, Errno::EOPNOTSUPP));
        };
        self.write_bytes(address, &interface.request_with(&answer))?;
        Ok(0)
    }
}
