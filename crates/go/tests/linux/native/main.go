// This program prints the results of the cases on the machine's own Linux.
package main

import (
	"fmt"
	"os"
	"path/filepath"

	"example.com/linux"
)

func main() {
	if len(os.Args) == 2 {
		linux.RunCases(os.Args[1], func(line string) { fmt.Println(line) })
		return
	}

	// With a way to sync a range, it prints whether an earlier page stays dirty.
	fmt.Println(linux.LeavesDirty(filepath.Join(os.Args[1], "f"), linux.SyncedRanges[os.Args[2]]))
}
