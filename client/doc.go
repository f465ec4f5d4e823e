// Package client has no code. Its folders hold what Odradek's Kafka clients share: the command
// line, the console, the registry, streams and connectors. They also work against Apache Kafka.
//
//	admin         the operations, previews and guards of the command line and the console
//	clientconfig  bootstrap, TLS and SASL properties
//	gateway       the interface of deterministic clients, which franz-go and the simulator implement
//	rawconn       requests over one connection, without a client library
//	rawfetch      Fetch requests without a session
//	saslcheck     checks the credentials of an HTTP client against a broker
//	connectapi    the REST API of connect workers, and its client
//	manifest      what a stream application records about itself in its cluster
package client
