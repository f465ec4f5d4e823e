package cli

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/sys/unix"
)

// ProgressInterval is the minimum time between redraws of a progress line.
const ProgressInterval = 200 * time.Millisecond

// Progress redraws a status line on stderr if that is a terminal. It is not safe for concurrent
// use.
type Progress struct {
	out   io.Writer // nil if disabled
	now   func() time.Time
	last  time.Time
	width int // width of the line currently displayed
}

// NewProgress returns a progress line, which is disabled unless stderr is a terminal. It is also
// disabled in a pipeline, where the output of another program would continue the line.
func NewProgress(c *Console) *Progress {
	p := &Progress{now: c.Now}
	if c.ErrTerminal && !c.InPipeline {
		p.out = c.RawErr() // carriage returns must not be escaped
	}
	return p
}

// Show draws the line that text returns, at most once per ProgressInterval.
func (p *Progress) Show(text func() string) {
	if p.out == nil {
		return
	}
	now := p.now()
	if now.Sub(p.last) < ProgressInterval {
		return
	}
	p.last = now
	if inBackground(p.out) {
		return
	}
	line := Escape(text())
	width := utf8.RuneCountInString(line)
	fmt.Fprintf(p.out, "\r%s%s", line, strings.Repeat(" ", max(0, p.width-width)))
	p.width = width
}

// inBackground reports whether another process group has the terminal, as it does for a command
// started with & or by `odradek queues work`.
func inBackground(terminal io.Writer) bool {
	file, ok := terminal.(*os.File)
	if !ok {
		return false
	}
	foreground, err := unix.IoctlGetInt(int(file.Fd()), unix.TIOCGPGRP)
	return err == nil && foreground != unix.Getpgrp()
}

// Clear erases the line. Call it before printing anything else.
func (p *Progress) Clear() {
	if p.out != nil && p.width > 0 {
		fmt.Fprintf(p.out, "\r%s\r", strings.Repeat(" ", p.width))
		p.width = 0
	}
}

// Enabled reports whether Show draws anything.
func (p *Progress) Enabled() bool { return p.out != nil }

// Disable turns the progress line off. Commands that print records to the terminal call it.
func (p *Progress) Disable() { p.out = nil }
