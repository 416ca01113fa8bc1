package linux

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

func init() {
	group("tcp bytes",
		withEnds("both directions", func(a, b *net.TCPConn) any {
			return outcome(say(a, "ping"), hear(b, 9), say(b, "pong"), hear(a, 9))
		}),
		withEnds("short reads", func(a, b *net.TCPConn) any {
			return outcome(say(a, "abcde"), hear(b, 2), hear(b, 2), hear(b, 2))
		}),
		withEnds("writes merge", func(a, b *net.TCPConn) any {
			return outcome(say(a, "ab"), say(a, "cd"), hear(b, 9))
		}),
		withEnds("empty write and read", func(a, b *net.TCPConn) any {
			return outcome(say(a, ""), hear(b, 0), say(a, "x"), hear(b, 9))
		}),
		withEnds("a read waits", func(a, b *net.TCPConn) any {
			meanwhile(func() error { return errorOnly(a.Write([]byte("late"))) })
			return outcome(hear(b, 9))
		}),
		withEnds("writev", func(a, b *net.TCPConn) any {
			parts := net.Buffers{[]byte("ab"), nil, []byte("c")}
			return outcome(must(parts.WriteTo(a)), hear(b, 9))
		}),
		withEnds("more than a window", func(a, b *net.TCPConn) any {
			sent := countingBytes(1 << 20)
			meanwhile(func() error { return errors.Join(errorOnly(a.Write(sent)), a.Close()) })
			return outcome(bytes.Equal(must(io.ReadAll(b)), sent))
		}),
		withEnds("a partial write counts its bytes", func(a, b *net.TCPConn) any {
			a.SetWriteDeadline(soon())
			total, err := flood(a)
			return outcome(err, a.Close(), must(io.Copy(io.Discard, b)) == int64(total))
		}),
		withEnds("sendfile", func(a, b *net.TCPConn) any {
			check(os.WriteFile("f", []byte("file"), 0o600))
			return outcome(must(io.Copy(a, must(os.Open("f")))), hear(b, 9))
		}),
		withEnds("splice", func(a, b *net.TCPConn) any {
			return outcome(say(a, "echo"), a.CloseWrite(), must(io.Copy(b, b)), hear(a, 9))
		}),
		withEnds("peek", func(a, b *net.TCPConn) any {
			say(a, "abc")
			count, _, err := syscall.Recvfrom(descriptorOf(b), make([]byte, 2), syscall.MSG_PEEK)
			return outcome(count, err, hear(b, 9))
		}),
		withEnds("sendmsg and recvmsg", func(a, b *net.TCPConn) any {
			check(syscall.Sendmsg(descriptorOf(a), []byte("abc"), nil, nil, 0))
			settle()
			buffer := make([]byte, 4)
			return outcome(outcome(syscall.Recvmsg(descriptorOf(b), buffer, nil, 0)), buffer)
		}),
		withEnds("nothing to read", func(a, b *net.TCPConn) any {
			return outcome(syscall.Read(descriptorOf(a), make([]byte, 1)))
		}),
	)
}

