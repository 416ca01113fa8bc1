//go:build seaworthy

package linux

import (
	"fmt"
	"net"
	"os"
	"syscall"
)

func init() {
	commands["mount"] = func([]string) {
		defer func() { recover() }()
		syscall.Mount("a", "b", "c", 0, "")
	}
	early := identity()
	commands["identity"] = func([]string) { fmt.Println(early == identity(), early) }
	commands["child"] = func([]string) { os.StartProcess("/node", nil, &os.ProcAttr{}) }
	commands["outside"] = func(words []string) {
		_, dial := net.Dial("tcp", words[0])
		_, read := os.ReadFile(words[1])
		fmt.Println(os.IsNotExist(read), os.Environ(), dial)
	}
}

func identity() string {
	return fmt.Sprint(must(os.Hostname()), must(net.InterfaceAddrs()), os.Getpid())
}
