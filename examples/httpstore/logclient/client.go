//go:build seaworthy

// Package logclient tells Seaworthy how to use the history of httpstore as an append-only log.
package logclient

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

		Append: func(ctx context.Context, node api.Node, value string) (uint64, error) {
			result, err := node.Execute(ctx, api.Command{Operation: "put", Key: "log", Value: value})
			return result.Revision, err
		},
		Read: func(ctx context.Context, node api.Node, position uint64) (string, error) {
			result, err := node.Execute(ctx, api.Command{Operation: "history", Revision: position})
			return result.Value, err
		},
		ValueMax: 100_000,
	})
}
