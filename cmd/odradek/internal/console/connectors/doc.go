// Package connectors is the console's section for Kafka Connect. It calls the REST API of the one
// worker that the operator configured, which may be Odradek's or Apache Kafka's.
//
// A worker does not check broker ACLs, and an Apache Kafka worker returns secrets in clear text.
// The package must therefore never:
//   - call the worker for a user whom the broker has not authorized (access.go);
//   - show a stored secret (secrets.go);
//   - let an edit store the mask as a value, or send a stored secret to a new destination
//     (restore.go).
package connectors
