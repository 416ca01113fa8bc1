package linux

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// hello creates the file f with the text "hello", and opens it.
func hello(flags int) *os.File {
	check(os.WriteFile("f", []byte("hello"), 0o666))
	return reopened(flags)
}

func reopened(flags int) *os.File { return must(os.OpenFile("f", flags, 0)) }

// onFile returns a case with the file of [hello], which stays open to its end.
func onFile(name string, flags int, run func(f *os.File, fd int) any) Case {
	return Case{name, func() any {
		f := hello(flags)
		defer f.Close()
		return run(f, int(f.Fd()))
	}}
}

// onTree returns a case with the file f, the directories d and d/e, and the symbolic links to-f, to-d and to-none.
func onTree(name string, run func() any) Case {
	return Case{name, func() any {
		check(errors.Join(hello(0).Close(), os.MkdirAll("d/e", 0o777)))
		check(errors.Join(os.Symlink("f", "to-f"), os.Symlink("d", "to-d"), os.Symlink("none", "to-none")))
		return run()
	}}
}

func textOf(path string) string {
	data, err := os.ReadFile(path)
	return list(string(data), err)
}

func infoOf(path string) fs.FileInfo           { return must(os.Lstat(path)) }
func statusOf(path string) *syscall.Stat_t     { return infoOf(path).Sys().(*syscall.Stat_t) }
func failureOf[T any](_ T, err error) error    { return err }
func openFailure(path string, flags int) error { return failureOf(os.OpenFile(path, flags, 0o600)) }

var longAgo = time.Unix(1e9, 5)

// touches reports whether an action changes the time of a path.
func touches(path string, action func()) bool {
	check(os.Chtimes(path, longAgo, longAgo))
	action()
	return time.Since(infoOf(path).ModTime()).Abs() < time.Hour
}

