package logdir

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/record"
)

// IsSoleVoterOfCluster reports whether a node last ran as the only voter of a quorum in which other
// brokers are registered. It reads the metadata log up to the first error, and changes nothing. The
// broker repeats the check when it opens the log, and refuses to run such a node standalone.
func IsSoleVoterOfCluster(dir string, self kafka.BrokerID) bool {
	files := os.DirFS(filepath.Join(dir, log.DirName(kafka.MetadataTopic, 0)))
	m := members{self: self, brokers: map[kafka.BrokerID]bool{}}
	snapshots, _ := fs.Glob(files, "[0-9]*.checkpoint") // sorted, and so by offset
	from := kafka.Offset(0)
	if len(snapshots) > 0 {
		newest := snapshots[len(snapshots)-1]
		m.read(files, newest, 0)
		from = baseOffset(newest)
	}
	segments, _ := fs.Glob(files, "*.log")
	for i, name := range segments {
		if i == len(segments)-1 || baseOffset(segments[i+1]) > from {
			m.read(files, name, from)
		}
	}
	if m.voters == nil {
		m.voters = staticVoters(files)
	}
	return len(m.brokers) > 0 && !m.standalone && slices.Equal(m.voters, []kafka.BrokerID{self})
}

// baseOffset returns the offset in the name of a segment or snapshot, or 0 for another name.
func baseOffset(name string) kafka.Offset {
	const digits = 20
	offset, _ := strconv.ParseInt(name[:min(len(name), digits)], 10, 64)
	return kafka.Offset(offset)
}

// staticVoters returns the voters in quorum-state, or nil if the file is unreadable.
func staticVoters(files fs.FS) (ids []kafka.BrokerID) {
	var state struct {
		CurrentVoters []struct{ VoterID kafka.BrokerID }
	}
	text, err := fs.ReadFile(files, "quorum-state")
	if err != nil || json.Unmarshal(text, &state) != nil {
		return nil
	}
	for _, v := range state.CurrentVoters {
		ids = append(ids, v.VoterID)
	}
	return ids
}

// members collects the nodes that a metadata log names.
type members struct {
	self kafka.BrokerID
	// voters is nil in a static quorum. brokers excludes self.
	voters  []kafka.BrokerID
	brokers map[kafka.BrokerID]bool
	// standalone is set if self last registered outside a quorum.
	standalone bool
}

// batchBytesMax is far above the size of any metadata batch.
const batchBytesMax = 64 << 20

// read applies the batches of a file from an offset on.
func (m *members) read(files fs.FS, name string, from kafka.Offset) {
	file, err := files.Open(name)
	if err != nil {
		return
	}
	defer file.Close()
	var buffer []byte
	for in := bufio.NewReader(file); ; {
		prefix, err := in.Peek(batch.PrefixSize)
		if err != nil {
			return
		}
		size := batch.PrefixSize + int(min(binary.BigEndian.Uint32(prefix[8:]), batchBytesMax))
		buffer = slices.Grow(buffer[:0], size)[:size]
		if _, err := io.ReadFull(in, buffer); err != nil {
			return
		}
		b, _, err := batch.Next(buffer)
		if err != nil || b.Check() != nil {
			return
		}
		for records := b.Records(batch.Limits{}); b.BaseOffset() >= from && records.Next(); {
			m.apply(b, records.Record())
		}
	}
}

func (m *members) apply(b batch.Batch, r batch.Record) {
	var entry any // stays nil for an invalid record
	if b.IsControl() {
		entry, _ = record.ParseControl(r.Key, r.Value)
	} else {
		entry, _ = record.Parse(r.Value)
	}
	switch e := entry.(type) {
	case *record.Voters:
		m.voters = nil
		for _, v := range e.Voters {
			m.voters = append(m.voters, v.ID)
		}
	case *record.RegisterBrokerRecord:
		if e.BrokerID != m.self {
			m.brokers[e.BrokerID] = true
			return
		}
		m.standalone = !slices.ContainsFunc(e.Features,
			func(f record.Feature) bool { return f.Name == "kraft.version" })
	case *record.UnregisterBrokerRecord:
		delete(m.brokers, e.BrokerID)
	}
}
