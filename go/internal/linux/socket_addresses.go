//go:build seaworthy_linux

package linux

import (
	"encoding/binary"
	"strconv"
	"syscall"
)

const (
	anyIP      = 0
	loopbackIP = 127<<24 | 1
	// firstIP is the address of node 0.
	firstIP = 10<<24 | 1
	// earlyHosts is the number of nodes that have a name in init functions, where their count is unknown.
	earlyHosts = 64
)

// An endpoint is an address of IPv4 with a port.
type endpoint struct{ ip, port int }

func endpointOf(number int) endpoint { return endpoint{number >> 16, number & 0xffff} }
func (e endpoint) number() int       { return e.ip<<16 | e.port }

func (e endpoint) overlaps(other endpoint) bool {
	return e.port == other.port && (e.ip == other.ip || e.ip == anyIP || other.ip == anyIP)
}

// parseEndpoint reads a sockaddr_in.
func parseEndpoint(bytes []byte) (endpoint, syscall.Errno) {
	if len(bytes) < syscall.SizeofSockaddrInet4 {
		return endpoint{}, syscall.EINVAL
	}
	if binary.LittleEndian.Uint16(bytes) != syscall.AF_INET {
		return endpoint{}, syscall.EAFNOSUPPORT
	}
	return endpoint{int(binary.BigEndian.Uint32(bytes[4:])), int(binary.BigEndian.Uint16(bytes[2:]))}, 0
}

// bytes returns a sockaddr_in.
func (e endpoint) bytes() []byte {
	bytes := make([]byte, syscall.SizeofSockaddrInet4)
	binary.LittleEndian.PutUint16(bytes, syscall.AF_INET)
	binary.BigEndian.PutUint16(bytes[2:], uint16(e.port))
	binary.BigEndian.PutUint32(bytes[4:], uint32(e.ip))
	return bytes
}

func isLoopback(ip int) bool { return ip>>24 == loopbackIP>>24 }
func isOwnIP(ip int) bool    { return isLoopback(ip) || ip == firstIP+self() }

// sourceIP returns the address from which this machine reaches another.
func sourceIP(to int) int {
	if isLoopback(to) {
		return loopbackIP
	}
	return firstIP + self()
}

// networkFile returns the text of a file that configures the network.
func networkFile(path string) (string, bool) {
	switch path {
	case "/etc/hosts":
		return hostsFile(), true
	case "/etc/hostname", "/proc/sys/kernel/hostname":
		return hostName(self()) + "\n", true
	case "/etc/nsswitch.conf":
		return "hosts: files\n", true
	case "/etc/resolv.conf":
		// Other queries than those for hosts go to this server over TCP, and are refused.
		return "nameserver 127.0.0.1\noptions use-vc attempts:1\n", true
	case "/etc/services", "/etc/protocols":
		// Go knows the common ones.
		return "", true
	case "/proc/sys/net/core/somaxconn":
		return strconv.Itoa(backlogLimit) + "\n", true
	}
	return "", false
}

func hostsFile() string {
	count := nodes
	if count == 0 {
		// Go keeps the file for five seconds.
		count = earlyHosts
	}

	text := "127.0.0.1 localhost\n"
	// A client has a number above those of the nodes.
	for id := range max(count, node+1) {
		ip := firstIP + id
		text += "10.0." + strconv.Itoa(ip>>8&0xff) + "." + strconv.Itoa(ip&0xff) + " " + hostName(id) + "\n"
	}
	return text
}
