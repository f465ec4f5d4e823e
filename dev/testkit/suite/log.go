package suite

import (
	"strings"
	"sync"
)

// Log collects the log of the code under test. It is safe for concurrent use, which a plain buffer
// behind a slog handler is not: the handler's lock covers neither the test nor another handler.
type Log struct {
	mutex sync.Mutex
	text  strings.Builder
}

// Write appends to the log.
func (l *Log) Write(p []byte) (int, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.text.Write(p)
}

// String returns everything written since the last Reset.
func (l *Log) String() string {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.text.String()
}

// Reset empties the log.
func (l *Log) Reset() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.text.Reset()
}
