//! Adapts Go's standard library to the engine, for `go build -overlay`.
//!
//! The patches apply to the sources of the user's own Go, so that one table serves many versions: 1.24 to
//! 1.27 have all anchors that are needed. The code that the patches call is in the folder `overlay`.

use seaworthy_cli::go_build::BuildError;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// A change at an anchor: a text that its file has exactly once.
enum Patch {
    /// Replaces the anchor.
    Replace(&'static str, &'static str),
    /// Adds a statement after the anchor.
    After(&'static str, &'static str),
    /// Gives a new body to the function whose first line is the anchor.
    Body(&'static str, &'static str),
    /// Lets the compiler inline all functions that write no pointer.
    Inline,
}
use Patch::{After, Body, Inline, Replace};

const ADDED: &[(&str, &str)] = &[
    ("runtime/seaworthy.go", include_str!("../overlay/runtime.go")),
    ("sync/seaworthy.go", include_str!("../overlay/sync.go")),
    ("runtime/seaworthy_system.go", include_str!("../overlay/system.go")),
    ("runtime/seaworthy_clock.go", include_str!("../overlay/clock.go")),
    ("runtime/seaworthy_process.go", include_str!("../overlay/process.go")),
    ("runtime/seaworthy_origins.go", include_str!("../overlay/origins.go")),
    ("time/seaworthy.go", include_str!("../overlay/time.go")),
    ("math/rand/seaworthy.go", include_str!("../overlay/rand.go")),
];

/// Notes that a loop may be waiting for another goroutine, in Go and in assembly.
const CONTACT: &str = "simShared.contact = 1";
const ASSEMBLY_CONTACT: &str = "MOVD $1, runtime·simShared(SB)";

