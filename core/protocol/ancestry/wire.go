package ancestry

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/wiretag"
)

// ErrMalformed means that an encoded value is invalid.
var ErrMalformed = errors.New("malformed ancestry")

// Request makes a Metadata request ask for the ancestry.
func Request(q *kmsg.MetadataRequest) { q.UnknownTags.Set(wiretag.Ancestry, []byte{}) }

// IsRequested reports whether a Metadata request asks for the ancestry.
func IsRequested(q *kmsg.MetadataRequest) bool {
	_, present := wiretag.Read(&q.UnknownTags, wiretag.Ancestry)
	return present
}

// Read returns the ancestry of the named topics. The caller checks the response's error codes.
func Read(response *kmsg.MetadataResponse, names []string) (Report, error) {
	field, _ := wiretag.Read(&response.UnknownTags, wiretag.Ancestry)
	cluster, err := DecodeCluster(field)
	if err != nil {
		return Report{}, err
	}
	found := make(map[string]Topic, len(response.Topics))
	for _, t := range response.Topics {
		if t.Topic == nil {
			continue
		}
		field, _ := wiretag.Read(&t.UnknownTags, wiretag.Ancestry)
		ancestors, err := DecodeAncestors(field)
		if err != nil {
			return Report{}, fmt.Errorf("topic %s: %w", *t.Topic, err)
		}
		field, _ = wiretag.Read(&t.UnknownTags, wiretag.Losses)
		losses, err := DecodeLosses(field)
		if err != nil {
			return Report{}, fmt.Errorf("topic %s: %w", *t.Topic, err)
		}
		found[*t.Topic] = Topic{ID: t.TopicID, Ancestors: ancestors, Losses: losses}
	}
	report := Report{Cluster: cluster}
	field, report.HasStore = wiretag.Read(&response.UnknownTags, wiretag.Losses)
	if report.HasStore {
		if report.Offsets, err = decodeOffsets(field); err != nil {
			return Report{}, err
		}
	}
	for _, name := range names {
		report.Topics = append(report.Topics, found[name])
	}
	return report, nil
}

// Encode returns the tagged field of a response: a byte of flags, and the generation as a uvarint.
func (c Cluster) Encode() []byte {
	return binary.AppendUvarint([]byte{flags(c.Unfinished, c.Rehearsal)}, uint64(c.Generation))
}

// DecodeCluster is the inverse of Cluster.Encode. No data is the zero value.
func DecodeCluster(data []byte) (Cluster, error) {
	if len(data) == 0 {
		return Cluster{}, nil
	}
	generation, _, err := number(data[1:])
	if err != nil {
		return Cluster{}, err
	}
	return Cluster{Generation: generation, Unfinished: data[0]&1 != 0, Rehearsal: data[0]&2 != 0}, nil
}

// EncodeAncestors returns the tagged field of a topic. Each ancestor is its ID, a byte of flags,
// and as uvarints the number of ends and each end.
func EncodeAncestors(ancestors []Ancestor) (data []byte) {
	for _, a := range ancestors {
		data = append(data, a.ID[:]...)
		data = append(data, flags(a.NotBackedUp, a.HasLoss))
		data = binary.AppendUvarint(data, uint64(len(a.Ends)))
		for _, end := range a.Ends {
			data = binary.AppendUvarint(data, uint64(end))
		}
	}
	return data
}

// DecodeAncestors is the inverse of EncodeAncestors.
func DecodeAncestors(data []byte) (ancestors []Ancestor, err error) {
	const idBytes = 16
	for len(data) > 0 {
		if len(data) <= idBytes {
			return nil, ErrMalformed
		}
		set := data[idBytes]
		a := Ancestor{ID: [idBytes]byte(data), NotBackedUp: set&1 != 0, HasLoss: set&2 != 0}
		var count, end int64
		if count, data, err = number(data[idBytes+1:]); err != nil {
			return nil, err
		}
		for range count {
			if end, data, err = number(data); err != nil {
				return nil, err
			}
			a.Ends = append(a.Ends, end)
		}
		ancestors = append(ancestors, a)
	}
	return ancestors, nil
}

// flags packs values into a byte, starting with the lowest bit.
func flags(values ...bool) (packed byte) {
	for i, set := range values {
		if set {
			packed |= 1 << i
		}
	}
	return packed
}

func number(data []byte) (value int64, rest []byte, _ error) {
	unsigned, size := binary.Uvarint(data)
	if size <= 0 || int64(unsigned) < 0 {
		return 0, nil, ErrMalformed
	}
	return int64(unsigned), data[size:], nil
}
