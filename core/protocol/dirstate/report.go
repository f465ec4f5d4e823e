package dirstate

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/wiretag"
)

// State is the set of reasons why a directory is impaired. It is zero for a healthy directory.
type State uint8

const (
	// Full means that only the reserved space is left.
	Full State = 1 << iota
	// Stalled means that an I/O operation exceeded log.dir.stall.timeout.ms, and no operation has
	// completed promptly since then.
	Stalled
	// Wrong is the state of the entry Clock.
	Wrong
)

// String returns the reasons in words.
func (s State) String() string {
	return [...]string{"healthy", "full", "stalled", "full and stalled"}[s&(Full|Stalled)]
}

// Entry is an impaired directory. Its name is the path in DescribeLogDirs, and the 16 bytes of the
// directory ID in a heartbeat.
type Entry struct {
	Name  string
	State State
}

// Special entry names, which are neither a path nor a directory ID.
const (
	// Node names the node itself. Its state is Stalled while the node cannot apply metadata.
	Node = ""
	// AllDirs is the name of an entry that a heartbeat includes if every online directory in log.dirs
	// is impaired.
	AllDirs = "all"
	// MetadataDir is the name that a heartbeat uses for the directory of the metadata log.
	MetadataDir = "metadata"
	// Clock is the entry that the controller adds for a heartbeat with ClockDisagrees.
	Clock = "clock"
)

// Report lists the impaired directories of a node. It is empty for a healthy node.
type Report []Entry

// Add appends an entry unless state is zero.
func (r *Report) Add(name string, state State) {
	if state != 0 {
		*r = append(*r, Entry{name, state})
	}
}

// Of returns the state of an entry, or zero.
func (r Report) Of(name string) State {
	for _, e := range r {
		if e.Name == name {
			return e.State
		}
	}
	return 0
}

// entriesMax bounds a decoded report. It exceeds the number of directories that a node may have.
const entriesMax = 256

// Write adds a report to the tagged fields of a message, unless it is empty.
func (r Report) Write(tags *kmsg.Tags) {
	var field []byte
	for _, e := range r {
		field = binary.AppendUvarint(append(field, byte(e.State)), uint64(len(e.Name)))
		field = append(field, e.Name...)
	}
	if field != nil {
		tags.Set(wiretag.DirStates, field)
	}
}

// Read returns the report in the tagged fields of a message. It ignores a malformed remainder.
func Read(tags *kmsg.Tags) (r Report) {
	tags.Each(func(number uint32, field []byte) {
		for number == wiretag.DirStates && len(field) > 0 && len(r) < entriesMax {
			length, n := binary.Uvarint(field[1:])
			if n <= 0 || length > uint64(len(field)-1-n) {
				return
			}
			end := 1 + n + int(length)
			r.Add(string(field[1+n:end]), State(field[0]))
			field = field[end:]
		}
	})
	return r
}
