//go:build seaworthy_linux

package linux

import (
	"slices"
	"strconv"
	"syscall"
	"unsafe"
)

const (
	// mappedMax is the most memory of all mappings together: half of a node's.
	mappedMax = 128 << 20
	// reservedMin is the least memory of a mapping that does not get its whole length. Bolt grows its file by 16 MiB at once.
	reservedMin = 20 << 20
	// aliasOffset is added to the address of such a mapping, because a pointer to its end must mean nothing to the garbage
	// collector. WebAssembly uses only the low 32 bits.
	aliasOffset = 1 << 32
	// unmappedByte overwrites a file's mapping at its end, so that a later read does not find the data.
	unmappedByte = 0xdb
)

// A mapping is ordinary memory, since WebAssembly has no other. That of a file is a copy, which each change of the file updates.
type mapping struct {
	address, length int
	// memory can be shorter than length, but has all that the file has in that range.
	memory []byte
	// used is the position from which the memory of a file's mapping has only zeros.
	used     int
	isShared bool
	// file is nil for an anonymous mapping.
	file   *file
	offset int
}

// A mappedFile has the mappings that follow one inode. A nil one has none.
type mappedFile struct {
	mappings []*mapping
	// turn is held during a change, so that the mappings change in the same order as the file.
	turn chan struct{}
}

var (
	mappings    []*mapping
	mappedFiles map[int64]*mappedFile
	// retired has the ended mappings with an alias. Only other mappings get their memory, since pointers to it may remain.
	retired []*mapping
)

// mappingCall serves the calls for mappings.
func mappingCall(c *call) (int, syscall.Errno) {
	switch c.number {
	case syscall.SYS_MMAP:
		return mapMemory(c)
	case syscall.SYS_MLOCK, syscall.SYS_MUNLOCK, syscall.SYS_MLOCKALL, syscall.SYS_MUNLOCKALL:
		return 0, 0
	case syscall.SYS_MUNMAP, syscall.SYS_MADVISE, syscall.SYS_MSYNC, syscall.SYS_MPROTECT:
	default:
		return 0, unknown
	}

	address, length := c.int(0), wholePages(c.int(1))
	if address%pageSize != 0 || length < 0 {
		return 0, syscall.EINVAL
	}
	// The range of a mapping with an alias can include others.
	var found *mapping
	for _, m := range mappings {
		if m.address <= address && address < m.address+len(m.memory) {
			found = m
		}
	}
	if found == nil {
		return 0, 0
	}
	return 0, found.serve(c, address-found.address, length)
}

// serve serves a call for a range of the mapping.
func (m *mapping) serve(c *call, start, length int) syscall.Errno {
	switch {
	case c.number == syscall.SYS_MUNMAP && start == 0 && length >= m.length:
		m.unmap()
	case c.number == syscall.SYS_MUNMAP:
		unsupported("the removal of a part of a mapping")
	case c.number == syscall.SYS_MPROTECT && m.file != nil && c.int(2)&syscall.PROT_WRITE != 0:
		unsupported("a mapping of a file that becomes writable")
	case c.number == syscall.SYS_MADVISE && c.int(2) == syscall.MADV_DONTNEED && m.file == nil && !m.isShared:
		clear(m.memory[start:min(start+length, m.length)])
	case c.number == syscall.SYS_MSYNC && c.int(2)&syscall.MS_SYNC != 0 && m.file != nil && m.isShared && m.file.canWrite():
		return m.sync(start, min(start+length, m.length))
	}
	return 0
}

// sync stores the pages of the file that a range of the mapping shows.
func (m *mapping) sync(start, end int) syscall.Errno {
	if start == end {
		return 0
	}
	return m.file.sync(diskSyncData, m.offset+start, m.offset+end)
}

func mapMemory(c *call) (int, syscall.Errno) {
	isWritable, flags := c.int(2)&syscall.PROT_WRITE != 0, c.int(3)
	m := &mapping{length: wholePages(c.int(1)), offset: c.int(5), isShared: flags&syscall.MAP_SHARED != 0}
	switch {
	case m.length <= 0 || m.offset < 0 || m.offset%pageSize != 0 || flags&syscall.MAP_TYPE == 0:
		return 0, syscall.EINVAL
	case flags&syscall.MAP_FIXED != 0:
		unsupported("a mapping at a fixed address")
	case flags&syscall.MAP_ANON != 0:
		m.reserve(m.length)
		return m.address, 0
	}

	d := described(c.fd(4))
	if d == nil {
		return 0, syscall.EBADF
	}
	m.file, _ = d.resource.(*file)
	switch {
	case m.file == nil || m.file.isDirectory:
		return 0, syscall.ENODEV
	case !m.file.canRead() || isWritable && m.isShared && !m.file.canWrite():
		return 0, syscall.EACCES
	case isWritable && m.isShared:
		unsupported("a shared writable mapping of a file")
	}

	d.references++
	if isWritable {
		m.reserve(m.length)
		m.load()
	} else {
		m.follow()
	}
	return m.address, 0
}

