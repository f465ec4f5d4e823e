package trace

import (
	"odradek/core/kafka"
)

// Recording is a complete record of a run for later inspection: every message, disk operation, note
// and process, with its times. Recording is optional. The methods that record do nothing on a nil
// receiver, and none affects the hash.
type Recording struct {
	Connections []Connection
	// Messages are in order of receipt. Close appends the lost ones.
	Messages  []Message
	Disk      []DiskOperation
	Notes     []RecordedNote
	Processes []Process
	// Stamps holds the time of each numbered client request and response; see Stamp.
	Stamps []kafka.Instant
	// Partitions is the state of the brokers' partitions over time.
	Partitions Partitions

	// streams holds two entries per connection, with the dialler's direction first. byEnd maps an
	// endpoint's number to the index of the stream on which it sends.
	streams []stream
	byEnd   map[uint64]int
}

// Connection is a connection between two nodes.
type Connection struct {
	// From is the node that dialled.
	From, To string
}

// Message is one frame that was sent over a connection.
type Message struct {
	Connection int
	// IsResponse is set if the message went to the node that dialled.
	IsResponse bool
	Sent       kafka.Instant
	// Received is kafka.Never for a message that was lost.
	Received kafka.Instant
	// Bytes is the size including the length prefix, and Payload is the data after the prefix. The
	// payload of a lost message may be truncated.
	Bytes   int64
	Payload []byte
}

// DiskOperation is one operation on a disk.
type DiskOperation struct {
	Who string
	// What is the operation, such as "sync" or "rename".
	What, File  string
	From, Until kafka.Instant
	// Position and Bytes describe a write.
	Position, Bytes int64
	Failed          bool
}

// RecordedNote is a note of the run's story, or an alarm.
type RecordedNote struct {
	Note
	Alarm bool
}

// Process is one incarnation of a node's program. Until is kafka.Never if it has not ended.
type Process struct {
	Node        string
	From, Until kafka.Instant
}

// NewRecording returns an empty Recording.
func NewRecording() *Recording { return &Recording{byEnd: map[uint64]int{}} }

// stream is one direction of a connection.
type stream struct {
	// written and read count bytes. parts are the sends that have not been fully read.
	written, read int64
	parts         []part
}

// part is the data of one Send call.
type part struct {
	at    kafka.Instant
	end   int64
	bytes []byte
}

// partBytesMax limits the bytes kept of a lost message.
const partBytesMax = 64 << 10

// Connect records a connection. dialler and listener identify its two endpoints.
func (r *Recording) Connect(dialler, listener uint64, from, to string) {
	if r == nil {
		return
	}
	r.byEnd[dialler] = len(r.streams)
	r.byEnd[listener] = len(r.streams) + 1
	r.streams = append(r.streams, stream{}, stream{})
	r.Connections = append(r.Connections, Connection{from, to})
}

// Send records one send by an endpoint. end is the endpoint's number, and length is the total size
// sent. The bytes argument holds only the first chunk, without file ranges or later buffers, so
// length can exceed len(bytes).
func (r *Recording) Send(at kafka.Instant, end uint64, bytes []byte, length int64) {
	if r == nil {
		return
	}
	s := &r.streams[r.byEnd[end]]
	s.written += length
	kept := append([]byte(nil), bytes[:min(len(bytes), partBytesMax)]...)
	s.parts = append(s.parts, part{at, s.written, kept})
}

// lengthBytes is the size of a frame's length prefix.
const lengthBytes = 4

// Receive records a complete frame received from otherEnd.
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
	r.Messages = append(r.Messages,
		Message{Connection: index / 2, IsResponse: index%2 == 1, Sent: sent,
			Received: at, Bytes: size, Payload: append([]byte(nil), payload...)})
}

// Operate records a disk operation. An instantaneous one has From equal to Until.
func (r *Recording) Operate(o DiskOperation) {
	if r != nil {
		r.Disk = append(r.Disk, o)
	}
}

// note records a note or an alarm.
func (r *Recording) note(n Note, alarm bool) {
	if r != nil {
		r.Notes = append(r.Notes, RecordedNote{n, alarm})
	}
}

// Start records the start of a node's process.
func (r *Recording) Start(at kafka.Instant, node string) {
	if r != nil {
		r.Processes = append(r.Processes, Process{node, at, kafka.Never})
	}
}

// End records the end of a node's process.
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

// Stamp records the time of the next stamp. Clients number their requests and responses
// consecutively from 1, and each such number is called a stamp.
func (r *Recording) Stamp(at kafka.Instant) {
	if r != nil {
		r.Stamps = append(r.Stamps, at)
	}
}

// Stamped returns the time of a stamp, or kafka.Never.
func (r *Recording) Stamped(number int64) kafka.Instant {
	if number < 1 || number > int64(len(r.Stamps)) {
		return kafka.Never
	}
	return r.Stamps[number-1]
}

// Close records the data that was sent but never received as lost messages.
func (r *Recording) Close() {
	if r == nil {
		return
	}
	for i := range r.streams {
		for _, p := range r.streams[i].parts {
			lost := Message{Connection: i / 2, IsResponse: i%2 == 1, Sent: p.at, Received: kafka.Never,
				Bytes: int64(len(p.bytes))}
			if len(p.bytes) > lengthBytes {
				lost.Payload = p.bytes[lengthBytes:]
			}
			r.Messages = append(r.Messages, lost)
		}
		r.streams[i].parts = nil
	}
}
