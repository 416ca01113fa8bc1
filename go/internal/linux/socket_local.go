//go:build seaworthy_linux

package linux

import (
	"encoding/binary"
	"slices"
	"strconv"
	"syscall"
)

// A unixSocket finds no server, as on a machine without syslog and systemd.
type unixSocket struct {
	null
	waiters
}

func (*unixSocket) serve(c *call) (int, syscall.Errno) {
	const familyLength = 2

	switch {
	case c.number == syscall.SYS_CONNECT, c.number == syscall.SYS_SENDTO, c.number == syscall.SYS_SENDMSG:
		return 0, syscall.ENOENT
	case c.number == syscall.SYS_GETSOCKNAME:
		c.fillSized(1, words(syscall.AF_UNIX)[:familyLength])
	case c.number == syscall.SYS_SETSOCKOPT, c.number == syscall.SYS_BIND && c.int(2) == familyLength:
	default:
		unsupported("a server on a Unix socket")
	}
	return 0, 0
}

// A routeSocket lists the interfaces lo and eth0, their addresses and the default route, as rtnetlink(7) does.
type routeSocket struct {
	null
	answer []byte
}

func (r *routeSocket) serve(c *call) (int, syscall.Errno) {
	switch c.number {
	case syscall.SYS_BIND, syscall.SYS_SETSOCKOPT:
	case syscall.SYS_GETSOCKNAME:
		c.fillSized(1, words(syscall.AF_NETLINK, processID, 0))
	case syscall.SYS_SENDTO:
		return r.write(c.bytes(1))
	case syscall.SYS_RECVFROM:
		c.fillSized(4, words(syscall.AF_NETLINK, 0, 0))
		return r.read(c.bytes(1))
	default:
		unsupported("system call " + strconv.Itoa(int(c.number)) + " on a netlink socket")
	}
	return 0, 0
}

func (r *routeSocket) read(to []byte) (int, syscall.Errno) {
	count := copy(to, r.answer)
	r.answer = nil
	return count, 0
}

func (r *routeSocket) write(request []byte) (int, syscall.Errno) {
	const lo, eth0, up = 1, 2, syscall.IFF_UP | syscall.IFF_RUNNING
	if len(request) <= syscall.NLMSG_HDRLEN {
		return 0, syscall.EINVAL
	}
	seq := int(binary.LittleEndian.Uint32(request[8:]))
	add := func(kind int, parts ...[]byte) {
		body := slices.Concat(parts...)
		header := words(syscall.NLMSG_HDRLEN+len(body), kind|syscall.NLM_F_MULTI<<16, seq, processID)
		r.answer = slices.Concat(r.answer, header, body)
	}
	own := binary.BigEndian.AppendUint32(nil, uint32(firstIP+self()))

	switch kind := int(binary.LittleEndian.Uint16(request[4:])); {
	case kind == syscall.RTM_GETLINK:
		add(syscall.RTM_NEWLINK, words(syscall.ARPHRD_LOOPBACK<<16, lo, up|syscall.IFF_LOOPBACK, 0),
			routeAttribute(syscall.IFLA_IFNAME, []byte("lo\x00")), routeAttribute(syscall.IFLA_MTU, words(65536)))
		add(syscall.RTM_NEWLINK, words(syscall.ARPHRD_ETHER<<16, eth0, up|syscall.IFF_BROADCAST|syscall.IFF_MULTICAST, 0),
			routeAttribute(syscall.IFLA_IFNAME, []byte("eth0\x00")), routeAttribute(syscall.IFLA_MTU, words(1500)),
			routeAttribute(syscall.IFLA_ADDRESS, append([]byte{2, 0}, own...)))
	case request[syscall.NLMSG_HDRLEN] == syscall.AF_INET6:
	case kind == syscall.RTM_GETADDR:
		add(syscall.RTM_NEWADDR, words(syscall.AF_INET|8<<8, lo), routeAttribute(syscall.IFA_LOCAL, []byte{127, 0, 0, 1}))
		add(syscall.RTM_NEWADDR, words(syscall.AF_INET|16<<8, eth0), routeAttribute(syscall.IFA_LOCAL, own))
	case kind == syscall.RTM_GETROUTE:
		add(syscall.RTM_NEWROUTE, words(syscall.AF_INET, syscall.RT_TABLE_MAIN|syscall.RTN_UNICAST<<24, 0),
			routeAttribute(syscall.RTA_PREFSRC, own), routeAttribute(syscall.RTA_OIF, words(eth0)))
	default:
		unsupported("the netlink request " + strconv.Itoa(kind))
	}

	add(syscall.NLMSG_DONE, words(0))
	return len(request), 0
}

func routeAttribute(kind int, value []byte) []byte {
	padding := make([]byte, -len(value)&3)
	return slices.Concat(words(syscall.SizeofRtAttr+len(value)|kind<<16), value, padding)
}
