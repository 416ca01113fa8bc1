package linux

import (
	"bytes"
	"crypto/rand"
	"io"
	"os"
	"runtime"
	"syscall"
	"time"
	"unsafe"
)

func pipe() (reader, writer *os.File) {
	reader, writer, err := os.Pipe()
	check(err)
	return reader, writer
}

// readAtDepth reads into a buffer on the stack. At some depths, the stack moves during the call.
func readAtDepth(fd, depth int) [4]byte {
	var buffer [4]byte
	if depth > 0 {
		return readAtDepth(fd, depth-1)
	}
	syscall.Syscall6(syscall.SYS_PREAD64, uintptr(fd), uintptr(unsafe.Pointer(&buffer)), 4, 0, 0, 0)
	return buffer
}

func init() {
	group("process",
		Case{"system", func() any { return runtime.GOOS }},
		Case{"text of an error", func() any { return list(syscall.ENOENT, syscall.EBADF, int(syscall.ENOSPC)) }},
		Case{"identity", func() any { return list(os.Getpid() > 0, must(os.Hostname()) != "", must(os.Executable())[0]) }},
		Case{"signal 0", func() any { return must(os.FindProcess(os.Getpid())).Signal(syscall.Signal(0)) }},
		Case{"limit of descriptors", func() any {
			var limit syscall.Rlimit
			return list(syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit), limit.Cur >= 1024)
		}},
		Case{"random bytes", func() any {
			first, second := make([]byte, 16), make([]byte, 16)
			return list(must(rand.Read(first)), must(must(os.Open("/dev/urandom")).Read(second)), bytes.Equal(first, second))
		}},
		Case{"null", func() any {
			return list(os.WriteFile(os.DevNull, []byte("x"), 0), must(os.ReadFile(os.DevNull)), must(os.Stat(os.DevNull)).Mode())
		}},
		Case{"zeros", func() any { return list(io.ReadAll(io.LimitReader(must(os.Open("/dev/zero")), 3))) }},
		Case{"standard output", func() any { return list(must(os.Stdout.Stat()).Mode().Type(), os.Stdout.Sync()) }},
		Case{"no descriptor", func() any { return list(syscall.Close(3999), list(syscall.Read(-1, make([]byte, 1)))) }},
		Case{"shared position", func() any {
			file := must(os.Create("f"))
			other := os.NewFile(uintptr(must(syscall.Dup(int(file.Fd())))), "other")
			return list(must(file.WriteString("a")), file.Close(), must(other.WriteString("b")), string(must(os.ReadFile("f"))))
		}},
		Case{"buffer on a stack that moves", func() any {
			check(os.WriteFile("f", []byte("data"), 0o600))
			fd, results, counts := must(syscall.Open("f", 0, 0)), make(chan [4]byte), map[[4]byte]int{}
			for depth := range 400 {
				go func() { results <- readAtDepth(fd, depth) }()
				counts[<-results]++
			}
			return counts
		}},
	)

	group("pipe",
		Case{"more than it holds", func() any {
			reader, writer := pipe()
			go func() {
				must(writer.Write(make([]byte, 300_000)))
				writer.Close()
			}()
			return list(io.Copy(io.Discard, reader))
		}},
		Case{"deadline", func() any {
			reader, writer := pipe()
			defer writer.Close()
			check(reader.SetReadDeadline(time.Now().Add(time.Millisecond)))
			return list(reader.Read(make([]byte, 1)))
		}},
		Case{"without a reader", func() any {
			reader, writer := pipe()
			return list(reader.Close(), list(writer.WriteString("x")))
		}},
		Case{"wrong end", func() any {
			reader, writer := pipe()
			return list(list(reader.WriteString("x")), list(writer.Read(make([]byte, 1))), list(reader.Seek(1, 0)))
		}},
		Case{"long blocking write", func() any {
			fds := make([]int, 2)
			check(syscall.Pipe(fds))
			go io.CopyN(io.Discard, os.NewFile(uintptr(fds[0]), "reader"), 100_000)
			return list(syscall.Write(fds[1], make([]byte, 100_000)))
		}},
		Case{"blocking", func() any {
			fds := make([]int, 2)
			check(syscall.Pipe(fds))
			time.AfterFunc(time.Millisecond, func() { syscall.Write(fds[1], []byte("late")) })
			return list(syscall.Read(fds[0], make([]byte, 9)))
		}},
	)
}
