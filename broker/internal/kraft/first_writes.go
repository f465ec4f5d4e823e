package kraft

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/wiretag"
	"odradek/core/task"
)

// A restored snapshot of a running broker looks like a crash, so the cluster keeps the evidence:
//
//	the catalogue counts a first write -> sync -> heartbeat -> the controller amends the registration
//
// A crash cannot leave the catalogue with a lower count than the registration. The controller does
// not wait for the fencing, because it may fail together with the broker. A move between
// directories and a controlled shutdown count like a first write.

// firstWritesPrefix and the count form a feature name, which the metadata snapshots of Apache
// Kafka preserve.
const firstWritesPrefix = controller.OwnFeaturePrefix + "first.writes."

// firstWritesReport is the highest count in the heartbeats of one registration.
type firstWritesReport struct {
	epoch kafka.BrokerEpoch
	count uint64
}

// addFirstWrites adds the catalogue's durable count to a heartbeat.
func (m *Manager) addFirstWrites(q *kmsg.BrokerHeartbeatRequest) {
	if count := m.store.FirstWrites(); count > 0 {
		q.UnknownTags.Set(wiretag.FirstWrites, binary.AppendUvarint(nil, count))
	}
}

// readFirstWrites keeps a heartbeat's count for recordFirstWrites, so that the response need not
// wait for a commit.
func (c *activeController) readFirstWrites(q *kmsg.BrokerHeartbeatRequest) {
	b := c.image.Broker(kafka.BrokerID(q.BrokerID))
	if b == nil || b.Epoch != kafka.BrokerEpoch(q.BrokerEpoch) {
		return
	}
	field, _ := wiretag.Read(&q.UnknownTags, wiretag.FirstWrites)
	count, _ := binary.Uvarint(field) // 0 if it is absent or malformed
	if old := c.firstWrites[b.ID]; old.epoch != b.Epoch || count > old.count {
		c.firstWrites[b.ID] = firstWritesReport{b.Epoch, count}
	}
}

// recordFirstWrites writes the counts that have risen to the metadata log.
func (c *activeController) recordFirstWrites(t *task.Task) {
	if len(c.firstWritesRecords()) == 0 || !c.lock(t) {
		return
	}
	defer c.unlock()
	// The registrations may have changed during the wait. After an error, the next call tries again.
	_ = c.propose(t, c.firstWritesRecords())
}

func (c *activeController) firstWritesRecords() (records []record.Record) {
	for b := range c.image.Brokers() {
		if r := c.firstWrites[b.ID]; r.epoch == b.Epoch && r.count > firstWritesOf(b) {
			records = append(records, withFirstWrites(b, r.count))
		}
	}
	return records
}

// withFirstWrites returns a record that changes only the count of a registration. It keeps the
// epoch, as when Kafka's ClusterControlManager amends a registration.
func withFirstWrites(b *image.Broker, count uint64) *record.RegisterBrokerRecord {
	features := slices.DeleteFunc(slices.Clone(b.Features),
		func(f record.Feature) bool { return strings.HasPrefix(f.Name, firstWritesPrefix) })
	name := firstWritesPrefix + strconv.FormatUint(count, 10)
	return &record.RegisterBrokerRecord{
		BrokerID:             b.ID,
		IncarnationID:        b.IncarnationID,
		BrokerEpoch:          b.Epoch,
		Endpoints:            b.Endpoints,
		Features:             append(features, record.Feature{Name: name}),
		Rack:                 b.Rack,
		Fenced:               b.Fenced,
		InControlledShutdown: b.InControlledShutdown,
		LogDirs:              b.LogDirs,
		CordonedLogDirs:      b.CordonedLogDirs,
	}
}

// firstWritesOf returns the count in a registration, or 0. b may be nil.
func firstWritesOf(b *image.Broker) uint64 {
	if b == nil {
		return 0
	}
	for _, f := range b.Features {
		if digits, found := strings.CutPrefix(f.Name, firstWritesPrefix); found {
			count, _ := strconv.ParseUint(digits, 10, 64) // 0 if it is malformed
			return count
		}
	}
	return 0
}
