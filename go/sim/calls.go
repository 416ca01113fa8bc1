package sim

import (
	"errors"
	"reflect"
	"strings"

	"seaworthy/internal/host"
)

// ErrNoReply says that a call or its reply was lost or late. The other node may have handled it, or may still do so.
var ErrNoReply = errors.New("no reply")

// self is the number of this node.
var self int

// Method is a function that other nodes can call. Each call runs on a goroutine of its own.
type Method struct {
	name             string
	arguments, reply reflect.Type
	run              func(arguments []byte) (reply any, err error)
	isObserved       bool
}

// Name returns the name by which [Call] knows the method.
func (m Method) Name() string { return m.name }

// Types returns the types that its arguments and its reply point to.
func (m Method) Types() (arguments, reply reflect.Type) { return m.arguments, m.reply }

func newMethod(name string, arguments, reply reflect.Type, run func([]byte) (any, error)) Method {
	// A node starts from the memory that init functions leave, so this is done only once.
	codecOf(arguments)
	codecOf(reply)
	return Method{name, arguments, reply, run, false}
}

// Handle returns a method with this name. An error goes to the caller in place of the reply.
func Handle[A, R any](name string, handle func(arguments *A, reply *R) error) Method {
	return newMethod(name, reflect.TypeFor[A](), reflect.TypeFor[R](), func(data []byte) (any, error) {
		arguments, reply := new(A), new(R)
		decode(data, arguments)
		return reply, handle(arguments, reply)
	})
}

// MethodsOf returns the methods of the value that a variable will hold, as net/rpc finds them: those that take a struct or a
// pointer to one, and a pointer to the reply, and return nothing or an error.
func MethodsOf[T any](variable *T) (methods []Method) {
	all := reflect.TypeFor[T]()
	for i := range all.NumMethod() {
		t := all.Method(i).Type
		first := 1
		if all.Kind() == reflect.Interface {
			first = 0
		}
		returnsError := t.NumOut() == 1 && t.Out(0) == reflect.TypeFor[error]()
		if t.NumIn() != first+2 || t.In(first+1).Kind() != reflect.Pointer || t.NumOut() > 0 && !returnsError {
			continue
		}
		arguments, reply, isPointer := t.In(first), t.In(first+1).Elem(), t.In(first).Kind() == reflect.Pointer
		if isPointer {
			arguments = arguments.Elem()
		}
		if arguments.Kind() != reflect.Struct {
			continue
		}
		methods = append(methods, newMethod(all.Method(i).Name, arguments, reply, func(data []byte) (_ any, err error) {
			values := []reflect.Value{reflect.New(arguments), reflect.New(reply)}
			decode(data, values[0].Interface())
			if !isPointer {
				values[0] = values[0].Elem()
			}
			if results := reflect.ValueOf(variable).Elem().Method(i).Call(values); returnsError {
				err, _ = results[0].Interface().(error)
			}
			return values[1].Interface(), err
		}))
	}
	return methods
}

// methodNamed returns the position of a method. A prefix such as "Raft." is ignored.
func methodNamed(name string) int {
	short := name[strings.LastIndexByte(name, '.')+1:]
	for i := range program.Methods {
		if program.Methods[i].name == short {
			return i
		}
	}
	panic("sim: Program.Methods has no method " + name)
}

// run handles a call.
func run(method int, arguments []byte) answer {
	<-started
	reply, err := program.Methods[method].run(arguments)
	if err != nil {
		return answer{false, []byte(err.Error())}
	}
	return answer{true, encode(reply)}
}

func serve(number, method int, arguments []byte) {
	result := run(method, arguments)
	host.OriginOfReply()
	emit(frame(fromReply, 3).Number(number).Flag(result.isOK).Bytes(result.data))
}

// Call calls a method of a node, and blocks until it has filled reply, which is a pointer. It returns the method's error, or
// [ErrNoReply] after the scenario's call timeout. Calls can overtake each other, but none is handled twice.
func Call(to int, method string, arguments, reply any) error {
	return (&Stream{To: to}).Send(method, arguments).Wait(reply)
}

// Stream makes calls that the other node handles in order, one at a time, as over one connection. If one is lost, the later ones
// fail too: use a new stream then.
type Stream struct {
	// To is the other node.
	To   int
	last int
}

// Pending is a call that waits for its reply.
type Pending struct{ waiter chan answer }

// Send begins a call, and returns at once.
func (s *Stream) Send(method string, arguments any) Pending {
	host.Point()
	position, data := methodNamed(method), encode(arguments)
	number, waiter := await()
	if s.To == self {
		// A call of a node to itself needs no network.
		go func() { wake(number, run(position, data)) }()
	} else {
		host.Origin()
		emit(frame(fromCall, 5).Number(number).Number(s.To).Number(position).Number(s.last).Bytes(data))
		s.last = number
	}
	return Pending{waiter}
}

// Wait blocks until the call has ended, as [Call] does.
func (p Pending) Wait(reply any) (err error) {
	switch result := <-p.waiter; {
	case result.isOK:
		decode(result.data, reply)
	case len(result.data) == 0:
		err = ErrNoReply
	default:
		err = errors.New(string(result.data))
	}
	host.PointAfter()
	return err
}
