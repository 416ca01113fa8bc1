package threaded

import (
	"encoding/binary"
	"hash/crc32"
)

// headSize is the size of what comes before the payload of a record: its length and its checksum.
const headSize = 8

// record returns a record with the term, the vote, and the entries after the first kept ones. The first record of a new file
// also has the snapshot.
func record(state State, kept int, hasSnapshot bool) []byte {
	data := make([]byte, headSize)
	put := func(numbers ...int) {
		for _, number := range numbers {
			data = binary.AppendUvarint(data, uint64(number))
		}
	}
	if hasSnapshot {
		put(state.Snapshot.Index, state.Snapshot.Term, state.Log.Base, state.Log.BaseTerm, len(state.Snapshot.Data))
		data = append(data, state.Snapshot.Data...)
	} else {
		put(0)
	}
	if state.HasVoted {
		put(state.Term, state.Vote+1)
	} else {
		put(state.Term, 0)
	}
	put(kept, len(state.Log.Entries)-kept)
	for _, entry := range state.Log.Entries[kept:] {
		put(entry.Term, len(entry.Command))
		data = append(data, entry.Command...)
	}
	binary.BigEndian.PutUint32(data, uint32(len(data)-headSize))
	binary.BigEndian.PutUint32(data[4:], crc32.ChecksumIEEE(data[headSize:]))
	return data
}

// nextRecord returns the payload of the first record, or nil if the data end before it does. A file can have its full size
// although a write is torn, so only the checksum shows that the payload is intact.
func nextRecord(data []byte) (payload []byte, isIntact bool) {
	if len(data) < headSize {
		return nil, false
	}
	length := int(binary.BigEndian.Uint32(data))
	if length == 0 || length > len(data)-headSize {
		return nil, false
	}
	payload = data[headSize:][:length]
	return payload, crc32.ChecksumIEEE(payload) == binary.BigEndian.Uint32(data[4:])
}

// replay applies the payload of a record.
func (s *State) replay(payload []byte) {
	number := func() int {
		value, size := binary.Uvarint(payload)
		payload = payload[size:]
		return int(value)
	}
	bytes := func() (value []byte) {
		length := number()
		value, payload = payload[:length:length], payload[length:]
		return value
	}
	if index := number(); index > 0 {
		s.Snapshot.Index, s.Snapshot.Term, s.Log.Base, s.Log.BaseTerm = index, number(), number(), number()
		s.Snapshot.Data = bytes()
	}
	s.Term, s.Vote = number(), number()-1
	s.HasVoted = s.Vote >= 0
	s.Log.Entries = s.Log.Entries[:number()]
	for range number() {
		s.Log.Entries = append(s.Log.Entries, Entry{number(), string(bytes())})
	}
}
