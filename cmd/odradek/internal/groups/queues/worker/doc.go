// Package worker runs the jobs of a queue concurrently, as one member of a share group.
//
// It sends the share requests itself, over a franz-go client. franz-go's share consumer accepts
// all unfinished records at the next poll, so one slow job would idle every other slot. A consumer
// per slot would not help, because the coordinator would divide the partitions among the slots.
//
// Invariants: a record is acquired only for a free slot, and the slot stays taken until the
// acknowledgement has a result. A record is accepted only if its handler returns kgo.AckAccept.
// Each broker has one share session, with one request in flight.
//
// Read worker.go first, then session.go. See docs/guides/queues.md.
package worker
