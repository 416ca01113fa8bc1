//! The files about the interfaces and the protocols. All counters of their use stay 0.

use super::{Directories, lines};
use core::net::Ipv4Addr;

const DEVICES_HEADER: &str = "Inter-|   Receive                                                |  Transmit\n \
    face |bytes    packets errs drop fifo frame compressed multicast|\
    bytes    packets errs drop fifo colls carrier compressed";

/// The counters of one direction in `/proc/net/dev`.
const NO_TRAFFIC: &str = "       0       0    0    0    0     0          0         0";

const STATISTICS: &str = "rx_bytes rx_packets rx_errors rx_dropped tx_bytes tx_packets tx_errors tx_dropped \
    collisions multicast";

const ROUTES: &str = "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n\
    eth0\t0000000A\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0";

/// The headers of `snmp` and of `netstat`.
const PROTOCOLS: [&str; 3] = [
    "Ip: Forwarding DefaultTTL InReceives InHdrErrors InAddrErrors ForwDatagrams InUnknownProtos InDiscards \
     InDelivers OutRequests OutDiscards OutNoRoutes ReasmTimeout ReasmReqds ReasmOKs ReasmFails FragOKs \
     FragFails FragCreates",
    "Tcp: RtoAlgorithm RtoMin RtoMax MaxConn ActiveOpens PassiveOpens AttemptFails EstabResets CurrEstab \
     InSegs OutSegs RetransSegs InErrs OutRsts InCsumErrors",
    "Udp: InDatagrams NoPorts InErrors OutDatagrams RcvbufErrors SndbufErrors InCsumErrors IgnoredMulti",
];
const EXTENSIONS: [&str; 2] = [
    "TcpExt: SyncookiesSent SyncookiesRecv SyncookiesFailed ListenOverflows ListenDrops TCPTimeouts",
    "IpExt: InNoRoutes InTruncatedPkts InMcastPkts OutMcastPkts InBcastPkts OutBcastPkts InOctets OutOctets",
];

/// Returns each header with a line of zeros below it.
fn counters(headers: &[&str]) -> String {
    let with_zeros = |header: &&str| {
        let (protocol, names) = header.split_once(' ').expect("a header has names");
        format!("{header}\n{protocol}{}", " 0".repeat(names.split(' ').count()))
    };
    Vec::from_iter(headers.iter().map(with_zeros)).join("\n")
}

pub(super) fn add(directories: &mut Directories, own_ip: Ipv4Addr) {
    let traffic = format!("{NO_TRAFFIC} {NO_TRAFFIC}");
    let tables = lines(&[
        ("dev", &format!("{DEVICES_HEADER}\n    lo:{traffic}\n  eth0:{traffic}")),
        ("route", ROUTES),
        ("if_inet6", "00000000000000000000000000000001 01 80 10 80       lo"),
        ("snmp", &counters(&PROTOCOLS)),
        ("netstat", &counters(&EXTENSIONS)),
    ]);
    directories.add("/proc/net", tables);

    let [a, b, c, d] = own_ip.octets();
    let address = format!("02:00:{a:02x}:{b:02x}:{c:02x}:{d:02x}");
    let interfaces = [
        ("lo", ["1", "00:00:00:00:00:00", "65536", "772", "0x9", "unknown"]),
        ("eth0", ["2", &address, "1500", "1", "0x1003", "up"]),
    ];
    for (name, [index, address, mtu, kind, flags, state]) in interfaces {
        let facts = lines(&[
            ("ifindex iflink", index),
            ("address", address),
            ("mtu", mtu),
            ("type", kind),
            ("flags", flags),
            ("operstate", state),
            ("addr_len", "6"),
            ("carrier", "1"),
            ("tx_queue_len", "1000"),
            ("speed", "-1"),
            ("duplex", "unknown"),
        ]);
        directories.add(&format!("/sys/class/net/{name}"), facts);
        directories.add(&format!("/sys/class/net/{name}/statistics"), lines(&[(STATISTICS, "0")]));
    }

    let core = lines(&[
        ("somaxconn", "4096"),
        ("rmem_default wmem_default", "212992"),
        ("rmem_max wmem_max", "4194304"),
        ("netdev_max_backlog", "1000"),
    ]);
    let internet = lines(&[
        ("ip_local_port_range", "32768\t60999"),
        ("ip_local_reserved_ports", ""),
        ("ip_forward tcp_fastopen", "0"),
        ("tcp_syncookies", "1"),
        ("tcp_max_syn_backlog", "4096"),
        ("tcp_fin_timeout", "60"),
        ("tcp_keepalive_time", "7200"),
        ("tcp_keepalive_intvl", "75"),
        ("tcp_keepalive_probes", "9"),
        ("tcp_rmem", "4096\t131072\t6291456"),
        ("tcp_wmem", "4096\t16384\t4194304"),
    ]);
    directories.add("/proc/sys/net/core", core);
    directories.add("/proc/sys/net/ipv4", internet);
    directories.add("/proc/sys/net/ipv6", lines(&[("bindv6only", "0")]));
    for (name, is_disabled) in [("all", "0"), ("default", "0"), ("lo", "0"), ("eth0", "1")] {
        directories.add(&format!("/proc/sys/net/ipv6/conf/{name}"), lines(&[("disable_ipv6", is_disabled)]));
    }
}
