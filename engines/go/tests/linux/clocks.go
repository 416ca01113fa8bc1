//go:build seaworthy

package linux

import (
	"fmt"
	"time"
)

var initialised = time.Now()

func init() {
	commands["clocks"] = func([]string) { fmt.Println("<clocks", time.Now().UnixNano(), initialised.UnixNano(), ">") }
}
