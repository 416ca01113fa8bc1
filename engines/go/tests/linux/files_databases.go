package linux

import (
	"bytes"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"
	"unsafe"
)

// The commands of fcntl for the locks of an open file.
const getOpenLock, setOpenLock = 36, 37

// onTwo returns a case in which one file is open twice.
func onTwo(name string, run func(a, b *os.File) any) Case {
	return onFile(name, os.O_RDWR, func(a *os.File, _ int) any {
		b := reopened(os.O_RDWR)
		defer b.Close()
		return run(a, b)
	})
}

func tryFlock(f *os.File, how int) error { return syscall.Flock(int(f.Fd()), how|syscall.LOCK_NB) }

func lockRange(f *os.File, command int, kind int16, start, length int64) string {
	lock := syscall.Flock_t{Type: kind, Start: start, Len: length}
	err := syscall.FcntlFlock(f.Fd(), command, &lock)
	return list(err, lock.Type, lock.Start, lock.Len)
}

func mapOf(f *os.File, offset int64, length int) []byte {
	return must(syscall.Mmap(int(f.Fd()), offset, length, syscall.PROT_READ, syscall.MAP_SHARED))
}

// onMapping returns a case whose result is the start of a mapping after an action.
func onMapping(name string, length int, action func(f *os.File)) Case {
	return onFile(name, os.O_RDWR, func(f *os.File, _ int) any {
		data := mapOf(f, 0, length)
		action(f)
		return list(bytes.Clone(data[:8]), len(data), syscall.Munmap(data))
	})
}