const NEEDED: &[(&str, &[Patch])] = &[
    (
        "runtime/proc.go",
        &[
            After("\tmainStarted = true", "simInit()"),
            // Each instance starts from the state after this.
            After("\tinittrace.active = false", "gcBgMarkStartWorkers(); simSettle()"),
            Replace(
                "\n\tif sched.disable.user && !schedEnabled(gp) {",
                "\nif sim.collector != 0 && simHolds(gp) { goto top } else if sched.disable.user && \
                 !schedEnabled(gp) {",
            ),
            After("func runqget(pp *p) (gp *g, inheritTime bool) {", "if sim.shuffles { simShuffle(pp) }"),
            After("func Gosched() {", "simShared.contact = 1; if simShared.isProbed != 0 { return }"),
            After("func gdestroy(gp *g) {", "gp.sim.locks = 0; gp.sim.answer = 0"),
            After("func doInit(ts []*initTask) {", "if simDefers(ts) { return }"),
        ],
    ),
    (
        "runtime/lock_wasip1.go",
        &[
            Body("func beforeIdle(int64, int64) (*g, bool) {", "return simIdle()"),
            // With one thread, a lock of the runtime only has to prevent a switch of goroutines.
            Body("func lock2(l *mutex) {", "getg().m.locks++"),
            Body("func unlock2(l *mutex) {", "getg().m.locks--"),
            Replace("sched_yield() != 0", "false"),
        ],
    ),
    (
        "runtime/os_wasip1.go",
        &[
            Body("func nanotime1() int64 {", "return simShared.now"),
            Body(
                "func walltime1() (sec int64, nsec int32) {",
                "wall := simShared.now + simClock.wallOffset; return wall / 1e9, int32(wall % 1e9)",
            ),
            Body("func usleep(usec uint32) {", ""),
            Body("func goenvs() {", "argslice = []string{\"node\"}; envs = []string{}"),
            After("func write1(fd uintptr, p unsafe.Pointer, n int32) int32 {", "if simMutes() { return n }"),
        ],
    ),
    (
        "runtime/netpoll_wasip1.go",
        &[
            Body("func netpoll(delay int64) (gList, int32) {", "return gList{}, 0"),
            Body("func netpollinit() {", ""),
            Body("func netpollopen(fd uintptr, pd *pollDesc) int32 {", "return simOpenPolled(fd, pd)"),
            Body("func netpollarm(pd *pollDesc, mode int) {", ""),
            Body("func netpollclose(fd uintptr) int32 {", "simPolled[fd] = nil; return 0"),
        ],
    ),
    (
        "runtime/panic.go",
        &[
            After("func throw(s string) {", "simFatal(nil, s)"),
            After("func fatal(s string) {", "simFatal(nil, s)"),
            After("func preprintpanics(p *_panic) {", "simClassifyPanics(p)"),
            After("func fatalpanic(msgs *_panic) {", "simFatal(msgs, \"\")"),
        ],
    ),
    (
        "runtime/stack.go",
        // The engine sets this guard to empty the native stack: see `budget.rs`.
        &[After(
            "\tthisg.m.morebuf.g = 0",
            "if gp.stackguard0 == gp.stack.hi { gp.stackguard0 = gp.stack.lo + stackGuard; gogo(&gp.sched) }",
        )],
    ),
    ("runtime/rand.go", &[Body("func rand() uint64 {", "return sim.maps.next()")]),
    ("runtime/select.go", &[Replace("cheaprandn(", "simSelect(")]),
    ("runtime/runtime2.go", &[After("\tgcAssistBytes int64", "sim simGoroutine")]),
    (
        "runtime/chan.go",
        &[
            After("func chansend(c *hchan, ep unsafe.Pointer, block bool, callerpc uintptr) bool {", CONTACT),
            After(
                "func chanrecv(c *hchan, ep unsafe.Pointer, block bool) (selected, received bool) {",
                CONTACT,
            ),
            After(
                "func send(c *hchan, sg *sudog, ep unsafe.Pointer, unlockf func(), skip int) {",
                "if c == simTraced { simNoteSender(getg()) }",
            ),
            After(
                "func recv(c *hchan, sg *sudog, ep unsafe.Pointer, unlockf func(), skip int) {",
                "if c == simTraced { simNoteSender(sg.g) }",
            ),
        ],
    ),
    (
        "sync/atomic/asm.s",
        &[
            After("TEXT ·LoadInt32(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·LoadUint32(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·LoadInt64(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·LoadUint64(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·LoadPointer(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·LoadUintptr(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·SwapInt32(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·SwapUint32(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·SwapInt64(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·SwapUint64(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·SwapUintptr(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·CompareAndSwapUintptr(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·CompareAndSwapInt32(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·CompareAndSwapUint32(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·CompareAndSwapInt64(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
            After("TEXT ·CompareAndSwapUint64(SB),NOSPLIT,$0", ASSEMBLY_CONTACT),
        ],
    ),
    (
        "runtime/mgcmark.go",
        &[Replace(
            "isAsyncPreempt := ",
            "isAsyncPreempt := frame.fn.valid() && \
             frame.fn.entry() == abi.FuncPCABIInternal(simInterrupted) || ",
        )],
    ),
    (
        "runtime/mcache.go",
        &[After("allocLarge(size uintptr, noscan bool) *mspan {", "simShared.request = int64(size)")],
    ),
    // The runtime's own readings, as in a collection, leave the program's clock alone.
    (
        "runtime/time.go",
        &[
            Replace("return time_now()", "return simRead()"),
            After("func timeSleep(ns int64) {", "ns = simDelay(ns)"),
        ],
    ),
    ("time/sleep.go", &[After("func when(d Duration) int64 {", "d = simDelay(d)")]),
    (
        "time/time.go",
        &[
            Body("func Since(t Time) Duration {", "return Now().Sub(t)"),
            Body("func Until(t Time) Duration {", "return t.Sub(Now())"),
            Replace(
                "return subMono(t.ext, u.ext)",
                "simSubtracted(t.ext-u.ext, t.UnixNano()-u.UnixNano()); return subMono(t.ext, u.ext)",
            ),
        ],
    ),
    (
        "runtime/mgc.go",
        &[After(
            "func gcStart(trigger gcTrigger) {",
            "if trigger.kind == gcTriggerHeap { simCollect(); return }",
        )],
    ),
    // It has timers, and WebAssembly cannot give memory back.
    ("runtime/mgcscavenge.go", &[Body("func bgscavenge(c chan int) {", "c <- 1")]),
    ("runtime/os_wasm.go", &[Replace("const _NSIG = 0", "const _NSIG = 65")]),
    // It would wait for a signal in a busy loop.
    (
        "runtime/sigqueue.go",
        &[
            Replace("notetsleepg(&sig.note, -1)", "simAwaitSignal()"),
            Replace("notewakeup(&sig.note)", "goready(simSignalReceiver.ptr(), 1)"),
        ],
    ),
    (
        "math/rand/rand.go",
        &[
            Replace("runtime_rand runtime.rand", "runtime_rand runtime.simNumber"),
            After("func Seed(seed int64) {", "if !simAcceptsSeed(seed, simForgetSeed) { return }"),
        ],
    ),
    ("math/rand/v2/rand.go", &[Replace("runtime_rand runtime.rand", "runtime_rand runtime.simNumber")]),
    (
        "sync/mutex.go",
        &[
            After("func (m *Mutex) Lock() {", "simPoint(simBeforeLock)"),
            After("func (m *Mutex) TryLock() bool {", "simContact()"),
            After("\tm.mu.Unlock()", "simPoint(simAfterUnlock)"),
        ],
    ),
    (
        "sync/rwmutex.go",
        // `Lock` and `Unlock` have the points of the mutex inside.
        &[
            After("func (rw *RWMutex) RLock() {", "simPoint(simBeforeLock)"),
            After("func (rw *RWMutex) TryRLock() bool {", "simContact()"),
            After("\t\trw.rUnlockSlow(r)\n\t}", "simPoint(simAfterUnlock)"),
        ],
    ),
    ("runtime/runtime.go", &[Replace("return int(physPageSize)", "return 4096")]),
    (
        "syscall/syscall_linux.go",
        &[
            Replace("runtime_entersyscall runtime.entersyscall", "runtime_entersyscall runtime.simNothing"),
            Replace("runtime_exitsyscall runtime.exitsyscall", "runtime_exitsyscall runtime.simNothing"),
        ],
    ),
    (
        "syscall/exec_unix.go",
        &[After(
            "func forkExec(argv0 string, argv []string, attr *ProcAttr) (pid int, err error) {",
            "RawSyscall(SYS_CLONE, 0, 0, 0)",
        )],
    ),
];

/// Patches that only save time, most of them because there is one thread. A Go that lacks an anchor does
/// without that patch.
const FASTER: &[(&str, &[Patch])] = &[
    (
        "runtime/proc.go",
        &[
            Body("func wakep() {", ""),
            Body("func casgstatus(gp *g, oldval, newval uint32) {", "gp.atomicstatus.Store(newval)"),
            Replace(
                "if mp.spinning || 2*sched.nmspinning.Load() < gomaxprocs-sched.npidle.Load() {",
                "if false {",
            ),
        ],
    ),
    (
        "runtime/select.go",
        // Channels need no order for locking.
        &[
            Replace(
                "for i := range lockorder {",
                "copy(lockorder, pollorder)\nfor i := range lockorder[:0] {",
            ),
            Replace(
                "for i := len(lockorder) - 1; i >= 0; i-- {\n\t\to :=",
                "for i := -1; i >= 0; i-- {\no :=",
            ),
        ],
    ),
    ("runtime/stack.go", &[Replace("stackMin = 2048", "stackMin = 8192")]),
    ("internal/runtime/atomic/atomic_wasm.go", &[Inline]),
    // A module for Go 1.22 or older keeps its buffered timers, but a timer that no goroutine waits for causes
    // no step.
    ("time/sleep.go", &[Replace("if asynctimerchan.Value() == \"1\" {", "if false {")]),
];

impl Patch {
    /// Returns the changed text, or the anchor that is missing.
    fn apply(&self, text: &str) -> Result<String, &'static str> {
        let (anchor, new) = match *self {
            Replace(anchor, new) => (anchor, new.to_string()),
            After(anchor, statement) => (anchor, format!("{anchor}\n{statement}\n")),
            // The old body stays, without a name, so that its imports are still used.
            Body(anchor, body) => {
                let (_, signature) = anchor.split_once('(').expect("a function has parameters");
                (anchor, format!("{anchor} {body} }}\n\nfunc _({signature}"))
            }
            Inline => {
                let inline = |item: &str| match item.contains("new unsafe.Pointer") {
                    true => item.to_string(),
                    false => item.replace("//go:noinline\n", ""),
                };
                return Ok(text.split_inclusive("\n\n").map(inline).collect());
            }
        };

        if text.matches(anchor).count() == 1 { Ok(text.replace(anchor, &new)) } else { Err(anchor) }
    }
}

