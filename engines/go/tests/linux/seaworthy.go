//go:build seaworthy

package linux

import (
	"fmt"
	"os"
	"strings"
	"time"

	"example.com/linux/bolt"
	"seaworthy/sim"
)

// commands has the commands that other files add, by their first word. Each gets the other words.
var commands = map[string]func(words []string){}

// do runs a command of a scenario, and prints its results.
func do(command string) {
	words := strings.Split(command[4:], " ")
	if run := commands[words[0]]; run != nil {
		run(words[1:])
		return
	}

	switch command {
	case "cmd:cases":
		RunCases("/tmp", func(line string) {
			fmt.Println(line)
			// The lines of one step are limited.
			time.Sleep(time.Microsecond)
		})
	case "cmd:spin":
		for {
			os.Stat("/")
		}
	default:
		file, _ := os.OpenFile("data", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
		_, err := file.WriteString(command[4:])
		if err == nil {
			err = file.Sync()
		}
		if err != nil && command == "cmd:careless" {
			fmt.Println(command[len(err.Error())])
		} else if err != nil {
			panic(err)
		}
	}
}

func init() {
	isSimulated = true
	early := list(failureOf(os.Stat("settings")), os.Mkdir("d", 0o700), must(os.Getwd()))
	sim.Register(sim.Program{
		Name: "linux", Files: sim.CommonFiles, Methods: observedMethods,
		Settings: []sim.Setting{{Name: "work", Values: []string{"commands", "bolt"}}},
		Bugs:     bolt.Bugs,
		Status:   func() sim.Status { return sim.Status{} },
		Propose:  func(command string) error { do(command); return sim.ErrNotLeader },
		Start: func(node sim.Node) {
			if node.Settings["work"] == "bolt" {
				go bolt.Run(node)
				return
			}

			data, _ := os.ReadFile("/data")
			fmt.Printf("found [%s] after %v\n", data, early)
		},
	})
}
