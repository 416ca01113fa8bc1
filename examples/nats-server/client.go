//go:build seaworthy

// Package natsclient uses one stream of NATS JetStream as an append-only log, through its own client library.
package natsclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"net/http"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"seaworthy/client"
)

// stream is the name of the stream, and its only subject.
const stream = "log"

var errNoMember = &nats.APIError{ErrorCode: 10044}

type connection struct {
	nats.JetStreamContext
	core *nats.Conn
	node client.Node
}

func init() {
	client.Register(client.Client[connection]{
		Connect: connect, Setup: setup, Append: publish, Read: read, Deduplicates: true, ValueMax: 500_000,
		Watch: watch, WatchFrom: watchFrom, Consecutive: true, State: state, Leader: leads, Join: join, Remove: remove,
		Administer: map[string]func(context.Context, connection) error{
			"step_down": stepDown, "step_down_meta": stepDownMeta, "update": update, "back_up": backUp,
		},
		// The leader of a stream answers a read without asking a quorum.
		StaleReads: true,
	})
}

func connect(_ context.Context, node client.Node) (connection, error) {
	core, err := nats.Connect(node.IP, nats.MaxReconnects(-1), nats.ReconnectWait(250*time.Millisecond))
	if err != nil {
		return connection{}, err
	}
	streams, err := core.JetStream()
	return connection{streams, core, node}, err
}

func streamConfig() *nats.StreamConfig {
	// It must remember the identifier of each message for the whole run.
	return &nats.StreamConfig{Name: stream, Replicas: len(client.Founders()), Duplicates: 24 * time.Hour}
}

func setup(ctx context.Context, c connection) error {
	_, err := c.AddStream(streamConfig(), nats.Context(ctx))
	return err
}

func publish(ctx context.Context, c connection, value string) (uint64, error) {
	ack, err := c.Publish(stream, []byte(value), nats.Context(ctx), nats.RetryAttempts(0), nats.MsgId(client.WriteID(ctx)))
	if err != nil {
		return 0, err
	}
	// Version 2.10 answers a retry in this way while the first attempt is not committed.
	if ack.Sequence == 0 {
		return 0, errors.New("a duplicate without a sequence number")
	}
	return ack.Sequence, nil
}

