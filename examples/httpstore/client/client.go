//go:build seaworthy

// Package storeclient tells Seaworthy how to use httpstore as a key-value store.
package storeclient

import (
	"context"

	"example.com/seaworthy/httpstore/api"
	"seaworthy/client"
)

func init() {
	client.Register(client.Client[api.Node]{
		Connect: func(_ context.Context, node client.Node) (api.Node, error) {
			return api.Node("http://" + node.Host + ":8000"), nil
		},

		Put: func(ctx context.Context, node api.Node, key, value string) error {
			_, err := execute(ctx, node, api.Command{Operation: "put", Key: key, Value: value})
			return err
		},
		Get: func(ctx context.Context, node api.Node, key string) (string, error) {
			return execute(ctx, node, api.Command{Operation: "get", Key: key})
		},

		CompareAndSwap: func(ctx context.Context, node api.Node, key, expected, value string) (string, error) {
			return execute(ctx, node, api.Command{Operation: "swap", Key: key, Expected: expected, Value: value})
		},
		Delete: func(ctx context.Context, node api.Node, key string) error {
			_, err := execute(ctx, node, api.Command{Operation: "delete", Key: key})
			return err
		},

		Watch: func(ctx context.Context, node api.Node, report func(client.Event)) error {
			return watch(ctx, node, 1, report)
		},
		WatchFrom: watch, Consecutive: true, ValueMax: 100_000,
		State:  func(ctx context.Context, node api.Node) (string, error) { return node.Hash(ctx) },
		Leader: func(ctx context.Context, node api.Node) (bool, error) { return node.Leads(ctx) },
		Administer: map[string]func(context.Context, api.Node) error{
			"snapshot": func(ctx context.Context, node api.Node) error { return node.Snapshot(ctx) },
		},
	})
}

func execute(ctx context.Context, node api.Node, command api.Command) (string, error) {
	result, err := node.Execute(ctx, command)
	// Only an answer from the log has an index and a revision.
	if err == nil && result.Index > 0 {
		client.Revision(ctx, result.Revision)
		client.Assert(result.Index >= result.Revision, "each revision has an entry", result.Index, "<", result.Revision)
	}
	return result.Value, err
}

func watch(ctx context.Context, node api.Node, position uint64, report func(client.Event)) error {
	revision := position - 1
	for {
		changes, err := node.Changes(ctx, revision)
		if err != nil {
			return err
		}
		for _, change := range changes {
			revision = change.Revision
			report(client.Event{Position: revision, Key: change.Key, Value: change.Value})
		}
	}
}
