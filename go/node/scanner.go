package node

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"strconv"
)

// decode replaces the fields by those of a line.
func (e *eventFields) decode(line []byte) error {
	*e = eventFields{}
	if e.scan(line) {
		return nil
	}
	*e = eventFields{}
	return json.Unmarshal(line, e)
}

// scan reads the frequent events several times as fast as encoding/json. It returns false for all others.
func (e *eventFields) scan(line []byte) bool {
	s := scanner{rest: line}
	s.object(func(name []byte) {
		switch string(name) {
		case "event":
			e.Event = string(s.text())
		case "slot":
			e.Slot = int(s.number(strconv.IntSize - 1))
		case "now":
			e.Now = s.number(64)
		case "from":
			e.From = s.number(64)
		case "write":
			e.Write = s.number(64)
		case "index":
			e.Index = s.number(64)
		case "timer":
			e.Timer = Timer(s.text())
		case "command":
			e.Command = s.base64()
		case "message":
			e.scanMessage(&s)
		default:
			s.failed = true
		}
	})
	return !s.failed && len(s.rest) == 0
}

func (e *eventFields) scanMessage(s *scanner) {
	s.object(func(name []byte) {
		switch {
		case string(name) == "term":
			e.Message.Term = s.number(64)
		case string(name) == "body":
			e.Message.Body = s.base64()
		case string(name) == "type":
			s.text()
		case !s.take("true") && !s.take("false"):
			s.number(64)
		}
	})
}

// A scanner reads JSON that has no spaces, escapes or arrays. After it has failed, its results mean nothing.
type scanner struct {
	rest   []byte
	failed bool
}

func (s *scanner) require(holds bool) { s.failed = s.failed || !holds }

// take skips a token if it comes next, and returns whether it did.
func (s *scanner) take(token string) bool {
	isNext := len(s.rest) >= len(token) && string(s.rest[:len(token)]) == token
	if isNext {
		s.rest = s.rest[len(token):]
	}
	return isNext
}

// object calls field for each name. That call must read the value.
func (s *scanner) object(field func(name []byte)) {
	s.require(s.take("{"))
	for hasMore := true; hasMore && !s.failed; hasMore = s.take(",") {
		name := s.text()
		s.require(s.take(":"))
		field(name)
	}
	s.require(s.take("}"))
}

func (s *scanner) text() []byte {
	s.require(s.take(`"`))
	text, rest, isClosed := bytes.Cut(s.rest, []byte{'"'})
	s.require(isClosed && bytes.IndexByte(text, '\\') < 0)
	s.rest = rest
	return text
}

func (s *scanner) base64() []byte {
	// An empty command is not nil.
	decoded, err := base64.StdEncoding.AppendDecode([]byte{}, s.text())
	s.require(err == nil)
	return decoded
}

func (s *scanner) number(bits int) uint64 {
	end := 0
	for end < len(s.rest) && '0' <= s.rest[end] && s.rest[end] <= '9' {
		end++
	}
	number, err := strconv.ParseUint(string(s.rest[:end]), 10, bits)
	s.require(err == nil)
	s.rest = s.rest[end:]
	return number
}
