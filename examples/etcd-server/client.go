//go:build seaworthy

// Package etcdclient uses etcd as a key-value store, through its own client library.
package etcdclient

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"seaworthy/client"
)

// password is that of every user.
const password = "password"

func init() {
	client.Register(client.Client[*etcd.Client]{
		Connect: connect, Close: func(c *etcd.Client) { c.Close() }, Setup: setup,
		Put: put, Get: get, CompareAndSwap: swap, Delete: erase, ValueMax: 1 << 20,
		Range: current, RangeAt: readRange, Transact: transact,
		Lease: grant, Renew: renew, Revoke: revoke, Detaches: true, Permit: permit, Access: access,
		Watch: watch, WatchFrom: watchFrom, Consecutive: true,
		State: state, Leader: leads, Join: join, Remove: remove,
		Administer: map[string]func(context.Context, *etcd.Client) error{
			"compact": compact, "defragment": defragment, "move_leader": moveLeader,
		},
	})
}

func connect(ctx context.Context, node client.Node) (*etcd.Client, error) {
	// By default, gRPC waits up to two minutes before it dials again.
	options := []grpc.DialOption{grpc.WithBackoffMaxDelay(500 * time.Millisecond)}
	config := etcd.Config{Endpoints: []string{node.IP + ":2379"}, DialOptions: options, Logger: zap.NewNop()}
	if deadline, ok := ctx.Deadline(); ok && len(client.Users()) > 0 {
		config.Username, config.Password = "root", password
		config.DialTimeout = max(time.Until(deadline), time.Millisecond)
	}
	return etcd.New(config)
}

// except returns nil in place of one expected error.
func except(expected, err error) error {
	if errors.Is(err, expected) {
		return nil
	}
	return err
}

