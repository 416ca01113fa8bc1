package linux

import (
	"net"
	"os"
	"syscall"
	"time"
)

func init() {
	group("tcp listeners",
		withListener("address in use", func(l *net.TCPListener) any {
			return outcome(net.Listen("tcp", l.Addr().String()))
		}),
		withListener("any address in use", func(l *net.TCPListener) any {
			return outcome(errorOnly(net.ListenTCP("tcp4", &net.TCPAddr{Port: portOf(l)})))
		}),
		withListener("one port at two addresses", func(l *net.TCPListener) any {
			return outcome(must(net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2), Port: portOf(l)})).Close())
		}),
		withListener("listen again", func(l *net.TCPListener) any {
			a, b := dialTo(l), must(l.Accept())
			return outcome(l.Close(), must(net.Listen("tcp", l.Addr().String())).Close(), say(a, "x"), hear(b, 1))
		}),
		withListener("order of the backlog", func(l *net.TCPListener) any {
			return outcome(say(dialTo(l), "1"), say(dialTo(l), "2"), hear(must(l.Accept()), 1), hear(must(l.Accept()), 1))
		}),
		withListener("closed before accept", func(l *net.TCPListener) any {
			return outcome(hangUp(dialTo(l)), hear(must(l.Accept()), 1))
		}),
		withListener("reset before accept", func(l *net.TCPListener) any {
			return outcome(resetBy(dialTo(l)), hear(must(l.Accept()), 1))
		}),
		withListener("close resets the backlog", func(l *net.TCPListener) any {
			a := dialTo(l)
			return outcome(say(a, "x"), hangUp(l), hear(a, 1))
		}),
		withListener("close wakes accept", func(l *net.TCPListener) any {
			meanwhile(l.Close)
			return outcome(l.Accept())
		}),
		withListener("shutdown", func(l *net.TCPListener) any {
			return outcome(syscall.Shutdown(descriptorOf(l), syscall.SHUT_RD), errorOnly(l.Accept()))
		}),
		withListener("from a file", func(l *net.TCPListener) any {
			other := must(net.FileListener(must(l.File())))
			return outcome(l.Close(), say(dialTo(other), "x"), hear(must(other.Accept()), 1))
		}),
		withListener("a chosen source", func(l *net.TCPListener) any {
			dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 3)}}
			defer must(dialer.Dial("tcp", l.Addr().String())).Close()
			return outcome(must(l.Accept()).RemoteAddr().(*net.TCPAddr).IP)
		}),
		withListener("one source twice", func(l *net.TCPListener) any {
			dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 3)}}
			dialer.Control = func(_, _ string, raw syscall.RawConn) error {
				return raw.Control(func(fd uintptr) {
					check(syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
				})
			}
			first := must(dialer.Dial("tcp", l.Addr().String()))
			defer first.Close()
			dialer.LocalAddr = first.LocalAddr()
			return outcome(errorOnly(dialer.Dial("tcp", l.Addr().String())))
		}),
		withListener("dial without a host", func(l *net.TCPListener) any {
			return outcome(must(net.DialTCP("tcp4", nil, &net.TCPAddr{Port: portOf(l)})).RemoteAddr().(*net.TCPAddr).IP)
		}),
	)
}

