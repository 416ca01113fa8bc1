//! Sockets of IPv6, on machines whose only such address is ::1.

use crate::linux::compare;
use crate::programs::{Program, command, finish, run, start};
use std::net::{Ipv6Addr, TcpListener};
use std::sync::LazyLock;
use test_host::{needs, skipped};

static PROGRAM: LazyLock<Program> = LazyLock::new(|| Program::compile("ipv6", &[]));

#[test]
fn sockets_of_ipv6_act_as_on_linux() {
    needs!(native_engine);
    if TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).is_err() {
        return skipped("this machine does not have the address ::1");
    }
    compare("ipv6", 500);
}

#[test]
fn a_machine_has_and_reaches_only_its_loopback_address() {
    needs!(native_engine);
    let log = run(PROGRAM.setup(&["look_around"]), 1);
    let expected = [
        "lo ::1",
        "TCP: Network is unreachable",
        "UDP: Network is unreachable",
        "bind: Cannot assign requested address",
        "free bind = 0",
        "another address: Connection refused",
        "stand-in: Connection refused",
    ];
    assert_eq!(log.output(), expected);
    assert!(log.unsupported.is_empty(), "{:?}", log.unsupported);
}

#[test]
fn the_files_that_programs_probe_say_that_the_machine_has_ipv6() {
    needs!(native_engine);
    let script = "cd /proc/sys/net/ipv6 && cat bindv6only conf/all/disable_ipv6 /proc/net/if_inet6";
    let log = run(command(&["/bin/sh", "-c", script]), 1);
    assert_eq!(log.output(), ["0", "0", "00000000000000000000000000000001 01 80 10 80       lo"]);
}

#[test]
fn machines_reach_each_other_through_mapped_addresses() {
    needs!(native_engine);
    let setups = vec![PROGRAM.setup(&["name_callers"]), PROGRAM.setup(&["call_first"])];
    let log = finish(&mut start(setups.clone(), 1));
    assert_eq!(log.output(), ["::ffff:10.0.0.2"; 2]);
    assert_eq!(finish(&mut start(setups, 1)).digest, log.digest);
}
