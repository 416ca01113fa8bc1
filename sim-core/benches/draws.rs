//! Benchmarks of the hot path: random draws, latencies, the digest, sending a message, and a sync.
//!
//! `cargo bench -p sim-core --bench draws` prints the median and the minimum of nine repetitions, in
//! nanoseconds per operation. `cargo test --benches` runs everything once and briefly, to check that it
//! works.
//!
//! A keyed draw must cost less than 15 ns per message. Every message needs one. Its cost is between two
//! results: `keyed draw, independent`, where the processor overlaps several draws, and `keyed draw, chained`,
//! where each draw waits for the one before. Links that duplicate or reorder need a second draw. Its cost is
//! the difference between `message: 64 balls, uniform` and the same `with a second draw`.

#![expect(clippy::print_stdout, reason = "a benchmark prints its results")]
#![expect(clippy::disallowed_types, reason = "a benchmark measures wall time")]

use sim_core::{
    Digest, DiskView, Effects, Encode, FileId, Label, Latency, LinkQuality, Process, ProcessId, RandomStream,
    Ratio, Settings, Simulation, Span, VirtualTime, WriteId,
};
use std::hint::black_box;
use std::time::{Duration, Instant};

const REPETITIONS: usize = 9;

/// Two processes that throw balls to each other: each message is answered by another.
#[derive(Clone, Debug)]
struct Player;

#[derive(Clone, Copy, Debug)]
struct Ball(u64);

impl Encode for Ball {
    fn encode(&self, digest: &mut Digest) {
        digest.word(self.0);
    }
}

/// A task for a player.
#[derive(Clone, Copy, Debug)]
enum PlayerTask {
    Throw {
        balls: u64,
    },
    /// Draws `count` numbers. If `chained`, each draw depends on the result of the one before.
    Draw {
        count: u64,
        chained: bool,
    },
    Write {
        writes: u64,
    },
}

impl Process for Player {
    type Config = ();
    type Message = Ball;
    type Facts = Ball;
    type Note = Ball;
    type Request = PlayerTask;
    const FILES: &'static [&'static str] = &["log"];
    const KINDS: &'static [&'static str] = &["Ball"];

    fn label(_: &Ball) -> Label {
        Label { kind: 0, epoch: 1, bytes: 8 }
    }

    fn facts(ball: &Ball) -> Ball {
        *ball
    }

    fn boot(_: ProcessId, _: u32, (): &(), _: &DiskView<'_>, _: &mut Effects<'_, Self>) -> Self {
        Self
    }

    fn on_message(&mut self, from: ProcessId, Ball(number): Ball, fx: &mut Effects<'_, Self>) {
        fx.send(from, Ball(number));
    }

    /// Follows each completed write with another one.
    fn on_durable(&mut self, write: WriteId, fx: &mut Effects<'_, Self>) {
        Self::write(write.0, fx);
    }

    fn on_request(&mut self, asked: PlayerTask, fx: &mut Effects<'_, Self>) {
        match asked {
            PlayerTask::Write { writes } => {
                for number in 0..writes {
                    Self::write(number, fx);
                }
            }
            PlayerTask::Throw { balls } => {
                for number in 0..balls {
                    fx.send(ProcessId(1), Ball(number));
                }
            }

            PlayerTask::Draw { count, chained: true } => {
                black_box((0..count).fold(0, |which, _| fx.draw(0, which, u64::MAX)));
            }
            PlayerTask::Draw { count, chained: false } => {
                black_box((0..count).fold(0, |bits, which| bits ^ fx.draw(0, which, u64::MAX)));
            }
        }
    }
}

impl Player {
    /// Appends a small record to the log.
    fn write(number: u64, fx: &mut Effects<'_, Self>) {
        let bytes = [number.to_le_bytes(); 4];
        fx.append(FileId(0), bytes.as_flattened()).expect("no disk fault was injected");
        fx.sync(1);
    }
}

fn players(link: LinkQuality, seed: u64) -> Simulation<Player> {
    let settings = Settings { link, ..Settings::default() };
    let mut sim = Simulation::new(&settings, vec![(), ()], seed, ());
    sim.boot_all();
    sim
}

/// Returns a link with this latency.
fn link(latency: Latency) -> LinkQuality {
    LinkQuality { latency, ..LinkQuality::default() }
}

fn uniform() -> Latency {
    Latency::Uniform(Span::from_micros(500), Span::from_micros(1_500))
}

/// Runs benchmarks. `body` gets a number of operations, and returns how many it ran and how long they took.
struct Bench {
    /// Whether to measure, as `cargo bench` does, or only to run everything once.
    in_full: bool,
}

