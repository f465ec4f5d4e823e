// Package redact hides the secrets of connectors in settings (mask.go) and in error messages
// (scrubber.go). The worker and the web console share it, so that both hide the same text.
package redact
