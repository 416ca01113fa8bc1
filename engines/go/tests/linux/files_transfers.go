package linux

import (
	"bytes"
	"os"
	"runtime"
	"syscall"
	"unsafe"
)

// The flags RWF_DSYNC, RWF_SYNC and RWF_APPEND.
const withDataSync, withSync, withAppend = 0x2, 0x4, 0x10

const block = 4096

// transferWith calls preadv2, or for a write pwritev2, with some buffers.
func transferWith(isWrite bool, fd, offset, flags int, buffers ...[]byte) (int, error) {
	number := 286
	if runtime.GOARCH == "amd64" {
		number = 327
	}
	if isWrite {
		number++
	}

	var parts []syscall.Iovec
	for _, buffer := range buffers {
		parts = append(parts, syscall.Iovec{Base: &buffer[0], Len: uint64(len(buffer))})
	}
	count, _, errno := syscall.Syscall6(
		uintptr(number), uintptr(fd), uintptr(unsafe.Pointer(&parts[0])), uintptr(len(parts)), uintptr(offset), 0, uintptr(flags))
	if errno != 0 {
		return 0, errno
	}
	return int(count), nil
}

// aligned returns memory that begins at a page.
func aligned(length int) []byte {
	return must(syscall.Mmap(-1, 0, length, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON))
}

// onDirect returns a case with a file of one block and three bytes, which is open with O_DIRECT.
func onDirect(name string, flags int, run func(fd int) any) Case {
	return Case{name, func() any {
		check(os.WriteFile("f", bytes.Repeat([]byte("x"), block+3), 0o666))
		if !isSimulated && !demandsAlignment() {
			return skipped("the file system takes O_DIRECT without alignment, or not at all")
		}

		f := reopened(flags | syscall.O_DIRECT)
		defer f.Close()
		return run(int(f.Fd()))
	}}
}

// demandsAlignment reports whether the file system treats O_DIRECT as ext4 and XFS do. Btrfs and tmpfs do not.
func demandsAlignment() bool {
	f, err := os.OpenFile("probe", os.O_CREATE|os.O_RDWR|syscall.O_DIRECT, 0o600)
	if err != nil {
		return false
	}
	defer f.Close()
	return failureOf(f.WriteAt(aligned(block), 0)) == nil && failureOf(f.WriteAt(aligned(block), 1)) != nil
}

// isDirty reports whether the first page of a file has yet to be written. It returns an error if cachestat cannot tell.
func isDirty(fd int) (bool, error) {
	const cachestat = 451

	span, counts := [2]uint64{0, block}, [5]uint64{}
	_, _, errno := syscall.Syscall6(
		cachestat, uintptr(fd), uintptr(unsafe.Pointer(&span)), uintptr(unsafe.Pointer(&counts)), 0, 0, 0)
	if errno != 0 {
		return false, errno
	}
	return counts[1] > 0, nil
}

// SyncedRanges has ways to write and sync one byte far behind the first page, which stays dirty.
var SyncedRanges = map[string]func(path string){
	"O_DSYNC":   func(path string) { writeFar(path, syscall.O_DSYNC, 0) },
	"O_SYNC":    func(path string) { writeFar(path, syscall.O_SYNC, 0) },
	"RWF_DSYNC": func(path string) { writeFar(path, 0, withDataSync) },
	"RWF_SYNC":  func(path string) { writeFar(path, 0, withSync) },
	"msync": func(path string) {
		writeFar(path, 0, 0)
		f := must(os.OpenFile(path, os.O_RDWR, 0))
		defer f.Close()
		data := mapOf(f, far, block)
		_, _, errno := syscall.Syscall(syscall.SYS_MSYNC, uintptr(unsafe.Pointer(&data[0])), block, syscall.MS_SYNC)
		if errno != 0 {
			panic(errno)
		}
	},
}

// far is an offset that shares no large page with the start of a file.
const far = 8 << 20

