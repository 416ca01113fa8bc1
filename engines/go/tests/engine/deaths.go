//go:build wasip1

package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"runtime"
	"time"
	"unsafe"

	"seaworthy/internal/host"
)

var counter int

func last(entries []int) int {
	return entries[len(entries)-1] // line indexes
}

func descend(depth int) int { return descend(depth+1) + 1 } // line descends

//go:noinline
func frameless() { frameless() } // line frameless

func wide(depth int) byte {
	var block [100_000]byte
	if depth > 0 {
		block[depth] = wide(depth - 1)
	}
	return block[counter]
}

func fibonacci(n int) int {
	if n < 2 {
		return n
	}
	return fibonacci(n-1) + fibonacci(n-2)
}

func isLeader() bool {
	mutex.Lock()
	defer mutex.Unlock()
	return counter < 0
}

func poll() {
	for !isLeader() { // line polls
		for range 100 {
			counter ^= 1
		}
	}
}

func spin() {
	for counter >= 0 { // line spins
	}
}

func yield() {
	for ; counter >= 0; runtime.Gosched() { // line yields
	}
}

func outside() []byte { return unsafe.Slice((*byte)(unsafe.Add(unsafe.Pointer(&counter), 1<<30)), 100) }

func init() {
	commands["index"] = func() { say("before"); last(nil) }             // line calls last
	commands["nil"] = func() { say(forest.left) }                       // line dereferences
	commands["error"] = func() { panic(errors.New("two\nlines")) }      // line panics
	commands["pointer"] = func() { panic(&counter) }                    // line panics with pointer
	commands["unlock"] = func() { mutex.Unlock() }                      // line unlocks twice
	commands["exit"] = func() { fmt.Println("bye"); os.Exit(3) }        // line exits
	commands["fatal"] = func() { log.Fatalf("term %d is gone", 3) }     // line is fatal
	commands["emit"] = func() { host.Emit(outside()) }                  // line emits
	commands["write"] = func() { os.Stdout.Write(outside()) }           // line writes outside
	commands["wild"] = func() { outside()[0] = 1 }                      // line is wild
	commands["block"] = func() { onIdle = func() { select {} } }        // line blocks
	commands["huge"] = func() { garbage = make([]byte, 1<<30+counter) } // line allocates
	commands["fibonacci"] = func() { say(fibonacci(90)) }               // line explodes
	commands["descend"], commands["frameless"] = func() { descend(0) }, frameless
	commands["poll"], commands["spin"], commands["yield"] = poll, spin, yield
	commands["shout"] = func() {
		for frame := make([]byte, 4<<20); ; host.Emit(frame) { // line shouts
		}
	}
	commands["hoard"] = func() {
		for {
			kept = append(kept, make([]byte, 1<<20)) // line hoards
		}
	}
	commands["wide"] = func() { wide(100) }
	commands["large"] = func() { garbage = make([]byte, 300<<20) }
	commands["grow"] = func() {
		for range time.Tick(time.Second) {
			kept = append(kept, make([]byte, 30<<20))
		}
	}
	commands["chatter"] = func() {
		for frame := []byte("again"); ; host.Emit(frame) { // line chatters
		}
	}
}

func search() {
	mutex.Lock()
	for index := 5; max(index, 0) >= counter; index-- { // line searches
	}
}

// longSum ends, but only after the work limit.
func longSum() {
	mutex.Lock()
	for left := 1_000_000_000; left > 0; left-- { // line sums
		counter--
	}
}

func init() {
	commands["search"], commands["long"] = search, longSum

	stub := errors.New("Binary was compiled with 'CGO_ENABLED=0'. This is a stub")
	commands["stub-panic"] = func() { panic(stub) }
	commands["stub-fatal"] = func() { log.Fatal(stub) }
	commands["stub-exit"] = func() { fmt.Println(stub); os.Exit(1) }
	commands["stub-ignored"] = func() { fmt.Println(stub); panic("two leaders") }
}
