//go:build seaworthy

package linux

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"time"

	"seaworthy/sim"
)

// The connections that the node has opened and accepted last.
var toServer, toClient *net.TCPConn

// peers counts the accepted connections that have not ended.
var peers int

type withTerm struct{ Term int }

var observedMethods = []sim.Method{sim.Observed[withTerm, withTerm]("TimeoutNow")}

// The commands for connections between nodes. Each prints its result, and the whole seconds that it has taken.
func init() {
	for name, run := range map[string]func(words []string) any{
		"serve": serveEcho,
		"dial": func(words []string) any {
			conn, err := net.Dial(words[0], words[1])
			toServer, _ = conn.(*net.TCPConn)
			return err
		},
		"dial-from": func(words []string) any {
			dialer := net.Dialer{LocalAddr: must(net.ResolveTCPAddr("tcp", words[0]))}
			return errorOnly(dialer.Dial("tcp", words[1]))
		},
		"port":  func([]string) any { return toServer.LocalAddr() },
		"peers": func([]string) any { return peers },
		"say":   func(words []string) any { return say(toServer, words[0]) },
		"hear":  func([]string) any { return hear(toServer, 99) },
		"flood": func([]string) any { return outcome(flood(toServer)) },
		"echo":  echoMuch,
		"request": func([]string) any {
			sim.ReportRequest(toServer, 7, "TimeoutNow", &withTerm{1})
			return nil
		},
		"reply": func([]string) any {
			before := sim.Unanswered(toClient)
			sim.ReportReply(toClient, 7, &withTerm{1}, nil)
			return list(before, sim.Unanswered(toClient))
		},
		"names": func([]string) any {
			addresses := list(net.LookupHost(sim.Host(1))) + list(net.LookupHost("localhost")) + list(net.InterfaceAddrs())
			return addresses + list(net.LookupAddr("10.0.0.1")) + list(errorOnly(net.LookupTXT("node1")) != nil)
		},
	} {
		commands["tcp-"+name] = func(words []string) {
			start := time.Now()
			fmt.Println(name, outcome(run(words)), time.Since(start).Truncate(time.Second))
		}
	}
}

// serveEcho listens at an address, and sends back all that it gets.
func serveEcho(words []string) any {
	listener, err := net.Listen(words[0], words[1])
	if err != nil {
		return err
	}

	go func() {
		for {
			toClient = must(listener.Accept()).(*net.TCPConn)
			peers++
			go func(conn *net.TCPConn) {
				io.Copy(conn, conn)
				peers--
			}(toClient)
		}
	}()
	return listener.Addr()
}

// echoMuch reports whether several windows of bytes come back unchanged.
func echoMuch([]string) any {
	sent := countingBytes(1 << 20)
	go toServer.Write(sent)

	received := make([]byte, len(sent))
	_, err := io.ReadFull(toServer, received)
	return outcome(bytes.Equal(sent, received), err)
}
