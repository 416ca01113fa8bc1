package client

import "fmt"

// Only the native engine sets these.
var (
	settings, outputs map[string]string
	outputsLock       lock
)

// Setting returns the value of a setting at the beginning of the run, as a text such as "false" or "64". It panics unless
// Client.Settings has that name, and on the Go engine. Init functions cannot call it.
func Setting(name string) string {
	value, ok := settings[name]
	if !ok {
		panic(fmt.Sprintf("client.Setting needs the native engine, and %q in Client.Settings", name))
	}
	return value
}

// Output returns what a command of the table's operator has printed, or an error if none has so far.
func Output(name string) (string, error) {
	outputsLock.Lock()
	defer outputsLock.Unlock()
	text, ok := outputs[name]
	if !ok {
		return "", fmt.Errorf("there is no output `%s` so far", name)
	}
	return text, nil
}

// described has the nodes that tasks have named, with the host names and the roles from the table.
var (
	described     = map[int]Node{}
	describedLock lock
)

func noteNodes(nodes ...Node) {
	describedLock.Lock()
	defer describedLock.Unlock()
	for _, node := range nodes {
		if node.Host != "" {
			described[node.Index] = node
		}
	}
}

func describedNode(index int) (Node, bool) {
	describedLock.Lock()
	defer describedLock.Unlock()
	node, ok := described[index]
	return node, ok
}
