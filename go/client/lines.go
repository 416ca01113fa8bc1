//go:build seaworthy_native

package client

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// protocol is the version of the client protocol. See `seaworthy manual client-protocol`.
const protocol = 1

type lock = sync.Mutex

// A request is a line of the standard input, and a message one of the standard output.
type (
	request struct {
		Task                 int
		Operation, Name      string
		Node, Member         Node
		Founders             []Node
		Timeout              int64 `json:"timeout_ms"`
		Key, Expected, Value string
		Positions            []int
	}
	message map[string]any
)

// fields has the field of Client for each operation whose task uses that name.
var fields = map[string]string{
	"setup": "Setup", "put": "Put", "get": "Get", "compare_and_swap": "CompareAndSwap", "delete": "Delete",
	"append": "Append", "read": "Read", "watch": "Watch", "state": "State", "leader": "Leader",
}

var results = [...]string{succeeded: "ok", hadNoEffect: "no_effect", isUnknown: "unknown", isUnconnected: "unconnected"}

var (
	// handle acts on a request for the registered client.
	handle func(request)

	output     io.Writer = os.Stdout
	outputLock sync.Mutex
)

// Main runs the registered client until its standard input ends. Only the main package that Seaworthy generates calls it.
func Main() {
	if handle == nil {
		fmt.Fprintln(os.Stderr, "no init function of the client calls client.Register")
		os.Exit(1)
	}

	// Whatever else the program prints goes to its log, and cannot get into a message.
	messages, err := syscall.Dup(syscall.Stdout)
	must(err)
	must(syscall.Dup3(syscall.Stderr, syscall.Stdout, 0))
	output = os.NewFile(uintptr(messages), "messages")

	receive(os.Stdin)
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func receive(input io.Reader) {
	for lines := json.NewDecoder(input); lines.More(); {
		var r request
		must(lines.Decode(&r))
		handle(r)
	}
}

func emit(m message) {
	outputLock.Lock()
	defer outputLock.Unlock()
	must(json.NewEncoder(output).Encode(m))
}

func serve[C any](c Client[C]) {
	connections := &pool[C]{client: &c, open: map[route]*connection[C]{}}
	handle = func(r request) {
		if r.Operation == "hello" {
			founders = r.Founders
			c.describe()
		} else {
			go c.run(r.task(), connections)
		}
	}
}

func (r request) task() task {
	limit := time.Duration(r.Timeout) * time.Millisecond
	t := task{r.Task, fields[r.Operation], r.Node.Index, limit, r.Key, r.Expected, r.Value, r.Positions}
	switch r.Operation {
	case "administer":
		t.operation = r.Name
	case "join", "remove":
		t.operation, t.numbers = r.Operation, []int{r.Member.Index}
	}
	return t
}

func (c *Client[C]) describe() {
	operations := map[string]bool{
		"setup": c.Setup != nil, "put": c.Put != nil, "get": c.Get != nil, "compare_and_swap": c.CompareAndSwap != nil,
		"delete": c.Delete != nil, "append": c.Append != nil, "read": c.Read != nil, "watch": c.Watch != nil,
		"state": c.State != nil, "leader": c.Leader != nil, "join": c.Join != nil, "remove": c.Remove != nil,
	}
	maps.DeleteFunc(operations, func(_ string, isSet bool) bool { return !isSet })

	emit(message{
		"protocol":    protocol,
		"operations":  append([]string{}, slices.Sorted(maps.Keys(operations))...),
		"administer":  slices.Sorted(maps.Keys(c.Administer)),
		"stale_reads": c.StaleReads,
		"consecutive": c.Consecutive,
	})
}

func (c *Client[C]) watch(to C, t task) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()

	// A library may report from a goroutine that outlasts the watch, and no event may follow the result.
	var reporting sync.Mutex
	hasEnded := false
	err := c.Watch(ctx, to, func(event Event) {
		reporting.Lock()
		defer reporting.Unlock()
		if !hasEnded {
			emit(message{"task": t.number, "event": message{"position": event.Position, "key": event.Key, "value": event.Value}})
		}
	})

	reporting.Lock()
	defer reporting.Unlock()
	hasEnded = true
	return err
}

func reportResult(t task, status int, r result) {
	m := message{"task": t.number, "result": results[status]}
	if status != succeeded {
		m["error"] = r.values[0]
		emit(m)
		return
	}

	switch t.operation {
	case "Get", "CompareAndSwap", "State":
		m["value"] = r.values[0]
	case "Append":
		m["position"] = r.position
	case "Read":
		m["values"] = append([]string{}, r.values...)
	case "Leader":
		m["leads"] = r.values[0] == "true"
	}
	if r.hasPosition && slices.Contains([]string{"Put", "Get", "CompareAndSwap", "Delete"}, t.operation) {
		m["revision"] = r.position
	}
	emit(m)
}

func reportAssertion(name, details string) {
	emit(message{"assertion": name, "details": details})
}