// follow gives a read-only mapping its memory and contents, and lets it follow its file.
func (m *mapping) follow() {
	size := m.length
	if size > reservedMin {
		status, _ := m.file.status()
		needed := int(status.Size) - m.offset
		// A program that maps little more than its file is about to use the rest.
		if size > 4*needed {
			size = max(reservedMin, wholePages(needed+needed/4))
		}
	}
	m.reserve(size)

	if mappedFiles == nil {
		mappedFiles = map[int64]*mappedFile{}
	}
	if mappedFiles[m.file.inode] == nil {
		mappedFiles[m.file.inode] = &mappedFile{turn: make(chan struct{}, 1)}
	}

	mapped := holdMappings(m.file.inode)
	defer mapped.release()
	mapped.mappings = append(mapped.mappings, m)
	m.load()
}

// reserve gives the mapping zeroed memory and an address. Go aligns an object of whole pages to a page.
func (m *mapping) reserve(size int) {
	fits := func(old *mapping) bool { return size <= len(old.memory) && len(old.memory) < m.length }
	if index := slices.IndexFunc(retired, fits); index >= 0 {
		m.memory = retired[index].memory
		clear(m.memory[:retired[index].used])
		retired = slices.Delete(retired, index, index+1)
	} else {
		room := mappedMax
		for _, other := range slices.Concat(mappings, retired) {
			room -= len(other.memory)
		}
		if size > room {
			unsupported("more than " + strconv.Itoa(mappedMax>>20) + " MiB of mapped memory")
		}
		m.memory = make([]byte, size)
	}

	m.address = int(uintptr(unsafe.Pointer(&m.memory[0])))
	if len(m.memory) < m.length {
		m.address += aliasOffset
	}
	mappings = append(mappings, m)
}

func (m *mapping) unmap() {
	isThis := func(other *mapping) bool { return other == m }
	mappings = slices.DeleteFunc(mappings, isThis)
	if m.file == nil {
		return
	}
	if mapped := holdMappings(m.file.inode); mapped != nil {
		mapped.mappings = slices.DeleteFunc(mapped.mappings, isThis)
		mapped.release()
	}

	data := m.memory[:m.used]
	for filled := copy(data, []byte{unmappedByte}); filled < len(data); filled *= 2 {
		copy(data[filled:], data[:filled])
	}
	if len(m.memory) < m.length {
		retired = append(retired, m)
	}

	if m.file.description.references--; m.file.description.references == 0 {
		m.file.close()
	}
}

// checkSize ends the run if the program may read more of a file of this size than the mapping has memory for.
func (m *mapping) checkSize(size int) {
	if min(size-m.offset, m.length) > len(m.memory) {
		unsupported("a file that grows beyond " + strconv.Itoa(len(m.memory)>>20) + " MiB while it is mapped")
	}
}

// load copies the file. The disk leaves out the zeros at its end, so their memory stays untouched.
func (m *mapping) load() {
	const portion = 1 << 20

	loaded := 0
	for hasMore := true; hasMore; {
		size, data, _ := m.file.request(diskLoad, m.offset+loaded, min(portion, len(m.memory)-loaded), nil, "")
		m.checkSize(size)
		loaded += copy(m.memory[loaded:], data)
		hasMore = len(data) == portion
	}

	clear(m.memory[loaded:max(loaded, m.used)])
	m.used = loaded
}

// holdMappings waits until no other goroutine changes the mappings of an inode, and returns them.
func holdMappings(inode int64) *mappedFile {
	mapped := mappedFiles[inode]
	if mapped != nil {
		mapped.turn <- struct{}{}
	}
	return mapped
}

func reloadMappings(inode int64) {
	mapped := holdMappings(inode)
	mapped.load()
	mapped.release()
}

func (f *mappedFile) release() {
	if f != nil {
		<-f.turn
	}
}

func (f *mappedFile) load() {
	if f != nil {
		for _, m := range f.mappings {
			m.load()
		}
	}
}

func (f *mappedFile) write(offset int, data []byte) {
	if f == nil || len(data) == 0 {
		return
	}

	for _, m := range f.mappings {
		m.checkSize(offset + len(data))
		start := offset - m.offset
		if first, end := max(start, 0), min(start+len(data), len(m.memory)); first < end {
			copy(m.memory[first:end], data[first-start:])
			m.used = max(m.used, end)
		}
	}
}