// setup switches authentication on, if the run has users. Each has a role of its name.
func setup(ctx context.Context, c *etcd.Client) error {
	if len(client.Users()) == 0 {
		return nil
	}

	for _, user := range append(client.Users(), "root") {
		_, errOfUser := c.UserAdd(ctx, user, password)
		_, errOfRole := c.RoleAdd(ctx, user)
		_, err := c.UserGrantRole(ctx, user, user)
		err = errors.Join(except(rpctypes.ErrUserAlreadyExist, errOfUser), except(rpctypes.ErrRoleAlreadyExist, errOfRole), err)
		if err != nil {
			return err
		}
	}
	_, err := c.AuthEnable(ctx)
	return err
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

func holds(key, expected string) etcd.Cmp {
	if expected == "" {
		return etcd.Compare(etcd.Version(key), "=", 0)
	}
	return etcd.Compare(etcd.Value(key), "=", expected)
}

func swap(ctx context.Context, c *etcd.Client, key, expected, value string) (string, error) {
	reply, err := c.Txn(ctx).If(holds(key, expected)).Then(etcd.OpPut(key, value)).Else(etcd.OpGet(key)).Commit()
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

func current(ctx context.Context, c *etcd.Client, prefix string) (map[string]string, error) {
	return readRange(ctx, c, prefix, 0)
}

func readRange(ctx context.Context, c *etcd.Client, prefix string, revision uint64) (map[string]string, error) {
	reply, err := c.Get(ctx, prefix, etcd.WithPrefix(), etcd.WithRev(int64(revision)))
	if err != nil {
		return nil, err
	}

	client.Revision(ctx, reply.Header.Revision)
	found := map[string]string{}
	for _, pair := range reply.Kvs {
		found[string(pair.Key)] = string(pair.Value)
	}
	return found, nil
}

func transact(ctx context.Context, c *etcd.Client, t client.Transaction) (map[string]string, error) {
	var conditions []etcd.Cmp
	var reads, writes []etcd.Op
	for _, pair := range t.Conditions {
		conditions = append(conditions, holds(pair.Key, pair.Value))
	}
	for _, key := range t.Reads {
		reads = append(reads, etcd.OpGet(key))
	}
	for _, pair := range t.Writes {
		writes = append(writes, etcd.OpPut(pair.Key, pair.Value))
	}

	reply, err := c.Txn(ctx).If(conditions...).Then(append(reads, writes...)...).Else(reads...).Commit()
	if err != nil {
		return nil, err
	}

	client.Revision(ctx, reply.Header.Revision)
	found := map[string]string{}
	for index, key := range t.Reads {
		found[key] = valueIn(reply.Responses[index].GetResponseRange())
	}
	return found, nil
}

func grant(ctx context.Context, c *etcd.Client, key, value string, lifetime time.Duration) (string, error) {
	lease, err := c.Grant(ctx, int64(lifetime/time.Second))
	if err != nil {
		return "", err
	}
	_, err = c.Put(ctx, key, value, etcd.WithLease(lease.ID))
	return fmt.Sprint(lease.ID), err
}

func leaseID(name string) etcd.LeaseID {
	id, err := strconv.ParseInt(name, 10, 64)
	if err != nil {
		panic(err)
	}
	return etcd.LeaseID(id)
}

func renew(ctx context.Context, c *etcd.Client, lease string) (bool, error) {
	_, err := c.KeepAliveOnce(ctx, leaseID(lease))
	return err == nil, except(rpctypes.ErrLeaseNotFound, err)
}

func revoke(ctx context.Context, c *etcd.Client, lease string) error {
	_, err := c.Revoke(ctx, leaseID(lease))
	return except(rpctypes.ErrLeaseNotFound, err)
}

// permit decides whether a user may write the key of its name.
func permit(ctx context.Context, c *etcd.Client, user string, isAllowed bool) error {
	if isAllowed {
		_, err := c.RoleGrantPermission(ctx, user, user, "", etcd.PermissionType(etcd.PermWrite))
		return err
	}
	_, err := c.RoleRevokePermission(ctx, user, user, "")
	return except(rpctypes.ErrPermissionNotGranted, err)
}

// access uses gRPC itself, because etcd's client would add the token of root.
func access(ctx context.Context, c *etcd.Client, user string) (bool, error) {
	connection, err := grpc.DialContext(ctx, c.Endpoints()[0], grpc.WithInsecure())
	if err != nil {
		return false, err
	}
	defer connection.Close()

	login, err := pb.NewAuthClient(connection).Authenticate(ctx, &pb.AuthenticateRequest{Name: user, Password: password})
	if err != nil {
		return false, err
	}
	ctx = metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, login.Token)
	_, err = pb.NewKVClient(connection).Put(ctx, &pb.PutRequest{Key: []byte(user), Value: []byte("here")})
	return err == nil, except(rpctypes.ErrPermissionDenied, rpctypes.Error(err))
}

func watch(ctx context.Context, c *etcd.Client, report func(client.Event)) error {
	return follow(ctx, c.Watch(ctx, "", etcd.WithPrefix()), report)
}

// asksForProgress says whether this client asks how far its watches have come, as Kubernetes does. Few do, because a server that
// answers wrongly would fail most runs in this one way.
var asksForProgress = sync.OnceValue(func() bool { return rand.IntN(8) == 0 })

func watchFrom(ctx context.Context, c *etcd.Client, position uint64, report func(client.Event)) error {
	replies := c.Watch(ctx, "", etcd.WithPrefix(), etcd.WithRev(int64(position)), etcd.WithProgressNotify())
	go func() {
		for asksForProgress() && ctx.Err() == nil && c.RequestProgress(ctx) == nil {
			time.Sleep(time.Second)
		}
	}()
	return follow(ctx, replies, report)
}

func follow(ctx context.Context, replies etcd.WatchChan, report func(client.Event)) (err error) {
	for reply := range replies {
		if reply.IsProgressNotify() {
			client.Progress(ctx, reply.Header.Revision)
		}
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
		text += fmt.Sprintf(", %s=%.20s (%08x)@%d", pair.Key, pair.Value, crc32.ChecksumIEEE(pair.Value), pair.ModRevision)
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
	return except(rpctypes.ErrCompacted, err)
}

func defragment(ctx context.Context, c *etcd.Client) error {
	_, err := c.Defragment(ctx, c.Endpoints()[0])
	return err
}

// moveLeader hands over to the next member. Only the leader accepts this.
func moveLeader(ctx context.Context, c *etcd.Client) error {
	list, err := c.MemberList(ctx)
	if err != nil {
		return err
	}

	for index, member := range list.Members {
		if member.ID == list.Header.MemberId {
			_, err = c.MoveLeader(ctx, list.Members[(index+1)%len(list.Members)].ID)
		}
	}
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
