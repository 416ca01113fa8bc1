package main

import (
	"flag"
	"fmt"
	"slices"
)

// The bugs that -bug injects. seaworthy.toml describes them.
const (
	localRead        = "local_read"
	shortSnapshot    = "short_snapshot"
	skippedChanges   = "skipped_changes"
	forgottenCount   = "forgotten_count"
	panicWhenDeposed = "panic_when_deposed"
	staleLockFile    = "stale_lock_file"
	drainsForEver    = "drains_for_ever"
	localIndex       = "local_index"
)

// bug is the injected bug, or empty.
var bug string

func init() {
	known := []string{
		localRead, shortSnapshot, skippedChanges, forgottenCount, panicWhenDeposed, staleLockFile, drainsForEver, localIndex,
	}
	flag.Func("bug", "inject this bug", func(name string) error {
		if !slices.Contains(known, name) {
			return fmt.Errorf("expected one of %v", known)
		}
		bug = name
		return nil
	})
}
