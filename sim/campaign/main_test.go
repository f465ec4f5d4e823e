package campaign_test

import (
	"runtime"
	"testing"
)

// TestMain keeps the heap's size steady. Without the ballast the runtime returns pages after each
// run, and the kernel has to clear them again for the next.
func TestMain(m *testing.M) {
	ballast := make([]byte, 256<<20)
	m.Run()
	runtime.KeepAlive(ballast)
}
