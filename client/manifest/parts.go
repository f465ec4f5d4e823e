package manifest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/klauspost/compress/s2"

	"odradek/client/gateway"
)

const (
	// recordBytesMax keeps a record within the default size limits of brokers and clients.
	recordBytesMax = 999_000
	// manifestBytesMax bounds what the parts of one revision may expand to.
	manifestBytesMax = 1 << 30
	// partsVersion is the format of an index. Version 0.4 stops at it instead of skipping it.
	partsVersion = 2
	// partPrefix starts each part, so that no reader takes one for JSON.
	partPrefix = "part:"
)

// index stands for a revision that is too large for one record. The manifest is compressed with S2
// and split into parts, which precede the index in the log.
type index struct {
	FormatVersion int     `json:"formatVersion"`
	Revision      int64   `json:"revision"`
	Parts         []int64 `json:"parts"` // their offsets
}

// appendInParts is Append for a large manifest. The parts of concurrent writers may interleave,
// because only the index is subject to the compare-and-swap.
func (l *Log) appendInParts(m *Manifest, encoded []byte) (won bool, err error) {
	predecessor := l.Latest
	x := index{FormatVersion: partsVersion}
	//lint:ignore SA1019 S2 is the stored format, which released versions must be able to read
	for part := range slices.Chunk(s2.EncodeBest(nil, encoded), recordBytesMax-len(partPrefix)) {
		offset, err := l.write(append([]byte(partPrefix), part...), l.Gateway.Now())
		if err != nil {
			return false, err
		}
		x.Parts = append(x.Parts, offset)
	}
	if err := l.Refresh(l.ID); err != nil || l.Latest != predecessor {
		return false, err
	}
	x.Revision = l.end
	m.Revision = l.end
	value, _ := json.Marshal(x) // marshalling numbers cannot fail
	return l.swap(m, value)
}

// readParts returns the revision for which an index stands.
func (l *Log) readParts(value []byte) (*Manifest, error) {
	var x index
	if json.Unmarshal(value, &x) != nil || len(x.Parts) == 0 {
		return nil, l.corrupt(x)
	}
	var compressed []byte
	ranges := []gateway.Range{{TopicPartition: l.partition(), Start: x.Parts[0], End: x.Revision}}
	err := Scan(l.Gateway, ranges, func(r gateway.Record) bool {
		if slices.Contains(x.Parts, r.Offset) {
			compressed = append(compressed, bytes.TrimPrefix(r.Value, []byte(partPrefix))...)
		}
		return true
	})
	if err != nil {
		return nil, err
	}
	if size, _ := s2.DecodedLen(compressed); size > manifestBytesMax {
		return nil, l.corrupt(x)
	}
	encoded, err := s2.Decode(nil, compressed)
	m := decode(encoded)
	if err != nil || m == nil {
		return nil, l.corrupt(x)
	}
	m.Revision = x.Revision
	return m, nil
}

func (l *Log) corrupt(x index) error {
	return fmt.Errorf("%w: topic %q lacks parts of revision %d; stop all instances and delete the "+
		"topic, and the next start records the topology again",
		ErrFormat, l.partition().Topic, x.Revision)
}
