package clientmetrics

import (
	"io"
	"strings"
	"time"

	"odradek/core/telemetry"
	"odradek/internal/telemetry/clientmetrics"
)

// Store has the latest push of each client. It is safe for concurrent use; the zero value is empty.
type Store struct{ store clientmetrics.Store }

// Receive replaces a client's metrics. It fails if they are malformed.
func (s *Store) Receive(push *telemetry.Push, now time.Time) error {
	return s.store.Receive(push, now)
}

// WritePrometheus writes the metrics of all clients, and metrics about the store itself.
func (s *Store) WritePrometheus(w io.Writer, now time.Time) error {
	_, err := io.WriteString(w, strings.Join(s.store.Lines(now), ""))
	return err
}

// EscapeLabel escapes a label value for Prometheus's text format.
func EscapeLabel(value string) string { return clientmetrics.EscapeLabel(value) }