func writeFar(path string, openFlags, callFlags int) {
	f := must(os.OpenFile(path, os.O_RDWR|openFlags, 0))
	defer f.Close()
	must(transferWith(true, int(f.Fd()), far, callFlags, []byte("!")))
}

// LeavesDirty reports whether a function leaves an earlier write to the first page dirty. Only Linux can answer.
func LeavesDirty(path string, run func(path string)) (bool, error) {
	f := must(os.Create(path))
	defer f.Close()
	must(f.WriteAt([]byte("old"), 0))
	must(f.WriteAt([]byte("."), far))
	check(f.Sync())

	must(f.WriteAt([]byte("new"), 0))
	run(path)
	return isDirty(int(f.Fd()))
}

func init() {
	const both = os.O_RDWR

	group("preadv2 and pwritev2",
		onFile("at an offset", both, func(f *os.File, fd int) any {
			written := list(transferWith(true, fd, 1, withDataSync, []byte("a"), []byte("b")))
			buffer := make([]byte, 3)
			return list(written, list(transferWith(false, fd, 2, 0, buffer)), string(buffer), must(f.Seek(0, 1)))
		}),
		onFile("at the position", both, func(f *os.File, fd int) any {
			return list(list(transferWith(true, fd, -1, withSync, []byte("j"))), must(f.Seek(0, 1)), textOf("f"))
		}),
		onFile("append", both, func(f *os.File, fd int) any {
			return list(list(transferWith(true, fd, 0, withAppend, []byte("!"))), must(f.Seek(0, 1)), textOf("f"))
		}),
		onFile("refused", both, func(_ *os.File, fd int) any {
			negative := failureOf(transferWith(true, fd, -2, 0, []byte("x")))
			return list(negative, failureOf(transferWith(true, fd, 0, 1<<30, []byte("x"))))
		}),
		Case{"a pipe", func() any {
			r, w, _ := os.Pipe()
			defer r.Close()
			defer w.Close()
			write := func(offset int) string { return list(transferWith(true, int(w.Fd()), offset, 0, []byte("x"))) }
			return list(write(0), write(-1), hear(r, 9))
		}},
	)

	group("O_DIRECT",
		onDirect("aligned", both, func(fd int) any {
			return list(list(syscall.Pwrite(fd, aligned(block), 0)), list(syscall.Pread(fd, aligned(block), 0)))
		}),
		onDirect("offset", both, func(fd int) any {
			return list(failureOf(syscall.Pwrite(fd, aligned(block), 1)), failureOf(syscall.Pread(fd, aligned(block), 1)))
		}),
		onDirect("length", both, func(fd int) any {
			return list(failureOf(syscall.Write(fd, aligned(3))), failureOf(syscall.Read(fd, aligned(3))))
		}),
		onDirect("address", both, func(fd int) any {
			shifted := aligned(block + 1)[1:]
			return list(failureOf(syscall.Write(fd, shifted)), failureOf(syscall.Read(fd, shifted)))
		}),
		onDirect("position", both, func(fd int) any {
			must(syscall.Seek(fd, 1, 0))
			return list(failureOf(syscall.Write(fd, aligned(block))), failureOf(syscall.Read(fd, aligned(block))))
		}),
		onDirect("append", both|os.O_APPEND, func(fd int) any { return failureOf(syscall.Write(fd, aligned(block))) }),
		onDirect("each part", both, func(fd int) any {
			whole := list(transferWith(true, fd, 0, 0, aligned(block), aligned(block)))
			return list(whole, failureOf(transferWith(true, fd, 0, 0, aligned(block-1), aligned(1))))
		}),
		onDirect("up to the end", 0, func(fd int) any {
			return list(list(syscall.Read(fd, aligned(2*block))), list(syscall.Read(fd, aligned(block))))
		}),
		onDirect("switched off", both, func(fd int) any {
			syscall.Syscall(syscall.SYS_FCNTL, uintptr(fd), syscall.F_SETFL, 0)
			return list(syscall.Pwrite(fd, []byte("abc"), 1))
		}),
	)
}