func init() {
	group("tcp calls",
		withSocket("refused", func(fd int, address *net.TCPAddr) any {
			return outcome(net.Dial("tcp", address.String()))
		}),
		withSocket("a full backlog", func(fd int, address *net.TCPAddr) any {
			dial := func(limit time.Duration) error { return errorOnly(net.DialTimeout("tcp", address.String(), limit)) }
			return outcome(syscall.Listen(fd, 1), dial(time.Minute), dial(time.Minute), dial(50*time.Millisecond))
		}),
		withSocket("bind twice", func(fd int, address *net.TCPAddr) any {
			return outcome(syscall.Bind(fd, localPort(0)))
		}),
		withSocket("bound without reuse", func(fd int, address *net.TCPAddr) any {
			return outcome(net.Listen("tcp", address.String()))
		}),
		withSocket("accept without listen", func(fd int, address *net.TCPAddr) any {
			return outcome(syscall.Accept(fd))
		}),
		withSocket("read without a peer", func(fd int, address *net.TCPAddr) any {
			return outcome(syscall.Read(fd, make([]byte, 1)))
		}),
		withSocket("write without a peer", func(fd int, address *net.TCPAddr) any {
			return outcome(syscall.Sendto(fd, []byte("x"), syscall.MSG_NOSIGNAL, nil))
		}),
		withSocket("shutdown without a peer", func(fd int, address *net.TCPAddr) any {
			return outcome(syscall.Shutdown(fd, syscall.SHUT_WR), syscall.Shutdown(fd, 7))
		}),
		withSocket("blocking connect", func(fd int, address *net.TCPAddr) any {
			l := listenLocally()
			defer l.Close()
			return outcome(syscall.Connect(fd, localPort(portOf(l))), syscall.Connect(fd, localPort(portOf(l))), syscall.Listen(fd, 1))
		}),
		withSocket("blocking accept", func(fd int, address *net.TCPAddr) any {
			check(syscall.Listen(fd, 1))
			meanwhile(func() error { return errorOnly(net.Dial("tcp", address.String())) })
			other, from, err := syscall.Accept(fd)
			return outcome(from.(*syscall.SockaddrInet4).Addr, err, syscall.Close(other))
		}),
		withSocket("calls for files", func(fd int, address *net.TCPAddr) any {
			return outcome(errorOnly(syscall.Seek(fd, 0, 0)), syscall.Fsync(fd))
		}),
		Case{"no socket", func() any {
			return outcome(syscall.Listen(int(must(os.Create("f")).Fd()), 1), syscall.Listen(4000, 1))
		}},
		Case{"an absent Unix socket", func() any { return outcome(net.Dial("unix", "absent")) }},
		Case{"the loopback interface", func() any {
			lo := must(net.InterfaceByName("lo"))
			return outcome(lo.Index, lo.Flags, must(lo.Addrs())[0])
		}},
	)
}

func init() {
	group("tcp options",
		withEnds("addresses match", func(a, b *net.TCPConn) any {
			return outcome(a.LocalAddr().String() == b.RemoteAddr().String(), a.RemoteAddr().String() == b.LocalAddr().String())
		}),
		withEnds("no delay", func(a, b *net.TCPConn) any {
			before := socketOption(a, syscall.IPPROTO_TCP, syscall.TCP_NODELAY)
			return outcome(before, a.SetNoDelay(false), socketOption(a, syscall.IPPROTO_TCP, syscall.TCP_NODELAY))
		}),
		withEnds("default keep-alive", func(a, b *net.TCPConn) any {
			return outcome(socketOption(b, syscall.SOL_SOCKET, syscall.SO_KEEPALIVE))
		}),
		withEnds("keep-alive period", func(a, b *net.TCPConn) any {
			return outcome(a.SetKeepAlivePeriod(time.Minute), socketOption(a, syscall.IPPROTO_TCP, syscall.TCP_KEEPIDLE))
		}),
		withEnds("keep-alive too long", func(a, b *net.TCPConn) any {
			return outcome(a.SetKeepAlivePeriod(10 * time.Hour))
		}),
		withEnds("buffer", func(a, b *net.TCPConn) any {
			return outcome(a.SetReadBuffer(32768), socketOption(a, syscall.SOL_SOCKET, syscall.SO_RCVBUF))
		}),
		withEnds("pending error", func(a, b *net.TCPConn) any {
			return outcome(resetBy(b), socketOption(a, syscall.SOL_SOCKET, syscall.SO_ERROR), hear(a, 1))
		}),
		withEnds("type", func(a, b *net.TCPConn) any {
			return outcome(socketOption(a, syscall.SOL_SOCKET, syscall.SO_TYPE), must(must(a.File()).Stat()).Mode())
		}),
		withEnds("no Multipath TCP", func(a, b *net.TCPConn) any { return outcome(a.MultipathTCP()) }),
	)
}
