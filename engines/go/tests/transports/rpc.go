//go:build seaworthy

// This file gives the Raft of examples/threaded a transport on net/rpc, and reports its calls. A test copies it there.

package threaded

import (
	"errors"
	"net"
	"net/rpc"
	"net/rpc/jsonrpc"
	"sync"
	"time"

	"seaworthy/sim"
)

// observedMethods is the value of Program.Methods.
var observedMethods = []sim.Method{
	sim.Observed[VoteRequest, VoteReply]("RequestVote"),
	sim.Observed[AppendRequest, FollowerReply]("AppendEntries"),
	sim.Observed[SnapshotRequest, FollowerReply]("InstallSnapshot"),
}

type reportingClient struct {
	rpc.ClientCodec
	conn *net.TCPConn
}

func (c reportingClient) WriteRequest(header *rpc.Request, request any) error {
	// The server's codec of jsonrpc numbers the requests from 1. With gob, both ends have the same Seq.
	sim.ReportRequest(c.conn, header.Seq+1, header.ServiceMethod, request)
	return c.ClientCodec.WriteRequest(header, request)
}

type reportingServer struct {
	rpc.ServerCodec
	conn *net.TCPConn
}

func (c reportingServer) WriteResponse(header *rpc.Response, reply any) error {
	var err error
	if header.Error != "" {
		err = errors.New(header.Error)
	}
	sim.ReportReply(c.conn, header.Seq, reply, err)
	return c.ServerCodec.WriteResponse(header, reply)
}

// RPCTransport keeps one connection to each node. Its calls have no timeout, so it relies on keep-alive.
type RPCTransport struct {
	addressOf   func(id int) string
	dialTimeout time.Duration
	clients     sync.Map
}

// NewTransport returns a transport without connections.
func NewTransport(addressOf func(id int) string, dialTimeout time.Duration) *RPCTransport {
	return &RPCTransport{addressOf: addressOf, dialTimeout: dialTimeout}
}

// Call implements [Transport].
func (t *RPCTransport) Call(to int, method string, request, reply any) error {
	client, err := t.clientFor(to)
	if err != nil {
		return err
	}

	if err = client.Call("Node."+method, request, reply); err != nil {
		t.clients.CompareAndDelete(to, client)
		client.Close()
	}
	return err
}

func (t *RPCTransport) clientFor(to int) (*rpc.Client, error) {
	if client, ok := t.clients.Load(to); ok {
		return client.(*rpc.Client), nil
	}
	conn, err := net.DialTimeout("tcp", t.addressOf(to), t.dialTimeout)
	if err != nil {
		return nil, err
	}

	codec := reportingClient{jsonrpc.NewClientCodec(conn), conn.(*net.TCPConn)}
	client, isOlder := t.clients.LoadOrStore(to, rpc.NewClientWithCodec(codec))
	if isOlder {
		conn.Close()
	}
	return client.(*rpc.Client), nil
}

// Serve answers the calls of other nodes, and never returns.
func (*RPCTransport) Serve(address string, node *Node) {
	listener, err := net.Listen("tcp", address)
	if err := errors.Join(err, rpc.Register(node)); err != nil {
		panic(err)
	}

	for {
		conn, err := listener.Accept()
		if err != nil {
			panic(err)
		}
		go rpc.ServeCodec(reportingServer{jsonrpc.NewServerCodec(conn), conn.(*net.TCPConn)})
	}
}
