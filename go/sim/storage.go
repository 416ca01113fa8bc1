package sim

import (
	"bytes"
	"maps"
	"slices"

	"seaworthy/internal/host"
)

// stored has what is durable.
var stored = map[string][]byte{}

// Part is one part of a [Write]: a change of a key, or what the write means.
type Part struct {
	key     string
	value   []byte
	meaning writer
}

// Put sets the value of a key.
func Put(key string, value []byte) Part { return Part{key: key, value: append([]byte{}, value...)} }

// Delete removes a key.
func Delete(key string) Part { return Part{key: key} }

func meaning(kind, fields int) writer { return writer{}.List(1 + fields).Number(kind) }

// Term says that the write stores the current term. This and the next functions are for [Program.DescribesWrites].
func Term(term int) Part { return Part{meaning: meaning(0, 1).Number(term)} }

// Vote says that the write stores a vote. A negative candidate means no vote, and is the same as [Term].
func Vote(term, candidate int) Part {
	if candidate < 0 {
		return Term(term)
	}
	return Part{meaning: meaning(1, 2).Number(term).Number(candidate)}
}

// Entry says that the write stores an entry, with a command of [Program.Propose] or without one. If another entry had the index,
// the log ends here.
func Entry(index, term int, command string) Part {
	return Part{meaning: meaning(2, 3).Number(index).Number(term).Text(command)}
}

// Configuration says that the write stores an entry with a configuration, which is in force at once.
func Configuration(index, term int, voters, learners []int) Part {
	return Part{meaning: meaning(3, 4).Number(index).Number(term).Numbers(voters).Numbers(learners)}
}

// Removal says that the write removes the entries from first to last: the beginning of the log, or its end.
func Removal(first, last int) Part { return Part{meaning: meaning(4, 2).Number(first).Number(last)} }

// SnapshotAt says that the write stores a snapshot up to this index.
func SnapshotAt(index int) Part { return Part{meaning: meaning(5, 1).Number(index)} }

// Write changes keys, and blocks until that is durable. A crash keeps all of its changes or none. Only then does [Read] see them.
func Write(parts ...Part) {
	host.Point()
	number, waiter := await()
	emitWrite(fromWrite, number, parts)
	writes[number] = parts
	<-waiter
	host.PointAfter()
}

// Wrote reports what the Raft has made durable in its own files. It is a [Write] that takes no time and meets no fault: its keys
// are the adapter's notes, and last until the disk is wiped. Use each key with only one of the two functions.
func Wrote(parts ...Part) {
	emitWrite(fromWrote, 0, parts)
	store(parts)
}

func emitWrite(kind, number int, parts []Part) {
	changes := 0
	for _, part := range parts {
		if part.meaning == nil {
			changes++
		}
	}

	if changes < len(parts) {
		host.Origin()
	}
	w := frame(kind, 3).Number(number).List(changes)
	for _, part := range parts {
		if part.value != nil {
			w = w.List(2).Text(part.key).Bytes(part.value)
		} else if part.meaning == nil {
			w = w.List(2).Text(part.key).None()
		}
	}
	w = w.List(len(parts) - changes)
	for _, part := range parts {
		w = append(w, part.meaning...)
	}
	emit(w)
}

// writes has the writes in progress, by number.
var writes = map[int][]Part{}

// finishWrite makes a write visible, if the number is that of one. Goroutines may wake in another order than their writes ended.
func finishWrite(number int) {
	store(writes[number])
	delete(writes, number)
}

func store(parts []Part) {
	for _, part := range parts {
		if part.value != nil {
			stored[part.key] = part.value
		} else if part.meaning == nil {
			delete(stored, part.key)
		}
	}
}

// Read returns a copy of the value of a key, or nil if there is none.
func Read(key string) []byte { return bytes.Clone(stored[key]) }

// Keys returns all keys in order.
func Keys() []string { return slices.Sorted(maps.Keys(stored)) }

// Encode returns the bytes of a value's exported fields, for [Put]. It takes what a [Call] can carry.
func Encode(value any) []byte { return encode(value) }

// Decode fills what pointer points to from the result of [Encode].
func Decode(data []byte, pointer any) { decode(bytes.Clone(data), pointer) }
