package campaign_test

import (
	"runtime"
	"testing"
)

// TestMain allocates a ballast to keep the heap's size steady. Without it, the Go runtime returns
// pages to the kernel after each run, and the kernel has to zero them again for the next run.
func TestMain(m *testing.M) {
	ballast := make([]byte, 256<<20)
	m.Run()
	runtime.KeepAlive(ballast)
}
