// This program prints the results of the cases, on the machine's own Linux or in the native engine. The variable OMIT can list
// the groups and cases to leave out, with commas between them.
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"example.com/linux"
)

func main() {
	if len(os.Args) == 2 {
		for _, start := range strings.FieldsFunc(os.Getenv("OMIT"), func(letter rune) bool { return letter == ',' }) {
			linux.Omit(start)
		}
		linux.RunCases(os.Args[1], func(line string) { fmt.Println(line) })
		return
	}

	// With a way to sync a range, it prints whether an earlier page stays dirty.
	fmt.Println(linux.LeavesDirty(filepath.Join(os.Args[1], "f"), linux.SyncedRanges[os.Args[2]]))
}
