package segment

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/journal/disktest"
	"odradek/core/kafka"
)

// What is planted into a swap is found before it does harm.
func TestWhatASwapMayNotDo(t *testing.T) {
	disk := disktest.New()
	if err := disk.MakeDir("orders-0"); err != nil {
		t.Fatal(err)
	}
	c := NewChain(NewPool(disk, 0), "orders-0")
	for range 3 {
		if _, err := c.Add(c.nextBase()); err != nil {
			t.Fatal(err)
		}
	}
	caught(t, "C-ActiveUntouched", func() { c.Replace(c.Segments[1:], nil) })
}

// nextBase is where a test's next segment begins.
func (c *Chain) nextBase() (base kafka.Offset) {
	if len(c.Segments) > 0 {
		base = c.Active().Base + 10
	}
	return base
}

func caught(t *testing.T, name string, plant func()) {
	t.Helper()
	defer func() {
		if said := fmt.Sprint(recover()); !strings.Contains(said, name) {
			t.Errorf("%s: %q", name, said)
		}
	}()
	plant()
}
