//go:build seaworthy_native

package client

import (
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

// protocol is the version of the client protocol. See `seaworthy manual clients`.
const protocol = 1

type lock = sync.Mutex

// A request is a line of the standard input, and a message one of the standard output.
type (
	request struct {
		Task                 int
		Operation, Name, ID  string
		Node, Member         Node
		Founders             []Node
		Users                []string
		Timeout              int64 `json:"timeout_ms"`
		Key, Expected, Value string
		Prefix, Lease, User  string
		Positions            []int
		Position, Revision   int
		Pause                int64 `json:"pause_ms"`
		Lifetime             int64 `json:"lifetime_ms"`
		Allowed              bool
		Reads                []string
		Conditions, Writes   map[string]string
		Settings, Outputs    map[string]string
	}
	message map[string]any
)

// fields has the field of Client for each operation whose task uses that name.
var fields = map[string]string{
	"setup": "Setup", "put": "Put", "get": "Get", "compare_and_swap": "CompareAndSwap", "delete": "Delete",
	"append": "Append", "read": "Read", "watch": "Watch", "state": "State", "leader": "Leader",
	"range": "Range", "range_at": "RangeAt", "transact": "Transact", "lease": "Lease", "renew": "Renew", "revoke": "Revoke",
	"permit": "Permit", "access": "Access", "publish": "Publish", "watch_from": "WatchFrom", "join": "Join", "remove": "Remove",
	"enqueue": "Enqueue", "dequeue": "Dequeue", "acknowledge": "Acknowledge",
}

// flags has the field of the result for each operation that answers a question.
var flags = map[string]string{"Leader": "leads", "Renew": "alive", "Access": "allowed"}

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
		if r.Outputs != nil {
			outputsLock.Lock()
			outputs = r.Outputs
			outputsLock.Unlock()
		}
		noteNodes(r.Node, r.Member)
		if r.Operation == "hello" {
			founders = r.Founders
			users = r.Users
			settings = r.Settings
			c.describe()
		} else {
			go c.runWithinLimit(r.task(), connections)
		}
	}
}

func (r request) task() task {
	t := task{number: r.Task, operation: fields[r.Operation], node: r.Node.Index, limit: milliseconds(r.Timeout)}
	t.key, t.expected, t.value = r.Key, r.Expected, r.Value
	t.numbers = r.Positions
	t.writeID = r.ID

	switch r.Operation {
	case "administer":
		t.operation = r.Name
	case "join", "remove":
		t.operation, t.numbers = r.Operation, []int{r.Member.Index}
	case "watch_from":
		t.numbers = []int{r.Position, int(milliseconds(r.Pause))}
	case "range", "range_at":
		t.key, t.numbers = r.Prefix, []int{r.Revision}
	case "transact":
		t.transaction = Transaction{Reads: r.Reads, Conditions: sorted(r.Conditions), Writes: sorted(r.Writes)}

	case "lease":
		t.numbers = []int{int(milliseconds(r.Lifetime))}
	case "renew", "revoke":
		t.value = r.Lease
	case "permit", "access":
		t.key, t.numbers = r.User, []int{0}
		if r.Allowed {
			t.numbers[0] = 1
		}
	}
	return t
}

func milliseconds(count int64) time.Duration { return time.Duration(count) * time.Millisecond }

func sorted(values map[string]string) (pairs []Pair) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		pairs = append(pairs, Pair{Key: key, Value: values[key]})
	}
	return pairs
}

func (c *Client[C]) describe() {
	offered := c.operations()
	operations := []string{}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if slices.Contains(offered, fields[name]) {
			operations = append(operations, name)
		}
	}

	description := message{
		"protocol":     protocol,
		"operations":   operations,
		"administer":   slices.Sorted(maps.Keys(c.Administer)),
		"stale_reads":  c.StaleReads,
		"consecutive":  c.Consecutive,
		"redelivers":   c.Redelivers,
		"deduplicates": c.Deduplicates,
		"value_max":    max(c.ValueMax, 0),
	}
	if c.Ordered {
		description["ordered"] = true
	}
	if c.Cumulative {
		description["cumulative"] = true
	}
	if c.Detaches {
		description["detaches"] = true
	}
	if len(c.Settings) > 0 {
		description["settings"] = c.Settings
	}
	emit(description)
}

func reportEvent(task int, event Event) {
	emitFor(task, message{"task": task, "event": message{"position": event.Position, "key": event.Key, "value": event.Value}})
}

func reportProgress(task int, position uint64) {
	emitFor(task, message{"task": task, "progress": position})
}

func reportResult(t task, status int, r result) {
	m := message{"task": t.number, "result": results[status]}
	if status != succeeded {
		m["error"] = r.values[0]
		emitFor(t.number, m)
		return
	}

	switch t.operation {
	case "Get", "CompareAndSwap", "State", "Dequeue":
		m["value"] = r.values[0]
	case "Append":
		m["position"] = r.position
	case "Read":
		m["values"] = append([]string{}, r.values...)
	case "Range", "RangeAt", "Transact":
		found := map[string]string{}
		maps.Copy(found, r.found)
		m["found"] = found
	case "Lease":
		m["lease"] = r.values[0]
	case "Leader", "Renew", "Access":
		m[flags[t.operation]] = r.values[0] == "true"
	}
	if r.hasPosition && slices.Contains([]string{"Put", "Get", "CompareAndSwap", "Delete", "Range", "Transact"}, t.operation) {
		m["revision"] = r.position
	}
	emitFor(t.number, m)
}

func reportAssertion(name, details string) {
	emit(message{"assertion": name, "details": details})
}
