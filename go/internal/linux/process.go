//go:build seaworthy_linux

package linux

import (
	"cmp"
	"runtime"
	"strconv"
	"syscall"
	"time"
	_ "time/tzdata" // A node has no /usr/share/zoneinfo.

	"seaworthy/internal/host"
)

// The calls that the package syscall has no name for.
const (
	sysProbeHardware = 258
	sysMemoryBarrier = 283
	sysCopyFileRange = 285
	sysStatx         = 291
	sysRingSetup     = 425
	sysOpenProcess   = 434
	sysClone3        = 435
	sysOpenat2       = 437
	sysAccessat2     = 439
	sysChmodat2      = 452
)

// memorySize is the memory that the machine claims to have.
const memorySize = 1 << 30

// hostName returns the name of a node.
func hostName(node int) string { return "node" + strconv.Itoa(node) }

// self returns the number of this node, also in init functions.
func self() int {
	if ask == nil {
		node, _ = host.Identity()
	}
	return node
}

// earlyProcessID is the ID that an init function has seen, or 0. The process keeps it.
var earlyProcessID int

// ownProcess returns the ID of this process, also in init functions.
func ownProcess() int {
	if ask == nil {
		id, variant := host.Identity()
		earlyProcessID = processID + id<<8 + variant
	}
	return cmp.Or(earlyProcessID, processID)
}

// processCall serves the calls about the process and its machine.
func processCall(c *call) (int, syscall.Errno) {
	switch c.number {
	case syscall.SYS_GETPID, syscall.SYS_GETTID, syscall.SYS_GETPGID:
		return ownProcess(), 0
	case syscall.SYS_GETPPID:
		return 1, 0
	case syscall.SYS_GETUID, syscall.SYS_GETEUID, syscall.SYS_GETGID, syscall.SYS_GETEGID, syscall.SYS_GETGROUPS:
	case syscall.SYS_UNAME:
		fields := (*[6][65]byte)(c.pointer(0))
		clear(fields[:])
		for position, text := range [...]string{"Linux", hostName(self()), "6.1.0", "Seaworthy", "aarch64"} {
			copy(fields[position][:], text)
		}
	case syscall.SYS_SYSINFO:
		*(*syscall.Sysinfo_t)(c.pointer(0)) = syscall.Sysinfo_t{Totalram: memorySize, Freeram: memorySize, Unit: 1, Procs: 1}
	case syscall.SYS_GETRUSAGE:
		*(*syscall.Rusage)(c.pointer(1)) = syscall.Rusage{}
	case syscall.SYS_GETRLIMIT:
		readLimit(c.int(0), (*syscall.Rlimit)(c.pointer(1)))
	case syscall.SYS_PRLIMIT64:
		readLimit(c.int(1), (*syscall.Rlimit)(c.pointer(3)))
	case syscall.SYS_SETRLIMIT, syscall.SYS_SETPRIORITY:
	case syscall.SYS_GETRANDOM:
		host.Random(c.bytes(0))
		return c.int(1), 0

	case syscall.SYS_CLOCK_GETTIME:
		*(*syscall.Timespec)(c.pointer(1)) = syscall.NsecToTimespec(readClock(c.int(0)))
	case syscall.SYS_GETTIMEOFDAY:
		*(*syscall.Timeval)(c.pointer(0)) = syscall.NsecToTimeval(time.Now().UnixNano())
	case syscall.SYS_NANOSLEEP:
		time.Sleep(time.Duration((*syscall.Timespec)(c.pointer(0)).Nano()))
	case syscall.SYS_SCHED_YIELD:
		runtime.Gosched()
	case syscall.SYS_EXIT_GROUP:
		syscall.Exit(c.int(0))

	// Some kernels or file systems lack these, so their callers have another way.
	case sysProbeHardware, sysMemoryBarrier, sysCopyFileRange, sysStatx, sysRingSetup, sysOpenProcess, sysOpenat2, sysAccessat2,
		sysChmodat2:
		return 0, syscall.ENOSYS
	case syscall.SYS_SENDFILE, syscall.SYS_SPLICE:
		return 0, syscall.EINVAL

	case syscall.SYS_CLONE, sysClone3, syscall.SYS_EXECVE:
		unsupported("another process")
	case syscall.SYS_KILL:
		return 0, signal(c.int(0), c.int(1))
	case syscall.SYS_RT_SIGACTION:
		return 0, setAction(c.int(0), (*uintptr)(c.pointer(1)), c.int(2) != 0)
	case syscall.SYS_TGKILL:
		return 0, signal(c.int(0), c.int(2))
	default:
		return 0, unknown
	}
	return 0, 0
}

func readLimit(kind int, limit *syscall.Rlimit) {
	switch {
	case limit == nil:
	case kind == syscall.RLIMIT_NOFILE:
		*limit = syscall.Rlimit{Cur: descriptorsMax, Max: descriptorsMax}
	default:
		*limit = syscall.Rlimit{Cur: ^uint64(0), Max: ^uint64(0)}
	}
}

func readClock(clock int) int64 {
	const realTime, coarseRealTime = 0, 5
	if clock == realTime || clock == coarseRealTime {
		return time.Now().UnixNano()
	}
	return host.Monotonic()
}
