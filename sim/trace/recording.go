package trace

import (
	"odradek/core/kafka"
)

// Recording is a run in full, for a person who wants to look at it: every message, operation
// of a disk, note and process with its times. Only a run that was asked for one makes it; its
// methods do nothing on nil, and none of them touches the hash.
type Recording struct {
	Connections []Connection
	// Messages are in the order in which they were sent, but for those that were lost: these
	// come last, once Close was called.
	Messages  []Message
	Disk      []DiskOperation
	Notes     []RecordedNote
	Processes []Process
	// Stamps are the times of the calls and answers that clients number; see Stamp.
	Stamps []kafka.Instant
	// Partitions is the state of the brokers' partitions over time.
	Partitions Partitions

	// streams are the directions of the connections: two for each, that of the side that
	// dialled first.
	streams []stream
	byEnd   map[uint64]int
}

// Connection is one between two nodes.
type Connection struct {
	// From is the node that dialled.
	From, To string
}

// Message is one frame that was sent over a connection.
type Message struct {
	Connection int
	// Answer: it went to the node that dialled.
	Answer bool
	Sent   kafka.Instant
	// Received is kafka.Never for a message that was lost.
	Received kafka.Instant
	// Bytes is how many were sent with the frame's length, Payload what follows that length. The
	// payload of a lost message may lack its end.
	Bytes   int64
	Payload []byte
}

// DiskOperation is what a program had a disk do.
type DiskOperation struct {
	Who string
	// What is the operation, as "sync" or "rename".
	What, File  string
	From, Until kafka.Instant
	// Position and Bytes are those of a write.
	Position, Bytes int64
	Failed          bool
}

// RecordedNote is a note of the run's story, or an alarm.
type RecordedNote struct {
	Note
	Alarm bool
}

// Process is one life of a node's program. Until is kafka.Never if it lived to the end.
type Process struct {
	Node        string
	From, Until kafka.Instant
}

// NewRecording makes an empty one.
func NewRecording() *Recording { return &Recording{byEnd: map[uint64]int{}} }

// stream is one direction of a connection.
type stream struct {
	// written and read count bytes; parts are what was written and not read in full.
	written, read int64
	parts         []part
}

// part is what a program sent in one call.
type part struct {
	at    kafka.Instant
	end   int64
	bytes []byte
}

// partBytesMax is how much of a lost message is kept.
const partBytesMax = 64 << 10

// Connect enters a connection; dialler and listener are numbers of its two ends.
func (r *Recording) Connect(dialler, listener uint64, from, to string) {
	if r == nil {
		return
	}
	r.byEnd[dialler] = len(r.streams)
	r.byEnd[listener] = len(r.streams) + 1
	r.streams = append(r.streams, stream{}, stream{})
	r.Connections = append(r.Connections, Connection{from, to})
}

// Send enters bytes that an end of a connection sends. Those of files are not among them: length
// counts them, too.
func (r *Recording) Send(at kafka.Instant, end uint64, bytes []byte, length int64) {
	if r == nil {
		return
	}
	s := &r.streams[r.byEnd[end]]
	s.written += length
	kept := append([]byte(nil), bytes[:min(len(bytes), partBytesMax)]...)
	s.parts = append(s.parts, part{at, s.written, kept})
}

// lengthBytes is how many bytes before a frame say how long it is.
const lengthBytes = 4

// Receive enters a frame that has come in whole from the other end of a connection.
func (r *Recording) Receive(at kafka.Instant, otherEnd uint64, payload []byte) {
	if r == nil {
		return
	}
	index := r.byEnd[otherEnd]
	s := &r.streams[index]
	sent := at
	for i := range s.parts {
		if s.parts[i].end > s.read {
			sent = s.parts[i].at
			break
		}
	}
	size := int64(lengthBytes + len(payload))
	s.read += size
	for len(s.parts) > 0 && s.parts[0].end <= s.read {
		s.parts = s.parts[1:]
	}
	r.Messages = append(r.Messages, Message{Connection: index / 2, Answer: index%2 == 1, Sent: sent,
		Received: at, Bytes: size, Payload: append([]byte(nil), payload...)})
}

// Operate enters an operation of a disk. A change that takes no time has From equal to Until.
func (r *Recording) Operate(o DiskOperation) {
	if r != nil {
		r.Disk = append(r.Disk, o)
	}
}

// note enters a note or an alarm.
func (r *Recording) note(n Note, alarm bool) {
	if r != nil {
		r.Notes = append(r.Notes, RecordedNote{n, alarm})
	}
}

// Start enters that a node's program starts.
func (r *Recording) Start(at kafka.Instant, node string) {
	if r != nil {
		r.Processes = append(r.Processes, Process{node, at, kafka.Never})
	}
}

// End enters that it has ended.
func (r *Recording) End(at kafka.Instant, node string) {
	if r == nil {
		return
	}
	for i := len(r.Processes) - 1; i >= 0; i-- {
		if p := &r.Processes[i]; p.Node == node {
			p.Until = min(p.Until, at)
			return
		}
	}
}

// Stamp enters the time of the next number that clients give their calls and answers, from 1.
func (r *Recording) Stamp(at kafka.Instant) {
	if r != nil {
		r.Stamps = append(r.Stamps, at)
	}
}

// Stamped is the time of a number, or kafka.Never.
func (r *Recording) Stamped(number int64) kafka.Instant {
	if number < 1 || number > int64(len(r.Stamps)) {
		return kafka.Never
	}
	return r.Stamps[number-1]
}

// Close enters what was sent and never received as lost messages.
func (r *Recording) Close() {
	if r == nil {
		return
	}
	for i := range r.streams {
		for _, p := range r.streams[i].parts {
			lost := Message{Connection: i / 2, Answer: i%2 == 1, Sent: p.at, Received: kafka.Never,
				Bytes: int64(len(p.bytes))}
			if len(p.bytes) > lengthBytes {
				lost.Payload = p.bytes[lengthBytes:]
			}
			r.Messages = append(r.Messages, lost)
		}
		r.streams[i].parts = nil
	}
}
