package sim

import "encoding/binary"

// The tags of values. The simulator's file value.rs describes them.
const (
	tagNil = iota
	tagNumber
	tagBytes
	tagList
)

// writer appends values.
type writer []byte

func (w writer) none() writer          { return append(w, tagNil) }
func (w writer) number(n int) writer   { return binary.AppendVarint(append(w, tagNumber), int64(n)) }
func (w writer) list(n int) writer     { return binary.AppendUvarint(append(w, tagList), uint64(n)) }
func (w writer) length(n int) writer   { return binary.AppendUvarint(append(w, tagBytes), uint64(n)) }
func (w writer) bytes(b []byte) writer { return append(w.length(len(b)), b...) }
func (w writer) text(s string) writer  { return append(w.length(len(s)), s...) }

func (w writer) flag(isSet bool) writer {
	if isSet {
		return w.number(1)
	}
	return w.number(0)
}

func (w writer) numbers(all []int) writer {
	w = w.list(len(all))
	for _, n := range all {
		w = w.number(n)
	}
	return w
}

func (w writer) texts(all []string) writer {
	w = w.list(len(all))
	for _, s := range all {
		w = w.text(s)
	}
	return w
}

// reader takes values from the front of its bytes. Nil reads as the zero of every kind.
type reader struct{ rest []byte }

// head takes a tag and the number after it.
func (r *reader) head(tag byte) uint64 {
	if r.takeNil() {
		return 0
	}
	if r.rest[0] != tag {
		panic("sim: the types of a call differ from those of its method")
	}
	n, size := binary.Uvarint(r.rest[1:])
	r.rest = r.rest[1+size:]
	return n
}

func (r *reader) takeNil() bool {
	isNil := r.rest[0] == tagNil
	if isNil {
		r.rest = r.rest[1:]
	}
	return isNil
}

func (r *reader) number() int {
	n := r.head(tagNumber)
	return int(n>>1) ^ -int(n&1)
}

func (r *reader) flag() bool { return r.number() != 0 }
func (r *reader) list() int  { return int(r.head(tagList)) }

// bytes returns a part of the reader's own bytes.
func (r *reader) bytes() []byte {
	n := r.head(tagBytes)
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

func (r *reader) numbers() []int {
	all := make([]int, r.list())
	for i := range all {
		all[i] = r.number()
	}
	return all
}
