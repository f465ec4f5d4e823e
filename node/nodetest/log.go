package nodetest

import (
	"strings"
	"sync"
)

// logLinesMax is how many lines are printed after a failure.
const logLinesMax = 1000

// logBuffer keeps the most recent lines of the nodes' logs.
type logBuffer struct {
	mutex sync.Mutex
	lines []string
}

// Write adds one line.
func (b *logBuffer) Write(line []byte) (int, error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if b.lines = append(b.lines, string(line)); len(b.lines) > logLinesMax {
		b.lines = b.lines[1:]
	}
	return len(line), nil
}

// String returns the lines.
func (b *logBuffer) String() string {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return strings.Join(b.lines, "")
}
