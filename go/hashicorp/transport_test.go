//go:build seaworthy && go1.25

package hashicorp

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"seaworthy/sim"
)

const callTimeout = time.Second

// A script says what the follower does with each call. A call has its position as its term.
type script []string

var reactions = []string{"accept", "refuse", "fail", "late", "silent"}

// serve handles the calls in order, until the test ends.
func (s script) serve(t *testing.T, calls <-chan raft.RPC) {
	for {
		select {
		case <-t.Context().Done():
			return
		case call := <-calls:
			time.Sleep(7 * time.Millisecond)
			switch reaction := s[call.Command.(*raft.AppendEntriesRequest).Term]; reaction {
			case "silent":
				return
			case "fail":
				call.Respond(new(raft.AppendEntriesResponse), errors.New("failed"))
			case "late":
				time.Sleep(callTimeout + time.Millisecond)
				fallthrough
			default:
				call.Respond(&raft.AppendEntriesResponse{Success: reaction != "refuse"}, nil)
			}
		}
	}
}

// memory is a network whose connections have buffers, as those of TCP do.
type memory chan net.Conn

func (m memory) Addr() net.Addr { return new(net.TCPAddr) }
func (m memory) Close() error   { close(m); return nil }

func (m memory) Accept() (net.Conn, error) {
	if connection, ok := <-m; ok {
		return connection, nil
	}
	return nil, net.ErrClosed
}

func (m memory) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	client, near := net.Pipe()
	server, far := net.Pipe()
	go relay(near, far)
	go relay(far, near)
	m <- server
	return client, nil
}

func relay(from, to net.Conn) {
	buffer := make(chan []byte, 100)
	defer close(buffer)
	go func() {
		defer to.Close()
		for data := range buffer {
			to.Write(data)
		}
	}()
	for {
		data := make([]byte, 1024)
		size, err := from.Read(data)
		if err != nil {
			return
		}
		buffer <- data[:size]
	}
}

func realPipeline(t *testing.T, s script) raft.AppendPipeline {
	network := raft.NewNetworkTransport(make(memory), 2, callTimeout, io.Discard)
	t.Cleanup(func() { network.Close() })
	go s.serve(t, network.Consumer())
	return must(network.AppendEntriesPipeline("follower", "follower"))
}

// timedCall ends as a call in the simulator does: with its reply or its timeout, whichever is first.
type timedCall chan raft.RPCResponse

func (c timedCall) Wait(reply any) error {
	response := <-c
	if response.Error == nil {
		*reply.(*raft.AppendEntriesResponse) = *response.Response.(*raft.AppendEntriesResponse)
	}
	return response.Error
}

func ourPipeline(t *testing.T, s script) raft.AppendPipeline {
	calls := make(chan raft.RPC, len(s))
	go s.serve(t, calls)
	return newPipeline(func(request *raft.AppendEntriesRequest) pending {
		call := make(timedCall, 2)
		calls <- raft.RPC{Command: request, RespChan: call}
		time.AfterFunc(callTimeout, func() { call <- raft.RPCResponse{Error: sim.ErrNoReply} })
		return call
	})
}

// leader sends a call after each pause. The library's leader reads results only up to the first failure.
type leader struct {
	pause    time.Duration
	readsAll bool
}

// observe returns how each send ends, and the results that the leader reads.
func (l leader) observe(t *testing.T, s script, open func(*testing.T, script) raft.AppendPipeline) (seen string) {
	synctest.Test(t, func(t *testing.T) {
		pipeline := open(t, s)
		defer pipeline.Close()
		var sends, results []string
		go func() {
			for term := range s {
				time.Sleep(l.pause)
				sends = append(sends, "blocks")
				request := &raft.AppendEntriesRequest{Term: uint64(term), PrevLogEntry: 1}
				if _, err := pipeline.AppendEntries(request, new(raft.AppendEntriesResponse)); err != nil {
					sends[term] = "fails"
					return
				}
				sends[term] = "returns"
			}
		}()
		for reads := true; reads; {
			select {
			case result := <-pipeline.Consumer():
				results = append(results, fmt.Sprint("reply=", result.Error() == nil, ",success=", result.Response().Success))
				reads = l.readsAll || result.Response().Success
			case <-time.After(time.Minute):
				reads = false
			}
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		seen = fmt.Sprint(sends, results)
	})
	return seen
}

func scripts(length int) (all []script) {
	if length == 0 {
		return []script{nil}
	}
	for _, start := range scripts(length - 1) {
		for _, reaction := range reactions {
			all = append(all, append(slices.Clone(start), reaction))
		}
	}
	return all
}

func TestThePipelineBehavesLikeThatOfNetworkTransport(t *testing.T) {
	for _, s := range scripts(4) {
		for _, pause := range []time.Duration{time.Millisecond, 300 * time.Millisecond, 2 * callTimeout} {
			for _, l := range []leader{{pause, false}, {pause, true}} {
				if ours, theirs := l.observe(t, s, ourPipeline), l.observe(t, s, realPipeline); ours != theirs {
					t.Fatalf("%v, %+v:\nours:   %s\ntheirs: %s", s, l, ours, theirs)
				}
			}
		}
	}
}

func TestNetworkTransportBlocksAfterARefusalButNotAfterALoss(t *testing.T) {
	for first, expected := range map[string]string{
		"refuse": "[returns returns blocks] [reply=true,success=false]",
		"silent": "[returns returns fails] [reply=false,success=false]",
	} {
		if seen := (leader{pause: time.Millisecond}).observe(t, script{first, first, first}, realPipeline); seen != expected {
			t.Errorf("%s: %s, expected %s", first, seen, expected)
		}
	}
}
