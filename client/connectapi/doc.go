// Package connectapi holds what Kafka Connect's workers and their front ends share: the request and
// response bodies of the REST API, a client that works with both Odradek's and Apache Kafka's
// workers, and the files that define connectors.
//
// The mm2 files translate the configuration of a dedicated MirrorMaker 2. The redact files hide the
// secrets of connectors in settings and in error messages, so that the worker and the web console
// hide the same text.
//
// The client must never follow a redirect, or include a password in an error.
//
// Read bodies.go first. The page is docs/guides/connect.md.
package connectapi
