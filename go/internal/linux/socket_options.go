//go:build seaworthy_linux

package linux

import (
	"encoding/binary"
	"strconv"
	"syscall"
)

// An optionName has the level of an option in its upper half.
type optionName int64

const (
	ofSocket optionName = syscall.SOL_SOCKET << 32
	ofIP     optionName = syscall.IPPROTO_IP << 32
	ofTCP    optionName = syscall.IPPROTO_TCP << 32

	reuseAddress = ofSocket | syscall.SO_REUSEADDR
	reusePort    = ofSocket | syscall.SO_REUSEPORT
	keepsAlive   = ofSocket | syscall.SO_KEEPALIVE
	keepIdle     = ofTCP | syscall.TCP_KEEPIDLE
	keepInterval = ofTCP | syscall.TCP_KEEPINTVL
	keepCount    = ofTCP | syscall.TCP_KEEPCNT
	userTimeout  = ofTCP | 18
	sendBuffer   = ofSocket | syscall.SO_SNDBUF
	readBuffer   = ofSocket | syscall.SO_RCVBUF
	// These are the two fields of SO_LINGER.
	lingers       = ofSocket | syscall.SO_LINGER
	lingerSeconds = -lingers
)

type socketOption struct {
	name  optionName
	value int
}

// defaultOptions has the options that a program can set. Those without a constant above, and the buffers, have no effect.
var defaultOptions = [...]socketOption{
	{reuseAddress, 0}, {reusePort, 0}, {lingers, 0}, {lingerSeconds, 0}, {sendBuffer, 128 << 10}, {readBuffer, 128 << 10},
	{keepsAlive, 0}, {keepIdle, 7200}, {keepInterval, 75}, {keepCount, 9}, {userTimeout, 0},
	{ofTCP | syscall.TCP_NODELAY, 0}, {ofTCP | syscall.TCP_CORK, 0}, {ofTCP | syscall.TCP_QUICKACK, 1},
	{ofTCP | syscall.TCP_DEFER_ACCEPT, 0}, {ofTCP | syscall.TCP_MAXSEG, 1448},
	{ofSocket | syscall.SO_PRIORITY, 0}, {ofSocket | syscall.SO_BROADCAST, 0},
	{ofIP | syscall.IP_TOS, 0}, {ofIP | syscall.IP_TTL, 64},
}

func findOption(options []socketOption, name optionName) *socketOption {
	for position := range options {
		if options[position].name == name {
			return &options[position]
		}
	}
	return nil
}

// option returns the value of an option. An unknown one ends the run.
func (s *socket) option(name optionName) int {
	found := findOption(s.options, name)
	if found == nil {
		found = findOption(defaultOptions[:], name)
	}
	if found == nil {
		unsupported("the socket option " + strconv.Itoa(int(int32(name))) + " of level " + strconv.Itoa(int(name>>32)))
	}
	return found.value
}

func (s *socket) storeOption(name optionName, value int) {
	if found := findOption(s.options, name); found != nil {
		found.value = value
	} else if value != s.option(name) {
		s.options = append(s.options, socketOption{name, value})
	}
}

func (s *socket) setOption(name optionName, bytes []byte) syscall.Errno {
	if len(bytes) < 4 || name == lingers && len(bytes) < 8 {
		return syscall.EINVAL
	}
	value := int(int32(binary.LittleEndian.Uint32(bytes)))

	switch name {
	case lingers:
		s.storeOption(lingerSeconds, int(binary.LittleEndian.Uint32(bytes[4:])))
	case sendBuffer, readBuffer:
		value = 2 * min(value, 4<<20)
	case keepIdle, keepInterval, keepCount:
		if value < 1 || value > 32767 || name == keepCount && value > 127 {
			return syscall.EINVAL
		}
	case userTimeout:
		if value < 0 {
			return syscall.EINVAL
		}
	}

	s.storeOption(name, value)
	s.sendOption(name)
	return 0
}

// sendOptions passes on the options that were set before the socket had its connection.
func (s *socket) sendOptions() {
	for _, option := range s.options {
		s.sendOption(option.name)
	}
}

func (s *socket) sendOption(name optionName) {
	if s.number == 0 {
		return
	}
	switch name {
	case userTimeout:
		s.notify(tcpPatience, s.option(userTimeout))
	case keepsAlive, keepIdle, keepInterval, keepCount:
		if s.option(keepsAlive) == 0 {
			s.notify(tcpKeepAlive)
		} else {
			s.notify(tcpKeepAlive, s.option(keepIdle), s.option(keepInterval), s.option(keepCount))
		}
	}
}

// optionBytes returns what getsockopt does.
func (s *socket) optionBytes(name optionName) []byte {
	switch name {
	case ofSocket | syscall.SO_ERROR:
		return words(int(s.takeFailure()))
	case ofSocket | syscall.SO_TYPE:
		return words(syscall.SOCK_STREAM)
	case ofSocket | syscall.SO_DOMAIN:
		return words(syscall.AF_INET)
	case ofSocket | syscall.SO_PROTOCOL:
		return words(syscall.IPPROTO_TCP)
	case ofSocket | syscall.SO_ACCEPTCONN:
		if s.phase == listening {
			return words(1)
		}
		return words(0)
	case ofSocket | syscall.SO_RCVTIMEO, ofSocket | syscall.SO_SNDTIMEO:
		return words(0, 0, 0, 0)
	case ofTCP | syscall.TCP_INFO:
		// Only statistics read it.
		return make([]byte, syscall.SizeofTCPInfo)
	case lingers:
		return words(s.option(lingers), s.option(lingerSeconds))
	}
	return words(s.option(name))
}

// words returns the bytes of numbers with 32 bits.
func words(numbers ...int) (bytes []byte) {
	for _, number := range numbers {
		bytes = binary.LittleEndian.AppendUint32(bytes, uint32(number))
	}
	return bytes
}