func init() {
	const both, shared, exclusive = os.O_RDWR, syscall.LOCK_SH, syscall.LOCK_EX
	const reading, writing = syscall.F_RDLCK, syscall.F_WRLCK
	const writable = syscall.PROT_READ | syscall.PROT_WRITE

	group("space and syncs",
		onFile("fallocate", both, func(_ *os.File, fd int) any { return list(syscall.Fallocate(fd, 0, 6, 2), textOf("f")) }),
		onFile("fallocate within", both, func(_ *os.File, fd int) any { return list(syscall.Fallocate(fd, 0, 0, 2), textOf("f")) }),
		onFile("fallocate and keep the size", both, func(_ *os.File, fd int) any {
			return list(syscall.Fallocate(fd, 1, 0, 70<<20), textOf("f"), statusOf("f").Blocks*512 >= 70<<20)
		}),
		onFile("fallocate refused", 0, func(_ *os.File, fd int) any {
			return list(syscall.Fallocate(fd, 0, 0, 9), syscall.Fallocate(fd, 0, 0, 0))
		}),
		onTree("statfs", func() any {
			var space syscall.Statfs_t
			err := syscall.Statfs("d", &space)
			return list(err, 0 < space.Bavail && space.Bavail <= space.Blocks, syscall.Statfs("no", new(syscall.Statfs_t)))
		}),

		onFile("fdatasync", 0, func(_ *os.File, fd int) any { return list(syscall.Fdatasync(fd), syscall.Fdatasync(4000)) }),
		onFile("O_DSYNC", both|syscall.O_DSYNC, func(f *os.File, _ int) any { return list(f.WriteString("x")) }),
		onFile("sync_file_range", both, func(_ *os.File, fd int) any { return syscall.SyncFileRange(fd, 0, 5, 7) }),
		onFile("fadvise", 0, func(_ *os.File, fd int) any {
			_, _, errno := syscall.Syscall6(syscall.SYS_FADVISE64, uintptr(fd), 0, 0, 4, 0, 0)
			return errno
		}),
		Case{"a pipe is no file", func() any {
			_, w, _ := os.Pipe()
			return list(w.Sync(), failureOf(w.Seek(0, 0)), w.Truncate(0))
		}},
	)

	group("locks",
		onTwo("exclusive", func(a, b *os.File) any { return list(tryFlock(a, exclusive), tryFlock(b, shared)) }),
		onTwo("shared", func(a, b *os.File) any { return list(tryFlock(a, shared), tryFlock(b, shared), tryFlock(a, exclusive)) }),
		onTwo("again", func(a, _ *os.File) any { return list(tryFlock(a, exclusive), tryFlock(a, exclusive), tryFlock(a, 0)) }),
		onTwo("close", func(a, b *os.File) any { return list(tryFlock(a, exclusive), a.Close(), tryFlock(b, exclusive)) }),
		onTwo("wait", func(a, b *os.File) any {
			check(tryFlock(a, exclusive))
			start := time.Now()
			time.AfterFunc(time.Millisecond, func() { tryFlock(a, syscall.LOCK_UN) })
			return list(syscall.Flock(int(b.Fd()), exclusive), time.Since(start) >= time.Millisecond)
		}),
		onTwo("a mapping holds it", func(a, b *os.File) any {
			data := mapOf(a, 0, 5)
			return list(tryFlock(a, exclusive), a.Close(), tryFlock(b, shared), syscall.Munmap(data), tryFlock(b, shared))
		}),

		onTwo("two kinds", func(a, b *os.File) any { return list(tryFlock(a, exclusive), lockRange(b, setOpenLock, writing, 0, 0)) }),
		onTwo("of the process", func(a, b *os.File) any {
			return list(lockRange(a, syscall.F_SETLK, writing, 0, 0), lockRange(b, syscall.F_SETLKW, writing, 0, 0))
		}),
		onTwo("any close ends those of the process", func(a, b *os.File) any {
			lockRange(a, syscall.F_SETLK, writing, 0, 0)
			return list(lockRange(b, setOpenLock, reading, 0, 0), textOf("f"), lockRange(b, setOpenLock, reading, 0, 0))
		}),
		onTwo("ranges", func(a, b *os.File) any {
			lockRange(a, setOpenLock, writing, 2, 2)
			return list(lockRange(b, setOpenLock, writing, 4, 0), lockRange(b, setOpenLock, reading, 4, -1))
		}),
		onTwo("split", func(a, b *os.File) any {
			lockRange(a, setOpenLock, writing, 0, 9)
			lockRange(a, setOpenLock, syscall.F_UNLCK, 3, 3)
			return list(lockRange(b, getOpenLock, writing, 3, 3), lockRange(b, getOpenLock, reading, 3, 0))
		}),
		onFile("needs write access", 0, func(f *os.File, _ int) any { return lockRange(f, syscall.F_SETLK, writing, 0, 0) }),
	)

	group("mappings",
		onMapping("read", 4096, func(*os.File) {}),
		onMapping("follow a write", 8, func(f *os.File) { f.WriteAt([]byte("longer text"), 4) }),
		onMapping("follow another descriptor", 4096, func(*os.File) { reopened(both | os.O_APPEND | os.O_SYNC).WriteString("!") }),
		onMapping("follow a truncation", 4096, func(*os.File) { os.Truncate("f", 2) }),
		onMapping("follow a rewrite", 4096, func(*os.File) { os.WriteFile("f", []byte("x"), 0) }),
		onMapping("outlive the file", 4096, func(f *os.File) { list(f.Close(), os.Remove("f"), os.WriteFile("f", nil, 0o600)) }),
		onMapping("10 GiB", 10<<30, func(f *os.File) { list(f.Truncate(17<<20), must(f.WriteAt([]byte("!!"), 5))) }),
		onMapping("large, during a collection", 21<<20, func(*os.File) { runtime.GC() }),
		onFile("at an offset", both, func(f *os.File, _ int) any {
			data := mapOf(f, 1<<16, 4)
			f.WriteAt([]byte("abcd"), 1<<16-2)
			return list(data, uintptr(unsafe.Pointer(&data[0]))%4096)
		}),
		onFile("concurrent writes", both, func(f *os.File, _ int) any {
			data := mapOf(f, 0, 25)
			var writers sync.WaitGroup
			for i := range 20 {
				writers.Add(1)
				go func() {
					defer writers.Done()
					f.WriteAt(bytes.Repeat([]byte{byte(i)}, 6), int64(i))
				}()
			}
			writers.Wait()
			return bytes.Equal(data, must(os.ReadFile("f")))
		}),

		onFile("refused", 0, func(_ *os.File, fd int) any {
			unaligned := failureOf(syscall.Mmap(fd, 1, 5, syscall.PROT_READ, syscall.MAP_SHARED))
			return list(unaligned, failureOf(syscall.Mmap(fd, 0, 5, writable, syscall.MAP_SHARED)))
		}),
		onFile("private", 0, func(_ *os.File, fd int) any {
			data := must(syscall.Mmap(fd, 0, 5, writable, syscall.MAP_PRIVATE))
			data[0] = 'j'
			return list(string(data), textOf("f"))
		}),
		onFile("advice and locks", 0, func(f *os.File, _ int) any {
			data := mapOf(f, 0, 5)
			return list(syscall.Madvise(data, syscall.MADV_DONTNEED), syscall.Mlock(data), syscall.Munlock(data), data)
		}),
		Case{"anonymous", func() any {
			data := must(syscall.Mmap(-1, 0, 1<<17, writable, syscall.MAP_PRIVATE|syscall.MAP_ANON))
			data[0], data[1<<16] = 1, 2
			check(syscall.Madvise(data[1<<16:], syscall.MADV_DONTNEED))
			return list(data[:2], data[1<<16])
		}},
	)
}
