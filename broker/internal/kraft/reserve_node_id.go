package kraft

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/wiretag"
)

const (
	// reservationTimeout is how long a joining node has to register.
	reservationTimeout = time.Minute
	reservationsMax    = 1000
)

// reservedID is a node ID reserved for a joining node. Reservations are kept only in memory, so a
// new leader may give the same ID to another node. The second node to register then fails with
// DUPLICATE_BROKER_REGISTRATION.
type reservedID struct {
	id    uint32
	until kafka.Instant
}

// reserveNodeID serves wiretag.NodeID, on shard 0.
func (m *Manager) reserveNodeID(request, response *kmsg.Tags) {
	request.Each(func(tag uint32, value []byte) {
		if tag != wiretag.NodeID || len(value) != 4 || m.quorum == nil || !m.quorum.Leads() {
			return
		}
		now, id := m.World.Loop.Now(), binary.BigEndian.Uint32(value)
		m.reservedIDs = slices.DeleteFunc(m.reservedIDs, func(r reservedID) bool { return r.until < now })
		for slices.ContainsFunc(m.reservedIDs, func(r reservedID) bool { return r.id == id }) {
			id++
		}
		if id <= math.MaxInt32 && len(m.reservedIDs) < reservationsMax {
			m.reservedIDs = append(m.reservedIDs, reservedID{id, now.Plus(reservationTimeout)})
			response.Set(wiretag.NodeID, binary.BigEndian.AppendUint32(nil, id))
		}
	})
}
