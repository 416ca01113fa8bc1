//! The addresses by which the TCP of the world, which has only IPv4, knows ::1.
//!
//! The port with the bytes `a` and `b` has the stand-in 127.6.a.b:0. That is a loopback address, so its
//! connections stay on the machine. Its port is 0, so no listener of IPv4 takes them, not even on 0.0.0.0.

use core::net::{Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4};

/// Returns the address for the world. One of IPv6 must be ::1.
pub(super) fn to_world(address: SocketAddr) -> SocketAddrV4 {
    match address {
        // A program that names a stand-in must find no listener, as at any port 0.
        SocketAddr::V4(plain) if from_world(plain).is_ipv6() => SocketAddrV4::new(Ipv4Addr::LOCALHOST, 0),
        SocketAddr::V4(plain) => plain,
        SocketAddr::V6(_) => {
            let [high, low] = address.port().to_be_bytes();
            SocketAddrV4::new(Ipv4Addr::new(127, 6, high, low), 0)
        }
    }
}

pub(super) fn from_world(address: SocketAddrV4) -> SocketAddr {
    match (address.ip().octets(), address.port()) {
        ([127, 6, high, low], 0) => {
            SocketAddr::new(Ipv6Addr::LOCALHOST.into(), u16::from_be_bytes([high, low]))
        }
        _ => address.into(),
    }
}
