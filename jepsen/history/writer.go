package history

import (
	"bufio"
	"encoding/json"
	"io"
	"sync"
	"time"
)

// Writer writes a sealed history. It is safe for concurrent use: the order of the calls to Write is
// the history's real-time order. The first error ends the output; Flush and Close return it.
type Writer struct {
	mutex   sync.Mutex
	buffer  *bufio.Writer
	encoder *json.Encoder
	latest  time.Duration
	closed  bool
	err     error
}

// NewWriter writes a header that names the source, such as "sim run, seed 7".
func NewWriter(out io.Writer, source string) *Writer {
	w := &Writer{buffer: bufio.NewWriterSize(out, 64<<10)}
	w.encoder = json.NewEncoder(w.buffer)
	w.encoder.SetEscapeHTML(false)
	w.Write(Event{Type: Header, Version: Version, Sealed: true, Text: source})
	return w
}

// Write writes a whole history. The event at index i is on line i+2.
func Write(out io.Writer, source string, events []Event) error {
	w := NewWriter(out, source)
	for _, event := range events {
		w.Write(event)
	}
	return w.Close()
}

// Write appends an event, unless the Writer is closed. A time that is earlier than the previous
// event's is raised to it, because concurrent callers read the clock before they get the lock.
func (w *Writer) Write(event Event) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.err != nil || w.closed {
		return
	}
	line := struct {
		Event
		Records [][2]any `json:"records,omitzero"`
		Seconds float64  `json:"time,omitempty"`
	}{Event: event}
	if event.Records != nil {
		line.Records = make([][2]any, len(event.Records))
		for i, record := range event.Records {
			line.Records[i] = [2]any{record.Offset, record.Value}
		}
	}
	if event.Time != 0 {
		w.latest = max(w.latest, event.Time)
		line.Seconds = float64(w.latest) / float64(time.Second)
	}
	w.err = w.encoder.Encode(&line)
	w.closed = event.Type == Footer
}

// Flush writes the buffered events.
func (w *Writer) Flush() error {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.err == nil {
		w.err = w.buffer.Flush()
	}
	return w.err
}

// Close writes the footer and flushes. It does not close the underlying writer.
func (w *Writer) Close() error {
	w.Write(Event{Type: Footer})
	return w.Flush()
}
