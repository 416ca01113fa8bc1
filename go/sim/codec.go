package sim

import (
	"math"
	"reflect"
	"slices"
	"time"
	"unsafe"

	"seaworthy/internal/host"
)

// codec copies the values of one type between nodes. Only exported fields travel, also those of an embedded struct.
type codec struct {
	encode func(writer, reflect.Value) writer
	decode func(*reader, reflect.Value)
}

var codecs = map[reflect.Type]*codec{}

// The kinds of type in a schema.
const (
	kindNumber = iota
	kindBoolean
	kindText
	kindList
	kindStruct
	kindOther
)

func codecOf(t reflect.Type) *codec {
	c := codecs[t]
	if c == nil {
		// A type may contain itself, so its codec is known before it is complete.
		c = new(codec)
		codecs[t] = c
		*c = newCodec(t)
	}
	return c
}

func isBytes(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8
}

// promotesFields reports whether a field is an embedded struct with exported fields, or a pointer to one.
func promotesFields(field reflect.StructField) bool {
	t := field.Type
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	isEmbedded := field.Anonymous && t.Kind() == reflect.Struct
	return isEmbedded && slices.ContainsFunc(reflect.VisibleFields(t), reflect.StructField.IsExported)
}

// exported returns the positions of the fields that travel.
func exported(t reflect.Type) (fields []int) {
	for i := range t.NumField() {
		field := t.Field(i)
		if field.IsExported() && field.Type.Kind() != reflect.Func && field.Type.Kind() != reflect.Chan || promotesFields(field) {
			fields = append(fields, i)
		}
	}

	// A type with only private fields of its own knows best how to copy them.
	if !slices.ContainsFunc(fields, func(i int) bool { return t.Field(i).IsExported() }) && isMarshaler(t) {
		return nil
	}
	return fields
}

func newCodec(t reflect.Type) codec {
	switch zero := reflect.Zero(t); {
	case zero.CanInt():
		return codec{
			func(w writer, v reflect.Value) writer { return w.Number(int(v.Int())) },
			func(r *reader, v reflect.Value) { v.SetInt(int64(r.Number())) },
		}
	case zero.CanUint():
		return codec{
			func(w writer, v reflect.Value) writer { return w.Number(int(v.Uint())) },
			func(r *reader, v reflect.Value) { v.SetUint(uint64(r.Number())) },
		}
	case zero.CanFloat():
		return codec{
			func(w writer, v reflect.Value) writer { return w.Number(int(math.Float64bits(v.Float()))) },
			func(r *reader, v reflect.Value) { v.SetFloat(math.Float64frombits(uint64(r.Number()))) },
		}
	case t.Kind() == reflect.Bool:
		return codec{
			func(w writer, v reflect.Value) writer { return w.Flag(v.Bool()) },
			func(r *reader, v reflect.Value) { v.SetBool(r.Flag()) },
		}
	case t.Kind() == reflect.String:
		return codec{
			func(w writer, v reflect.Value) writer { return w.Text(v.String()) },
			func(r *reader, v reflect.Value) { v.SetString(string(r.Bytes())) },
		}
	case isBytes(t):
		return nilable(codec{
			func(w writer, v reflect.Value) writer { return w.Bytes(v.Bytes()) },
			func(r *reader, v reflect.Value) { v.SetBytes(r.Bytes()) },
		})
	case t == reflect.TypeFor[time.Time]():
		return nilable(timeCodec())
	case t.Kind() == reflect.Struct && len(exported(t)) == 0 && isMarshaler(t):
		return marshalerCodec(t)
	case t.Kind() == reflect.Struct:
		return structCodec(t)
	case t.Kind() == reflect.Array:
		return listCodec(t)
	case t.Kind() == reflect.Slice:
		return nilable(listCodec(t))
	case t.Kind() == reflect.Map:
		return nilable(mapCodec(t))
	case t.Kind() == reflect.Pointer:
		inner := codecOf(t.Elem())
		return nilable(codec{
			func(w writer, v reflect.Value) writer { return inner.encode(w, v.Elem()) },
			func(r *reader, v reflect.Value) { v.Set(reflect.New(t.Elem())); inner.decode(r, v.Elem()) },
		})
	case t.Kind() == reflect.Interface:
		return nilable(codec{encodeDynamic, decodeDynamic})
	}
	host.Unsupported("a call cannot carry a value of the type " + t.String())
	return codec{}
}

// nilable writes the zero of a type as nil.
func nilable(c codec) codec {
	return codec{
		func(w writer, v reflect.Value) writer {
			if v.IsZero() {
				return w.None()
			}
			return c.encode(w, v)
		},
		func(r *reader, v reflect.Value) {
			if r.TakeNil() {
				v.SetZero()
			} else {
				c.decode(r, v)
			}
		},
	}
}

