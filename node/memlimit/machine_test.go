package memlimit

import (
	"testing"
	"testing/fstest"
)

func TestMachineBytes(t *testing.T) {
	for text, want := range map[string]int64{"MemTotal:    2048 kB\nMemFree: 1 kB\n": 2 << 20, "": 0} {
		root := fstest.MapFS{"proc/meminfo": {Data: []byte(text)}}
		if got := machineBytes(root); got != want {
			t.Errorf("%q: got %d, want %d", text, got, want)
		}
	}
}