func init() {
	group("tcp ends",
		withEnds("close", func(a, b *net.TCPConn) any {
			return outcome(say(a, "bye"), hangUp(a), hear(b, 9), hear(b, 9), hear(b, 9))
		}),
		withEnds("use after close", func(a, b *net.TCPConn) any {
			return outcome(a.Close(), a.Close(), hear(a, 1), say(a, "x"))
		}),
		withEnds("writes to a closed peer", func(a, b *net.TCPConn) any {
			return outcome(hangUp(a), say(b, "x"), say(b, "y"), say(b, "z"), hear(b, 1))
		}),
		withEnds("read after a write to a closed peer", func(a, b *net.TCPConn) any {
			return outcome(hangUp(a), say(b, "x"), hear(b, 1), say(b, "y"))
		}),
		withEnds("close with unread bytes", func(a, b *net.TCPConn) any {
			return outcome(say(b, "xy"), hear(a, 1), hangUp(a), hear(b, 1), hear(b, 1), say(b, "x"))
		}),
		withEnds("linger 0, then read", func(a, b *net.TCPConn) any {
			return outcome(resetBy(a), hear(b, 1), hear(b, 1))
		}),
		withEnds("linger 0, then write", func(a, b *net.TCPConn) any {
			return outcome(resetBy(a), say(b, "x"), say(b, "x"), hear(b, 1))
		}),
		withEnds("bytes before a reset", func(a, b *net.TCPConn) any {
			return outcome(say(a, "abc"), resetBy(a), hear(b, 9), hear(b, 9))
		}),
		withEnds("reset after the end", func(a, b *net.TCPConn) any {
			return outcome(a.CloseWrite(), resetBy(a), hear(b, 1), say(b, "x"))
		}),
		withEnds("linger 1", func(a, b *net.TCPConn) any {
			return outcome(a.SetLinger(1), say(a, "x"), hangUp(a), hear(b, 1), hear(b, 1))
		}),
		withEnds("half close", func(a, b *net.TCPConn) any {
			return outcome(a.CloseWrite(), hear(b, 1), say(b, "x"), hear(a, 1), say(a, "y"))
		}),
		withEnds("half close twice", func(a, b *net.TCPConn) any {
			return outcome(a.CloseWrite(), a.CloseWrite(), hear(b, 1))
		}),
		withEnds("both halves", func(a, b *net.TCPConn) any {
			return outcome(a.CloseWrite(), hear(b, 1), b.CloseWrite(), hear(a, 1), a.CloseWrite())
		}),
		withEnds("close for reading", func(a, b *net.TCPConn) any {
			return outcome(say(b, "x"), a.CloseRead(), hear(a, 9), hear(a, 9), say(a, "y"), hear(b, 1))
		}),
		withEnds("shutdown after a reset", func(a, b *net.TCPConn) any {
			return outcome(resetBy(a), b.CloseWrite(), errorOnly(syscall.Getpeername(descriptorOf(b))))
		}),
		withEnds("close wakes a reader", func(a, b *net.TCPConn) any {
			meanwhile(a.Close)
			return outcome(hear(a, 1))
		}),
		withEnds("shutdown wakes a reader", func(a, b *net.TCPConn) any {
			meanwhile(a.CloseRead)
			return outcome(hear(a, 1))
		}),
		withEnds("close wakes a writer", func(a, b *net.TCPConn) any {
			meanwhile(a.Close)
			return outcome(errorOnly(flood(a)))
		}),
		withEnds("a reset wakes a writer", func(a, b *net.TCPConn) any {
			say(a, "unread")
			meanwhile(b.Close)
			return outcome(errorOnly(flood(a)))
		}),
		withEnds("a duplicate keeps it open", func(a, b *net.TCPConn) any {
			file := must(a.File())
			other := must(net.FileConn(file))
			return outcome(file.Close(), a.Close(), say(other, "x"), hear(b, 1), other.Close(), hear(b, 1))
		}),
	)
}

func init() {
	group("tcp deadlines",
		withEnds("a user timeout with a full window", func(a, b *net.TCPConn) any {
			const userTimeout = 18
			check(syscall.SetsockoptInt(descriptorOf(a), syscall.IPPROTO_TCP, userTimeout, 500))
			check(a.SetWriteDeadline(time.Now().Add(30 * time.Second)))
			return outcome(errorOnly(flood(a)))
		}),
		withEnds("read", func(a, b *net.TCPConn) any {
			return outcome(a.SetReadDeadline(soon()), hear(a, 1), say(a, "x"))
		}),
		withEnds("past, with bytes", func(a, b *net.TCPConn) any {
			return outcome(say(b, "x"), a.SetDeadline(time.Unix(1, 0)), hear(a, 1), say(a, "x"))
		}),
		withEnds("removed", func(a, b *net.TCPConn) any {
			return outcome(a.SetDeadline(soon()), hear(a, 1), a.SetDeadline(time.Time{}), say(b, "x"), hear(a, 1))
		}),
		withEnds("set during a read", func(a, b *net.TCPConn) any {
			meanwhile(func() error { return a.SetDeadline(time.Now()) })
			return outcome(hear(a, 1))
		}),
		withListener("accept", func(l *net.TCPListener) any {
			return outcome(l.SetDeadline(soon()), errorOnly(l.Accept()))
		}),
		withListener("dial", func(l *net.TCPListener) any {
			return outcome((&net.Dialer{Deadline: time.Unix(1, 0)}).Dial("tcp", l.Addr().String()))
		}),
	)
}
