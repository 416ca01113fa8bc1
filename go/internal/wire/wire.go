// Package wire writes and reads the values of which frames consist.
package wire

import "encoding/binary"

// The tags of values. The simulator's file value.rs describes them.
const (
	tagNil = iota
	tagNumber
	tagBytes
	tagList
)

// Writer appends values.
type Writer []byte

// None appends nil.
func (w Writer) None() Writer { return append(w, tagNil) }

// Number appends a number.
func (w Writer) Number(n int) Writer { return binary.AppendVarint(append(w, tagNumber), int64(n)) }

// List begins a list of n values.
func (w Writer) List(n int) Writer { return binary.AppendUvarint(append(w, tagList), uint64(n)) }

func (w Writer) length(n int) Writer { return binary.AppendUvarint(append(w, tagBytes), uint64(n)) }

// Bytes appends bytes.
func (w Writer) Bytes(b []byte) Writer { return append(w.length(len(b)), b...) }

// Text appends a string as bytes.
func (w Writer) Text(s string) Writer { return append(w.length(len(s)), s...) }

// Flag appends 1 or 0.
func (w Writer) Flag(isSet bool) Writer {
	if isSet {
		return w.Number(1)
	}
	return w.Number(0)
}

// Numbers appends a list of numbers.
func (w Writer) Numbers(all []int) Writer {
	w = w.List(len(all))
	for _, n := range all {
		w = w.Number(n)
	}
	return w
}

// Texts appends a list of strings.
func (w Writer) Texts(all []string) Writer {
	w = w.List(len(all))
	for _, s := range all {
		w = w.Text(s)
	}
	return w
}

// Reader takes values from the front of its bytes. Nil reads as the zero of every kind.
type Reader struct{ Rest []byte }

// head takes a tag and the number after it.
func (r *Reader) head(tag byte) uint64 {
	if r.TakeNil() {
		return 0
	}
	if r.Rest[0] != tag {
		panic("sim: the types of a call differ from those of its method")
	}
	n, size := binary.Uvarint(r.Rest[1:])
	r.Rest = r.Rest[1+size:]
	return n
}

// TakeNil takes the next value if it is nil, and reports whether it was.
func (r *Reader) TakeNil() bool {
	isNil := r.Rest[0] == tagNil
	if isNil {
		r.Rest = r.Rest[1:]
	}
	return isNil
}

// Number takes a number.
func (r *Reader) Number() int {
	n := r.head(tagNumber)
	return int(n>>1) ^ -int(n&1)
}

// Flag takes a number, and reports whether it is not 0.
func (r *Reader) Flag() bool { return r.Number() != 0 }

// List takes the start of a list, and returns its length.
func (r *Reader) List() int { return int(r.head(tagList)) }

// Bytes returns a part of the reader's own bytes.
func (r *Reader) Bytes() []byte {
	n := r.head(tagBytes)
	b := r.Rest[:n:n]
	r.Rest = r.Rest[n:]
	return b
}

// Numbers takes a list of numbers.
func (r *Reader) Numbers() []int {
	all := make([]int, r.List())
	for i := range all {
		all[i] = r.Number()
	}
	return all
}

// HasNumber reports whether the next value is a number.
func (r *Reader) HasNumber() bool { return r.Rest[0] == tagNumber }

// Text takes bytes as a string.
func (r *Reader) Text() string { return string(r.Bytes()) }

// Texts takes a list of strings.
func (r *Reader) Texts() []string {
	all := make([]string, r.List())
	for i := range all {
		all[i] = r.Text()
	}
	return all
}

// Value takes a value of any kind, and returns a reader of it.
func (r *Reader) Value() Reader {
	all := r.Rest
	for missing := 1; missing > 0; missing-- {
		switch r.Rest[0] {
		case tagList:
			missing += r.List()
		case tagBytes:
			r.Bytes()
		default:
			r.Number()
		}
	}
	return Reader{all[:len(all)-len(r.Rest)]}
}
