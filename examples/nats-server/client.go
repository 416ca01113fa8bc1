//go:build seaworthy

// Package natsclient uses one stream of NATS JetStream as an append-only log, through its own client library.
package natsclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/nats-io/nats.go"

	"seaworthy/client"
)

// stream is the name of the stream, and its only subject.
const stream = "log"

type connection struct {
	nats.JetStreamContext
	core *nats.Conn
	node client.Node
}

func init() {
	client.Register(client.Client[connection]{
		Connect: connect, Setup: setup, Append: publish, Read: read, Deduplicates: true, ValueMax: 500_000,
		Watch: watch, WatchFrom: watchFrom, Consecutive: true, State: state, Leader: leads,
		Administer: map[string]func(context.Context, connection) error{"step_down": stepDown},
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

func setup(ctx context.Context, c connection) error {
	// It must remember the identifier of each message for the whole run.
	config := nats.StreamConfig{Name: stream, Replicas: len(client.Founders()), Duplicates: 24 * time.Hour}
	_, err := c.AddStream(&config, nats.Context(ctx))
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

func state(ctx context.Context, c connection) (string, error) {
	own, err := replica(ctx, c)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%d messages up to %d, %d bytes", own.State.Msgs, own.State.LastSeq, own.State.Bytes), nil
}

func leads(ctx context.Context, c connection) (bool, error) {
	own, err := replica(ctx, c)
	return err == nil && (own.Cluster == nil || own.Cluster.Leader == c.node.Host), err
}

func stepDown(ctx context.Context, c connection) error {
	_, err := c.core.RequestWithContext(ctx, "$JS.API.STREAM.LEADER.STEPDOWN."+stream, nil)
	return err
}
