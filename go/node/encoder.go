package node

import (
	"bytes"
	"encoding/json"
	"strconv"
)

// An encoder builds one line of JSON. It encodes each value at once, so a node may change the value afterwards.
type encoder struct {
	bytes.Buffer
	json *json.Encoder
}

func newEncoder() *encoder {
	e := &encoder{}
	e.json = json.NewEncoder(&e.Buffer)
	return e
}

// value appends any value. It panics if the value has no form in JSON.
func (e *encoder) value(value any) {
	if number, ok := value.(uint64); ok {
		e.Write(strconv.AppendUint(e.AvailableBuffer(), number, 10))
		return
	}
	if err := e.json.Encode(value); err != nil {
		panic(err)
	}
	e.dropLast()
}

// dropLast removes the newline after a value, or the brace that ends an object.
func (e *encoder) dropLast() { e.Truncate(e.Len() - 1) }

// next begins a further element of an array, or field of an object.
func (e *encoder) next() {
	if last := e.Bytes()[e.Len()-1]; last != '[' && last != '{' {
		e.WriteByte(',')
	}
}

// key begins a field. The name needs no escapes.
func (e *encoder) key(name string) {
	e.next()
	e.WriteByte('"')
	e.WriteString(name)
	e.WriteString(`":`)
}

func (e *encoder) field(name string, value any) *encoder {
	e.key(name)
	e.value(value)
	return e
}

// action begins an action. Its fields follow, and then end.
func (e *encoder) action(name string) *encoder {
	e.next()
	e.WriteByte('{')
	e.key(name)
	e.WriteByte('{')
	return e
}

func (e *encoder) end() { e.WriteString("}}") }
