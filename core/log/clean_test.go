package log

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/task"
)

func TestCleanerAssertsHighWatermark(t *testing.T) {
	defer func() {
		if message := fmt.Sprint(recover()); !strings.Contains(message, "C-NotAboveHW") {
			t.Errorf("got panic %q, want the assertion C-NotAboveHW", message)
		}
	}()
	cleaner := NewCleaner(&Home{}, nil, CleanerConfig{})
	noHold := func() bool { return false }
	_, _ = cleaner.Clean(&task.Task{}, &Log{}, Dirt{dirty: 1, end: 5, upTo: 4}, noHold)
}
