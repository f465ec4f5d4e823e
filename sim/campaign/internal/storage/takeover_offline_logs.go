package storage

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/disk"
)

// offlineTopic has one partition for each kind of log that the broker must keep offline because its
// contents are uncertain.
const offlineTopic = takenPrefix + "-refused"

// offlineLog is a log that must stay offline and unmodified, so that an operator can repair it.
type offlineLog struct {
	id     kafka.TopicPartition
	reason string
	// files holds the directory's contents by name. It is empty if the directory is missing.
	files map[string][]byte
	// durable is the log's offset in recovery-point-offset-checkpoint.
	durable kafka.Offset
	// directory is the ID of the log directory to which the metadata assigns the log.
	directory record.UUID
	// leaderEpoch is the partition's leader epoch, 0 or 1.
	leaderEpoch kafka.LeaderEpoch
}

// drawOffline generates one offline log of each kind.
func drawOffline(draw *chance.Stream, clean bool, now kafka.Timestamp) []*offlineLog {
	builder := batch.NewBuilder()
	builder.Append(now, nil, []byte("what must not get lost"))
	good := builder.At(0, 0).Build()
	next := builder.At(1, 0).Build()
	corrupt := slices.Clone(good)
	corrupt[len(corrupt)-1-int(draw.Below(10))] ^= 1
	const first, second = "/00000000000000000000.log", "/00000000000000000001.log"
	all := []*offlineLog{
		{reason: "a segment before the last is corrupt",
			files: map[string][]byte{first: corrupt, second: next}},
		{reason: "it is corrupt below its recovery point",
			files: map[string][]byte{first: corrupt}, durable: 1},
		{reason: "it has records in a pre-0.11 format", files: map[string][]byte{first: oldRecord()}},
		{reason: "its directory is missing", durable: 1},
		{reason: "it is in another log directory", directory: record.UUID{1}},
		{reason: "its partition.metadata has no topic ID",
			files: map[string][]byte{first: good, "/partition.metadata": []byte("version: 0\n")}},
	}
	if !clean {
		all = append(all, &offlineLog{reason: "Kafka was killed during its compaction",
			files: map[string][]byte{"/00000000000000000000.log.swap": good, second: next}})
	}
	for i, l := range all {
		l.id = kafka.TopicPartition{Topic: kafka.TopicID{202}, Partition: kafka.Partition(i)}
		l.leaderEpoch = kafka.LeaderEpoch(draw.Below(2))
		if l.files != nil && l.files["/partition.metadata"] == nil {
			l.files["/partition.metadata"] = fmt.Appendf(nil, "version: 0\ntopic_id: %s\n", l.id.Topic)
		}
	}
	return all
}

// oldRecord returns a record in message format v1.
func oldRecord() []byte {
	message := []byte{1, 0} // magic 1, no compression
	message = binary.BigEndian.AppendUint64(message, 1_500_000_000_000)
	message = append(message, 0, 0, 0, 1, 'k', 0, 0, 0, 1, 'v')
	bytes := binary.BigEndian.AppendUint64(nil, 0)
	bytes = binary.BigEndian.AppendUint32(bytes, uint32(4+len(message)))
	bytes = binary.BigEndian.AppendUint32(bytes, crc32.ChecksumIEEE(message))
	return append(bytes, message...)
}

func (l *offlineLog) dir() string { return fmt.Sprint(offlineTopic, "-", l.id.Partition) }

// names returns the sorted file names.
func (l *offlineLog) names() []string {
	var names []string
	for name := range l.files {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

func (l *offlineLog) write(to *disk.Disk) {
	for _, name := range l.names() {
		to.Put(l.dir()+name, l.files[name])
	}
}

// checkOffline checks that the offline logs are unmodified.
func (w *Takeover) checkOffline(n *harness.Node) {
	if w.taken == nil {
		return
	}
	for _, l := range w.taken.offline {
		for _, name := range l.names() {
			if now, there := n.Disk().Contents(l.dir() + name); !there || !slices.Equal(now, l.files[name]) {
				n.Fail("%s is offline because %s, but %s was modified", l.dir(), l.reason, name)
			}
		}
	}
}
