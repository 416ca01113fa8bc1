//go:build seaworthy_native

package client

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

// Most tasks of these tests have no time at all, and a real machine may be slow.
func init() { grace = time.Second }

// converse sends the first line of each exchange to a client, and expects the others.
func converse(t *testing.T, c Client[int], exchanges [][]string) {
	printed, writer := io.Pipe()
	output = writer
	lines := bufio.NewScanner(printed)
	serve(c)

	for _, exchange := range exchanges {
		go receive(strings.NewReader(exchange[0]))
		for _, expected := range exchange[1:] {
			if lines.Scan(); lines.Text() != expected {
				t.Fatalf("%s\ngets %s\nexpected %s", exchange[0], lines.Text(), expected)
			}
		}
	}
}

func connect(_ context.Context, node Node) (int, error) {
	if node.Index == 2 {
		return 0, errors.New("refused")
	}
	return node.Index, nil
}

func TestAStoreAnswersEachKindOfResult(t *testing.T) {
	c := Client[int]{
		Connect: connect,
		Put: func(ctx context.Context, _ int, _, _ string) error {
			<-ctx.Done()
			return ctx.Err()
		},
		CompareAndSwap: func(ctx context.Context, _ int, key, expected, value string) (string, error) {
			Revision(ctx, 7)
			return key + expected + value + Founders()[0].Host, nil
		},
		Leader: func(_ context.Context, node int) (bool, error) { return node == 1, nil },
		Join:   func(_ context.Context, _ int, node Node) error { return fmt.Errorf("%s: %w", node.IP, ErrNoEffect) },
		Administer: map[string]func(context.Context, int) error{"put": func(ctx context.Context, _ int) error {
			Revision(ctx, 8)
			Assert(false, "sorted", 2, 1)
			return nil
		}},
	}

	converse(t, c, [][]string{
		{
			`{"operation":"hello","protocol":1,"founders":[{"index":0,"id":1,"host":"node0","ip":"10.0.0.1"}]}`,
			`{"administer":["put"],"consecutive":false,"deduplicates":false,"operations":["compare_and_swap","join","leader","put"],` +
				`"protocol":1,"redelivers":false,"stale_reads":false,"value_max":0}`,
		},
		{`{"task":1,"operation":"put","timeout_ms":1}`, `{"error":"context deadline exceeded","result":"unknown","task":1}`},
		{
			`{"task":2,"operation":"compare_and_swap","key":"k","expected":null,"value":"v"}`,
			`{"result":"ok","revision":7,"task":2,"value":"kvnode0"}`,
		},
		{`{"task":3,"operation":"leader","node":{"index":1}}`, `{"leads":true,"result":"ok","task":3}`},
		{`{"task":4,"operation":"leader","node":{"index":2}}`, `{"error":"connect: refused","result":"unconnected","task":4}`},
		{`{"task":5,"operation":"join","member":{"index":3}}`, `{"error":"10.0.0.4: no effect","result":"no_effect","task":5}`},
		{`{"task":6,"operation":"administer","name":"put"}`, `{"assertion":"sorted","details":"2 1"}`, `{"result":"ok","task":6}`},
	})
}

func TestANodeHasTheRoleAndTheHostOfItsTask(t *testing.T) {
	c := Client[int]{
		Connect: func(_ context.Context, node Node) (int, error) {
			return 0, fmt.Errorf("%s on %s", node.Role, node.Host)
		},
		Leader: func(context.Context, int) (bool, error) { return false, nil },
	}

	converse(t, c, [][]string{
		{
			`{"operation":"hello","protocol":1,"founders":[]}`,
			`{"administer":null,"consecutive":false,"deduplicates":false,"operations":["leader"],` +
				`"protocol":1,"redelivers":false,"stale_reads":false,"value_max":0}`,
		},
		{
			`{"task":1,"operation":"leader","node":{"index":7,"id":8,"host":"p.zone","ip":"10.0.0.8","role":"proxy"}}`,
			`{"error":"connect: proxy on p.zone","result":"unconnected","task":1}`,
		},
	})
}

func TestALogIsWatchedWhileOtherTasksRun(t *testing.T) {
	c := Client[int]{
		Connect: connect,
		Append:  func(context.Context, int, string) (uint64, error) { return 0, nil },
		Read:    func(_ context.Context, _ int, position uint64) (string, error) { return "ab"[:position], nil },
		Watch: func(_ context.Context, _ int, report func(Event)) error {
			report(Event{Position: 1, Value: "a"})
			select {}
		},
	}

	converse(t, c, [][]string{
		{`{"task":1,"operation":"watch"}`, `{"event":{"key":"","position":1,"value":"a"},"task":1}`},
		{`{"task":2,"operation":"append","value":"a"}`, `{"position":0,"result":"ok","task":2}`},
		{`{"task":3,"operation":"read","positions":[0,2]}`, `{"result":"ok","task":3,"values":["","ab"]}`},
		{`{"task":4,"operation":"read","positions":[]}`, `{"result":"ok","task":4,"values":[]}`},
	})
}

func TestOnlyTheConnectionOfADequeueAcknowledgesItsMessage(t *testing.T) {
	c := Client[int]{
		Connect:     connect,
		Enqueue:     func(context.Context, int, string) error { return nil },
		Dequeue:     func(context.Context, int) (string, error) { return "a", nil },
		Acknowledge: func(context.Context, int, string) error { return nil },
	}

	converse(t, c, [][]string{
		{`{"task":1,"operation":"enqueue","value":"a"}`, `{"result":"ok","task":1}`},
		{`{"task":2,"operation":"dequeue"}`, `{"result":"ok","task":2,"value":"a"}`},
		{
			`{"task":3,"operation":"acknowledge","value":"a","node":{"index":1}}`,
			`{"error":"no connection holds the message","result":"no_effect","task":3}`,
		},
		{`{"task":4,"operation":"acknowledge","value":"a"}`, `{"result":"ok","task":4}`},
	})
}

