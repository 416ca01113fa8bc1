//go:build seaworthy

package linux

import "os"

func init() { commands["end"] = func(words []string) { end(words[0]) } }

// end retries a failed sync, and then ends the program in the named way.
func end(way string) {
	file, _ := os.Create("data")
	file.WriteString("x")
	for file.Sync() != nil {
	}

	closed := make(chan int)
	close(closed)
	var missing map[int]int
	switch way {
	case "close":
		close(closed)
	case "send":
		closed <- 1
	case "cast":
		println(any(way).(int))
	case "map":
		missing[0] = 0
	case "wrapped":
		defer func() { recover(); panic("giving up") }()
		close(closed)
	case "own":
		panic("runtime error: the disk has failed")
	case "exit":
		os.Exit(1)
	}
}
