package cluster

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// NodeIDTag is a tagged field of DescribeQuorum, which Apache Kafka ignores. In the request it has
// the lowest node ID that a joining node found unused, in 4 bytes. In the response it has the ID
// that the leader has reserved for it, so that nodes which join concurrently get different ones.
const NodeIDTag = 10_001

const (
	// reservationTimeout is how long a joining node has to register.
	reservationTimeout = time.Minute
	reservationsMax    = 1000
)

// reservedID is a node ID that was given to a joining node. If the leader changes and gives it out
// again, the second registration fails with DUPLICATE_BROKER_REGISTRATION.
type reservedID struct {
	id    uint32
	until kafka.Instant
}

// reserveNodeID serves NodeIDTag, on shard 0.
func (s *Manager) reserveNodeID(request, response *kmsg.Tags) {
	request.Each(func(tag uint32, value []byte) {
		if tag != NodeIDTag || len(value) != 4 || s.quorum == nil || !s.quorum.Leads() {
			return
		}
		now, id := s.World.Loop.Now(), binary.BigEndian.Uint32(value)
		s.reservedIDs = slices.DeleteFunc(s.reservedIDs, func(r reservedID) bool { return r.until < now })
		for slices.ContainsFunc(s.reservedIDs, func(r reservedID) bool { return r.id == id }) {
			id++
		}
		if id <= math.MaxInt32 && len(s.reservedIDs) < reservationsMax {
			s.reservedIDs = append(s.reservedIDs, reservedID{id, now.Plus(reservationTimeout)})
			response.Set(NodeIDTag, binary.BigEndian.AppendUint32(nil, id))
		}
	})
}
