//go:build seaworthy

package hashicorp

import (
	"errors"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"seaworthy/internal/host"
	"seaworthy/sim"
)

// The port and the number of idle connections to each node are those of Consul.
const (
	port     = ":8300"
	poolSize = 3
)

// network has the methods of [raft.NetworkTransport] that an application calls.
type network interface {
	raft.WithClose
	CloseStreams()
}

// openNetwork returns the library's own transport, on the simulated TCP.
func openNetwork(options sim.Node) raft.Transport {
	config := raft.NetworkTransportConfig{
		Stream:  streams{must(net.Listen("tcp", port)), nodeAddress(addressOf(options.ID)), new([]net.Conn)},
		MaxPool: poolSize, Timeout: options.CallTimeout, Logger: newLogger(),
	}
	if options.Settings["pipelining"] == "off" {
		config.MaxRPCsInFlight = 1
	}

	transport := raft.NewNetworkTransportWithConfig(&config)
	if options.Settings["heartbeat_fast_path"] == "off" {
		return withoutFastPath{transport}
	}
	return transport
}

// withoutFastPath passes heartbeats to the main loop, like all other requests.
type withoutFastPath struct{ *raft.NetworkTransport }

func (withoutFastPath) SetHeartbeatHandler(func(raft.RPC)) {}

// nodeAddress is the result of [addressOf], which the library stores in votes and configurations.
type nodeAddress string

func (nodeAddress) Network() string  { return "tcp" }
func (a nodeAddress) String() string { return string(a) }

// streams is a [raft.StreamLayer] whose connections report the messages that are written to them.
type streams struct {
	net.Listener
	own nodeAddress
	// accepted has the connections that it has accepted, and that are still open.
	accepted *[]net.Conn
}

// Close also closes the accepted connections, as the end of the process would. NetworkTransport leaves that to their peers.
func (s streams) Close() error {
	for _, tcp := range *s.accepted {
		_ = tcp.Close()
	}
	return s.Listener.Close()
}

func (s streams) Addr() net.Addr { return s.own }

func (s streams) Accept() (net.Conn, error) {
	tcp, err := s.Listener.Accept()
	if err != nil {
		return nil, err
	}
	*s.accepted = append(*s.accepted, tcp)
	return &connection{Conn: tcp, report: (*connection).reportReply, accepted: s.accepted}, nil
}

func (streams) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	if hasMoved(to) {
		return nil, errMoved
	}
	tcp, err := net.DialTimeout("tcp", sim.Host(nodeOf(to))+port, timeout)
	if err != nil {
		return nil, err
	}
	return &connection{Conn: tcp, report: (*connection).reportRequest, dialed: to}, nil
}

// wireMethod is a method of NetworkTransport, with functions that return an empty request and an empty reply.
type wireMethod struct {
	name           string
	request, reply func() any
}

func wireMethodOf[A, R any](name string) wireMethod {
	return wireMethod{name, func() any { return new(A) }, func() any { return new(R) }}
}

// wireMethods has the method for each first byte of a request.
var wireMethods = []wireMethod{
	wireMethodOf[raft.AppendEntriesRequest, raft.AppendEntriesResponse]("AppendEntries"),
	wireMethodOf[raft.RequestVoteRequest, raft.RequestVoteResponse]("RequestVote"),
	wireMethodOf[raft.InstallSnapshotRequest, raft.InstallSnapshotResponse]("InstallSnapshot"),
	wireMethodOf[raft.TimeoutNowRequest, raft.TimeoutNowResponse]("TimeoutNow"),
	wireMethodOf[raft.RequestPreVoteRequest, raft.RequestPreVoteResponse]("RequestPreVote"),
}

// msgpack is shared, because it remembers the types that it has seen.
var msgpack codec.MsgpackHandle

// smallestBuffer is the size of the buffer for replies. A shorter write ends a message.
const smallestBuffer = 4096

// connection passes on the bytes of NetworkTransport unchanged. That flushes after each message, so no write has parts of two.
type connection struct {
	net.Conn
	// report reports a message, or returns false if it is incomplete. It is nil once the bytes are those of a snapshot.
	report func(*connection, []byte) bool
	// partial is the beginning of a message that is larger than the transport's buffer.
	partial []byte
	// Either dialed is the address of the other end, or accepted is that of [streams].
	dialed   raft.ServerAddress
	accepted *[]net.Conn
}

func (c *connection) Close() error {
	if c.accepted != nil {
		*c.accepted = slices.DeleteFunc(slices.Clone(*c.accepted), func(other net.Conn) bool { return other == c.Conn })
	}
	return c.Conn.Close()
}

func (c *connection) Write(data []byte) (int, error) {
	if c.dialed != "" && hasMoved(c.dialed) {
		return 0, errMoved
	}
	if c.report == nil || len(data) == 0 {
		return c.Conn.Write(data)
	}

	sim.Stall()
	message := append(c.partial, data...)
	if !c.report(c, message) {
		if len(data) < smallestBuffer {
			host.Unsupported("a message in another encoding than that of hashicorp/raft 1.7")
		}
		c.partial = message
		return len(data), nil
	}

	written, err := c.Conn.Write(message)
	written = max(written-len(c.partial), 0)
	c.partial = message[:0]
	return written, err
}

func (c *connection) reportRequest(message []byte) bool {
	if int(message[0]) >= len(wireMethods) {
		host.Unsupported("a kind of request that hashicorp/raft 1.7 does not have")
	}
	method := wireMethods[message[0]]
	request := method.request()
	if codec.NewDecoderBytes(message[1:], &msgpack).Decode(request) != nil {
		return false
	}

	// The snapshot follows, and then the transport closes the connection.
	if install, ok := request.(*raft.InstallSnapshotRequest); ok {
		request = &snapshotCall{Request: *install}
		c.report = nil
	}
	sim.ReportRequest(c.Conn.(*net.TCPConn), 0, method.name, request)
	return true
}

func (c *connection) reportReply(message []byte) bool {
	tcp := c.Conn.(*net.TCPConn)
	name := sim.Unanswered(tcp)
	index := slices.IndexFunc(wireMethods, func(method wireMethod) bool { return method.name == name })
	// The connection has been closed, so the write will fail.
	if index < 0 {
		return true
	}

	var failure string
	reply := wireMethods[index].reply()
	decoder := codec.NewDecoderBytes(message, &msgpack)
	if decoder.Decode(&failure) != nil || decoder.Decode(reply) != nil {
		return false
	}

	var err error
	if failure != "" {
		err = errors.New(failure)
	}
	sim.ReportReply(tcp, 0, reply, err)
	return true
}
