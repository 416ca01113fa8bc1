//go:build seaworthy

package linux

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"syscall"
)

// The command "file" does each of its words to the file /data, and prints the results. A number is for the words after it.
func init() {
	commands["file"] = func(words []string) {
		f := must(os.OpenFile("/data", os.O_CREATE|os.O_RDWR, 0o600))
		defer f.Close()

		number := 0
		for _, word := range words {
			if parsed, err := strconv.Atoi(word); err == nil {
				number = parsed
			} else {
				fmt.Println(word, useFile(f, word, number))
			}
		}
	}
}

func useFile(f *os.File, action string, number int) any {
	fd := int(f.Fd())
	switch action {
	case "write":
		return list(f.Write(make([]byte, number)))
	case "write-through":
		return list(must(os.OpenFile("/data", os.O_WRONLY|os.O_APPEND|os.O_SYNC, 0)).WriteString("s"))
	case "duplicate":
		for range number {
			must(syscall.Dup(fd))
		}

	case "scatter":
		for i := range int64(number) {
			must(f.WriteAt([]byte{1}, i<<16+0xffff))
		}
	case "discard":
		for range number {
			scratch := must(os.Create("/scratch"))
			useFile(scratch, "scatter", 400)
			check(errors.Join(scratch.Close(), os.Remove("/scratch")))
		}

	case "give-up":
		var space syscall.Statfs_t
		check(syscall.Fstatfs(fd, &space))
		panic(fmt.Sprint(space.Bavail, " blocks are free"))
	case "allocate":
		return syscall.Fallocate(fd, 0, 0, int64(number))
	case "size":
		return must(f.Stat()).Size()

	case "sync":
		return syscall.Fdatasync(fd)
	case "sync-range":
		return syscall.SyncFileRange(fd, 0, 0, 7)
	case "sync-all":
		syscall.Sync()

	case "map":
		mapOf(f, 0, number)
	case "map-writable":
		must(syscall.Mmap(fd, 0, number, syscall.PROT_WRITE, syscall.MAP_SHARED))
	}
	return nil
}
