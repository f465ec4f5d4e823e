package history

import (
	"fmt"
	"strconv"
	"strings"
)

// Millis is a Unix time in milliseconds.
type Millis int64

// Offset is the offset of a record, or the next offset to consume.
type Offset int64

// Kind is the type of an event.
type Kind string

// The kinds of event.
const (
	// Assigned means that the member now owns a partition, and has not yet fetched its committed
	// offset.
	Assigned Kind = "assigned"
	// Revoked means that the member no longer owns a partition.
	Revoked Kind = "revoked"
	// Consumed means that the application received a record.
	Consumed Kind = "consumed"
	// Committed means that the coordinator acknowledged a commit.
	Committed Kind = "committed"
)

// Event is one line of a member's output.
type Event struct {
	At        Millis
	Kind      Kind
	Partition int32
	// Offset is the offset of a consumed record, or the committed offset, which is the next one to
	// consume.
	Offset Offset
	// Value is the value of a consumed record.
	Value string
}

// String returns the line that Parse reads.
func (e Event) String() string {
	switch e.Kind {
	case Consumed:
		return fmt.Sprintf("%d %s %d %d %s", e.At, e.Kind, e.Partition, e.Offset, e.Value)
	case Committed:
		return fmt.Sprintf("%d %s %d %d", e.At, e.Kind, e.Partition, e.Offset)
	}
	return fmt.Sprintf("%d %s %d", e.At, e.Kind, e.Partition)
}

// Parse parses a line. ok is false if the line is not an event, such as a client's warning.
func Parse(line string) (event Event, ok bool) {
	fields := strings.SplitN(strings.TrimSuffix(line, "\n"), " ", 5)
	if len(fields) < 3 {
		return Event{}, false
	}
	event.Kind = Kind(fields[1])
	fieldCount := map[Kind]int{Assigned: 3, Revoked: 3, Consumed: 5, Committed: 4}[event.Kind]
	if len(fields) != fieldCount {
		return Event{}, false
	}
	at, err := strconv.ParseInt(fields[0], 10, 64)
	if err != nil {
		return Event{}, false
	}
	partition, err := strconv.ParseInt(fields[2], 10, 32)
	if err != nil {
		return Event{}, false
	}
	event.At, event.Partition = Millis(at), int32(partition)
	if fieldCount > 3 {
		offset, err := strconv.ParseInt(fields[3], 10, 64)
		if err != nil {
			return Event{}, false
		}
		event.Offset = Offset(offset)
	}
	if fieldCount > 4 {
		event.Value = fields[4]
	}
	return event, true
}

// Member is one process that joined the group, and its events in order.
type Member struct {
	// Name identifies the member in reports.
	Name string
	// Silent is set if the client does not print its assignments. They are then inferred from the
	// records that it consumes.
	Silent bool
	// Started is the start time of the process.
	Started Millis
	Events  []Event
}

// Observation is the result of one OffsetFetch request by the observer, a client outside the group
// that polls the committed offsets.
type Observation struct {
	// Sent and Received are the times of the request and the response.
	Sent, Received Millis
	// Offsets holds the committed offset of each partition that has one.
	Offsets map[int32]Offset
}

// History records the events of one group that consumes one topic.
type History struct {
	// Log holds the topic's final values by partition and offset, starting at offset 0.
	Log [][]string
	// Members lists every member, including members that have exited.
	Members []Member
	// Observations is in time order.
	Observations []Observation
}
