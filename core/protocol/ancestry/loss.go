package ancestry

import (
	"encoding/binary"
	"math"
)

// Loss is a range of offsets [Start, End) whose records a topic has lost without getting a new ID.
// An operator has accepted the loss. Consumers pass the offsets, and no record ever reuses them.
type Loss struct {
	Partition int32 `json:"partition"`
	Start     int64 `json:"start"`
	End       int64 `json:"end"`
	// Tail is set if the partition lost all replicas, and was recovered from the bucket. It is then
	// unknown how many of the offsets had a record. Otherwise the bucket has lost an object.
	Tail bool `json:"tail,omitempty"`
}

// EncodeLosses returns a tagged field. Each loss is a byte of flags, and as uvarints its partition,
// start and end.
func EncodeLosses(losses []Loss) (data []byte) {
	for _, l := range losses {
		data = append(data, flags(l.Tail))
		data = binary.AppendUvarint(data, uint64(l.Partition))
		data = binary.AppendUvarint(data, uint64(l.Start))
		data = binary.AppendUvarint(data, uint64(l.End))
	}
	return data
}

// DecodeLosses is the inverse of EncodeLosses.
func DecodeLosses(data []byte) (losses []Loss, err error) {
	for len(data) > 0 {
		l := Loss{Tail: data[0]&1 != 0}
		data = data[1:]
		var partition int64
		for _, field := range []*int64{&partition, &l.Start, &l.End} {
			if *field, data, err = number(data); err != nil {
				return nil, err
			}
		}
		if partition > math.MaxInt32 || l.Start >= l.End {
			return nil, ErrMalformed
		}
		l.Partition = int32(partition)
		losses = append(losses, l)
	}
	return losses, nil
}
