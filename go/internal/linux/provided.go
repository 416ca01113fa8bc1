//go:build seaworthy_linux

package linux

import (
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

// MountProvided gives each configuration file its directories and an empty file on the disk, so that listings have it.
// It ignores errors, since the file can be read without those.
func MountProvided() {
	var root file
	for _, one := range provided {
		for end := 1; end < len(one.path); end++ {
			if one.path[end] == '/' {
				root.request(diskMakeDirectory, 0o755, 0, []byte(one.path[:end]), "")
			}
		}
		if opened, errno := root.openAt(one.path, syscall.O_CREAT, 0o444); errno == 0 {
			opened.request(diskClose, 0, 0, nil, "")
		}
	}
}

// providedAt returns the configuration file that a call names, or nil.
func providedAt(c *call, name string) *systemFile {
	for _, one := range provided {
		if path.Base(one.path) == path.Base(name) && one.path == absolute(c, name) {
			return &systemFile{text: one.text}
		}
	}
	return nil
}

// absolute returns the whole path of a name that begins at the directory in the first argument.
func absolute(c *call, name string) string {
	base, _, errno := c.path(0, false)
	if errno != 0 {
		return ""
	}

	var directory []byte
	if base.handle != 0 && !strings.HasPrefix(name, "/") {
		_, directory, _ = base.request(diskPath, 0, 0, nil, "")
	}
	return path.Join("/", string(directory), name)
}
