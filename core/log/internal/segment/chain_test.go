package segment_test

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log/internal/segment"
)

func TestReplaceAssertsActiveSegmentIsKept(t *testing.T) {
	disk := disktest.New()
	if err := disk.MakeDir("orders-0"); err != nil {
		t.Fatal(err)
	}
	c := segment.NewChain(segment.NewPool(disk, 0), "orders-0")
	for range 3 {
		if _, err := c.Add(nextBase(&c)); err != nil {
			t.Fatal(err)
		}
	}
	mustPanic(t, "C-ActiveUntouched", func() { c.Replace(c.Segments[1:], nil) })
}

// nextBase returns a base offset for the next segment.
func nextBase(c *segment.Chain) (base kafka.Offset) {
	if len(c.Segments) > 0 {
		base = c.Active().Base + 10
	}
	return base
}

func mustPanic(t *testing.T, name string, call func()) {
	t.Helper()
	defer func() {
		if message := fmt.Sprint(recover()); !strings.Contains(message, name) {
			t.Errorf("%s: %q", name, message)
		}
	}()
	call()
}
