//go:build wasip1

package main

import (
	"os"
	"runtime"
	"sync/atomic"
	"time"
)

var (
	isSet         bool
	atomicallySet atomic.Bool
	closed, open  = make(chan int), make(chan int)
)

func set() {
	mutex.Lock()
	isSet = true
	mutex.Unlock()
	atomicallySet.Store(true)
	close(closed)
}

func isSetUnderLock() bool {
	mutex.Lock()
	defer mutex.Unlock()
	return isSet
}

// deeply calls a function below a large frame, so that the engine keeps unwinding the native stack.
//
//go:noinline
func deeply(call func()) byte {
	var large [40_000]byte
	call()
	return large[counter&1]
}

// Each of these ends after set, or after a second.
var pollers = map[string]func(){
	"variable": func() {
		for !isSet { // line reads variable
		}
	},
	"atomic": func() {
		for !atomicallySet.Load() {
		}
	},
	"mutex": func() {
		for !isSetUnderLock() {
		}
	},
	"relock": func() {
		for mutex.Lock(); !isSet; mutex.Lock() {
			mutex.Unlock()
		}
		mutex.Unlock()
	},
	"gosched": func() {
		for !isSet {
			runtime.Gosched()
		}
	},
	"deep": func() {
		deeply(func() {
			for !isSetUnderLock() {
			}
		})
	},
	"diving": func() {
		for !isSetUnderLock() {
			deeply(runtime.Gosched)
		}
	},
	"default": func() {
		for {
			select {
			case <-closed:
				return
			case <-open:
			default:
			}
		}
	},
	"syscall": func() {
		for os.Getpid() > 0 && !isSet {
		}
	},
	"now": func() {
		for end := time.Now().Add(time.Second); !time.Now().After(end) && !isSet; {
		}
	},
	"since": func() {
		for start := time.Now(); time.Since(start) < time.Second && !isSet; time.Sleep(0) {
		}
	},
	"counting": func() {
		for !isSet {
			counter++
		}
	},
}

type link struct {
	next  *link
	value int
}

//go:noinline
func ring() *link {
	first := &link{value: 1}
	first.next = &link{&link{first, 3}, 2}
	return first
}

// circle has numbers of each type, and the only pointer to a ring, in its registers.
func circle() {
	whole, wide, narrow := 0, 0.0, float32(1)
	for at, round := ring(), 0; round < 30_000_000; round++ {
		whole += at.value
		wide += 0.5
		narrow = -narrow
		at = at.next
	}
	say(whole, int(wide), narrow)
}

//go:noinline
func apply(left int) {
	if left == 0 {
		say("applied")
	}
}

var lastLink *link

func init() {
	for name, poll := range pollers {
		commands[name] = func() { poll(); say("ended") }
	}
	commands["set"] = set
	commands["later"] = func() { time.AfterFunc(time.Second, set) }
	commands["locked"] = func() { mutex.Lock(); spin() }

	commands["handed"] = func() { mutex.Lock(); go mutex.Unlock(); spin() }
	commands["trying"] = func() {
		for mutex.Lock(); !mutex.TryLock(); {
		}
	}
	commands["backlog"] = func() { counter = 5_000 }
	commands["worker"] = func() {
		for !isSetUnderLock() {
			if counter > 0 {
				counter--
				apply(counter)
			}
		}
	}

	commands["circle"] = circle
	commands["collect"] = func() {
		for range 5 {
			time.Sleep(time.Millisecond)
			runtime.GC()
			for range 5_000 {
				lastLink = &link{}
			}
		}
	}
	commands["global"] = func() {
		for counter < 100_000_000 {
			counter++
		}
		say(counter)
	}
	commands["guarded"] = func() {
		for range 200_000 {
			isSetUnderLock()
			time.Now()
		}
		say("done")
	}

	commands["deadline"] = func() {
		end := time.Now().Add(time.Second)
		time.Now()
		time.Sleep(time.Until(end))
		say(time.Now().After(end))
	}
}
