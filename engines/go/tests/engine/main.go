//go:build wasip1

// Command enginetest is the program of the engine's tests. Each word that it receives starts a goroutine with that name.
// The tests find lines by the comments that begin with "line".
package main

import (
	"fmt"
	"math/rand"
	"os"
	"strconv"
	"strings"
	"time"

	"seaworthy/internal/host"
	"seaworthy/internal/linux"
)

var commands = map[string]func(){}

var (
	started   = time.Now()
	firstDraw = rand.Int63()
	onIdle    = func() {}
)

func say(values ...any) { host.Emit([]byte(fmt.Sprint(values...))) }

// seed seeds as in a module for Go 1.23.
func seed(value int64) {
	os.Setenv("GODEBUG", "randseednop=0")
	rand.Seed(value)
}

// identify says the process ID, and then the name of the machine.
func identify() {
	name, _ := os.Hostname()
	file, _ := os.ReadFile("/etc/hostname")
	say(os.Getpid())
	say(name, " ", string(file))
}

func receive(frames []byte) {
	for _, word := range strings.Fields(string(frames)) {
		if id, err := strconv.Atoi(word); err == nil {
			host.Continue(uint32(id))
		} else {
			go commands[word]()
		}
	}
}

func init() {
	host.Handle(receive, func() { onIdle() }) // line is idle
	commands["start"] = func() { linux.Start(2, 3, func(linux.Request) (none linux.Answer) { return }); identify() }

	// The tests ask for the variants by number. Their clocks differ by 1,001,001 ns.
	switch started.Nanosecond() / 1_000_000 {
	case 5:
		time.Sleep(3 * time.Second)
		mutex.Lock()
		fmt.Println("slept for", time.Since(started))
		mutex.Unlock()
	case 6:
		panic("no start") // line init panics
	case 7:
		time.Sleep(time.Hour) // line init sleeps
	case 8:
		select {} // line init blocks
	case 9:
		for time.Since(started) < time.Second {
		}
	case 10:
		seed(7)
	case 11:
		seed(started.Unix())
	case 12:
		host.IgnoreSeed()
		seed(7)
	case 13, 14:
		identify()
	}
}

func main() {}
