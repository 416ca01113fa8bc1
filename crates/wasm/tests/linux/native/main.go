// This program prints the results of the cases on the machine's own Linux.
package main

import (
	"fmt"
	"os"

	"example.com/linux"
)

func main() { linux.RunCases(os.Args[1], func(line string) { fmt.Println(line) }) }
