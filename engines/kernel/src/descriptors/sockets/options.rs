//! The options of sockets.
//!
//! An option has an effect, or is only remembered because it tunes what the world does not model, or can only
//! keep its default. Any other option or value is unsupported, and fails as on a Linux that lacks the option.

use super::inbox::Inbox;
use super::{Phase, Protocol, Socket, ints};
use crate::Current;
use crate::abi::{Credentials, Linger, Plain, Time};
use crate::call::{Incomplete, Result, fail_if, int, size, word};
use crate::calls::{names, system_calls};
use crate::identity::Account;
use crate::time::MICROSECOND;
use core::ops::RangeInclusive;
use libc::{IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, IPPROTO_UDP, SOL_SOCKET};
use sim_core::Span;
use sim_core::small_map::SmallMap;
use sim_core::tcp::KeepAlive;
use syscalls::Errno;

/// The size of the buffers of a socket that is not for TCP.
pub(super) const BUFFER_SIZE: usize = 212_992;

/// The sizes that a program can ask for. Linux doubles them.
const BUFFER_SIZES: RangeInclusive<i32> = 2_304..=4 << 20;

/// The size of a `tcp_info`.
const TCP_INFO_SIZE: usize = 232;

/// The values of `TCP_CONGESTION`, with the default first, and the size of such a name.
const ALGORITHMS: [&[u8]; 3] = [b"cubic", b"reno", b"bbr"];
const ALGORITHM_SIZE: usize = 16;

/// The longest that Linux waits for the answer to one SYN, in seconds.
const SYN_WAIT_MAX: u64 = 120;

/// The level and the number of an option.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Name(i32, i32);

impl Name {
    const fn without_alias(self) -> Self {
        match self {
            // Linux has one flag for both.
            Self(IPPROTO_IPV6, libc::IPV6_FREEBIND) => FREE_BIND,
            _ => self,
        }
    }
}

pub(super) const REUSE_ADDRESS: Name = Name(SOL_SOCKET, libc::SO_REUSEADDR);
pub(super) const REUSE_PORT: Name = Name(SOL_SOCKET, libc::SO_REUSEPORT);
pub(super) const BROADCAST: Name = Name(SOL_SOCKET, libc::SO_BROADCAST);
pub(super) const RECEIVE_ERRORS: Name = Name(IPPROTO_IP, libc::IP_RECVERR);
pub(super) const PACKET_INFO: Name = Name(IPPROTO_IP, libc::IP_PKTINFO);
pub(super) const FREE_BIND: Name = Name(IPPROTO_IP, libc::IP_FREEBIND);
pub(super) const IPV6_ONLY: Name = Name(IPPROTO_IPV6, libc::IPV6_V6ONLY);
pub(super) const RECEIVE_IPV6_ERRORS: Name = Name(IPPROTO_IPV6, libc::IPV6_RECVERR);
pub(super) const IPV6_PACKET_INFO: Name = Name(IPPROTO_IPV6, libc::IPV6_RECVPKTINFO);
const UNICAST_HOPS: Name = Name(IPPROTO_IPV6, libc::IPV6_UNICAST_HOPS);
const MULTICAST_HOPS: Name = Name(IPPROTO_IPV6, libc::IPV6_MULTICAST_HOPS);
const TRAFFIC_CLASS: Name = Name(IPPROTO_IPV6, libc::IPV6_TCLASS);
const TIME_TO_LIVE: Name = Name(IPPROTO_IP, libc::IP_TTL);
const SYN_RETRIES: Name = Name(IPPROTO_TCP, libc::TCP_SYNCNT);
const CONGESTION: Name = Name(IPPROTO_TCP, libc::TCP_CONGESTION);
const RECEIVE_MINIMUM: Name = Name(SOL_SOCKET, libc::SO_RCVLOWAT);
const KEEPS_ALIVE: Name = Name(SOL_SOCKET, libc::SO_KEEPALIVE);
const KEEP_IDLE: Name = Name(IPPROTO_TCP, libc::TCP_KEEPIDLE);
const KEEP_INTERVAL: Name = Name(IPPROTO_TCP, libc::TCP_KEEPINTVL);
const KEEP_COUNT: Name = Name(IPPROTO_TCP, libc::TCP_KEEPCNT);
const USER_TIMEOUT: Name = Name(IPPROTO_TCP, libc::TCP_USER_TIMEOUT);
const SEND_BUFFER: Name = Name(SOL_SOCKET, libc::SO_SNDBUF);
const RECEIVE_BUFFER: Name = Name(SOL_SOCKET, libc::SO_RCVBUF);
const SEND_TIMEOUT: Name = Name(SOL_SOCKET, libc::SO_SNDTIMEO);
const RECEIVE_TIMEOUT: Name = Name(SOL_SOCKET, libc::SO_RCVTIMEO);
const LINGER: Name = Name(SOL_SOCKET, libc::SO_LINGER);

