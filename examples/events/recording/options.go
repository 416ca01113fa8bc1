package recording

import (
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"path/filepath"
)

// A Bug is a bug that can be put into the cluster.
type Bug string

// The bugs.
const (
	SkipCommand Bug = "skip-command" // The first node never passes the second command to its state machine.
	ForgetVote  Bug = "forget-vote"  // The stores lose their votes in a crash.
)

// Skips returns whether the bug makes a node skip a command.
func (b Bug) Skips(node uint64, command string) bool {
	return b == SkipCommand && node == Founders[0] && command == commandText(2)
}

// Options are the command line.
type Options struct {
	Bug       Bug
	runs      uint64
	directory string
}

// ParseOptions reads the command line, and exits if it is wrong.
func ParseOptions() Options {
	var options Options
	flag.Uint64Var(&options.runs, "runs", 1, "the number of runs")
	flag.StringVar(&options.directory, "output", ".", "the `directory` for the files 0.ndjson, 1.ndjson and so on")
	flag.Func("bug", fmt.Sprintf("put a `bug` into the cluster: %s or %s", SkipCommand, ForgetVote), func(name string) error {
		options.Bug = Bug(name)
		if options.Bug != SkipCommand && options.Bug != ForgetVote {
			return fmt.Errorf("expected %s or %s", SkipCommand, ForgetVote)
		}
		return nil
	})
	flag.Parse()
	return options
}

// Record calls run for each run, and writes its file. It exits after a run that made no progress.
func (o Options) Record(run func(file *File, random *rand.Rand) error) {
	if err := os.MkdirAll(o.directory, 0o777); err != nil {
		log.Fatal(err)
	}
	for seed := range o.runs {
		var file File
		stall := run(&file, rand.New(rand.NewPCG(seed, 0)))

		path := filepath.Join(o.directory, fmt.Sprintf("%d.ndjson", seed))
		if err := os.WriteFile(path, file.lines.Bytes(), 0o666); err != nil {
			log.Fatal(err)
		}
		if stall != nil {
			log.Fatalf("%s: %v", path, stall)
		}
	}
}
