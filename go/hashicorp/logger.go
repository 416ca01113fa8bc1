//go:build seaworthy

package hashicorp

import (
	"fmt"

	"github.com/hashicorp/go-hclog"

	"seaworthy/sim"
)

// logger prints the library's log from the level Info on. The trace has the time and the node.
type logger struct{ hclog.Logger }

func newLogger() hclog.Logger { return logger{hclog.NewNullLogger()} }

func (logger) Info(text string, pairs ...any)  { printLine(text, pairs) }
func (logger) Warn(text string, pairs ...any)  { printLine(text, pairs) }
func (logger) Error(text string, pairs ...any) { printLine(text, pairs) }

func (l logger) Named(string) hclog.Logger { return l }
func (l logger) With(...any) hclog.Logger  { return l }

func printLine(text string, pairs []any) {
	line := []byte(text)
	for i := 0; i+1 < len(pairs); i += 2 {
		value := pairs[i+1]
		if format, ok := value.(hclog.Format); ok {
			value = fmt.Sprintf(format[0].(string), format[1:]...)
		}
		line = fmt.Appendf(line, " %v=%v", pairs[i], value)
	}
	print(string(append(line, '\n')))
	// A real logger writes to a file, and can block there.
	sim.Stall()
}
