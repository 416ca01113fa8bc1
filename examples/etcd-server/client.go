//go:build seaworthy

// Package etcdclient uses etcd as a key-value store, through its own client library.
package etcdclient

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"seaworthy/client"
)

func init() {
	client.Register(client.Client[*etcd.Client]{
		Connect: connect, Put: put, Get: get, CompareAndSwap: swap, Delete: erase,
		Watch: watch, Consecutive: true, State: state, Leader: leads, Join: join, Remove: remove,
		Administer: map[string]func(context.Context, *etcd.Client) error{"compact": compact, "defragment": defragment},
	})
}

func connect(_ context.Context, node client.Node) (*etcd.Client, error) {
	// By default, gRPC waits up to two minutes before it dials again.
	options := []grpc.DialOption{grpc.WithBackoffMaxDelay(500 * time.Millisecond)}
	return etcd.New(etcd.Config{Endpoints: []string{node.IP + ":2379"}, DialOptions: options, Logger: zap.NewNop()})
}

func put(ctx context.Context, c *etcd.Client, key, value string) error {
	reply, err := c.Put(ctx, key, value)
	if err == nil {
		client.Revision(ctx, reply.Header.Revision)
	}
	return err
}

func get(ctx context.Context, c *etcd.Client, key string) (string, error) {
	reply, err := c.Get(ctx, key)
	if err != nil {
		return "", err
	}
	client.Revision(ctx, reply.Header.Revision)
	return valueIn((*pb.RangeResponse)(reply)), nil
}

func valueIn(reply *pb.RangeResponse) string {
	if len(reply.Kvs) == 0 {
		return ""
	}
	return string(reply.Kvs[0].Value)
}

func swap(ctx context.Context, c *etcd.Client, key, expected, value string) (string, error) {
	condition := etcd.Compare(etcd.Value(key), "=", expected)
	if expected == "" {
		condition = etcd.Compare(etcd.Version(key), "=", 0)
	}
	reply, err := c.Txn(ctx).If(condition).Then(etcd.OpPut(key, value)).Else(etcd.OpGet(key)).Commit()
	if err != nil {
		return "", err
	}

	client.Revision(ctx, reply.Header.Revision)
	if reply.Succeeded {
		return expected, nil
	}
	return valueIn(reply.Responses[0].GetResponseRange()), nil
}

func erase(ctx context.Context, c *etcd.Client, key string) error {
	reply, err := c.Delete(ctx, key)
	if err == nil && reply.Deleted > 0 {
		client.Revision(ctx, reply.Header.Revision)
	}
	return err
}

func watch(ctx context.Context, c *etcd.Client, report func(client.Event)) (err error) {
	for reply := range c.Watch(ctx, "", etcd.WithPrefix()) {
		for _, event := range reply.Events {
			report(client.Event{Position: uint64(event.Kv.ModRevision), Key: string(event.Kv.Key), Value: string(event.Kv.Value)})
		}
		err = reply.Err()
	}
	return err
}

// state relies on each member answering a read from its own store.
func state(ctx context.Context, c *etcd.Client) (string, error) {
	reply, err := c.Get(ctx, "", etcd.WithPrefix())
	if err != nil {
		return "", err
	}

	text := fmt.Sprint("revision ", reply.Header.Revision)
	for _, pair := range reply.Kvs {
		text += fmt.Sprintf(", %s=%s@%d", pair.Key, pair.Value, pair.ModRevision)
	}
	return text, nil
}

func leads(ctx context.Context, c *etcd.Client) (bool, error) {
	status, err := pb.NewMaintenanceClient(c.ActiveConnection()).Status(ctx, &pb.StatusRequest{})
	return err == nil && status.Leader == status.Header.MemberId, err
}

func compact(ctx context.Context, c *etcd.Client) error {
	reply, err := c.Get(ctx, "any")
	if err == nil {
		_, err = c.Compact(ctx, reply.Header.Revision)
	}
	if errors.Is(err, rpctypes.ErrCompacted) {
		return nil
	}
	return err
}

func defragment(ctx context.Context, c *etcd.Client) error {
	_, err := c.Defragment(ctx, c.Endpoints()[0])
	return err
}

func peerURL(node client.Node) string { return "http://" + node.Host + ":2380" }

func join(ctx context.Context, c *etcd.Client, node client.Node) error {
	_, err := c.MemberAdd(ctx, []string{peerURL(node)})
	if errors.Is(err, rpctypes.ErrPeerURLExist) {
		return nil
	}
	return ofChange(err)
}

func remove(ctx context.Context, c *etcd.Client, node client.Node) error {
	list, err := c.MemberList(ctx)
	if err != nil {
		return errors.Join(err, client.ErrNoEffect)
	}

	for _, member := range list.Members {
		if member.PeerURLs[0] == peerURL(node) {
			_, err = c.MemberRemove(ctx, member.ID)
		}
	}
	return ofChange(err)
}

// ofChange marks the errors with which etcd refuses a change that would endanger its quorum.
func ofChange(err error) error {
	if errors.Is(err, rpctypes.ErrUnhealthy) || errors.Is(err, rpctypes.ErrMemberNotEnoughStarted) {
		return errors.Join(err, client.ErrNoEffect)
	}
	return err
}