/// The options that are on or off. They begin off.
const SWITCHES: &[Name] = &[
    REUSE_ADDRESS,
    REUSE_PORT,
    BROADCAST,
    RECEIVE_ERRORS,
    PACKET_INFO,
    FREE_BIND,
    IPV6_ONLY,
    RECEIVE_IPV6_ERRORS,
    IPV6_PACKET_INFO,
    KEEPS_ALIVE,
    // These have no effect.
    Name(SOL_SOCKET, libc::SO_OOBINLINE),
    Name(IPPROTO_TCP, libc::TCP_NODELAY),
    Name(IPPROTO_TCP, libc::TCP_CORK),
    Name(IPPROTO_TCP, libc::TCP_THIN_LINEAR_TIMEOUTS),
    Name(SOL_SOCKET, libc::SO_DONTROUTE),
    Name(SOL_SOCKET, libc::SO_NO_CHECK),
    Name(IPPROTO_IPV6, libc::IPV6_DONTFRAG),
    Name(IPPROTO_IPV6, libc::IPV6_FLOWINFO_SEND),
];

/// The options that are numbers, with their defaults.
const NUMBERS: &[(Name, i32)] = &[
    (KEEP_IDLE, 7_200),
    (KEEP_INTERVAL, 75),
    (KEEP_COUNT, 9),
    (USER_TIMEOUT, 0),
    (SYN_RETRIES, 6),
    (RECEIVE_BUFFER, 128 << 10),
    // These have no effect.
    (SEND_BUFFER, 128 << 10),
    (Name(SOL_SOCKET, libc::SO_PRIORITY), 0),
    (Name(SOL_SOCKET, libc::SO_BUSY_POLL), 0),
    (Name(SOL_SOCKET, libc::SO_INCOMING_CPU), -1),
    (Name(SOL_SOCKET, libc::SO_MAX_PACING_RATE), -1),
    (Name(IPPROTO_TCP, libc::TCP_FASTOPEN), 0),
    (Name(IPPROTO_TCP, libc::TCP_QUICKACK), 1),
    (Name(IPPROTO_TCP, libc::TCP_DEFER_ACCEPT), 0),
    (Name(IPPROTO_TCP, libc::TCP_MAXSEG), 1_448),
    (Name(IPPROTO_TCP, libc::TCP_NOTSENT_LOWAT), 0),
    (Name(IPPROTO_TCP, libc::TCP_LINGER2), 60),
    (Name(IPPROTO_TCP, libc::TCP_WINDOW_CLAMP), 0),
    (Name(IPPROTO_IP, libc::IP_TOS), 0),
    (TIME_TO_LIVE, 64),
    (Name(IPPROTO_IP, libc::IP_MTU_DISCOVER), 1),
    (Name(IPPROTO_IP, libc::IP_BIND_ADDRESS_NO_PORT), 0),
    (Name(IPPROTO_IP, libc::IP_MULTICAST_TTL), 1),
    (Name(IPPROTO_IP, libc::IP_MULTICAST_LOOP), 1),
    (Name(IPPROTO_IP, libc::IP_MULTICAST_ALL), 1),
    (UNICAST_HOPS, 64),
    (MULTICAST_HOPS, 1),
    (TRAFFIC_CLASS, 0),
    (Name(IPPROTO_IPV6, libc::IPV6_MTU_DISCOVER), 1),
    (Name(IPPROTO_IPV6, libc::IPV6_MULTICAST_IF), 0),
    (Name(IPPROTO_IPV6, libc::IPV6_MULTICAST_LOOP), 1),
    (Name(IPPROTO_IPV6, libc::IPV6_MULTICAST_ALL), 1),
];