/// Returns the files below `goroot` to replace or add, each with its text.
///
/// # Errors
///
/// If the sources cannot be read, or are those of an unsupported version.
pub(crate) fn files(goroot: &Path) -> Result<Vec<(PathBuf, String)>, BuildError> {
    let path = |name: &str| name.split('/').fold(goroot.join("src"), |path, part| path.join(part));
    let unsupported = |reason: String| {
        let version = std::fs::read_to_string(goroot.join("VERSION")).unwrap_or_default();
        let version = version.lines().next().unwrap_or("unknown version");
        format!("the Go in {} ({version}) is not supported: {reason}", goroot.display())
    };

    let mut texts: BTreeMap<_, _> = ADDED.iter().map(|(name, text)| (*name, text.to_string())).collect();
    for (table, is_needed) in [(NEEDED, true), (FASTER, false)] {
        for (name, patches) in table {
            let mut text = match texts.remove(name).map_or_else(|| std::fs::read_to_string(path(name)), Ok) {
                Ok(text) => text.replace("\r\n", "\n"),
                Err(error) if is_needed => {
                    return Err(BuildError::Toolchain(unsupported(format!(
                        "cannot read src/{name}: {error}"
                    ))));
                }
                Err(_) => continue,
            };

            for patch in *patches {
                match patch.apply(&text) {
                    Ok(patched) => text = patched,
                    Err(anchor) if is_needed => {
                        return Err(BuildError::Toolchain(unsupported(format!(
                            "src/{name} should have {:?} once",
                            anchor.trim()
                        ))));
                    }
                    Err(_) => {}
                }
            }
            texts.insert(name, text);
        }
    }

    Ok(texts.into_iter().map(|(name, text)| (path(name), text)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::tests::goroot;

    #[test]
    fn the_installed_go_gets_all_patches_that_save_time() {
        for (name, patches) in FASTER {
            let text = std::fs::read_to_string(goroot().join("src").join(name)).unwrap();
            // Go 1.27 has only one kind of timer.
            if *name == "time/sleep.go" && !text.contains("asynctimerchan") {
                continue;
            }
            for patch in *patches {
                assert_eq!(patch.apply(&text).map(|patched| patched != text), Ok(true), "{name}");
            }
        }
    }

    #[test]
    fn a_go_without_an_anchor_is_refused() {
        let other = tempfile::tempdir().unwrap();
        assert!(
            files(other.path())
                .unwrap_err()
                .to_string()
                .contains("is not supported: cannot read src/runtime/proc.go")
        );
        for (name, _) in NEEDED {
            let path = other.path().join("src").join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            let text = std::fs::read_to_string(goroot().join("src").join(name)).unwrap();
            std::fs::write(path, text.replace('\n', "\r\n")).unwrap();
        }
        assert_eq!(files(other.path()).unwrap().len(), ADDED.len() + NEEDED.len());
        std::fs::write(other.path().join("src/runtime/select.go"), "package runtime\n").unwrap();
        std::fs::write(other.path().join("VERSION"), "go1.99.0\ntime 2060\n").unwrap();
        let error = files(other.path()).unwrap_err().to_string();
        assert!(error.contains("(go1.99.0) is not supported: src/runtime/select.go should have"), "{error}");
    }
}
