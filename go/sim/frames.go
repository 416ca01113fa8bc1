package sim

import (
	"cmp"
	"errors"
	"time"

	"seaworthy/internal/host"
	"seaworthy/internal/linux"
	"seaworthy/internal/wire"
)

type (
	writer = wire.Writer
	reader = wire.Reader
)

// The kinds of frame from the simulator. Its file frames.rs has their fields.
const (
	toDescribe = iota
	toStart
	toRequest
	toReply
	toDone
	toPropose
	toRead
	toTransfer
	toChange
	toSnapshot
	toContinue
	toSocket
	// The next four are those of whole servers.
	_
	_
	_
	_
	toAdminister
	toStop
)

// The kinds of frame to the simulator.
const (
	fromDescription = iota
	fromCall
	fromReply
	fromWrite
	fromApplied
	fromWantsSnapshot
	fromRestored
	fromRefused
	fromReadReady
	fromStatus
	fromFile
	fromSocket
	fromWrote
	fromWatch
	fromEnded
)

// No lock guards the variables of this package: goroutines switch only where they block.
var (
	started    = make(chan struct{})
	hasStarted bool
	lastStatus Status
	// buffer holds the frame that is being written.
	buffer writer
	// waiting has those who wait for a frame with a number.
	waiting    = map[int]chan answer{}
	lastNumber int
)

// answer ends a call, a write, a call for a file or a request for a snapshot.
type answer struct {
	isOK bool
	data []byte
}

// await returns a new number, and the channel of its answer.
func await() (int, chan answer) {
	lastNumber++
	waiter := make(chan answer, 1)
	waiting[lastNumber] = waiter
	return lastNumber, waiter
}

func wake(number int, with answer) {
	waiting[number] <- with
	delete(waiting, number)
}

// frame begins a frame with this many further fields. The status comes first, since it led to what the frame says.
func frame(kind, fields int) writer {
	reportStatus()
	return buffer[:0].List(1 + fields).Number(kind)
}

func emit(w writer) {
	buffer = w
	host.Emit(w)
}

func reportStatus() {
	if program.Status == nil || !hasStarted {
		return
	}
	if now := program.Status(); now != lastStatus {
		lastStatus = now
		emit(buffer[:0].List(5).Number(fromStatus).Number(now.Term).Flag(now.Leads).Flag(now.Campaigns).Number(now.Commit))
	}
}

// receive acts on the frames of one step, without blocking.
func receive(frames []byte) {
	for r := (&reader{Rest: frames}); len(r.Rest) > 0; {
		r.List()
		switch r.Number() {
		case toDescribe:
			describe()
		case toStart:
			node := readNode(r)
			linux.Start(node.ID, node.Count, askSystem)
			linux.StartNetwork(writeSocketFrame)
			go start(node)
		case toRequest:
			go serve(r.Number(), r.Number(), r.Bytes())
		case toReply:
			wake(r.Number(), answer{r.Flag(), r.Bytes()})
		case toDone:
			number := r.Number()
			finishWrite(number)
			wake(number, answer{true, r.Bytes()})
		case toPropose:
			number, command := r.Number(), string(r.Bytes())
			go ask(number, func() error { return program.Propose(command) })
		case toRead:
			go read(r.Number())
		case toTransfer:
			number, to := r.Number(), r.Number()
			go ask(number, func() error { return transfer(to) })
		case toChange:
			number, kind, node := r.Number(), Change(r.Number()), r.Number()
			go ask(number, func() error { return change(kind, node) })
		case toSnapshot:
			go operate(r.Number(), takeSnapshot)
		case toAdminister:
			go operate(r.Number(), program.Operations[string(r.Bytes())])
		case toStop:
			go stop()
		case toSocket:
			linux.OnSocket(r.Socket())
		case toContinue:
			host.Continue(uint32(r.Number()))
		}
	}
}

func readNode(r *reader) Node {
	n := Node{ID: r.Number(), Count: r.Number(), Settings: map[string]string{}}
	n.Timing = Timing{time.Duration(r.Number()), time.Duration(r.Number()), time.Duration(r.Number())}
	n.PreVote, n.CheckQuorum, n.NoopOnElection = r.Flag(), r.Flag(), r.Flag()
	n.EntriesPerAppend, n.SnapshotAfter, n.SnapshotKeep = r.Number(), r.Number(), r.Number()
	n.CallTimeout = time.Duration(r.Number())
	n.Voters, n.Learners = r.Numbers(), r.Numbers()
	for i := range r.List() {
		n.Settings[program.Settings[i].Name] = string(r.Bytes())
	}
	n.Bug = string(r.Bytes())
	for range r.List() {
		r.List()
		key := string(r.Bytes())
		stored[key] = r.Bytes()
	}
	self = n.ID
	return n
}

func start(node Node) {
	program.Start(node)
	hasStarted = true
	close(started)
}

// ask makes a request, and reports if it has no effect.
func ask(number int, request func() error) {
	<-started
	if err := request(); errors.Is(err, ErrNotLeader) || errors.Is(err, ErrBusy) {
		emit(frame(fromRefused, 2).Number(number).Flag(errors.Is(err, ErrNotLeader)))
	}
	if program.EndsRequests {
		emit(frame(fromEnded, 2).Number(number).Text(""))
	}
}

// operate runs an operation, and reports its end.
func operate(number int, operation func() error) {
	<-started
	failure := ""
	if err := operation(); err != nil {
		failure = cmp.Or(err.Error(), "an error without a text")
	}
	emit(frame(fromEnded, 2).Number(number).Text(failure))
}

func stop() {
	<-started
	program.Stop()
}

func read(number int) {
	ask(number, func() error {
		if program.Read == nil {
			return ErrBusy
		}
		index, err := program.Read()
		if err != nil {
			return errors.Join(err, ErrBusy)
		}
		emit(frame(fromReadReady, 2).Number(number).Number(index))
		return nil
	})
}

func transfer(to int) error {
	if program.Transfer == nil {
		return ErrBusy
	}
	return program.Transfer(to)
}

func change(kind Change, node int) error {
	if program.Change == nil {
		return ErrBusy
	}
	return program.Change(kind, node)
}

func takeSnapshot() error {
	if program.TakeSnapshot != nil {
		program.TakeSnapshot()
	}
	return nil
}
