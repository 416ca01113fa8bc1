// Package api is the client library of httpstore.
package api

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// Command is a request of a client, and an entry of the Raft log. Reads go through the log too.
type Command struct {
	Operation string // get, put, delete, swap or history
	Key       string `json:",omitempty"`
	Value     string `json:",omitempty"`
	Expected  string `json:",omitempty"` // for swap; empty if the key must be absent
	Revision  uint64 `json:",omitempty"` // for history
}

// Result is the answer to a command.
type Result struct {
	Value    string // of the key before the command; for history, the value that the revision wrote
	Revision uint64 // the number of changes after the command
	Index    uint64 // of the command in the Raft log
}

// Change is a write. A deletion has no value.
type Change struct {
	Revision   uint64
	Key, Value string
}

// Node is the URL of a node.
type Node string

// Execute commits a command. A follower redirects it to the leader.
func (n Node) Execute(ctx context.Context, command Command) (result Result, err error) {
	err = n.post(ctx, "/commands", command, &result)
	return result, err
}

// Changes waits until this node has changes after a revision, and returns them.
func (n Node) Changes(ctx context.Context, after uint64) (changes []Change, err error) {
	err = n.post(ctx, "/changes", after, &changes)
	return changes, err
}

// Hash returns a hash of this node's state.
func (n Node) Hash(ctx context.Context) (hash string, err error) {
	err = n.post(ctx, "/hash", nil, &hash)
	return hash, err
}

// Leads returns whether this node believes that it is the leader.
func (n Node) Leads(ctx context.Context) (leads bool, err error) {
	err = n.post(ctx, "/leads", nil, &leads)
	return leads, err
}

// Snapshot makes this node take a snapshot.
func (n Node) Snapshot(ctx context.Context) error {
	return n.post(ctx, "/snapshot", nil, new(any))
}

func (n Node) post(ctx context.Context, path string, question, answer any) error {
	body, err := json.Marshal(question)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, string(n)+path, bytes.NewReader(body))
	if err != nil {
		return err
	}

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if body, err = io.ReadAll(response.Body); err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", response.Status, bytes.TrimSpace(body))
	}
	return json.Unmarshal(body, answer)
}