/// The options that cannot be switched on. Some programs read them all, to copy them to another socket.
const ALWAYS_OFF: &[Name] = &[
    Name(SOL_SOCKET, libc::SO_DEBUG),
    Name(SOL_SOCKET, libc::SO_MARK),
    Name(SOL_SOCKET, libc::SO_PASSCRED),
    Name(SOL_SOCKET, libc::SO_TIMESTAMP),
    Name(SOL_SOCKET, libc::SO_TIMESTAMPNS),
    Name(SOL_SOCKET, libc::SO_TIMESTAMPING),
    Name(IPPROTO_IP, libc::IP_MULTICAST_IF),
    Name(IPPROTO_IP, libc::IP_RECVTOS),
    Name(IPPROTO_IP, libc::IP_RECVTTL),
    Name(IPPROTO_IP, libc::IP_TRANSPARENT),
    Name(IPPROTO_IPV6, libc::IPV6_RECVTCLASS),
    Name(IPPROTO_IPV6, libc::IPV6_RECVHOPLIMIT),
    Name(IPPROTO_IPV6, libc::IPV6_TRANSPARENT),
    Name(IPPROTO_UDP, libc::UDP_CORK),
];

#[derive(Clone, Debug, Default)]
pub(super) struct Options {
    /// The switches and numbers that have been set.
    values: SmallMap<Name, i32>,
    /// The index of its congestion control in [`ALGORITHMS`].
    algorithm: usize,
    /// The seconds of `SO_LINGER`, if that is on. Only 0 has an effect: `close` never waits.
    pub(super) linger: Option<i32>,
    pub(super) send_timeout: Option<u64>,
    pub(super) receive_timeout: Option<u64>,
}

impl Options {
    pub(super) fn new(protocol: Protocol) -> Self {
        let mut options = Self::default();
        if protocol != Protocol::Tcp {
            options.values.extend([SEND_BUFFER, RECEIVE_BUFFER].map(|name| (name, int(BUFFER_SIZE as u64))));
        }
        options
    }

    /// Returns a switch or a number, or `None` for any other option.
    fn value(&self, name: Name) -> Option<i32> {
        let number = || NUMBERS.iter().find(|(other, _)| *other == name).map(|(_, default)| *default);
        self.values.get(&name).copied().or_else(number).or_else(|| SWITCHES.contains(&name).then_some(0))
    }

    fn unsigned(&self, name: Name) -> u32 {
        self.value(name).unwrap_or(0).cast_unsigned()
    }

    pub(super) fn is_on(&self, name: Name) -> bool {
        self.unsigned(name) != 0
    }

    pub(super) fn receive_buffer(&self) -> usize {
        self.unsigned(RECEIVE_BUFFER) as usize
    }

    pub(super) fn keep_alive(&self) -> Option<KeepAlive> {
        self.is_on(KEEPS_ALIVE).then(|| KeepAlive {
            idle: Span::from_secs(self.unsigned(KEEP_IDLE).into()),
            interval: Span::from_secs(self.unsigned(KEEP_INTERVAL).into()),
            probes: self.unsigned(KEEP_COUNT),
        })
    }

    pub(super) fn time_limit(&self) -> Option<Span> {
        self.is_on(USER_TIMEOUT).then(|| Span::from_millis(self.unsigned(USER_TIMEOUT).into()))
    }

    /// Returns how long `connect` waits, if an option sets that. Each SYN waits twice as long as the last.
    pub(super) fn connect_time_limit(&self) -> Option<Span> {
        let Some(retries) = self.values.get(&SYN_RETRIES) else { return self.time_limit() };
        let waits = (0..=retries.cast_unsigned()).map(|retry| 2_u64.saturating_pow(retry).min(SYN_WAIT_MAX));
        let total = Span::from_secs(waits.sum());
        Some(self.time_limit().map_or(total, |time_limit| time_limit.min(total)))
    }

    pub(super) fn set_value(&mut self, name: Name, value: i32) -> Result<()> {
        let valid = match name {
            KEEP_IDLE | KEEP_INTERVAL => 1..=32_767,
            KEEP_COUNT | SYN_RETRIES => 1..=127,
            TIME_TO_LIVE | UNICAST_HOPS | MULTICAST_HOPS | TRAFFIC_CLASS if value == -1 => {
                self.values.remove(&name);
                return Ok(());
            }
            TIME_TO_LIVE => 1..=255,
            UNICAST_HOPS | MULTICAST_HOPS | TRAFFIC_CLASS => 0..=255,
            USER_TIMEOUT => 0..=i32::MAX,
            _ => i32::MIN..=i32::MAX,
        };
        fail_if(!valid.contains(&value), Errno::EINVAL)?;

        let stored = match name {
            SEND_BUFFER | RECEIVE_BUFFER => 2 * value.clamp(*BUFFER_SIZES.start(), *BUFFER_SIZES.end()),
            _ if SWITCHES.contains(&name) => (value != 0).into(),
            _ => value,
        };
        self.values.insert(name, stored);
        Ok(())
    }
}

