package ancestry

import (
	"encoding/binary"
	"math"
	"unicode/utf16"
)

// Offsets describes the losses of __consumer_offsets. Brokers report them with the cluster, because
// an application has no permission for that topic.
type Offsets struct {
	Partitions int64 // 0 until the topic exists
	Losses     []Loss
}

// LossesOf returns the losses of the partition that stores a group's offsets.
func (o Offsets) LossesOf(group string) (losses []Loss) {
	var hash int32 // Java's String.hashCode, by which brokers choose the partition
	for _, unit := range utf16.Encode([]rune(group)) {
		hash = 31*hash + int32(unit)
	}
	positive := int64(max(hash, -hash) & math.MaxInt32)
	for _, l := range o.Losses {
		if o.Partitions > 0 && int64(l.Partition) == positive%o.Partitions {
			losses = append(losses, l)
		}
	}
	return losses
}

// Encode returns the tagged field of a response: Partitions as a uvarint, and then the losses.
func (o Offsets) Encode() []byte {
	return append(binary.AppendUvarint(nil, uint64(o.Partitions)), EncodeLosses(o.Losses)...)
}

func decodeOffsets(data []byte) (Offsets, error) {
	partitions, data, err := number(data)
	if err != nil {
		return Offsets{}, err
	}
	losses, err := DecodeLosses(data)
	return Offsets{Partitions: partitions, Losses: losses}, err
}
