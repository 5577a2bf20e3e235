package keeper

import (
	"fmt"
	"os"
	"strings"
	"sync"
)

// disableTestCache keeps go test from caching the result of this process. The result depends on ops and on files that only
// the keeper reads. Opening them here is not enough, because go test ignores TestMain, and files outside the module.
//
// Package testing has no function for this. go test caches a result only if the test has logged its inputs, so this discards that log.
var disableTestCache = sync.OnceValue(func() error {
	for _, arg := range os.Args {
		if log, found := strings.CutPrefix(arg, "-test.testlogfile="); found {
			_ = os.Remove(log) // in TestMain, it does not exist yet
			if err := os.Symlink(os.DevNull, log); err != nil {
				return fmt.Errorf("disable the cache of go test: %w; pass -count=1", err)
			}
		}
	}
	return nil
})
