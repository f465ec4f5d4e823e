package campaign

import (
	"fmt"
	"slices"
	"strings"

	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// After a clean stop Apache Kafka can have the log directory, and leave it again. leftByKafka
// makes of what the broker has left what Kafka 4.3 leaves when it was stopped, too: its own mark
// of that, partitions with nobody in sync and an eligible replica, and empty checkpoints. Beside
// them stand a log that the metadata do not know, and what is left of a deleted one.

const (
	metadataDir = "__cluster_metadata-0"
	unknownDir  = "unknown-0"
	deletedDir  = "unknown-1.0123456789abcdef0123456789abcdef-delete"
	unknownLog  = "/00000000000000000000.log"
)

// leftByKafka changes the broker's disk while the broker is down.
func (n *node) leftByKafka() {
	disk := n.Disk()
	disk.Put(".kafka_cleanshutdown", []byte(`{"version":0,"brokerEpoch":3}`))
	for _, name := range []string{"cleaner-offset-checkpoint", "log-start-offset-checkpoint"} {
		if text, ok := disk.Contents(name); ok && string(text) == "0\n0\n" {
			disk.Put(name, nil)
		}
	}
	for _, dir := range []string{unknownDir, deletedDir} {
		disk.Put(dir+"/partition.metadata",
			fmt.Appendf(nil, "version: 0\ntopic_id: %s\n", kafka.TopicID{200}))
		disk.Put(dir+unknownLog, n.unknownRecords())
	}
	n.stopInMetadata()
	n.kafkaHadIt = true
}

// unknownRecords are those of the log that the metadata do not know.
func (n *node) unknownRecords() []byte {
	b := batch.NewBuilder()
	b.Append(1, nil, []byte("what nobody knows"))
	return b.At(0, 0).Build()
}

// checkKafkaHadIt makes sure that the start after Kafka has kept the log that nobody knows, and
// what the metadata say of things that this broker does not do.
func (n *node) checkKafkaHadIt() {
	if !n.kafkaHadIt || n.run.world.Failure() != nil {
		return
	}
	if !n.unknownIsAside() {
		n.fail("it has not set aside a log that its metadata do not know")
	}
	if secured := n.run.shape.traits.secured; n.Tells("ACLs (1)") == secured {
		n.fail("it must warn of ACLs if, and only if, it has no authorizer (secured: %v)", secured)
	}
	if m := n.readMetadata(); m.image != nil {
		kept := len(slices.DeleteFunc(slices.Collect(m.image.Access()),
			func(r record.Record) bool { return isGreedys(r) || isOfSecuredClient(r) }))
		if kept != len(accessRecords()) {
			n.fail("of %d records about access it has kept %d", len(accessRecords()), kept)
		}
	}
}

// checkQuotas asks for the quota that Kafka has left: it is too high to throttle anybody.
func (s *scanner) checkQuotas(t *task.Task) {
	if !s.run.cluster.nodes[0].kafkaHadIt {
		return
	}
	request := kmsg.NewPtrDescribeClientQuotasRequest()
	request.SetVersion(1)
	request.Strict = true
	request.Components = []kmsg.DescribeClientQuotasRequestComponent{
		{EntityType: "user", MatchType: 1}} // those who have none of their own
	_, response := s.call(t, request)
	answer, ok := response.(*kmsg.DescribeClientQuotasResponse)
	if !ok {
		return
	}
	if len(answer.Entries) == 1 {
		entry := answer.Entries[0]
		if len(entry.Entity) == 1 && entry.Entity[0].Name == nil && len(entry.Values) == 2 &&
			entry.Values[0].Key == "consumer_byte_rate" && entry.Values[0].Value == 1<<60 {
			return
		}
	}
	s.complain("the quota that Kafka has left is not told: %+v", answer.Entries)
}

// raiseLevel has the metadata written as the newest version does, which Kafka had not done.
func (s *scanner) raiseLevel(t *task.Task) {
	if !s.run.cluster.nodes[0].kafkaHadIt {
		return
	}
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.SetVersion(1)
	request.TimeoutMillis = adminTimeoutMillis
	request.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{UpgradeType: 1,
		Feature: controller.MetadataVersionFeature, MaxVersionLevel: controller.MetadataVersionMax}}
	_, response := s.call(t, request)
	answer, ok := response.(*kmsg.UpdateFeaturesResponse)
	level, _ := s.run.newestImage().Feature(controller.MetadataVersionFeature)
	if ok && (answer.ErrorCode != 0 || level != controller.MetadataVersionMax) {
		s.complain("metadata.version stays at %d: %+v", level, answer)
	}
}

func (n *node) unknownIsAside() bool {
	disk := n.Disk()
	return slices.ContainsFunc(disk.Names(""), func(name string) bool {
		if !strings.HasPrefix(name, unknownDir+".") || !strings.HasSuffix(name, "-stray") {
			return false
		}
		kept, _ := disk.Contents(name + unknownLog)
		return slices.Equal(kept, n.unknownRecords())
	})
}

