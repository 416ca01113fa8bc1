//go:build seaworthy

package hashicorp

import (
	"bytes"
	"errors"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"seaworthy/sim"
)

// transport is the stand-in for raft.NetworkTransport.
type transport struct {
	address   raft.ServerAddress
	requests  chan raft.RPC
	heartbeat func(raft.RPC)

	hasFastPath, hasPipelines bool
}

// snapshotCall carries a snapshot with its request.
type snapshotCall struct {
	Request raft.InstallSnapshotRequest
	Data    []byte
}

func (t *transport) open(options sim.Node) {
	t.address = addressOf(options.ID)
	t.hasFastPath, t.hasPipelines = options.Settings["heartbeat_fast_path"] == "on", options.Settings["pipelining"] == "on"
}

func (t *transport) methods() []sim.Method {
	return []sim.Method{
		sim.Handle("RequestVote", enqueue[raft.RequestVoteRequest, raft.RequestVoteResponse](t)),
		sim.Handle("RequestPreVote", enqueue[raft.RequestPreVoteRequest, raft.RequestPreVoteResponse](t)),
		sim.Handle("AppendEntries", t.serveAppend),
		sim.Handle("InstallSnapshot", func(call *snapshotCall, reply *raft.InstallSnapshotResponse) error {
			return dispatch(t.toMainLoop, &call.Request, bytes.NewReader(call.Data), reply)
		}),
		sim.Handle("TimeoutNow", enqueue[raft.TimeoutNowRequest, raft.TimeoutNowResponse](t)),
	}
}

func (t *transport) toMainLoop(rpc raft.RPC) { t.requests <- rpc }

// dispatch hands a request to the library, and waits for its response.
func dispatch[R any](handle func(raft.RPC), request any, data io.Reader, reply *R) error {
	responses := make(chan raft.RPCResponse, 1)
	handle(raft.RPC{Command: request, Reader: data, RespChan: responses})
	response := <-responses
	if response.Error == nil {
		*reply = *response.Response.(*R)
	}
	return response.Error
}

func enqueue[A, R any](t *transport) func(*A, *R) error {
	return func(request *A, reply *R) error { return dispatch(t.toMainLoop, request, nil, reply) }
}

// serveAppend handles a heartbeat on the goroutine of its connection, next to the main loop.
func (t *transport) serveAppend(request *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse) error {
	isEmpty := request.PrevLogEntry == 0 && request.PrevLogTerm == 0 && len(request.Entries) == 0 && request.LeaderCommitIndex == 0
	if t.hasFastPath && t.heartbeat != nil && isEmpty && request.Term != 0 {
		return dispatch(t.heartbeat, request, nil, reply)
	}
	return dispatch(t.toMainLoop, request, nil, reply)
}

func (t *transport) Consumer() <-chan raft.RPC                  { return t.requests }
func (t *transport) LocalAddr() raft.ServerAddress              { return t.address }
func (t *transport) SetHeartbeatHandler(handler func(raft.RPC)) { t.heartbeat = handler }

func (*transport) EncodePeer(_ raft.ServerID, address raft.ServerAddress) []byte {
	return []byte(address)
}
func (*transport) DecodePeer(data []byte) raft.ServerAddress { return raft.ServerAddress(data) }

func call(to raft.ServerAddress, method string, request, reply any) error {
	if hasMoved(to) {
		return errMoved
	}
	return sim.Call(nodeOf(to), method, request, reply)
}

func (*transport) AppendEntries(
	_ raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse,
) error {
	return call(to, "AppendEntries", request, reply)
}

func (*transport) RequestVote(
	_ raft.ServerID, to raft.ServerAddress, request *raft.RequestVoteRequest, reply *raft.RequestVoteResponse,
) error {
	return call(to, "RequestVote", request, reply)
}

func (*transport) RequestPreVote(
	_ raft.ServerID, to raft.ServerAddress, request *raft.RequestPreVoteRequest, reply *raft.RequestPreVoteResponse,
) error {
	return call(to, "RequestPreVote", request, reply)
}

func (*transport) TimeoutNow(
	_ raft.ServerID, to raft.ServerAddress, request *raft.TimeoutNowRequest, reply *raft.TimeoutNowResponse,
) error {
	return call(to, "TimeoutNow", request, reply)
}

func (*transport) InstallSnapshot(
	_ raft.ServerID, to raft.ServerAddress, request *raft.InstallSnapshotRequest, reply *raft.InstallSnapshotResponse, from io.Reader,
) error {
	data, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	return call(to, "InstallSnapshot", &snapshotCall{*request, data}, reply)
}

func (t *transport) AppendEntriesPipeline(_ raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	if !t.hasPipelines {
		return nil, raft.ErrPipelineReplicationNotSupported
	}
	stream := sim.Stream{To: nodeOf(to)}
	return newPipeline(func(request *raft.AppendEntriesRequest) pending {
		if hasMoved(to) {
			return lost{}
		}
		return stream.Send("AppendEntries", request)
	}), nil
}

// pending is a call that waits for its reply.
type pending interface{ Wait(reply any) error }

// lost is a call that has reached no node.
type lost struct{}

func (lost) Wait(any) error { return sim.ErrNoReply }

// errBroken is the result of using a connection after a timeout.
var errBroken = errors.New("use of closed network connection")

// pipeline has up to two calls in flight on one connection, the default of raft.NetworkTransport.
type pipeline struct {
	send     func(*raft.AppendEntriesRequest) pending
	sent     chan *appendFuture
	done     chan raft.AppendFuture
	closed   chan struct{}
	isClosed bool
	// isBroken says that a call got no reply. NetworkTransport then closes the connection.
	isBroken bool
}

func newPipeline(send func(*raft.AppendEntriesRequest) pending) *pipeline {
	p := &pipeline{send: send, sent: make(chan *appendFuture), done: make(chan raft.AppendFuture), closed: make(chan struct{})}
	go p.receive()
	return p
}

func (p *pipeline) AppendEntries(request *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if p.isClosed || p.isBroken {
		return nil, errBroken
	}
	future := &appendFuture{start: time.Now(), request: request, reply: reply, ended: make(chan struct{})}
	future.call = p.send(request)
	// The send may have stalled.
	if p.isBroken {
		return nil, errBroken
	}
	select {
	case p.sent <- future:
		return future, nil
	case <-p.closed:
		return nil, raft.ErrPipelineShutdown
	}
}

func (p *pipeline) receive() {
	for {
		select {
		case future := <-p.sent:
			future.err = errBroken
			if !p.isBroken {
				future.err = future.call.Wait(future.reply)
				p.isBroken = future.err == sim.ErrNoReply
			}
			close(future.ended)
			select {
			case p.done <- future:
			case <-p.closed:
				return
			}
		case <-p.closed:
			return
		}
	}
}

func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.done }

func (p *pipeline) Close() error {
	if !p.isClosed {
		p.isClosed = true
		close(p.closed)
	}
	return nil
}

type appendFuture struct {
	start   time.Time
	request *raft.AppendEntriesRequest
	reply   *raft.AppendEntriesResponse
	call    pending
	ended   chan struct{}
	err     error
}

func (f *appendFuture) Error() error                          { <-f.ended; return f.err }
func (f *appendFuture) Start() time.Time                      { return f.start }
func (f *appendFuture) Request() *raft.AppendEntriesRequest   { return f.request }
func (f *appendFuture) Response() *raft.AppendEntriesResponse { return f.reply }
