package clientmetrics

import "odradek/internal/clientmetrics"

// Store has the latest push of each client. It is safe for concurrent use; the zero value is empty.
type Store = clientmetrics.Store

// EscapeLabel escapes a label value for Prometheus's text format.
func EscapeLabel(value string) string { return clientmetrics.EscapeLabel(value) }
