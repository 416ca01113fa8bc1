//! A node that misbehaves when the election timer of node 1 fires, and does nothing else.

#![expect(clippy::disallowed_types, reason = "these nodes break the rules on purpose")]

use seaworthy::node::{Declaration, Event, Host, Implementation, MessageFacts, Node, NodeId, Start, Timer};
use std::convert::Infallible;
use std::hint::black_box;
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// What the node does. Its name is that of the variant, in lower case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misdeed {
    /// Calls the host without end.
    Calls,
    /// Waits for the host's clock, which stands still.
    Polls,
    /// Loops, and holds the locks of both output streams.
    Spins,
    /// Allocates without end.
    Grows,
    /// Locks a mutex twice.
    Deadlocks,
    /// Aborts.
    Aborts,
    /// Asks for more memory than any machine has.
    Overreaches,
    /// Overflows its stack.
    Recurses,
    /// Exits with the code of a success.
    Exits,
    /// Loops when it is dropped.
    Lingers,
    /// Panics, but loops in a cluster of fewer than three.
    Worsens,
    /// Computes for a third of a second, and then returns.
    Dawdles,
}

impl Misdeed {
    /// All of them.
    pub const ALL: [Self; 12] = [
        Self::Calls,
        Self::Polls,
        Self::Spins,
        Self::Grows,
        Self::Deadlocks,
        Self::Aborts,
        Self::Overreaches,
        Self::Recurses,
        Self::Exits,
        Self::Lingers,
        Self::Worsens,
        Self::Dawdles,
    ];
}

/// Returns the node with a misdeed.
#[must_use]
pub fn implementation(misdeed: Misdeed) -> Implementation {
    Implementation::new::<Wayward>(Declaration::new(&format!("{misdeed:?}").to_lowercase(), "1"), misdeed)
}

struct Wayward {
    /// `None` on the other nodes.
    misdeed: Option<Misdeed>,
    voters: usize,
}

fn spin() -> ! {
    loop {
        std::hint::spin_loop();
    }
}

fn recurse(depth: u64) -> u64 {
    if black_box(true) { recurse(black_box(depth + 1)) + black_box(depth) } else { 0 }
}

impl Node for Wayward {
    type Message = Infallible;
    type Settings = Misdeed;

    fn start(misdeed: &Misdeed, start: &Start, host: &mut impl Host<Infallible>) -> Self {
        host.set_timer(Timer::Election, start.election_timeout());
        Self {
            misdeed: (start.id == NodeId(1)).then_some(*misdeed),
            voters: start.configuration.voters().len(),
        }
    }

    fn handle(&mut self, event: Event<Infallible>, host: &mut impl Host<Infallible>) {
        let (Event::Timer(Timer::Election), Some(misdeed)) = (event, self.misdeed) else { return };

        match misdeed {
            Misdeed::Calls => loop {
                host.cancel_timer(Timer::Heartbeat);
            },
            Misdeed::Polls => {
                let began = host.now();
                while host.now() == began {}
            }
            Misdeed::Spins => {
                let _locks = (std::io::stdout().lock(), std::io::stderr().lock());
                spin()
            }
            Misdeed::Grows => loop {
                black_box(vec![1_u8; 1 << 16]).leak();
            },
            Misdeed::Deadlocks => {
                let mutex = Mutex::new(());
                let _guards = (mutex.lock(), mutex.lock());
            }
            Misdeed::Aborts => std::process::abort(),
            Misdeed::Overreaches => drop(black_box(Vec::<u8>::with_capacity(1 << 60))),
            Misdeed::Recurses => drop(black_box(recurse(0).to_string())),
            Misdeed::Exits => std::process::exit(0),
            Misdeed::Lingers => {}
            Misdeed::Worsens if self.voters < 3 => spin(),
            Misdeed::Worsens => panic!("the first failure"),
            Misdeed::Dawdles => {
                let began = Instant::now();
                while began.elapsed() < Duration::from_millis(333) {}
            }
        }
    }

    fn leader(&self) -> Option<NodeId> {
        None
    }

    fn describe(message: &Infallible) -> MessageFacts {
        match *message {}
    }
}

impl Drop for Wayward {
    fn drop(&mut self) {
        if self.misdeed == Some(Misdeed::Lingers) {
            spin();
        }
    }
}
