package linux

import (
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"time"
)

// The cases for sockets reach only their own ports on loopback, and ask no name server.

// settle waits until loopback has delivered what was sent.
func settle() { time.Sleep(20 * time.Millisecond) }

func soon() time.Time { return time.Now().Add(20 * time.Millisecond) }

// outcome joins results, without the ports in errors.
func outcome(values ...any) string {
	for position, value := range values {
		var failed *net.OpError
		if err, ok := value.(error); ok && errors.As(err, &failed) {
			values[position] = fmt.Sprint(failed.Op, ": ", failed.Err, ", timeout ", failed.Timeout())
		}
	}
	return list(values...)
}

func errorOnly[T any](_ T, err error) error { return err }

func listenLocally() *net.TCPListener {
	return must(net.Listen("tcp", "127.0.0.1:0")).(*net.TCPListener)
}

func dialTo(listener net.Listener) *net.TCPConn {
	return must(net.Dial("tcp", listener.Addr().String())).(*net.TCPConn)
}

func withListener(name string, run func(l *net.TCPListener) any) Case {
	return Case{name, func() any {
		listener := listenLocally()
		defer listener.Close()
		return outcome(run(listener))
	}}
}

// withEnds makes a case for a client a and its server b.
func withEnds(name string, run func(a, b *net.TCPConn) any) Case {
	return withListener(name, func(listener *net.TCPListener) any {
		a, b := dialTo(listener), must(listener.AcceptTCP())
		defer a.Close()
		defer b.Close()
		return run(a, b)
	})
}

// withSocket makes a case for a blocking socket that is bound, and does not listen.
func withSocket(name string, run func(fd int, address *net.TCPAddr) any) Case {
	return Case{name, func() any {
		fd := must(syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0))
		defer syscall.Close(fd)
		check(syscall.Bind(fd, localPort(0)))
		port := must(syscall.Getsockname(fd)).(*syscall.SockaddrInet4).Port
		return outcome(run(fd, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port}))
	}}
}

func localPort(port int) *syscall.SockaddrInet4 {
	return &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: port}
}

func portOf(listener net.Listener) int { return listener.Addr().(*net.TCPAddr).Port }

func descriptorOf(conn syscall.Conn) (fd int) {
	check(must(conn.SyscallConn()).Control(func(its uintptr) { fd = int(its) }))
	return fd
}

func socketOption(conn syscall.Conn, level, name int) string {
	return outcome(syscall.GetsockoptInt(descriptorOf(conn), level, name))
}

func say(conn io.Writer, text string) string {
	defer settle()
	return outcome(conn.Write([]byte(text)))
}

func hear(conn io.Reader, length int) string {
	buffer := make([]byte, length)
	count, err := conn.Read(buffer)
	return outcome(string(buffer[:count]), err)
}

func hangUp(conn io.Closer) error {
	defer settle()
	return conn.Close()
}

func resetBy(conn *net.TCPConn) error {
	check(conn.SetLinger(0))
	return hangUp(conn)
}

// meanwhile runs a function once the caller has blocked.
func meanwhile(run func() error) { time.AfterFunc(20*time.Millisecond, func() { run() }) }

// flood writes until that fails.
func flood(conn net.Conn) (total int, err error) {
	for block := make([]byte, 100_000); err == nil; {
		var count int
		count, err = conn.Write(block)
		total += count
	}
	return total, err
}

// countingBytes returns bytes in which a shift shows.
func countingBytes(length int) []byte {
	bytes := make([]byte, length)
	for position := range bytes {
		bytes[position] = byte(position % 251)
	}
	return bytes
}
