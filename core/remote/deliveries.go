package remote

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/protocol/wiretag"
)

// Delivery is the state of the offsets [First, Last] in a share group, as in __share_group_state.
type Delivery struct {
	First         kafka.Offset `json:"first"`
	Last          kafka.Offset `json:"last"`
	State         int8         `json:"state"`
	DeliveryCount int16        `json:"count"`
}

// WriteDeliveries makes AlterShareGroupOffsets also set the state of later records.
func WriteDeliveries(p *kmsg.AlterShareGroupOffsetsRequestTopicPartition, deliveries []Delivery) {
	if len(deliveries) == 0 {
		return
	}
	value, err := binary.Append(nil, binary.BigEndian, deliveries)
	assert.That(err == nil, "a delivery has a fixed size")
	p.UnknownTags.Set(wiretag.Deliveries, value)
}

// deliveriesMax is the most that a share coordinator stores for a partition.
const deliveriesMax = 1 << 16

// ReadDeliveries returns what WriteDeliveries has added, and whether its length is valid.
func ReadDeliveries(p *kmsg.AlterShareGroupOffsetsRequestTopicPartition) ([]Delivery, bool) {
	value, _ := wiretag.Read(&p.UnknownTags, wiretag.Deliveries)
	deliveries := make([]Delivery, min(len(value)/binary.Size(Delivery{}), deliveriesMax))
	size, err := binary.Decode(value, binary.BigEndian, deliveries)
	return deliveries, err == nil && size == len(value)
}
