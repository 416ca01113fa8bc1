//go:build wasip1

package main

import (
	"io"
	"log"
	"strings"
	"sync"
	"time"

	"seaworthy/internal/host"
)

var (
	mutex  sync.Mutex
	logger = log.New(&strings.Builder{}, "", 0)
)

type store[T any] struct{ sync.RWMutex }

func (s *store[T]) write() {
	s.Lock()         // line write locks
	defer s.Unlock() // This is no point yet.
} // line write returns

func (s *store[T]) read() {
	s.RLock()   // line read locks
	s.RUnlock() // line read unlocks
}

func points() {
	mutex.Lock()   // line locks
	mutex.Unlock() // line unlocks
	var s store[io.Reader]
	s.write()          // line writes
	s.read()           // line reads
	logger.Print("hi") // line logs
	host.Point()       // line point
	host.PointAfter()  // line point after
	say("done")
}

func nested(depth int) {
	if depth == 0 {
		host.Point() // line innermost
		return
	}
	nested(depth - 1) // line nests
}

func init() {
	commands["points"] = points
	commands["nested"] = func() { nested(1); nested(10) } // line nested
	commands["save"] = func() { disk{}.Save() }           // line saves
	commands["flush"] = flush
	commands["foreign"] = func() { go host.Point() }
	commands["hold"] = func() { mutex.Lock() }
	commands["lock"] = func() { mutex.Lock() }                // line waits for lock
	commands["receive"] = func() { <-make(chan int) }         // line waits to receive
	commands["send"] = func() { make(chan int) <- 1 }         // line waits to send
	commands["nap"] = func() { time.Sleep(time.Duration(1)) } // line naps
	commands["choose"] = func() {
		select { // line selects
		case <-make(chan int):
		case <-make(chan int):
		}
	}
}
