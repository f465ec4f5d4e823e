package cases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/netio/wait"
)

const (
	// sharingGroup consumes sharingTopic while the log directory moves between the brokers.
	sharingGroup  = "sharing"
	sharingTopic  = "shared-jobs"
	sharingMember = "AAAAAAAAAAAAAAAAAAAABQ"
	// sharingBatch is the number of records that each call of continueSharing produces.
	sharingBatch = 10
	// sharingTimeout limits the wait for coordinators to load.
	sharingTimeout = time.Minute
)

// startSharing creates the topic and the share group in Kafka, and consumes the first records.
func startSharing(ctx context.Context, _ *suite.Suite, k *server.Broker) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(k.Address), kgo.DisableClientMetrics())
	if err != nil {
		return err
	}
	defer client.Close()
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	q.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: sharingGroup,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "share.auto.offset.reset", Value: kmsg.StringPtr("earliest")}}}}
	if _, err := q.RequestWith(ctx, client); err != nil {
		return err
	}
	if _, err := kadm.NewClient(client).CreateTopic(ctx, 1, 1, nil, sharingTopic); err != nil {
		return err
	}
	return continueSharing(ctx, k.Address)
}

// continueSharing produces records and consumes them in the share group. It releases the fourth
// record, rejects the sixth and accepts the others. The next broker must deliver only the released
// record again, with delivery count 2.
func continueSharing(ctx context.Context, address string) error {
	const released, rejected = 3, 5
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DisableClientMetrics(),
		kgo.DefaultProduceTopic(sharingTopic))
	if err != nil {
		return err
	}
	defer client.Close()
	m := &migratingMember{client: client, acquired: map[int64]int16{}}
	if err := wait.For(ctx, suite.PollInterval, sharingTimeout,
		func() error { return m.join(ctx) }); err != nil {
		return fmt.Errorf("join the share group: %w", err)
	}
	records := make([]*kgo.Record, sharingBatch)
	for i := range records {
		records[i] = kgo.StringRecord("job")
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	base, want := records[0].Offset, map[int64]int16{}
	for _, r := range records {
		want[r.Offset] = 1
	}
	if base > 0 {
		want[base-sharingBatch+released] = 2
	}
	err = wait.For(ctx, suite.PollInterval, sharingTimeout,
		func() error { return m.fetch(ctx, len(want)) })
	if err != nil || !maps.Equal(m.acquired, want) {
		return errors.Join(err, fmt.Errorf("delivery counts: got %v, want %v", m.acquired, want))
	}
	return m.leave(ctx, map[int64]kgo.AckStatus{base + released: kgo.AckRelease,
		base + rejected: kgo.AckReject})
}

// migratingMember is a share consumer that never prefetches, so its delivery counts are exact.
type migratingMember struct {
	client                    *kgo.Client
	topic                     [16]byte
	memberEpoch, sessionEpoch int32
	// acquired maps offsets to delivery counts.
	acquired map[int64]int16
}

// join sends a heartbeat, and fails until the member has an assignment.
func (m *migratingMember) join(ctx context.Context) error {
	response, err := m.heartbeat(ctx, m.memberEpoch)
	if err != nil {
		return err
	}
	m.memberEpoch = response.MemberEpoch
	if response.Assignment == nil || len(response.Assignment.TopicPartitions) == 0 {
		return errors.New("no partition is assigned")
	}
	m.topic = response.Assignment.TopicPartitions[0].TopicID
	return nil
}

func (m *migratingMember) heartbeat(ctx context.Context, epoch int32) (
	*kmsg.ShareGroupHeartbeatResponse, error) {
	q := &kmsg.ShareGroupHeartbeatRequest{GroupID: sharingGroup, MemberID: sharingMember,
		MemberEpoch: epoch, SubscribedTopicNames: []string{sharingTopic}}
	response, err := q.RequestWith(ctx, m.client)
	if err != nil {
		return nil, err
	}
	return response, kerr.ErrorForCode(response.ErrorCode)
}

// fetch acquires records, and fails until the member holds at least count.
func (m *migratingMember) fetch(ctx context.Context, count int) error {
	err := m.shareFetch(ctx, nil)
	if err == nil && len(m.acquired) < count {
		err = fmt.Errorf("acquired %d of %d records", len(m.acquired), count)
	}
	return err
}

// leave acknowledges the acquired records and leaves the group. It accepts every record that has no
// other status in exceptions.
func (m *migratingMember) leave(ctx context.Context, exceptions map[int64]kgo.AckStatus) error {
	var acks []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch
	for _, offset := range slices.Sorted(maps.Keys(m.acquired)) {
		acks = append(acks, kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
			FirstOffset: offset, LastOffset: offset,
			AcknowledgeTypes: []int8{int8(cmp.Or(exceptions[offset], kgo.AckAccept))}})
	}
	m.sessionEpoch = -1
	if err := m.shareFetch(ctx, acks); err != nil {
		return fmt.Errorf("acknowledge: %w", err)
	}
	_, err := m.heartbeat(ctx, -1)
	return err
}

func (m *migratingMember) shareFetch(ctx context.Context,
	acks []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch) error {
	q := kmsg.NewPtrShareFetchRequest()
	q.GroupID, q.MemberID = kmsg.StringPtr(sharingGroup), kmsg.StringPtr(sharingMember)
	q.ShareSessionEpoch, q.MaxWaitMillis, q.MinBytes = m.sessionEpoch, 500, 1
	q.MaxRecords, q.BatchSize = 500, 500
	q.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: m.topic,
		Partitions: []kmsg.ShareFetchRequestTopicPartition{{AcknowledgementBatches: acks}}}}
	response, err := q.RequestWith(ctx, m.client.SeedBrokers()[0])
	if err != nil {
		return err
	}
	if err = kerr.ErrorForCode(response.ErrorCode); err == nil {
		m.sessionEpoch++
	}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			err = errors.Join(err, kerr.ErrorForCode(p.ErrorCode), kerr.ErrorForCode(p.AcknowledgeErrorCode))
			for _, r := range p.AcquiredRecords {
				for offset := r.FirstOffset; offset <= r.LastOffset; offset++ {
					m.acquired[offset] = r.DeliveryCount
				}
			}
		}
	}
	return err
}

// describeShareGroup returns the share group's protocol type and state.
func describeShareGroup(ctx context.Context, address string) (output string, err error) {
	err = withAdmin(address, func(admin *kadm.Client) error {
		groups, err := admin.ListGroups(ctx)
		output = groups[sharingGroup].ProtocolType + " " + groups[sharingGroup].State
		return err
	})
	return output, err
}

// checkShareGroupIDReserved checks that Odradek does not let consumers create a group with the
// share group's ID. If such a group existed, Kafka would later fail to load the group's partition
// of __consumer_offsets.
func checkShareGroupIDReserved(ctx context.Context, s *suite.Suite, b *server.Broker) error {
	// want is how the odradek CLI reports INCONSISTENT_GROUP_PROTOCOL and GROUP_ID_NOT_FOUND here.
	const want = "is a queue, not a consumer group"
	for _, protocol := range []string{"classic", "consumer"} {
		err := fillStep(ctx, s, b.Address, []string{"consume", "plain", "--group", sharingGroup,
			"--protocol", protocol, "--max", "1"})
		if err == nil || !strings.Contains(err.Error(), want) {
			return fmt.Errorf("a %s group has the id of a share group: %v, want %s", protocol, err, want)
		}
	}
	return nil
}
