package cli

import (
	"os"
	"testing"
)

func TestBackgroundProcessIsNotInteractive(t *testing.T) {
	// A new pseudo-terminal has no foreground process group, so this process is not in it.
	terminal, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Skip(err)
	}
	defer terminal.Close()
	c := Console{In: terminal, Err: terminal, InTerminal: true, ErrTerminal: true}
	c.FilterErr()
	if c.Interactive() {
		t.Error("a prompt would stop the process")
	}
}
