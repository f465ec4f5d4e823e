// Package pipe writes records to a pipe and reports which of them the reading program has taken.
//
// A record is never reported before its last byte has left the pipe. What the reader does with it
// afterwards cannot be known. Only Linux shows a writer how many bytes are unread. Start with
// queue.go.
package pipe
