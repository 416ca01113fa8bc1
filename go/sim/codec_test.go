package sim

import (
	"math"
	"math/big"
	"math/rand"
	"net/netip"
	"reflect"
	"testing"
	"testing/quick"
	"time"
)

type entry struct {
	Term    uint64
	Command any
	Next    *entry
	hidden  int
}

func roundTrip[T any](value T) (copied T) {
	Decode(Encode(&value), &copied)
	return copied
}

func TestRandomValuesArriveAsTheyWereSent(t *testing.T) {
	type all struct {
		A int8
		B uint64
		C string
		D []byte
		E map[string][]int32
		F [2]*bool
		G float64
		H []struct{ I *int }
	}
	isSame := func(value all) bool { return reflect.DeepEqual(roundTrip(value), value) }
	if err := quick.Check(isSame, &quick.Config{MaxCount: 300, Rand: rand.New(rand.NewSource(1))}); err != nil {
		t.Fatal(err)
	}
}

func TestAnInterfaceKeepsTheTypeOfItsValue(t *testing.T) {
	values := []any{nil, "x", 7, uint64(math.MaxUint64), []byte{1}, entry{Term: 2}, &entry{Command: "y"}, netip.IPv6Loopback()}
	for _, value := range values {
		sent := entry{Command: value, Next: &entry{Term: 1}}
		if got := roundTrip(sent); !reflect.DeepEqual(got, sent) {
			t.Errorf("sent %#v, got %#v", sent, got)
		}
	}
}

func TestTimesTravelAndPrivateFieldsDoNot(t *testing.T) {
	far, east := time.Date(9999, 1, 1, 0, 0, 0, 0, time.Local), time.Unix(17, 5).In(time.FixedZone("", 3600))
	for _, sent := range []time.Time{{}, time.Unix(17, 5), far, east} {
		if got := roundTrip(sent); got.Format(time.RFC3339Nano) != sent.Format(time.RFC3339Nano) {
			t.Errorf("sent %v, got %v", sent, got)
		}
	}
	if roundTrip(entry{hidden: 1}).hidden != 0 {
		t.Error("a private field arrived")
	}
}

func TestLargeNumbersAndEmbeddedFieldsTravel(t *testing.T) {
	type header struct{ Sent time.Time }
	type message struct {
		header
		*entry
		Sum *big.Int
	}

	for _, sent := range []message{{}, {header{time.Unix(1, 0)}, &entry{Term: 2, Command: "x"}, big.NewInt(-3)}} {
		if got := roundTrip(sent); !reflect.DeepEqual(got, sent) {
			t.Errorf("sent %#v, got %#v", sent, got)
		}
	}
}

type sealed struct {
	entry
	secret string
}

func (s *sealed) MarshalText() ([]byte, error)    { return []byte(s.secret), nil }
func (s *sealed) UnmarshalText(text []byte) error { s.secret = string(text); return nil }

func TestAnEmbeddedStructDoesNotHideAMarshaler(t *testing.T) {
	if got := roundTrip(sealed{secret: "x"}); got.secret != "x" {
		t.Errorf("got %#v", got)
	}
}

type server struct{}

func (*server) ByPointer(arguments *entry, reply *entry)    { reply.Term = arguments.Term + 1 }
func (*server) ByValue(arguments entry, reply *entry) error { return ErrBusy }
func (*server) NotACall(index int, snapshot *entry)         {}
func (*server) NorThis(arguments *entry, reply *entry) bool { return true }

func TestMethodsAreFoundAsNetRPCFindsThem(t *testing.T) {
	var variable *server
	methods := MethodsOf(&variable)
	if len(methods) != 2 || methods[0].name != "ByPointer" || methods[1].name != "ByValue" {
		t.Fatalf("found %v", methods)
	}
	variable = new(server)
	if reply, err := methods[0].run(Encode(entry{Term: 1})); err != nil || reply.(*entry).Term != 2 {
		t.Errorf("got %v, %v", reply, err)
	}
	if _, err := methods[1].run(Encode(entry{})); err != ErrBusy {
		t.Errorf("got %v", err)
	}
}
