package linux

import (
	"fmt"
	"io/fs"
	"math/rand"
	"os"
	"path/filepath"
	"strings"
)

func init() {
	group("random files", Case{"calls", func() any { return strings.Join(randomCalls(".", 1, 3000), "\n") }})
}

// allFiles returns the paths and the contents of all that is below a directory.
func allFiles(root string) (text string, err error) {
	err = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		data, _ := os.ReadFile(path)
		text += fmt.Sprint(strings.TrimPrefix(path, root), err == nil && entry.IsDir(), data)
		return err
	})
	return text, err
}

// randomCalls makes random calls in an empty directory, and returns a line for each.
func randomCalls(root string, seed int64, count int) (lines []string) {
	random := rand.New(rand.NewSource(seed))
	names := []string{"a", "b", "a/a", "a/b", "b/a", "ü x", "a/a/b"}
	modes := []int{os.O_RDONLY, os.O_WRONLY, os.O_RDWR, os.O_RDWR | os.O_APPEND, os.O_RDWR | os.O_SYNC}
	extras := []int{0, os.O_CREATE, os.O_CREATE, os.O_CREATE | os.O_EXCL, os.O_CREATE | os.O_TRUNC}
	file, _ := os.Create("removed")
	os.Remove(file.Name())

	for range count {
		name, other := names[random.Intn(len(names))], names[random.Intn(len(names))]
		path, small, buffer := filepath.Join(root, name), int64(random.Intn(12)), make([]byte, 1+random.Intn(6))
		call, value, err := random.Intn(18), any(nil), error(nil)
		switch call {
		case 0, 1:
			mode, extra := modes[random.Intn(len(modes))], extras[random.Intn(len(extras))]
			var opened *os.File
			if opened, err = os.OpenFile(path, mode|extra, 0o600); err == nil {
				if info, _ := opened.Stat(); !info.IsDir() {
					file, opened = opened, file
				}
				err = opened.Close()
			}

		case 2:
			value, err = file.WriteString(other)
		case 3:
			value, err = file.WriteAt([]byte(other), small)
		case 4:
			_, err = file.Read(buffer)
			value = buffer
		case 5:
			_, err = file.ReadAt(buffer, small)
			value = buffer
		case 6:
			value, err = file.Seek(small-4, random.Intn(3))
		case 7:
			err = file.Truncate(small)
		case 8:
			err = file.Sync()

		case 9:
			err = os.Mkdir(path, 0o700)
		case 10:
			err = os.MkdirAll(path, 0o700)
		case 11:
			err = os.Remove(path)
		case 12:
			value = os.RemoveAll(path) == nil
		case 13:
			err = os.Rename(path, filepath.Join(root, other))
		case 14:
			err = os.Link(path, filepath.Join(root, other))

		case 15:
			var info os.FileInfo
			if info, err = os.Stat(path); err == nil && !info.IsDir() {
				value = info.Size()
			}
		case 16:
			value, err = allFiles(root)
		case 17:
			err = os.Symlink(other, path)
		}
		lines = append(lines, fmt.Sprintf("call %d on %s and %s: %s", call, name, other, list(value, err)))
	}

	// More entries than one call lists.
	for i := range 300 {
		os.WriteFile(filepath.Join(root, fmt.Sprint("a file with a long name, number ", i)), nil, 0o600)
	}
	entries, err := os.ReadDir(root)
	return append(lines, fmt.Sprint("call at last: ", len(entries), err))
}