func TestFurtherOperationsGetTheirArguments(t *testing.T) {
	found := func(all ...any) (map[string]string, error) {
		return map[string]string{"got": fmt.Sprintf("%v", []any(all))}, nil
	}
	c := Client[int]{
		Connect: connect,
		Range:   func(context.Context, int, string) (map[string]string, error) { return nil, nil },
		RangeAt: func(_ context.Context, _ int, prefix string, at uint64) (map[string]string, error) {
			return found(prefix, at)
		},
		Transact: func(ctx context.Context, _ int, t Transaction) (map[string]string, error) {
			Revision(ctx, 7)
			return found(t, WriteID(ctx))
		},
		Lease: func(_ context.Context, _ int, key, value string, lifetime time.Duration) (string, error) {
			return key + value + lifetime.String(), nil
		},
		Renew: func(_ context.Context, _ int, lease string) (bool, error) { return lease == "5", nil },
		Permit: func(_ context.Context, _ int, user string, isAllowed bool) error {
			return errors.New(fmt.Sprint(user, isAllowed))
		},
		Access: func(_ context.Context, _ int, user string) (bool, error) { return user == "a", nil },
		WatchFrom: func(ctx context.Context, _ int, position uint64, report func(Event)) error {
			report(Event{Position: position, Key: "k"})
			Progress(ctx, position+1)
			<-ctx.Done()
			return ctx.Err()
		},
	}

	converse(t, c, [][]string{
		{`{"task":1,"operation":"range","prefix":"k"}`, `{"found":{},"result":"ok","task":1}`},
		{`{"task":2,"operation":"range_at","prefix":"k","revision":4}`, `{"found":{"got":"[k 4]"},"result":"ok","task":2}`},
		{
			`{"task":3,"operation":"transact","id":"w","reads":["a"],"conditions":{"a":null},"writes":{"c":"1","b":"2"}}`,
			`{"found":{"got":"[{[a] [{a }] [{b 2} {c 1}]} w]"},"result":"ok","revision":7,"task":3}`,
		},
		{`{"task":4,"operation":"lease","key":"k","value":"v","lifetime_ms":3000}`, `{"lease":"kv3s","result":"ok","task":4}`},
		{`{"task":5,"operation":"renew","lease":"5"}`, `{"alive":true,"result":"ok","task":5}`},
		{`{"task":6,"operation":"permit","user":"a","allowed":true}`, `{"error":"atrue","result":"unknown","task":6}`},
		{`{"task":7,"operation":"access","user":"b"}`, `{"allowed":false,"result":"ok","task":7}`},
		{
			`{"task":8,"operation":"watch_from","position":5,"pause_ms":1,"timeout_ms":5}`,
			`{"event":{"key":"k","position":5,"value":""},"task":8}`, `{"progress":6,"task":8}`, `{"result":"ok","task":8}`,
		},
	})
}

func TestACallThatBlocksIsAnsweredOnceAndLosesItsConnection(t *testing.T) {
	connections := make(chan int, 2)
	connections <- 1
	connections <- 2
	released := make(chan bool)
	closed := make(chan int)
	c := Client[int]{
		Connect: func(context.Context, Node) (int, error) { return <-connections, nil },
		Close:   func(connection int) { closed <- connection },
		Put: func(context.Context, int, string, string) error {
			<-released
			return nil
		},
		State: func(_ context.Context, connection int) (string, error) {
			close(released)
			return fmt.Sprint(connection, <-closed), nil
		},
	}

	converse(t, c, [][]string{
		{`{"task":1,"operation":"put","timeout_ms":1}`, `{"error":"context deadline exceeded","result":"unknown","task":1}`},
		{`{"task":2,"operation":"state","timeout_ms":9000}`, `{"result":"ok","task":2,"value":"2 1"}`},
	})
}

func TestAClientGetsSettingsAndKeepsOutputs(t *testing.T) {
	outputs = nil
	get := func(_ context.Context, _ int, key string) (string, error) {
		text, err := Output(key)
		return Setting("mode") + text, err
	}

	converse(t, Client[int]{Connect: connect, Get: get, Settings: []string{"mode"}}, [][]string{
		{
			`{"operation":"hello","protocol":1,"settings":{"mode":"fast"}}`,
			`{"administer":null,"consecutive":false,"deduplicates":false,"operations":["get"],` +
				`"protocol":1,"redelivers":false,"settings":["mode"],"stale_reads":false,"value_max":0}`,
		},
		{`{"task":1,"operation":"get","key":"a"}`, `{"error":"there is no output ` + "`a`" + ` so far","result":"unknown","task":1}`},
		{`{"task":2,"operation":"get","key":"a","outputs":{"a":"7"}}`, `{"result":"ok","task":2,"value":"fast7"}`},
		{`{"task":3,"operation":"get","key":"a"}`, `{"result":"ok","task":3,"value":"fast7"}`},
	})
}

func TestAClientDeclaresCumulativeAcknowledgementsAndDetachedKeys(t *testing.T) {
	converse(t, Client[int]{Connect: connect, Cumulative: true, Detaches: true}, [][]string{{
		`{"operation":"hello","protocol":1}`,
		`{"administer":null,"consecutive":false,"cumulative":true,"deduplicates":false,"detaches":true,"operations":[],` +
			`"protocol":1,"redelivers":false,"stale_reads":false,"value_max":0}`,
	}})
}
