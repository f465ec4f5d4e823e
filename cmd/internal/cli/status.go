package cli

import (
	"fmt"
	"time"
)

const (
	// statusPipeInterval is the time between status lines when stderr is not a terminal.
	statusPipeInterval = 10 * time.Second
	// statusWidthMax keeps the line from wrapping, which would prevent redrawing it.
	statusWidthMax = 79
)

// Status is a progress line for long waits. If it cannot be redrawn, it is printed periodically
// as a whole line instead.
type Status struct {
	*Progress
	console   *Console
	printedAt time.Time
}

// NewStatus returns a status line. Without a terminal, the first line is printed only after
// statusPipeInterval.
func NewStatus(c *Console) *Status { return &Status{NewProgress(c), c, c.Now()} }

// Set replaces the text of the line.
func (s *Status) Set(text string) {
	if s.Enabled() {
		if runes := []rune(text); len(runes) > statusWidthMax {
			text = string(runes[:statusWidthMax-3]) + "..."
		}
		s.Show(func() string { return text })
	} else if now := s.now(); now.Sub(s.printedAt) >= statusPipeInterval {
		s.printedAt = now
		fmt.Fprintln(s.console.Err, text)
	}
}
