// A server that prints what it was started with. Its first argument says how it ends.
package main

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"syscall"
	"time"
)

var drawn = rand.Uint64()

func init() {
	text, err := os.ReadFile("./etc/../etc/a.conf")
	fmt.Println(os.Args[1:], os.Getenv("COLOUR"), string(text), err)
}

func main() {
	signals := make(chan os.Signal, 1)
	switch os.Args[1] {
	case "exit":
		os.Exit(3)
	case "draw":
		fmt.Println(drawn)
	case "write":
		fmt.Println(os.WriteFile("/etc/a.conf", nil, 0o600))
		fmt.Println(os.Remove("etc/a.conf"))
		fmt.Println(os.Rename("new", "etc/a.conf"))
	case "list":
		fmt.Println(os.ReadDir("etc"))
	case "seek":
		seek()

	case "handle":
		signal.Notify(signals, syscall.SIGTERM)
		raise(syscall.SIGTERM)
		fmt.Println(<-signals)
		signal.Stop(signals)
		raise(syscall.SIGTERM)
	case "ignore":
		signal.Ignore(syscall.SIGTERM)
		raise(syscall.SIGTERM)
		raise(syscall.SIGUSR1)

	case "wait":
		signal.Notify(signals, syscall.SIGTERM)
		fmt.Println(<-signals)
	case "sleep":
		time.Sleep(time.Hour)
	}
}

func raise(kind syscall.Signal) {
	syscall.Kill(os.Getpid(), kind)
	time.Sleep(200 * time.Millisecond)
}

func seek() {
	file, _ := os.Open("etc/a.conf")
	part := make([]byte, 3)
	fmt.Println(file.Seek(-2, io.SeekEnd))
	fmt.Println(file.ReadAt(part, 2))

	rest, _ := io.ReadAll(file)
	status, _ := file.Stat()
	fmt.Println(part, rest, status.Size())
}
