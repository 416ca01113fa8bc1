//! Connections and long timers end as on Linux.

use crate::linux::compare;
use test_host::needs;

#[test]
fn resets_timeouts_edges_of_sockets_and_long_timers_act_as_on_linux() {
    needs!(native_engine);
    compare("endings", 14);
}
