// Package queue administers queues. A queue is a share group (KIP-932) together with its group
// configs, its topics and its dead-letter topic.
//
// All state is on the brokers, so a share group that another tool created is a queue too. Like
// package admin, it never prints. Read configure.go first. See docs/guides/queues.md.
package queue
