package node

import (
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"strings"
	"syscall"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
)

// CheckLeaks exports checkLeaks to the tests in package node_test.
var CheckLeaks = checkLeaks

// checkLeaks fails the test if it leaves a goroutine, descriptor or buffer mapping behind, or
// changes process-wide state. The test cannot run in parallel.
func checkLeaks(t *testing.T) {
	listen(t) // initializes the runtime's poller, which stays open
	before, goroutines := processState(), runtime.NumGoroutine()
	t.Cleanup(func() {
		// Poll, because the test's clients close asynchronously, and a goroutine can still exist briefly
		// after it has signalled completion.
		deadline := time.Now().Add(suite.WaitTimeout)
		for processState() != before || runtime.NumGoroutine() > goroutines {
			if runtime.Gosched(); time.Now().After(deadline) {
				pprof.Lookup("goroutine").WriteTo(t.Output(), 1)
				t.Fatalf("before: %d goroutines, %s\nafter: %s", goroutines, before, processState())
			}
		}
	})
}

func processState() string {
	descriptors, _ := os.ReadDir("/dev/fd")
	name, _ := os.ReadFile("/proc/self/comm")
	// Count the node's memory mappings. Its network and journal buffers have the huge page flag ("hg")
	// in smaps, which distinguishes them from the Go heap.
	smaps, _ := os.ReadFile("/proc/self/smaps")
	mappings := strings.Count(string(smaps), " hg") + strings.Count(string(smaps), "io_uring")
	var limit syscall.Rlimit
	syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit)
	gc := debug.SetGCPercent(100)
	debug.SetGCPercent(gc)
	return fmt.Sprintf("%d files, %d mappings, name %q, GOMAXPROCS %d, GOGC %d, limit %v, log %p",
		len(descriptors), mappings, name, runtime.GOMAXPROCS(0), gc, limit, slog.Default())
}
