//go:build seaworthy

// Package api has the exported names of seaworthy/client with their types, for the compiler to check.
package api

import (
	"context"

	"seaworthy/client"
)

type connection struct{}

var _ func(client.Client[connection]) = client.Register[connection]
var _ func() []client.Node = client.Founders
var _ func(context.Context, int) = client.Revision[int]
var _ func(context.Context, int64) = client.Revision[int64]
var _ func(context.Context, uint64) = client.Revision[uint64]
var _ func(holds bool, name string, details ...any) = client.Assert
var _ error = client.ErrNoEffect

func _(it client.Client[connection]) {
	var _ func(context.Context, client.Node) (connection, error) = it.Connect
	var _ func(connection) = it.Close
	var _ func(context.Context, connection) error = it.Setup
	var _ func(ctx context.Context, c connection, key, value string) error = it.Put
	var _ func(ctx context.Context, c connection, key string) (string, error) = it.Get
	var _ func(ctx context.Context, c connection, key, expected, value string) (string, error) = it.CompareAndSwap
	var _ func(ctx context.Context, c connection, key string) error = it.Delete
	var _ func(ctx context.Context, c connection, value string) (uint64, error) = it.Append
	var _ func(ctx context.Context, c connection, position uint64) (string, error) = it.Read
	var _ bool = it.StaleReads
	var _ bool = it.Consecutive
	var _ func(context.Context, connection, func(client.Event)) error = it.Watch
	var _ func(context.Context, connection) (string, error) = it.State
	var _ func(context.Context, connection) (bool, error) = it.Leader
	var _ map[string]func(context.Context, connection) error = it.Administer
	var _ func(context.Context, connection, client.Node) error = it.Join
	var _ func(context.Context, connection, client.Node) error = it.Remove
}

var _ = client.Node{Index: 0, ID: 1, Host: "node0", IP: "10.0.0.1"}
var _ = client.Event{Position: uint64(1), Key: "x", Value: "1"}