impl Bench {
    fn line(&self, name: &str, mut body: impl FnMut(u64) -> (u64, Duration)) {
        let (count, repetitions) = if self.in_full { (1_000_000, REPETITIONS) } else { (1_000, 1) };
        // In thousandths of a nanosecond.
        let mut costs: Vec<u128> = (0..repetitions)
            .map(|_| {
                let (done, took) = body(count);
                took.as_nanos() * 1_000 / u128::from(done.max(1))
            })
            .collect();
        costs.sort_unstable();
        let [median, least] = [costs[costs.len() / 2], costs[0]]
            .map(|cost| format!("{}.{:02}", cost / 1_000, cost % 1_000 / 10));
        println!("{name:<48} {median:>8} ns  (least {least})");
    }

    /// Measures `body`, which is one operation.
    fn each(&self, name: &str, mut body: impl FnMut(u64)) {
        self.line(name, |count| {
            let begin = Instant::now();
            for number in 0..count {
                body(number);
            }
            (count, begin.elapsed())
        });
    }

    /// Measures writes of 32 bytes by one player, `in_progress` of them in progress. A write is one event.
    fn writes(&self, name: &str, in_progress: u64) {
        self.line(name, |count| {
            let mut sim = players(LinkQuality::default(), 1);
            sim.request(ProcessId(0), PlayerTask::Write { writes: in_progress });
            let begin = Instant::now();
            while sim.stats().events < count {
                sim.step();
            }
            let took = begin.elapsed();
            black_box(sim.digest());
            (sim.stats().events, took)
        });
    }

    /// Measures messages between two players with `balls` messages in flight.
    fn messages(&self, name: &str, link: LinkQuality, balls: u64, with_digest: bool) {
        self.line(name, |count| {
            let mut sim = players(link, 1);
            if !with_digest {
                sim.measure_without_digest();
            }
            sim.request(ProcessId(0), PlayerTask::Throw { balls });
            // Run for 10 ms first, until all buffers have their final size.
            sim.run_until(VirtualTime::ZERO.after(Span::from_millis(10)));
            let before = sim.stats().delivered;
            let until = sim.now().after(Span::from_millis(count / balls));
            let begin = Instant::now();
            sim.run_until(until);
            let took = begin.elapsed();
            black_box(sim.digest());
            (sim.stats().delivered - before, took)
        });
    }
}

fn main() {
    let bench = Bench { in_full: std::env::args().any(|word| word == "--bench") };

    for (name, chained) in [("keyed draw, independent", false), ("keyed draw, chained", true)] {
        bench.line(name, |count| {
            let mut simulation = players(link(uniform()), 1);
            let begin = Instant::now();
            simulation.request(ProcessId(0), PlayerTask::Draw { count, chained });
            (count, begin.elapsed())
        });
    }
    let mut stream = RandomStream::new(1, "bench", 0);
    bench.each("stream: 64 bits", |_| {
        black_box(stream.bits());
    });
    bench.each("stream: a span", |_| {
        black_box(stream.span(Span::from_millis(1), Span::from_millis(5)));
    });
    let mut digest = Digest::new();
    bench.each("digest: a pair of words", |number| digest.pair(number, black_box(7)));
    black_box(digest.value());

    let [fast, slow] = [(1, 2), (50, 60)].map(|(min, max)| (Span::from_millis(min), Span::from_millis(max)));
    let [min, typical, max] = [1, 2, 1_000].map(Span::from_millis);
    let heavy_tail = Latency::HeavyTail { min, typical, max };
    for (name, latency) in [
        ("latency: constant", Latency::Constant(Span::from_millis(1))),
        ("latency: uniform", uniform()),
        ("latency: heavy tail", heavy_tail),
        ("latency: bimodal", Latency::Bimodal { fast, slow, slow_share: Ratio::from_percent(10) }),
    ] {
        let latency = black_box(latency);
        // An odd multiplier spreads the draws over all 64 bits.
        bench.each(name, |number| {
            black_box(latency.sample(number.wrapping_mul(0x9e37_79b9_7f4a_7c15)));
        });
    }

    let constant = link(Latency::Constant(Span::from_millis(1)));
    let uniform = link(uniform());
    // The probability is so small that only the draws cost time, not their effects.
    let rare = Ratio::from_ppm(1);
    let second_draw = LinkQuality { loss: rare, duplicate: rare, reorder: rare, ..uniform };
    let reordered =
        LinkQuality { reorder: Ratio::from_percent(20), reorder_by: Span::from_millis(1), ..uniform };
    bench.messages("message: 1 ball, constant", constant, 1, true);
    bench.messages("message: 1 ball, uniform", uniform, 1, true);
    bench.messages("message: 64 balls, constant", constant, 64, true);
    bench.messages("message: 64 balls, uniform", uniform, 64, true);
    bench.messages("message: 64 balls, uniform, with a second draw", second_draw, 64, true);
    bench.messages("message: 64 balls, uniform, 20% reordered", reordered, 64, true);
    bench.messages("message: 64 balls, uniform, no digest", uniform, 64, false);
    bench.messages("message: 4,096 balls, uniform", uniform, 4_096, true);
    bench.writes("write: 32 bytes, 1 in progress", 1);
    bench.writes("write: 32 bytes, 64 in progress", 64);
}