func structCodec(t reflect.Type) codec {
	fields := exported(t)
	inner := make([]*codec, len(fields))
	for i, field := range fields {
		inner[i] = codecOf(t.Field(field).Type)
	}
	return codec{
		func(w writer, v reflect.Value) writer {
			w = w.List(len(fields))
			for i, field := range fields {
				w = inner[i].encode(w, v.Field(field))
			}
			return w
		},
		func(r *reader, v reflect.Value) {
			for i := range r.List() {
				field := v.Field(fields[i])
				if !field.CanSet() {
					field = reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem()
				}
				inner[i].decode(r, field)
			}
		},
	}
}

func listCodec(t reflect.Type) codec {
	inner := codecOf(t.Elem())
	return codec{
		func(w writer, v reflect.Value) writer {
			w = w.List(v.Len())
			for i := range v.Len() {
				w = inner.encode(w, v.Index(i))
			}
			return w
		},
		func(r *reader, v reflect.Value) {
			n := r.List()
			if t.Kind() == reflect.Slice {
				v.Set(reflect.MakeSlice(t, n, n))
			}
			for i := range n {
				inner.decode(r, v.Index(i))
			}
		},
	}
}

func mapCodec(t reflect.Type) codec {
	keys, values := codecOf(t.Key()), codecOf(t.Elem())
	return codec{
		func(w writer, v reflect.Value) writer {
			w = w.List(2 * v.Len())
			for pair := v.MapRange(); pair.Next(); {
				w = values.encode(keys.encode(w, pair.Key()), pair.Value())
			}
			return w
		},
		func(r *reader, v reflect.Value) {
			v.Set(reflect.MakeMap(t))
			for range r.List() / 2 {
				key, value := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
				keys.decode(r, key)
				values.decode(r, value)
				v.SetMapIndex(key, value)
			}
		},
	}
}

// address returns the word of a reflect.Type that points to the type's description. All nodes are the same program, so it means
// the same to all of them, and no type needs to be registered.
func address(t *reflect.Type) *unsafe.Pointer { return &(*[2]unsafe.Pointer)(unsafe.Pointer(t))[1] }

// anchor is a type from which the addresses of the others are counted.
var anchor = reflect.TypeFor[string]()

func encodeDynamic(w writer, v reflect.Value) writer {
	t := v.Elem().Type()
	offset := int(uintptr(*address(&t))) - int(uintptr(*address(&anchor)))
	return codecOf(t).encode(w.List(2).Number(offset), v.Elem())
}

func decodeDynamic(r *reader, v reflect.Value) {
	r.List()
	t := anchor
	*address(&t) = unsafe.Add(*address(&anchor), r.Number())
	value := reflect.New(t).Elem()
	codecOf(t).decode(r, value)
	v.Set(value)
}

// withSchema describes a type, so that the simulator can find fields by their names.
func withSchema(w writer, t reflect.Type, depth int) writer {
	switch zero := reflect.Zero(t); {
	case depth > 5:
	case zero.CanInt() || zero.CanUint():
		return w.List(1).Number(kindNumber)
	case t.Kind() == reflect.Bool:
		return w.List(1).Number(kindBoolean)
	case t.Kind() == reflect.String || isBytes(t):
		return w.List(1).Number(kindText)
	case t.Kind() == reflect.Pointer:
		return withSchema(w, t.Elem(), depth+1)
	case t.Kind() == reflect.Slice:
		return withSchema(w.List(2).Number(kindList), t.Elem(), depth+1)
	case t.Kind() == reflect.Struct:
		fields := exported(t)
		w = w.List(2).Number(kindStruct).List(len(fields))
		for _, i := range fields {
			w = withSchema(w.List(3).Text(t.Field(i).Name), t.Field(i).Type, depth+1).Texts(messageTypes(t.Field(i)))
		}
		return w
	}
	return w.List(1).Number(kindOther)
}

// messageTypes returns the names of the first values of a field that may say which message its struct is.
func messageTypes(field reflect.StructField) (names []string) {
	const valuesMax = 32
	t := field.Type
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	value := reflect.New(t)
	named, hasNames := value.Interface().(interface{ String() string })
	if !hasNames || field.Name != "Type" && field.Name != "MsgType" || !value.Elem().CanInt() && !value.Elem().CanUint() {
		return nil
	}

	// String may panic for a value after the last one.
	defer func() { _ = recover() }()
	for number := range valuesMax {
		value.Elem().Set(reflect.ValueOf(number).Convert(t))
		names = append(names, named.String())
	}
	return names
}

// encode returns the bytes of a value, or of what it points to.
func encode(value any) []byte {
	v := reflect.Indirect(reflect.ValueOf(value))
	return codecOf(v.Type()).encode(make(writer, 0, 64), v)
}

// decode fills what a pointer points to. The result shares memory with data.
func decode(data []byte, pointer any) {
	v := reflect.ValueOf(pointer).Elem()
	codecOf(v.Type()).decode(&reader{Rest: data}, v)
}
