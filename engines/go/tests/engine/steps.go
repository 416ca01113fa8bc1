//go:build wasip1

package main

import (
	crypto "crypto/rand"
	"fmt"
	"io"
	"math/rand"
	rand2 "math/rand/v2"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"time"
	"unsafe"
)

type tree struct{ left, right *tree }

func grow(depth int) *tree {
	if depth == 0 {
		return nil
	}
	return &tree{grow(depth - 1), grow(depth - 1)}
}

func (t *tree) size() int {
	if t == nil {
		return 0
	}
	return 1 + t.left.size() + t.right.size()
}

func sum(n int) int {
	if n == 0 {
		return 0
	}
	return n + sum(n-1)
}

// recovered returns the panic of f. A defer in a loop is compiled in another way than a plain one.
func recovered(f func(), inLoop bool) (value any) {
	for ; inLoop; inLoop = false {
		defer func() { value = recover() }()
	}
	return plainly(f)
}

func plainly(f func()) (value any) {
	defer func() {
		if value = recover(); value == "again" {
			panic("twice")
		}
	}()
	f()
	return nil
}

// divide ends with a call that does not return, so the code that follows a recovery comes after padding.
func divide(a, b int) (quotient int) {
	defer func() { recover() }()
	quotient = -1
	return a / b
}

var (
	kept    [][]byte
	garbage []byte
	forest  *tree
	litter  int
)

const constant = "constant"

func init() {
	commands["clock"] = func() { say(time.Now().Format(time.RFC3339Nano), " ", started.Before(time.Now())) }
	commands["variant"] = func() { say(started.UnixNano(), " ", firstDraw) }
	commands["sleep"] = func() { time.Sleep(time.Second); say("awake") }
	commands["cancel"] = func() {
		timer := time.AfterFunc(time.Millisecond, func() { say("fired") })
		time.AfterFunc(time.Hour, func() {}).Reset(time.Minute)
		timer.Stop()
	}
	commands["signal"] = func() { signal.Notify(make(chan os.Signal, 1), os.Interrupt) }
	commands["idle"] = func() { onIdle = func() { mutex.Lock(); say("idle"); mutex.Unlock() } }

	commands["rand"] = func() { say(rand.Int63()) }
	commands["seeded"] = func() { rand.Seed(1); say(rand.Int63()) }
	commands["rand2"] = func() { say(rand2.Int64()) }
	commands["crypto"] = func() { say(crypto.Text()) }
	commands["map"] = func() {
		numbers := map[int]bool{}
		for number := range 30 {
			numbers[number] = true
		}
		var order []int
		for number := range numbers {
			order = append(order, number)
		}
		say(order)
	}
	commands["select"] = func() {
		closed := make(chan int)
		close(closed)
		var order []int
		for range 40 {
			select {
			case <-closed:
				order = append(order, 0)
			case <-closed:
				order = append(order, 1)
			}
		}
		say(order)
	}
	commands["order"] = func() {
		for number := range 8 {
			go say(number)
		}
	}
	commands["litter"] = func() {
		for number := range 8 {
			go func() {
				for range 100 {
					garbage = make([]byte, litter)
				}
				say(number)
			}()
		}
	}
	commands["more"] = func() { litter = 100_000 }
	// All of the state matters to what this prints, even addresses.
	commands["churn"] = func() {
		for {
			time.Sleep(time.Duration(1+rand.Intn(1000)) * time.Microsecond)
			garbage = make([]byte, rand.Intn(200_000))
			kept = append(kept[len(kept)/20:], make([]byte, 1+rand.Intn(1000)))
			var memory runtime.MemStats
			runtime.ReadMemStats(&memory)
			say(fmt.Sprintf("%p %d", kept[len(kept)-1], memory.NumGC))
		}
	}
	commands["forest"] = func() { forest = grow(20) }
	commands["count"] = func() { say(forest.size()) }
	commands["heavy"] = func() {
		numbers := rand.Perm(300_000)
		slices.Sort(numbers)
		runtime.GC()
		say(numbers[299_999], " ", len(strings.Repeat("snapshot", 4<<20)), " ", sum(50_000), " ", sum(50_000))
	}
	commands["recover"] = func() {
		say(recovered(func() { say(forest.left) }, false))
		say(recovered(func() { panic("again") }, true))
		say(divide(1, counter))
	}
	commands["scribble"] = func() {
		text := unsafe.Slice(unsafe.StringData(constant), len(constant))
		say(string(text))
		copy(text, strings.ToUpper(constant))
	}

	commands["print"] = func() {
		fmt.Print("one ")
		fmt.Fprintln(os.Stderr, "error\r")
		fmt.Println("line")
		say("frame")
		println("builtin", 1)
		fmt.Print("\xffunfinished")
	}
	commands["flood"] = func() {
		fmt.Println(strings.Repeat("é", 5000))
		for number := range 1000 {
			fmt.Println(number)
		}
	}
	commands["escape"] = func() {
		_, read := os.ReadFile("go.mod")
		_, list := os.ReadDir("/")
		_, descriptor := os.NewFile(3, "three").Write([]byte("x"))
		input, _ := io.ReadAll(os.Stdin)
		say(read != nil, list != nil, os.WriteFile("written", nil, 0o600) != nil, descriptor != nil)
		say(os.Environ(), os.Args, input)
	}
}
