package sim

import (
	"errors"
	"time"

	"seaworthy/internal/host"
	"seaworthy/internal/linux"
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
	return buffer[:0].list(1 + fields).number(kind)
}

func (w writer) emit() {
	buffer = w
	host.Emit(w)
}

func reportStatus() {
	if program.Status == nil || !hasStarted {
		return
	}
	if now := program.Status(); now != lastStatus {
		lastStatus = now
		buffer[:0].list(5).number(fromStatus).number(now.Term).flag(now.Leads).flag(now.Campaigns).number(now.Commit).emit()
	}
}

// receive acts on the frames of one step, without blocking.
func receive(frames []byte) {
	for r := (&reader{frames}); len(r.rest) > 0; {
		r.list()
		switch r.number() {
		case toDescribe:
			describe()
		case toStart:
			node := readNode(r)
			linux.Start(node.ID, node.Count, askSystem)
			linux.StartNetwork(writeSocketFrame)
			go start(node)
		case toRequest:
			go serve(r.number(), r.number(), r.bytes())
		case toReply:
			wake(r.number(), answer{r.flag(), r.bytes()})
		case toDone:
			number := r.number()
			finishWrite(number)
			wake(number, answer{true, r.bytes()})
		case toPropose:
			number, command := r.number(), string(r.bytes())
			go ask(number, func() error { return program.Propose(command) })
		case toRead:
			go read(r.number())
		case toTransfer:
			number, to := r.number(), r.number()
			go ask(number, func() error { return transfer(to) })
		case toChange:
			number, kind, node := r.number(), Change(r.number()), r.number()
			go ask(number, func() error { return change(kind, node) })
		case toSnapshot:
			go takeSnapshot()
		case toSocket:
			linux.OnSocket(readSocketFrame(r))
		case toContinue:
			host.Continue(uint32(r.number()))
		}
	}
}

func readNode(r *reader) Node {
	n := Node{ID: r.number(), Count: r.number(), Settings: map[string]string{}}
	n.Timing = Timing{time.Duration(r.number()), time.Duration(r.number()), time.Duration(r.number())}
	n.PreVote, n.CheckQuorum, n.NoopOnElection = r.flag(), r.flag(), r.flag()
	n.EntriesPerAppend, n.SnapshotAfter, n.SnapshotKeep = r.number(), r.number(), r.number()
	n.CallTimeout = time.Duration(r.number())
	n.Voters, n.Learners = r.numbers(), r.numbers()
	for i := range r.list() {
		n.Settings[program.Settings[i].Name] = string(r.bytes())
	}
	n.Bug = string(r.bytes())
	for range r.list() {
		r.list()
		key := string(r.bytes())
		stored[key] = r.bytes()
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
		frame(fromRefused, 2).number(number).flag(errors.Is(err, ErrNotLeader)).emit()
	}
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
		frame(fromReadReady, 2).number(number).number(index).emit()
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

func takeSnapshot() {
	if <-started; program.TakeSnapshot != nil {
		program.TakeSnapshot()
	}
}