// stopInMetadata appends what Kafka's controller writes when the only broker stops.
func (n *node) stopInMetadata() {
	m := n.readMetadata()
	if m.image == nil {
		return
	}
	var all []record.Record
	for topic := range m.image.Topics() {
		for i, p := range topic.Partitions() {
			if p.Leader != n.ID {
				continue // it is in sync with what it leads, and with nothing else
			}
			change := record.NewPartitionChange(topic.ID, kafka.Partition(i))
			change.Leader, change.ISR = kafka.NoBroker, []kafka.BrokerID{}
			change.ELR, change.LastKnownELR = []kafka.BrokerID{n.ID}, []kafka.BrokerID{n.ID}
			if i%2 == 1 { // so it is where Kafka was killed after it had fenced the broker
				change.ELR = []kafka.BrokerID{}
			}
			all = append(all, change)
		}
	}
	all = append(append(all, accessRecords()...), &record.FeatureLevelRecord{
		Name: controller.MetadataVersionFeature, Level: controller.MetadataVersionMin})
	n.appendMetadata(&m, all)
}

// appendMetadata appends a batch to the metadata log.
func (n *node) appendMetadata(m *metadataFiles, all []record.Record) {
	b := batch.NewBuilder()
	for _, entry := range all {
		b.Append(1, nil, record.Append(nil, entry))
	}
	n.appendBatch(m, b)
}

func (n *node) appendBatch(m *metadataFiles, b *batch.Builder) {
	before, _ := n.Disk().Contents(m.last)
	built := b.At(m.next, m.epoch).Build()
	n.Disk().Put(m.last, slices.Concat(before, built))
	m.next = built.NextOffset()
}

// metadataFiles is what the files of the metadata log say.
type metadataFiles struct {
	// image is nil after a failure.
	image *image.Image
	// last is the file to append to, next and epoch are those of the next batch.
	last  string
	next  kafka.Offset
	epoch kafka.LeaderEpoch
}

// readMetadata reads the newest snapshot and what follows it.
func (n *node) readMetadata() (m metadataFiles) {
	disk := n.Disk()
	delta := image.Empty().Begin()
	read := func(name string, from kafka.Offset) {
		bytes, _ := disk.Contents(metadataDir + "/" + name)
		for len(bytes) > 0 {
			b, rest, err := batch.Next(bytes)
			if err != nil {
				n.run.world.Fail("campaign", fmt.Sprintf("%s after a clean stop: %v", name, err))
				return
			}
			if bytes = rest; b.BaseOffset() >= from {
				n.follow(delta, b)
				m.next, m.epoch = b.NextOffset(), b.LeaderEpoch()
			}
		}
	}
	from := kafka.Offset(0)
	names := disk.Names(metadataDir)
	for _, name := range names { // they sort by offset, and the snapshots that count are newest
		if bytes, _ := disk.Contents(metadataDir + "/" + name); hasFooter(bytes) &&
			strings.HasSuffix(name, ".checkpoint") {
			delta = image.Empty().Begin()
			read(name, 0)
			// It is a snapshot's name. Nothing need follow it, and the offsets in it are its own.
			_, _ = fmt.Sscanf(name, "%d-%d", (*int64)(&from), (*int32)(&m.epoch))
			m.next = from
		}
	}
	for _, name := range names {
		if strings.HasSuffix(name, ".log") {
			read(name, from)
			m.last = metadataDir + "/" + name
		}
	}
	whole, _, err := delta.Finish(image.Provenance{})
	if err != nil {
		n.run.world.Fail("campaign", fmt.Sprintf("the metadata after a clean stop: %v", err))
		return m
	}
	m.image = whole
	return m
}

// accessRecords say who may do what, and how much of it.
func accessRecords() []record.Record {
	ann, client := "ann", "client"
	quota := func(name string, clients ...record.QuotaEntity) record.Record {
		return &record.ClientQuotaRecord{Entity: clients, Name: name, Value: 0x43b0000000000000} // 2^60
	}
	return []record.Record{
		quota("consumer_byte_rate", record.QuotaEntity{Type: "user"}),
		quota("producer_byte_rate", record.QuotaEntity{Type: "user"}),
		quota("producer_byte_rate", record.QuotaEntity{Type: "client-id", Name: &client}),
		quota("request_percentage", record.QuotaEntity{Type: "user", Name: &ann},
			record.QuotaEntity{Type: "client-id"}),
		&record.AccessControlEntryRecord{ID: record.UUID{1}, ResourceType: 2, ResourceName: "*",
			PatternType: 3, Principal: "User:*", Host: "*", Operation: 2, PermissionType: 3},
		&record.UserScramCredentialRecord{Name: "ann", Mechanism: 1, Iterations: 4096},
		&record.DelegationTokenRecord{Owner: "User:ann", TokenID: "t"},
	}
}

// follow takes a batch of the metadata log in.
func (n *node) follow(delta *image.Delta, b batch.Batch) {
	for records := b.Records(batch.Limits{}); !b.IsControl() && records.Next(); {
		entry, err := record.Parse(records.Record().Value)
		if err == nil {
			err = delta.Apply(entry)
		}
		if err != nil {
			n.run.world.Fail("campaign", fmt.Sprintf("the metadata after a clean stop: %v", err))
			return
		}
	}
}