impl Socket {
    const fn has_level(&self, level: i32) -> bool {
        match (level, self.protocol) {
            (SOL_SOCKET, _)
            | (IPPROTO_IP | IPPROTO_TCP, Protocol::Tcp)
            | (IPPROTO_IP | IPPROTO_UDP, Protocol::Udp)
            | (libc::SOL_NETLINK, Protocol::Route) => true,
            _ => level == IPPROTO_IPV6 && self.is_ipv6(),
        }
    }

    /// Returns what `getsockopt` does, or `None` for an option that we do not know.
    fn option(&mut self, name: Name) -> Option<Vec<u8>> {
        let timeval = |span: Option<u64>| Time::from_nanos(span.unwrap_or(0), MICROSECOND).to_bytes();

        Some(match name {
            Name(SOL_SOCKET, libc::SO_ERROR) => ints(&[self.error.take().map_or(0, Errno::into_raw)]),
            Name(SOL_SOCKET, libc::SO_TYPE) => ints(&[self.kind]),
            Name(SOL_SOCKET, libc::SO_DOMAIN) => ints(&[self.family]),
            Name(SOL_SOCKET, libc::SO_PROTOCOL) => match self.protocol {
                Protocol::Tcp => ints(&[IPPROTO_TCP]),
                Protocol::Udp => ints(&[IPPROTO_UDP]),
                Protocol::Unix | Protocol::Route => ints(&[0]),
            },
            Name(SOL_SOCKET, libc::SO_ACCEPTCONN) => ints(&[(self.phase == Phase::Listening).into()]),
            Name(SOL_SOCKET, libc::SO_RCVLOWAT | libc::SO_SNDLOWAT) => ints(&[1]),
            Name(SOL_SOCKET, libc::SO_PEERCRED) => match self.peer_process {
                Some((process, Account { user, group, .. })) => {
                    Credentials { process: process.0, user: int(user), group: int(group) }.to_bytes()
                }
                None => Credentials { process: 0, user: -1, group: -1 }.to_bytes(),
            },
            Name(IPPROTO_TCP, libc::TCP_INFO) => self.tcp_info(),
            Name(SOL_SOCKET, libc::SO_INCOMING_NAPI_ID) => ints(&[0]),
            Name(IPPROTO_IP, libc::IP_OPTIONS) => Vec::new(),
            CONGESTION => {
                let mut name = ALGORITHMS[self.options.algorithm].to_vec();
                name.resize(ALGORITHM_SIZE, 0);
                name
            }

            LINGER => {
                let linger = self.options.linger;
                Linger { is_on: linger.is_some().into(), seconds: linger.unwrap_or(0) }.to_bytes()
            }
            SEND_TIMEOUT => timeval(self.options.send_timeout),
            RECEIVE_TIMEOUT => timeval(self.options.receive_timeout),
            _ if ALWAYS_OFF.contains(&name) => ints(&[0]),
            _ => ints(&[self.options.value(name)?]),
        })
    }

    /// Returns a `tcp_info` that has only the state. The rest is for statistics.
    fn tcp_info(&self) -> Vec<u8> {
        let mut info = vec![0; TCP_INFO_SIZE];
        info[0] = self.tcp_state();
        info
    }
}

system_calls! {
    |this|
    setsockopt(descriptor: Descriptor, level: Int, option: Int, value: InBytes, length: Int) =>
        this.set_option(descriptor, Name(level, option), value, length);
    getsockopt(descriptor: Descriptor, level: Int, option: Int, value: Address, length_at: Address) =>
        this.get_option(descriptor, Name(level, option), value, length_at);
}

