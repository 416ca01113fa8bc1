//go:build !seaworthy

package linux

import (
	"slices"
	"strings"
)

// Omit removes the cases whose names begin with a text.
func Omit(start string) {
	cases = slices.DeleteFunc(cases, func(one Case) bool { return strings.HasPrefix(one.Name, start) })
}