func read(ctx context.Context, c connection, position uint64) (string, error) {
	message, err := c.GetMsg(stream, position, nats.Context(ctx))
	if errors.Is(err, nats.ErrMsgNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return string(message.Data), nil
}

func watch(ctx context.Context, c connection, report func(client.Event)) error {
	return follow(ctx, c, report, nats.DeliverAll())
}

func watchFrom(ctx context.Context, c connection, position uint64, report func(client.Event)) error {
	// Some versions begin at the end of the stream if the position is beyond it.
	fromPosition := func(event client.Event) {
		if event.Position >= position {
			report(event)
		}
	}
	return follow(ctx, c, fromPosition, nats.StartSequence(position))
}

func follow(ctx context.Context, c connection, report func(client.Event), start nats.SubOpt) error {
	subscription, err := c.SubscribeSync(stream, nats.BindStream(stream), nats.OrderedConsumer(), start)
	if err != nil {
		return err
	}
	defer subscription.Unsubscribe()

	for {
		message, err := subscription.NextMsgWithContext(ctx)
		if err != nil {
			return err
		}
		if about, err := message.Metadata(); err == nil {
			report(client.Event{Position: about.Sequence.Stream, Value: string(message.Data)})
		}
	}
}

// replica asks the monitoring port, since only the leader answers a client.
func replica(ctx context.Context, c connection) (*nats.StreamInfo, error) {
	request, _ := http.NewRequestWithContext(ctx, "GET", "http://"+c.node.IP+":8222/jsz?streams=true", nil)
	reply, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer reply.Body.Close()

	var all struct {
		Accounts []struct {
			Streams []nats.StreamInfo `json:"stream_detail"`
		} `json:"account_details"`
	}
	if err := json.NewDecoder(reply.Body).Decode(&all); err != nil {
		return nil, err
	}

	for _, account := range all.Accounts {
		if len(account.Streams) > 0 {
			return &account.Streams[0], nil
		}
	}
	return nil, nats.ErrStreamNotFound
}

// isLedHere says whether the connection's own node leads a stream or a consumer.
func isLedHere(c connection, group *nats.ClusterInfo) bool {
	return len(client.Founders()) == 1 || group != nil && strings.TrimSuffix(group.Leader, "-new") == c.node.Host
}

func leads(ctx context.Context, c connection) (bool, error) {
	own, err := replica(ctx, c)
	return err == nil && isLedHere(c, own.Cluster), err
}

// subscribeHere reads the replica of this connection's node. NATS puts each consumer on a random node, and deletes unused ones.
func subscribeHere(ctx context.Context, c connection) (*nats.Subscription, error) {
	for {
		config := nats.ConsumerConfig{DeliverSubject: nats.NewInbox(), Replicas: 1, MemoryStorage: true}
		consumer, err := c.AddConsumer(stream, &config, nats.Context(ctx))
		if err != nil {
			return nil, err
		}
		if isLedHere(c, consumer.Cluster) {
			return c.core.SubscribeSync(config.DeliverSubject)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func state(ctx context.Context, c connection) (string, error) {
	own, err := replica(ctx, c)
	if err != nil {
		return "", err
	}
	subscription, err := subscribeHere(ctx, c)
	if err != nil {
		return "", err
	}
	defer subscription.Unsubscribe()

	checksum := crc32.NewIEEE()
	for received := range own.State.Msgs {
		message, err := subscription.NextMsgWithContext(ctx)
		if err != nil {
			return "", err
		}
		about, err := message.Metadata()
		if err != nil || about.Sequence.Consumer != received+1 {
			return "", errors.New("a delivery is missing")
		}
		fmt.Fprintf(checksum, "%d %s\n", about.Sequence.Stream, message.Data)
	}
	return fmt.Sprintf("%d messages up to %d, checksum %08x", own.State.Msgs, own.State.LastSeq, checksum.Sum32()), nil
}

// api sends a request for which the library has no method.
func api(ctx context.Context, core *nats.Conn, name, body string) error {
	message, err := core.RequestWithContext(ctx, "$JS.API."+name, []byte(body))
	if err != nil {
		return err
	}

	var reply struct{ Error *nats.APIError }
	if err := json.Unmarshal(message.Data, &reply); err != nil || reply.Error == nil {
		return err
	}
	return reply.Error
}

func systemAPI(ctx context.Context, c connection, name, body string) error {
	system, err := nats.Connect(c.node.IP, nats.UserInfo("admin", "password"), nats.NoReconnect())
	if err != nil {
		return errors.Join(err, client.ErrNoEffect)
	}
	defer system.Close()
	return api(ctx, system, name, body)
}

func stepDown(ctx context.Context, c connection) error {
	return api(ctx, c.core, "STREAM.LEADER.STEPDOWN."+stream, "")
}

func stepDownMeta(ctx context.Context, c connection) error {
	return systemAPI(ctx, c, "META.LEADER.STEPDOWN", "")
}

func update(ctx context.Context, c connection) error {
	config := streamConfig()
	config.Description = time.Now().String()
	_, err := c.UpdateStream(config, nats.Context(ctx))
	return err
}

func backUp(ctx context.Context, c connection) error {
	chunks, err := c.core.SubscribeSync(nats.NewInbox())
	if err != nil {
		return err
	}
	defer chunks.Unsubscribe()

	request := fmt.Sprintf(`{"deliver_subject": %q, "jsck": true}`, chunks.Subject)
	if err := api(ctx, c.core, "STREAM.SNAPSHOT."+stream, request); err != nil {
		return err
	}
	for {
		// An empty chunk is the last.
		chunk, err := chunks.NextMsgWithContext(ctx)
		if err != nil || len(chunk.Data) == 0 {
			return err
		}
		if chunk.Reply != "" {
			chunk.Respond(nil)
		}
	}
}

// lacksReplica returns true if the leader of the stream says that a founder has no replica.
func lacksReplica(ctx context.Context, c connection, node client.Node) bool {
	// No node answers during an election.
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	info, err := c.StreamInfo(stream, nats.Context(ctx))
	if err != nil || info.Cluster == nil {
		return false
	}

	for _, peer := range append(info.Cluster.Replicas, &nats.PeerInfo{Name: info.Cluster.Leader}) {
		// After a restart, a leader may not know the name of a peer.
		if peer.Name == node.Host || !strings.HasPrefix(peer.Name, "node") {
			return false
		}
	}
	return true
}

// remove removes a founder. The table has no third name for a node, so its replacement stays.
func remove(ctx context.Context, c connection, node client.Node) error {
	err := systemAPI(ctx, c, "SERVER.REMOVE", fmt.Sprintf(`{"peer": %q}`, node.Host))
	if errors.Is(err, errNoMember) {
		return errors.Join(err, client.ErrNoEffect)
	}

	// The answer comes before the stream has changed, and in old versions before the commit.
	for err == nil && !lacksReplica(ctx, c, node) {
		time.Sleep(500 * time.Millisecond)
		err = ctx.Err()
	}
	return err
}

// join keeps a replica vacant for the new server, which joins by itself. The old one may have come back in a restart.
func join(ctx context.Context, c connection, node client.Node) error {
	if lacksReplica(ctx, c, node) {
		return nil
	}
	if err := remove(ctx, c, node); err != nil {
		return errors.Join(err, client.ErrNoEffect)
	}
	return nil
}
