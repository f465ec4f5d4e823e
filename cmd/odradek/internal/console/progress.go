package console

import (
	"fmt"
	"io"
	"strings"
	"time"
	"unicode/utf8"
)

// ProgressInterval is how often a progress line is drawn again: often enough to
// look alive, seldom enough to cost nothing.
const ProgressInterval = 200 * time.Millisecond

// Progress draws one line over and over at a terminal, and nothing in a pipe.
// It is not safe for concurrent use.
type Progress struct {
	out   io.Writer // nil when nobody looks
	now   func() time.Time
	last  time.Time
	width int // of the line on the screen
}

func NewProgress(c *Console) *Progress {
	p := &Progress{now: c.Now}
	if c.ErrTerminal {
		p.out = c.Err
		if m, ok := c.Err.(messages); ok {
			p.out = m.out // whose cursor it moves
		}
	}
	return p
}

// Show draws the line that text returns, if it is time to.
func (p *Progress) Show(text func() string) {
	if p.out == nil {
		return
	}
	now := p.now()
	if now.Sub(p.last) < ProgressInterval {
		return
	}
	p.last = now
	line := Escape(text())
	width := utf8.RuneCountInString(line)
	fmt.Fprintf(p.out, "\r%s%s", line, strings.Repeat(" ", max(0, p.width-width)))
	p.width = width
}

// Clear takes the line away, before something else is printed.
func (p *Progress) Clear() {
	if p.out != nil && p.width > 0 {
		fmt.Fprintf(p.out, "\r%s\r", strings.Repeat(" ", p.width))
		p.width = 0
	}
}

// Enabled reports whether Show draws anything.
func (p *Progress) Enabled() bool { return p.out != nil }

// Disable turns the progress line off, for a command that uses the terminal for records.
func (p *Progress) Disable() { p.out = nil }
