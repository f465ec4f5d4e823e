package process

import (
	"bytes"
	"io"
	"sync"
)

// lineBytesMax is the length from which an unfinished line is written.
const lineBytesMax = 64 << 10

// ChildLog merges the output of several children.
type ChildLog struct {
	To io.Writer
	// Fail is called with each error of To.
	Fail func(error)

	mu sync.Mutex
}

// Writer returns the log of one child. It writes whole lines that start with prefix. Without a
// prefix, it passes all bytes on at once.
func (l *ChildLog) Writer(prefix string) io.WriteCloser {
	return &lineWriter{log: l, prefix: prefix}
}

func (l *ChildLog) write(data []byte) {
	if len(data) == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, err := l.To.Write(data); err != nil {
		l.Fail(err)
	}
}

type lineWriter struct {
	log    *ChildLog
	prefix string
	// line is the unfinished line.
	line []byte
}

// Write implements io.Writer.
func (w *lineWriter) Write(data []byte) (int, error) {
	if w.prefix == "" {
		w.log.write(data)
		return len(data), nil
	}
	var lines []byte
	for part := range bytes.Lines(data) {
		text, finished := bytes.CutSuffix(part, []byte("\n"))
		w.line = append(w.line, text...)
		if finished || len(w.line) >= lineBytesMax {
			lines = w.endLine(lines)
		}
	}
	w.log.write(lines)
	return len(data), nil
}

// Close writes the unfinished line.
func (w *lineWriter) Close() error {
	if len(w.line) > 0 {
		w.log.write(w.endLine(nil))
	}
	return nil
}

// endLine moves the unfinished line to the end of lines.
func (w *lineWriter) endLine(lines []byte) []byte {
	lines = append(lines, w.prefix...)
	lines = append(lines, w.line...)
	w.line = w.line[:0]
	return append(lines, '\n')
}
