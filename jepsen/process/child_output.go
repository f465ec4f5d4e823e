package process

import (
	"cmp"
	"io"
	"os"
	"strings"
	"time"
)

const (
	// tailLines limits the output that an error quotes, besides tailBytes.
	tailLines = 30
	// pipeBytesMax is the capacity of the largest pipe.
	pipeBytesMax = 1 << 20
	// daemonTimeout limits the wait for the end of a pipe that a daemon has inherited.
	daemonTimeout = time.Second
)

// childOutput copies a pipe to a log, and keeps its end.
type childOutput struct {
	pipe   *os.File
	log    io.WriteCloser
	tail   []byte
	copied chan struct{}
	// midLine is set if tail lacks the start of its first line.
	midLine bool
}

func readOutput(pipe *os.File, log io.WriteCloser) *childOutput {
	o := &childOutput{pipe: pipe, log: log, copied: make(chan struct{})}
	go func() {
		_, _ = io.Copy(o, pipe) // until the end, or until finish interrupts it
		close(o.copied)
	}()
	return o
}

// Write implements io.Writer.
func (o *childOutput) Write(data []byte) (int, error) {
	o.tail = append(o.tail, data...)
	if excess := len(o.tail) - tailBytes; excess > 0 {
		o.midLine = o.tail[excess-1] != '\n'
		o.tail = o.tail[excess:]
	}
	return o.log.Write(data)
}

// finish copies what is left in the pipe. It reads all of it first, so that a slow log cannot make
// it miss the deadline.
func (o *childOutput) finish() {
	_ = o.pipe.SetReadDeadline(time.Now())
	<-o.copied
	_ = o.pipe.SetReadDeadline(time.Now().Add(daemonTimeout))
	rest, _ := io.ReadAll(io.LimitReader(o.pipe, pipeBytesMax))
	_, _ = o.Write(rest)
	o.pipe.Close()
	o.log.Close()
}

func (o *childOutput) lastLines() string {
	text := string(o.tail)
	if o.midLine {
		partial, rest, _ := strings.Cut(text, "\n")
		text = cmp.Or(strings.TrimSpace(rest), "..."+strings.ToValidUTF8(partial, ""))
	}
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-tailLines):], "\n")
}
