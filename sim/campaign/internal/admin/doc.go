// Package admin is the client that creates, alters and deletes topics, reassigns partitions, elects
// leaders and changes the voter set.
//
// It is the only client that changes the topics in history.Ledger, and it makes one change at a
// time, so the expected metadata follows from its responses. Read admin.go first.
package admin
