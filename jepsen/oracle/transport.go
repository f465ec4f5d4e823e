package oracle

import "errors"

// Transport connects to one broker. A script opens one connection for each connection name that it
// uses. The implementation handles all waiting, including goroutines, deadlines and virtual time.
type Transport interface {
	// Connect opens a fresh connection to the broker.
	Connect() (Conn, error)

	// Pause waits for at least millis milliseconds.
	Pause(millis int64)
}

// Cluster is a Transport whose broker is part of a cluster. It can also connect to the controller
// listeners.
type Cluster interface {
	Transport

	// Controllers returns the number of controllers.
	Controllers() int

	// Controller opens a new connection to controller i, counted from 0.
	Controller(i int) (Conn, error)
}

// Conn is one connection, used by one script, one call at a time.
type Conn interface {
	// Send writes the bytes unchanged: a length-prefixed frame, or deliberately malformed data. If the
	// broker has closed the connection, Send may succeed or fail, and Receive reports the closure.
	Send(frame []byte) error

	// Receive waits for the next frame and returns it without its length prefix. closed is true if the
	// broker closed the connection instead. It returns ErrNoReply after the transport's timeout, which
	// must be well above LongestWaitMillis.
	Receive() (reply []byte, closed bool, err error)

	// Close closes the connection.
	Close()
}

// LongestWaitMillis is the longest time that a correct broker may take to send a response that a
// script waits for. A request may specify a longer timeout only if the broker must respond without
// waiting for that timeout.
const LongestWaitMillis = 5_000

// ErrNoReply is returned by Conn.Receive if the broker neither responded nor closed the connection.
// The transcript records it like any other behaviour.
var ErrNoReply = errors.New("no reply")
