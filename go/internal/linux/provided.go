//go:build seaworthy_linux

package linux

import (
	"encoding/binary"
	"path"
	"strings"
	"syscall"
)

// A providedFile is a configuration file. It covers its path as a read-only mount does, so no fault of the disk reaches it.
type providedFile struct{ path, text string }

var provided []providedFile

// Provide adds a configuration file. A relative path begins at the root.
func Provide(name, text string) {
	provided = append(provided, providedFile{path.Join("/", name), text})
}

// MountProvided creates the directories of the configuration files. It ignores errors, since the files can be read without them.
func MountProvided() {
	var root file
	for _, one := range provided {
		for end := 1; end < len(one.path); end++ {
			if one.path[end] == '/' {
				root.request(diskMakeDirectory, 0o755, 0, []byte(one.path[:end]), "")
			}
		}
	}
}

// providedAt returns the configuration file that a call names by a directory at this position and a path after it, or nil.
func providedAt(c *call, position int) *systemFile {
	if len(provided) == 0 {
		return nil
	}

	base, name, errno := c.path(position, false)
	for _, one := range provided {
		if errno == 0 && path.Base(one.path) == path.Base(name) && one.path == base.absolute(name) {
			return &systemFile{text: one.text}
		}
	}
	return nil
}

// movesProvided reports whether a call would remove, rename or replace a configuration file.
func movesProvided(c *call) bool {
	switch c.number {
	case syscall.SYS_UNLINKAT:
		return providedAt(c, 0) != nil
	case syscall.SYS_RENAMEAT, syscall.SYS_RENAMEAT2:
		return providedAt(c, 0) != nil || providedAt(c, 2) != nil
	}
	return false
}

// absolute returns the whole path of a name that begins at the directory.
func (f *file) absolute(name string) string {
	var directory []byte
	if f.handle != 0 && !strings.HasPrefix(name, "/") {
		_, directory, _ = f.request(diskPath, 0, 0, nil, "")
	}
	return path.Join("/", string(directory), name)
}

// listProvided returns the directory's next configuration file as a linux_dirent64, or nil.
func (f *file) listProvided() []byte {
	const lengthAt, kindAt, nameAt, firstInode = 16, 18, 19, 1 << 40

	for f.listed < len(provided) {
		directory, name := path.Split(provided[f.listed].path)
		f.listed++
		if path.Clean(directory) != f.absolute(".") {
			continue
		}

		entry := make([]byte, (nameAt+len(name)+8)&^7)
		binary.LittleEndian.PutUint64(entry, uint64(firstInode+f.listed))
		binary.LittleEndian.PutUint16(entry[lengthAt:], uint16(len(entry)))
		entry[kindAt] = syscall.DT_REG
		copy(entry[nameAt:], name)
		return entry
	}
	return nil
}
