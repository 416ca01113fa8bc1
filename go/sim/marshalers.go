package sim

import (
	"encoding"
	"reflect"
	"time"
)

// marshalers returns the methods with which a value writes and reads itself, or nil. The first pair is that of encoding/gob.
func marshalers(pointer reflect.Value) (write func() ([]byte, error), read func([]byte) error) {
	switch value := pointer.Interface().(type) {
	case interface {
		GobEncode() ([]byte, error)
		GobDecode([]byte) error
	}:
		return value.GobEncode, value.GobDecode
	case interface {
		encoding.BinaryMarshaler
		encoding.BinaryUnmarshaler
	}:
		return value.MarshalBinary, value.UnmarshalBinary
	case interface {
		encoding.TextMarshaler
		encoding.TextUnmarshaler
	}:
		return value.MarshalText, value.UnmarshalText
	case interface {
		MarshalJSON() ([]byte, error)
		UnmarshalJSON([]byte) error
	}:
		return value.MarshalJSON, value.UnmarshalJSON
	}
	return nil, nil
}

func isMarshaler(t reflect.Type) bool {
	write, _ := marshalers(reflect.New(t))
	return write != nil
}

func marshalerCodec(t reflect.Type) codec {
	return codec{
		func(w writer, v reflect.Value) writer {
			pointer := reflect.New(t)
			pointer.Elem().Set(v)
			write, _ := marshalers(pointer)

			data, err := write()
			if err != nil {
				panic(err)
			}
			return w.Bytes(data)
		},
		func(r *reader, v reflect.Value) {
			_, read := marshalers(v.Addr())
			if err := read(r.Bytes()); err != nil {
				panic(err)
			}
		},
	}
}

// timeCodec writes a local time as one number if that can hold it, which is much faster.
func timeCodec() codec {
	whole := marshalerCodec(reflect.TypeFor[time.Time]())
	return codec{
		func(w writer, v reflect.Value) writer {
			if t := v.Interface().(time.Time); t.Location() == time.Local && time.Unix(0, t.UnixNano()).Equal(t) {
				return w.Number(int(t.UnixNano()))
			}
			return whole.encode(w, v)
		},
		func(r *reader, v reflect.Value) {
			if r.HasNumber() {
				*v.Addr().Interface().(*time.Time) = time.Unix(0, int64(r.Number()))
			} else {
				whole.decode(r, v)
			}
		},
	}
}
