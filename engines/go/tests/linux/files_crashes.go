//go:build seaworthy

package linux

import (
	"fmt"
	"os"
	"syscall"
)

// The commands for what only a crash or a failed sync can show. They work on /data, which the node prints when it starts.
func init() {
	commands["rewrite"] = func(words []string) { check(os.WriteFile("/data", []byte(words[0]), 0o600)) }

	// This overwrites the first byte without a sync, and then syncs a byte far behind it.
	commands["sync-far"] = func(words []string) {
		must(openData().WriteAt([]byte("n"), 0))
		SyncedRanges[words[0]]("/data")
	}

	commands["remove-and-append"] = func([]string) {
		log := must(os.Create("/log"))
		check(log.Sync())
		check(os.Remove("/data"))
		must(log.WriteString("x"))
		check(log.Sync())
	}

	commands["rename"] = func(words []string) {
		f := openData()
		check(os.Rename("/data", "/moved"))
		check(map[string]func(int) error{"fsync": syscall.Fsync, "fdatasync": syscall.Fdatasync}[words[0]](int(f.Fd())))
	}

	commands["syncs"] = syncEach
}

func openData() *os.File { return must(os.OpenFile("/data", os.O_RDWR, 0)) }

// syncEach writes through one descriptor, syncs those that the words name, and prints which syncs have failed.
func syncEach(words []string) {
	open := func(flags int) int { return must(syscall.Open("/data", os.O_RDWR|flags, 0)) }
	writer, other, synchronous := open(0), open(0), open(syscall.O_DSYNC)
	duplicate := must(syscall.Dup(writer))
	must(syscall.Write(writer, []byte("n")))

	syncs := map[string]func() error{
		"writer":    func() error { return syscall.Fsync(writer) },
		"other":     func() error { return syscall.Fdatasync(other) },
		"duplicate": func() error { return syscall.Fsync(duplicate) },
		"later":     func() error { return syscall.Fsync(open(0)) },
		"write":     func() error { return failureOf(syscall.Write(synchronous, []byte("s"))) },
		"sync":      func() error { syscall.Sync(); return nil },
		"syncfs": func() error {
			if _, _, errno := syscall.Syscall(syscall.SYS_SYNCFS, uintptr(other), 0, 0); errno != 0 {
				return errno
			}
			return nil
		},
	}

	var results []any
	for _, word := range words {
		results = append(results, map[error]string{nil: "ok", syscall.EIO: "EIO"}[syncs[word]()])
	}
	fmt.Println(results...)
}
