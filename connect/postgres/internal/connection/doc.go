// Package connection opens the PostgreSQL connections of the source and the sink.
//
// A connection has only the identity that its connector's settings give it. The worker's PG*
// variables, .pgpass, service file and client certificates have no effect, and Unix sockets are
// rejected because peer authentication would authenticate the connector as the worker's user.
package connection
