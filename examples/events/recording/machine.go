package recording

import (
	"fmt"
	"hash/crc32"
	"strings"
	"sync"
)

// A Machine is the state machine of a node. Its state is the last command, and a hash of those before it.
type Machine struct {
	mutex sync.Mutex
	state string
}

// Apply executes a command, if there is one, and returns the new state.
func (m *Machine) Apply(command string) string {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if command != "" {
		m.state = fmt.Sprintf("%08x/%s", crc32.ChecksumIEEE([]byte(m.state)), command)
	}
	return m.state
}

// State returns the state, which is also the snapshot.
func (m *Machine) State() string {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return m.state
}

// Restore replaces the state.
func (m *Machine) Restore(state string) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.state = state
}

func (m *Machine) endsWith(command string) bool {
	return strings.HasSuffix(m.State(), "/"+command)
}
