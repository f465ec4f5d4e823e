// Package clients drives the odradek CLI, franz-go, kcat, kafka-python and the Java console tools
// through one interface, so that each can read what another wrote. Read client.go first.
package clients
