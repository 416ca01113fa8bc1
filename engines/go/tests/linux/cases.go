// Package linux uses the operating system in many ways. Linux and the simulator must give the same results.
package linux

import (
	"fmt"
	"os"
	"strings"
	"syscall"
)

// A Case is one use of the system. It starts in an empty directory, and its result is compared as text.
type Case struct {
	Name string
	Run  func() any
}

var cases []Case

// group adds cases. Call it in an init function.
func group(name string, added ...Case) {
	for _, one := range added {
		cases = append(cases, Case{name + ": " + one.Name, one.Run})
	}
}

// isSimulated is set in the simulator, which skips no case.
var isSimulated bool

// skipped is the result of a case that this machine cannot show.
func skipped(why string) string { return "skipped: " + why }

// list joins results into one.
func list(values ...any) string { return fmt.Sprint(values) }

// check panics if the preparation of a case has failed.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

// must is [check] for a function with a result.
func must[T any](value T, err error) T {
	check(err)
	return value
}

// RunCases runs each case in a new directory below root, and reports each line of its result.
func RunCases(root string, report func(line string)) {
	syscall.Umask(0o022)
	for _, one := range cases {
		check(os.Chdir(must(os.MkdirTemp(root, ""))))
		for _, line := range strings.Split(fmt.Sprint(one.Run()), "\n") {
			report(fmt.Sprintf("%s: %q", one.Name, line))
		}
	}
}
