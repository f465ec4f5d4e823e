// Package clients drives the client libraries, in two roles.
//
// A [Client] is the odradek CLI, franz-go, kcat, kafka-python or the Java console tools behind one
// interface, so that each can read what another wrote. A [Member] (member*.go and programs/) is a
// consumer group member. It is a separate process, so that it can be killed, and its output is
// parsed into the events of package history.
//
// Read client.go first, then member.go.
package clients
