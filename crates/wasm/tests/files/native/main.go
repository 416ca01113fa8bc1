// This program prints the results of the calls on the machine's own disk.
package main

import (
	"fmt"
	"os"
	"strings"

	"example.com/files"
)

func main() { fmt.Println(strings.Join(files.Calls(os.Args[1], 1, 3000), "\n")) }