func init() {
	const both, appends = os.O_RDWR, os.O_RDWR | os.O_APPEND

	group("contents",
		onFile("write to a read-only file", 0, func(f *os.File, _ int) any { return list(f.WriteString("x")) }),
		onFile("read a write-only file", os.O_WRONLY, func(f *os.File, _ int) any { return list(io.ReadAll(f)) }),
		onFile("read over the end", 0, func(f *os.File, _ int) any { return list(f.ReadAt(make([]byte, 9), 2)) }),
		onFile("negative offset", 0, func(_ *os.File, fd int) any { return list(syscall.Pread(fd, []byte{0}, -1)) }),
		onFile("hole", both, func(f *os.File, _ int) any { return list(must(f.WriteAt([]byte("x"), 8)), textOf("f")) }),
		onFile("reserve with the last byte", both, func(f *os.File, _ int) any {
			return list(must(f.WriteAt([]byte("x"), 1<<30)), infoOf("f").Size(), statusOf("f").Blocks < 1000)
		}),
		onFile("truncate on open", both|os.O_TRUNC, func(*os.File, int) any { return textOf("f") }),
		onFile("shrink and grow", both, func(f *os.File, _ int) any { return list(f.Truncate(2), f.Truncate(4), textOf("f")) }),
		onFile("truncate a read-only file", 0, func(f *os.File, _ int) any { return f.Truncate(1) }),
		onTree("truncate a path", func() any { return list(os.Truncate("f", 2), os.Truncate("d", 0), textOf("f")) }),

		onFile("empty append", appends, func(f *os.File, _ int) any { return list(must(f.Write(nil)), must(f.Seek(0, 1))) }),
		onFile("pwrite appends too", appends, func(f *os.File, fd int) any {
			return list(must(syscall.Pwrite(fd, []byte("x"), 0)), must(f.Seek(0, 1)), textOf("f"))
		}),
		onFile("append from now on", both, func(f *os.File, fd int) any {
			syscall.Syscall(syscall.SYS_FCNTL, uintptr(fd), syscall.F_SETFL, syscall.O_APPEND)
			return list(must(f.WriteString("x")), textOf("f"))
		}),
		onFile("seek before the start", 0, func(f *os.File, _ int) any { return list(f.Seek(-6, io.SeekEnd)) }),
		onFile("seek data and holes", 0, func(f *os.File, _ int) any {
			return list(must(f.Seek(1, 3)), must(f.Seek(1, 4)), failureOf(f.Seek(5, 3)))
		}),
		onFile("duplicates share a position", 0, func(f *os.File, fd int) any {
			other := must(syscall.Dup(fd))
			return list(must(syscall.Seek(other, 3, 0)), syscall.Close(other), must(io.ReadAll(f)))
		}),
		onFile("copy", 0, func(f *os.File, _ int) any { return list(must(io.Copy(must(os.Create("g")), f)), textOf("g")) }),
		onFile("removed while open", 0, func(f *os.File, _ int) any {
			return list(os.Remove("f"), must(io.ReadAll(f)), must(f.Stat()).Sys().(*syscall.Stat_t).Nlink)
		}),
	)

	group("paths",
		onTree("empty", func() any { return list(textOf(""), failureOf(os.Stat("")), os.Mkdir("", 0), os.Chdir("")) }),
		onTree("up from a missing directory", func() any { return textOf("no/../f") }),
		onTree("dots and slashes", func() any { return textOf("./d//e/../.././f") }),
		onTree("through a file", func() any { return list(textOf("f/x"), textOf("f/."), textOf("f/"), textOf("to-f/")) }),
		onTree("slash at the end", func() any {
			return list(os.Mkdir("n/", 0o700), os.Mkdir("f/", 0), os.Remove("f/"), os.Rename("f", "g/"), os.Link("f", "g/"))
		}),
		onTree("long name", func() any { return list(textOf(strings.Repeat("x", 255)), textOf(strings.Repeat("x", 256))) }),
		onTree("long path", func() any { return syscall.Access(strings.Repeat("./", 2048)+"f", 0) }),
		onTree("exclusive", func() any { return openFailure("f", os.O_CREATE|os.O_EXCL) }),
		onTree("only a directory", func() any { return openFailure("f", syscall.O_DIRECTORY) }),
		onTree("use a directory as a file", func() any { return list(openFailure("d", both), textOf("d")) }),
		onTree("remove the wrong kind", func() any { return list(syscall.Unlink("d"), syscall.Rmdir("f"), os.Remove("d/.")) }),
		onTree("remove a full directory", func() any { return list(os.Remove("d"), os.RemoveAll("d"), textOf("d")) }),

		onTree("rename over the wrong kind", func() any { return list(syscall.Rename("f", "d/e"), syscall.Rename("d", "f")) }),
		onTree("rename into itself", func() any { return syscall.Rename("d", "d/e/x") }),
		onTree("rename over the parent", func() any { return list(syscall.Rename("d/e", "d"), syscall.Rename("d/.", "x")) }),
		onTree("rename between links", func() any { return list(os.Link("f", "g"), os.Rename("f", "g"), textOf("f")) }),
		onTree("link a directory", func() any { return os.Link("d", "x") }),
		onTree("confined to a root", func() any {
			root := must(os.OpenRoot("."))
			return list(failureOf(root.Create("to-d/x")), textOf("d/x"), failureOf(root.Open("../x")))
		}),

		onTree("working directory", func() any { return list(os.Chdir("to-d"), filepath.Base(must(os.Getwd())), textOf("../f")) }),
		onTree("work in an open directory", func() any { return list(must(os.Open("d")).Chdir(), infoOf("e").IsDir()) }),
		onTree("work in a file", func() any { return list(os.Chdir("f"), reopened(0).Chdir()) }),
		onTree("working directory is renamed", func() any {
			return list(os.Chdir("d"), os.Rename("../d", "../x"), filepath.Base(must(os.Getwd())))
		}),
		onTree("working directory is removed", func() any {
			return list(os.Chdir("d/e"), os.Remove("../e"), failureOf(os.Getwd()), openFailure("x", os.O_CREATE))
		}),
	)

	group("symbolic links",
		onTree("read through", func() any { return list(textOf("to-f"), textOf("to-none")) }),
		onTree("status", func() any { return list(infoOf("to-d").Mode(), infoOf("to-none").Size(), infoOf("to-d/").IsDir()) }),
		onTree("target", func() any { return list(os.Readlink("to-none")) }),
		onTree("no target", func() any { return list(failureOf(os.Readlink("no")), failureOf(os.Readlink("f"))) }),
		onTree("refused", func() any { return list(os.Symlink("x", "f"), os.Symlink("", "x")) }),
		onTree("loop", func() any { return list(os.Symlink("to-none", "none"), textOf("none")) }),
		onTree("absolute", func() any { return list(os.Symlink(must(filepath.Abs("f")), "d/x"), textOf("d/x")) }),
		onTree("up from the target", func() any { return list(os.Symlink("d/e", "x"), infoOf("x/../e").IsDir()) }),
		onTree("create through", func() any {
			return list(openFailure("to-none", os.O_CREATE|os.O_EXCL), openFailure("to-none", os.O_CREATE), textOf("none"))
		}),
		onTree("do not follow", func() any { return openFailure("to-f", syscall.O_NOFOLLOW) }),
		onTree("remove", func() any { return list(os.RemoveAll("to-d"), infoOf("d/e").IsDir()) }),
		onTree("evaluate", func() any { return list(filepath.EvalSymlinks("to-d/e")) }),
	)

	group("attributes",
		onTree("default modes", func() any { return list(infoOf("f").Mode(), infoOf("d").Mode()) }),
		onTree("chmod", func() any { return list(os.Chmod("to-f", 0o640), infoOf("f").Mode(), os.Chmod("no", 0)) }),
		onFile("fchmod", 0, func(f *os.File, _ int) any { return list(f.Chmod(0o400), infoOf("f").Mode()) }),
		onTree("umask", func() any {
			defer syscall.Umask(syscall.Umask(0o077))
			return list(os.Mkdir("x", 0o777), infoOf("x").Mode())
		}),
		onTree("chown", func() any { return list(os.Chown("f", os.Getuid(), os.Getgid()), os.Chown("to-none", -1, -1)) }),
		onTree("access", func() any { return list(syscall.Access("f", 6), syscall.Access("f", 1), syscall.Access("d", 7)) }),
		onTree("link count", func() any { return list(os.Link("f", "d/g"), statusOf("f").Nlink) }),
		onTree("same file", func() any {
			return list(os.Link("f", "g"), os.SameFile(infoOf("f"), infoOf("g")), os.SameFile(infoOf("f"), infoOf("d")))
		}),

		onTree("set times", func() any { return list(os.Chtimes("f", longAgo, time.Unix(7, 8)), statusOf("f").Mtim) }),
		onTree("omit a time", func() any { return touches("f", func() { os.Chtimes("f", time.Now(), time.Time{}) }) }),
		onTree("a write sets the time", func() any { return touches("f", func() { reopened(both).WriteString("x") }) }),
		onTree("chmod keeps the time", func() any { return touches("f", func() { os.Chmod("f", 0o600) }) }),
		onTree("an entry sets the time", func() any { return touches("d", func() { os.Rename("f", "d/f") }) }),
	)

	group("directories",
		onTree("types", func() any { return list(os.ReadDir(".")) }),
		onTree("list a file", func() any { return list(reopened(0).Readdirnames(0)) }),
		onTree("list in parts, and again", func() any {
			d := must(os.Open("."))
			return list(len(must(d.ReadDir(2))), len(must(d.ReadDir(9))), must(d.Seek(0, 0)), len(must(d.ReadDir(0))))
		}),
		onTree("unsorted, but stable", func() any {
			for i := range 30 {
				check(os.Mkdir(fmt.Sprint("d/", i), 0o700))
			}
			names := func() []string { return must(must(os.Open("d")).Readdirnames(0)) }
			return list(slices.IsSorted(names()), slices.Equal(names(), names()))
		}),
		onTree("sync", func() any { return must(os.Open("d")).Sync() }),
	)
}
