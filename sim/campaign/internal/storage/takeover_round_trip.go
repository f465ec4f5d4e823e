package storage

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
)

// After a clean shutdown Apache Kafka can use the log directory, and Odradek can then use it again.
// RoundTrip simulates the state that a clean shutdown of Kafka 4.3 leaves: its shutdown marker,
// partitions with an empty ISR and one ELR member, and empty checkpoints. It also adds a stray log
// and the remains of a deleted log.

const (
	unknownDir = "unknown-0"
	deletedDir = "unknown-1.0123456789abcdef0123456789abcdef-delete"
	unknownLog = "/00000000000000000000.log"
	// tokenLifetime outlasts checkRoundTrip.
	tokenLifetime = 24 * time.Hour
)

// RoundTrip changes a stopped broker's disk as if Apache Kafka had used it.
func (w *Takeover) RoundTrip(n *harness.Node) {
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
		disk.Put(dir+unknownLog, unknownRecords(n))
	}
	appendShutdownRecords(n)
	w.roundTripped = true
}

// unknownRecords returns the records of the stray log.
func unknownRecords(n *harness.Node) []byte {
	b := batch.NewBuilder()
	b.Append(1, nil, []byte("what nobody knows"))
	return b.At(0, 0).Build()
}

// checkRoundTrip checks that the broker has preserved the stray log and the metadata of features
// that it does not use.
func (w *Takeover) checkRoundTrip(n *harness.Node) {
	if !w.roundTripped || n.Run.World.Failure() != nil {
		return
	}
	if !strayLogPreserved(n) {
		n.Violation("stray-log-kept", "A log that the metadata does not know is set aside, not deleted.",
			"the broker did not set aside a stray log")
	}
	if secured := n.Run.Shape.Traits.Secured; n.HasNotice("1 ACLs exist") == secured {
		n.Fail("it must warn of ACLs if, and only if, it has no authorizer (secured: %v)", secured)
	}
	if m := harness.ReadMetadata(n); m.Image != nil {
		kept := len(slices.DeleteFunc(slices.Collect(m.Image.Access()),
			func(r record.Record) bool { return shape.IsQuotaRecord(r) || shape.IsSecurityRecord(r) }))
		if given := len(accessRecords(0)); kept != given {
			n.Fail("of %d access control records the broker kept %d", given, kept)
		}
	}
}

// checkQuotas checks the quota that Kafka wrote, which is too high to throttle any client.
func checkQuotas(a *harness.Actor, t *task.Task) {
	request := kmsg.NewPtrDescribeClientQuotasRequest()
	request.SetVersion(1)
	request.Strict = true
	request.Components = []kmsg.DescribeClientQuotasRequestComponent{
		{EntityType: "user", MatchType: 1}} // the default entity
	reply, ok := harness.Request(t, a.Client.Any(t), request)
	if !ok {
		return
	}
	if len(reply.Entries) == 1 {
		entry := reply.Entries[0]
		if len(entry.Entity) == 1 && entry.Entity[0].Name == nil && len(entry.Values) == 2 &&
			entry.Values[0].Key == "consumer_byte_rate" && entry.Values[0].Value == 1<<60 {
			return
		}
	}
	a.Fail("DescribeClientQuotas omits the quota that Kafka wrote: %+v", reply.Entries)
}

// raiseLevel upgrades metadata.version to the newest level, and checks that the upgrade takes
// effect.
func raiseLevel(a *harness.Actor, t *task.Task) {
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.SetVersion(1)
	request.TimeoutMillis = harness.AdminTimeoutMillis
	request.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{UpgradeType: 1,
		Feature: controller.MetadataVersionFeature, MaxVersionLevel: controller.MetadataVersionMax}}
	reply, ok := harness.Request(t, a.Client.Any(t), request)
	level, _ := a.Run.NewestImage().Feature(controller.MetadataVersionFeature)
	if ok && (reply.ErrorCode != 0 || level != controller.MetadataVersionMax) {
		a.Fail("metadata.version stays at %d: %+v", level, reply)
	}
}

func strayLogPreserved(n *harness.Node) bool {
	disk := n.Disk()
	return slices.ContainsFunc(disk.Names(""), func(name string) bool {
		if !strings.HasPrefix(name, unknownDir+".") || !strings.HasSuffix(name, "-stray") {
			return false
		}
		kept, _ := disk.Contents(name + unknownLog)
		return slices.Equal(kept, unknownRecords(n))
	})
}

// appendShutdownRecords appends the records that Kafka's controller writes when the only broker
// stops.
func appendShutdownRecords(n *harness.Node) {
	m := harness.ReadMetadata(n)
	if m.Image == nil {
		return
	}
	var all []record.Record
	for topic := range m.Image.Topics() {
		for i, p := range topic.Partitions() {
			if p.Leader != n.ID {
				continue // no change: the broker is in the ISR only of the partitions that it leads
			}
			change := record.NewPartitionChange(topic.ID, kafka.Partition(i))
			change.Leader, change.ISR = kafka.NoBroker, []kafka.BrokerID{}
			change.ELR, change.LastKnownELR = []kafka.BrokerID{n.ID}, []kafka.BrokerID{n.ID}
			if i%2 == 1 { // as if Kafka was killed after fencing the broker
				change.ELR = []kafka.BrokerID{}
			}
			all = append(all, change)
		}
	}
	expiry := n.Wall() + kafka.Timestamp(tokenLifetime.Milliseconds())
	all = append(append(all, accessRecords(expiry)...), &record.FeatureLevelRecord{
		Name: controller.MetadataVersionFeature, Level: controller.MetadataVersionMin})
	harness.AppendMetadata(n, &m, all)
}

// accessRecords returns access control and quota records.
func accessRecords(tokenExpiry kafka.Timestamp) []record.Record {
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
		&record.DelegationTokenRecord{Owner: "User:ann", TokenID: "t", ExpirationTimestamp: tokenExpiry},
	}
}
