package node_test

import (
	"os"
	"strings"

	"seaworthy/node"
)

// candidate starts an election after each timeout. A real node passes each event to its Raft library.
type candidate struct {
	host *node.Host
	id   node.ID
	term uint64
}

func (c *candidate) Leader() node.ID { return node.None }

func (c *candidate) Handle(event node.Event) {
	switch event.(type) {
	case node.Timer, node.Campaign:
		c.term++
		c.host.Persist(node.Write{Hard: &node.HardState{Term: c.term, Vote: c.id}})
		c.host.ReportRole(node.Candidate, c.term)
	case node.Propose:
		c.host.Refuse(node.NotLeader(node.None))
	}
}

// A program calls [node.Main] instead, which serves standard input and output.
func ExampleServe() {
	declaration := node.Declaration{Name: "my-raft", Version: "0.1", Conventions: []node.Convention{node.BlockingStorage}}
	start := func(start *node.Start, host *node.Host) node.Node {
		host.SetTimer(node.ElectionTimer, start.Options.ElectionTimeout[0], start.Options.ElectionTimeout[1])
		return &candidate{host, start.ID, start.Term}
	}
	events := `{"event":"hello","protocol":1}
		{"slot":0,"now":0,"event":"start","id":2,"options":{"election_timeout_ns":[150,300]}}
		{"slot":0,"now":171,"event":"timer","timer":"election"}`
	if err := node.Serve(strings.NewReader(events), os.Stdout, declaration, start); err != nil {
		panic(err)
	}
	// Output:
	// {"protocol":1,"name":"my-raft","version":"0.1","conventions":["blocking_storage"]}
	// {"actions":[{"set_timer":{"timer":"election","min_ns":150,"max_ns":300}}]}
	// {"actions":[{"persist":{"term":1,"vote":2}},{"role":{"role":"candidate","term":1}}]}
}
