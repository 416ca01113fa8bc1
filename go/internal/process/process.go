// Package process runs a program as Linux does: its init functions and its main run at each start, with arguments, an environment
// and files. Servers and their clients import it.
//
// It works before any package is initialised. So each variable must work with its zero value.
package process

import (
	"seaworthy/internal/host"
	"seaworthy/internal/linux"
	"seaworthy/internal/wire"
)

// The kinds of frame that only such a program gets. The simulator's file frames.rs has their fields.
const (
	toLaunch = 12
	toSignal = 13
)

// No lock guards the variables of this package: goroutines switch only where they block.
var (
	node, nodes            int
	arguments, environment []string
	hasBegun, isReady      bool

	handler func(kind int, fields *wire.Reader)
	// early has the frames for the handler that came before the end of the init functions.
	early []frame

	// buffer holds the frame that is being written.
	buffer wire.Writer
	// waiting has the goroutines that wait for the disk, by the numbers of their calls.
	waiting    map[int]chan []byte
	lastNumber int
)

type frame struct {
	kind   int
	fields wire.Reader
}

// Handle sets the function for the frames that this package does not serve. Call it in an init function. It must not block.
func Handle(receive func(kind int, fields *wire.Reader)) { handler = receive }

// Node returns the number of this process, and the count of the nodes. The number of a client is not below that count.
func Node() (id, count int) { return node, nodes }

// Frame begins a frame with this many further fields. The goroutine must not block or lock before it calls [Emit].
func Frame(kind, fields int) wire.Writer { return buffer[:0].List(1 + fields).Number(kind) }

// Emit sends a frame to the simulator.
func Emit(frame wire.Writer) {
	buffer = frame
	host.Emit(frame)
}

// prepare runs in place of the init functions.
func prepare() {
	arguments = []string{"node"}
	waiting = map[int]chan []byte{}
	host.Handle(receive, func() {})
}

// receive acts on the frames of one step, without blocking.
func receive(frames []byte) {
	for all := (wire.Reader{Rest: frames}); len(all.Rest) > 0; {
		r := all.Value()
		r.List()
		switch kind := r.Number(); kind {
		case toLaunch:
			launch(&r)
		case toSignal:
			linux.Signal(r.Number())
		case wire.ToDone:
			number := r.Number()
			waiting[number] <- r.Bytes()
			delete(waiting, number)
		case wire.ToSocket:
			linux.OnSocket(r.Socket())
		case wire.ToContinue:
			host.Continue(uint32(r.Number()))
		default:
			deliver(frame{kind, r})
		}
	}

	if !hasBegun {
		hasBegun = true
		go run()
	}
}

func deliver(f frame) {
	switch {
	case !isReady:
		early = append(early, f)
	case handler == nil:
		host.Unsupported("no init function of the client calls client.Register")
	default:
		handler(f.kind, &f.fields)
	}
}

func launch(r *wire.Reader) {
	node, nodes = r.Number(), r.Number()
	arguments, environment = r.Texts(), r.Texts()
	for range r.List() {
		r.List()
		linux.Provide(r.Text(), r.Text())
	}

	linux.Start(node, nodes, askDisk)
	linux.StartNetwork(func(call linux.SocketFrame) { Emit(Frame(wire.FromSocket, wire.SocketFields).Socket(call)) })
}

func run() {
	linux.MountProvided()
	runInits(arguments, environment)

	isReady = true
	for _, f := range early {
		deliver(f)
	}
	runMain()
}

// askDisk passes a system call on to the disk, and waits for the answer.
func askDisk(request linux.Request) linux.Answer {
	lastNumber++
	answer := make(chan []byte, 1)
	waiting[lastNumber] = answer

	host.Position()
	Emit(Frame(wire.FromFile, wire.FileFields).Request(lastNumber, request))
	return wire.Answer(<-answer)
}