impl Current<'_> {
    fn set_option(&mut self, descriptor: i32, name: Name, address: u64, length: i32) -> Result {
        let id = self.find_socket(descriptor)?;
        let socket = self.socket(id);
        let other_level =
            if socket.protocol == Protocol::Unix { Errno::EOPNOTSUPP } else { Errno::ENOPROTOOPT };
        fail_if(!socket.has_level(name.0), other_level)?;
        let name = name.without_alias();
        fail_if(name == IPV6_ONLY && socket.local.internet().port() != 0, Errno::EINVAL)?;

        match name {
            LINGER => {
                fail_if(length < 8, Errno::EINVAL)?;
                let Linger { is_on, seconds } = self.read(address)?;
                self.socket(id).options.linger = (is_on != 0).then_some(seconds);
            }
            SEND_TIMEOUT => self.socket(id).options.send_timeout = self.read_timeout(address, length)?,
            RECEIVE_TIMEOUT => {
                self.socket(id).options.receive_timeout = self.read_timeout(address, length)?
            }
            CONGESTION => self.socket(id).options.algorithm = self.read_algorithm(address, length)?,
            _ if name == RECEIVE_MINIMUM || ALWAYS_OFF.contains(&name) => {
                let value = self.read_value(name, address, length)?;
                if !matches!((name, value), (_, 0) | (RECEIVE_MINIMUM, 1)) {
                    return Err(self.refuse_option("setsockopt", name));
                }
            }
            _ if socket.options.value(name).is_some() => {
                let value = self.read_value(name, address, length)?;
                self.socket(id).options.set_value(name, value)?;
                if matches!(name, RECEIVE_ERRORS | RECEIVE_IPV6_ERRORS) && value == 0 {
                    self.socket(id).returned = Inbox::default();
                }
            }
            _ => return Err(self.refuse_option("setsockopt", name)),
        }

        if [KEEPS_ALIVE, KEEP_IDLE, KEEP_INTERVAL, KEEP_COUNT, USER_TIMEOUT, SYN_RETRIES].contains(&name) {
            self.tell_options(id);
        }
        Ok(0)
    }

    fn refuse_option(&mut self, call: &str, name: Name) -> Incomplete {
        self.refuse(&format!("{call}({})", names::socket_option(name.0, name.1)), Errno::ENOPROTOOPT)
    }

    /// Reads the name of a congestion control, and returns its index.
    fn read_algorithm(&mut self, address: u64, length: i32) -> Result<usize> {
        fail_if(length < 1, Errno::EINVAL)?;
        let bytes = self.read_bytes(address, word(length).min(ALGORITHM_SIZE as u64))?;
        let name = bytes.split(|byte| *byte == 0).next().unwrap_or_default();
        let index = ALGORITHMS.iter().position(|known| *known == name);
        index.ok_or_else(|| self.refuse("setsockopt(TCP_CONGESTION)", Errno::ENOENT))
    }

    /// Reads an `int`. An option of IP can also be one byte.
    fn read_value(&mut self, name: Name, address: u64, length: i32) -> Result<i32> {
        match length {
            4.. => self.read::<i32>(address),
            1.. if name.0 == IPPROTO_IP => Ok(self.read_bytes(address, 1)?[0].into()),
            _ => Err(Errno::EINVAL.into()),
        }
    }

    /// Reads a `timeval`. With 0 a call waits for ever, and with a negative one not at all.
    fn read_timeout(&mut self, address: u64, length: i32) -> Result<Option<u64>> {
        fail_if(length < 16, Errno::EINVAL)?;
        let Time { seconds, fraction } = self.read(address)?;
        let span = Time { seconds: seconds.max(0), fraction }.to_nanos(MICROSECOND).or(Err(Errno::EDOM))?;
        Ok(if seconds < 0 { Some(0) } else { (span > 0).then_some(span) })
    }

    fn get_option(&mut self, descriptor: i32, name: Name, address: u64, length_at: u64) -> Result {
        let id = self.find_socket(descriptor)?;
        let capacity = self.read::<i32>(length_at)?;
        fail_if(capacity < 0, Errno::EINVAL)?;
        fail_if(!self.socket(id).has_level(name.0), Errno::EOPNOTSUPP)?;

        let value = self.socket(id).option(name.without_alias());
        let mut bytes = value.ok_or_else(|| self.refuse_option("getsockopt", name))?;
        bytes.truncate(size(word(capacity)));
        self.write_bytes(address, &bytes)?;
        self.write::<i32>(length_at, int(bytes.len() as u64))?;
        Ok(0)
    }
}
