//! Connections and long timers end as on Linux.

use crate::linux::compare;

#[test]
fn resets_timeouts_edges_of_sockets_and_long_timers_act_as_on_linux() {
    compare("endings", 14);
}
