package controller_test

import (
	"math"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

func TestBootstrapIsWrittenOnce(t *testing.T) {
	n := newNode(t)
	if again := controller.Bootstrap(n.view.Image, 1); len(again) != 0 {
		t.Errorf("%d records", len(again))
	}
	got := map[string]int16{}
	for name, level := range n.view.Image.Features() {
		got[name] = level
	}
	want := map[string]int16{"group.version": 1, "metadata.version": 30, "share.version": 1,
		"streams.version": 1, "transaction.version": 2}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// In an existing log, only an upgrade from Odradek 0.1 enables group.version and
// transaction.version.
func TestBootstrapOfAnExistingLog(t *testing.T) {
	older := &record.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 9}
	for name, c := range map[string]struct {
		history            []record.Record
		group, transaction int16
	}{
		"upgraded": {[]record.Record{older}, 1, 2},
		"upgraded before another broker": {[]record.Record{older,
			&record.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 1}}, 1, 0},
		"left off by Kafka 4.3, and since restarted": {nil, 0, 0},
		"from Kafka 4.0": {[]record.Record{older,
			&record.FeatureLevelRecord{Name: "metadata.version", Level: 25}}, 0, 0},
	} {
		n := newNode(t)
		n.apply(t, append(c.history, &record.FeatureLevelRecord{Name: "group.version"},
			&record.FeatureLevelRecord{Name: "transaction.version"}))
		n.apply(t, controller.Bootstrap(n.view.Image, 1))
		group, _ := n.view.Image.Feature("group.version")
		transaction, _ := n.view.Image.Feature("transaction.version")
		if group != c.group || transaction != c.transaction {
			t.Errorf("%s: group.version %d, transaction.version %d", name, group, transaction)
		}
	}
}

// addTopic creates a topic with defaults.
func (n *node) addTopic(t testing.TB, name string, partitions int32) {
	t.Helper()
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Version = 7
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, partitions, -1
	request.Topics = append(request.Topics, topic)
	records, response := controller.CreateTopics(n.view, client(), request)
	if response.Topics[0].ErrorCode != 0 {
		t.Fatalf("%+v", response)
	}
	n.apply(t, records)
}

// A restarted broker has a new incarnation ID and broker epoch, and leads in new leader epochs.
func TestRestartBumpsEpochs(t *testing.T) {
	n := newNode(t)
	n.addTopic(t, "a", 2)
	before := n.view.Image.Broker(1)
	offset := n.next
	n.apply(t, controller.RegisterBroker(n.view, controller.Registration{BrokerID: 1,
		LogDir: record.UUID{1}, Listeners: plaintext()}, n.next, &n.random))
	after := n.view.Image.Broker(1)
	if after.IncarnationID == before.IncarnationID || after.Epoch != kafka.BrokerEpoch(offset) {
		t.Errorf("before %+v, after %+v", before, after)
	}
	for _, p := range n.view.Image.Topic("a").Partitions() {
		if p.LeaderEpoch != 1 || p.Leader != 1 || p.PartitionEpoch != 1 {
			t.Errorf("%+v", p)
		}
	}
}

// Registration elects the broker for its leaderless partitions, which a controlled shutdown of
// Kafka leaves behind.
func TestRegistrationElectsLeaderOfLeaderlessPartition(t *testing.T) {
	n := newNode(t)
	n.addTopic(t, "a", 1)
	change := record.NewPartitionChange(n.view.Image.Topic("a").ID, 0)
	change.Leader = kafka.NoBroker
	n.apply(t, []record.Record{change})
	n.apply(t, controller.RegisterBroker(n.view, controller.Registration{BrokerID: 1,
		LogDir: record.UUID{1}, Listeners: plaintext()}, n.next, &n.random))
	if p := n.view.Image.Topic("a").Partition(0); p.Leader != 1 || p.LeaderEpoch != 2 {
		t.Errorf("%+v", p)
	}
}

// After Kafka 4.3 stops, a partition with one replica has an empty ISR. The replica is in the ELR,
// or after an unclean shutdown only in the last known ELR. Registration must still elect it.
func TestRegistrationElectsEligibleReplica(t *testing.T) {
	one, other := []kafka.BrokerID{1}, []kafka.BrokerID{2}
	none := []kafka.BrokerID{}
	for name, c := range map[string]struct {
		isr, elr, last []kafka.BrokerID
		leader         kafka.BrokerID
	}{
		"stopped":                  {none, one, one, 1},
		"eligible":                 {none, one, none, 1},
		"killed and restarted":     {none, none, one, 1},
		"another one is eligible":  {none, other, one, kafka.NoBroker},
		"another one was the last": {none, none, other, kafka.NoBroker},
		"another one is in sync":   {other, one, none, 1},
		"only another one":         {other, none, one, kafka.NoBroker},
		"no known replica":         {none, none, none, kafka.NoBroker},
	} {
		n := newNode(t)
		n.addTopic(t, "a", 1)
		change := record.NewPartitionChange(n.view.Image.Topic("a").ID, 0)
		change.Leader, change.ISR, change.ELR, change.LastKnownELR = kafka.NoBroker, c.isr, c.elr, c.last
		n.apply(t, []record.Record{change})
		n.apply(t, controller.RegisterBroker(n.view, controller.Registration{BrokerID: 1,
			LogDir: record.UUID{1}, Listeners: plaintext()}, n.next, &n.random))
		p := n.view.Image.Topic("a").Partition(0)
		if p.Leader != c.leader {
			t.Errorf("%s: %+v", name, p)
		}
		if c.leader == 1 && (!slices.Equal(p.ISR, one) || p.ELR != nil || p.LastKnownELR != nil) {
			t.Errorf("%s: it leads, but %+v", name, p)
		}
	}
}

// Registration assigns a partition to the broker's log directory, unless the broker reports the
// partition as missing from that directory.
func TestRegistrationUpdatesPartitionDirectory(t *testing.T) {
	n := newNode(t)
	n.addTopic(t, "a", 2)
	topic := n.view.Image.Topic("a").ID
	elsewhere := record.UUID{9}
	for p := range kafka.Partition(2) {
		change := record.NewPartitionChange(topic, p)
		change.Directories = []record.UUID{elsewhere}
		n.apply(t, []record.Record{change})
	}
	n.apply(t, controller.RegisterBroker(n.view, controller.Registration{BrokerID: 1,
		LogDir: record.UUID{1}, Listeners: plaintext(),
		Missing: []kafka.TopicPartition{{Topic: topic, Partition: 1}}}, n.next, &n.random))
	for p, want := range []record.UUID{{1}, elsewhere} {
		if got := n.view.Image.Topic("a").Partition(kafka.Partition(p)).Directory(1); got != want {
			t.Errorf("partition %d is in %v, want %v", p, got, want)
		}
	}
}

func TestProducerIDBlocksDoNotOverlap(t *testing.T) {
	n := newNode(t)
	epoch := n.view.Image.Broker(1).Epoch
	end := int64(0)
	for range 3 {
		records, block := n.allocateProducerIDs(1, epoch)
		if block.ErrorCode != 0 || block.ProducerIDStart != end || block.ProducerIDLen != 1000 {
			t.Fatalf("%+v", block)
		}
		end += int64(block.ProducerIDLen)
		n.apply(t, records)
	}
	for broker, want := range map[kafka.BrokerID]kafka.ErrorCode{1: kafka.ErrStaleBrokerEpoch,
		2: kafka.ErrStaleBrokerEpoch} {
		records, rejected := n.allocateProducerIDs(broker, epoch+1)
		if rejected.ErrorCode != int16(want) || len(records) != 0 {
			t.Errorf("broker %d: %+v", broker, rejected)
		}
	}
	n.apply(t, []record.Record{&record.ProducerIDsRecord{NextProducerID: math.MaxInt64 - 999}})
	if records, rejected := n.allocateProducerIDs(1, epoch); rejected.ErrorCode == 0 ||
		len(records) != 0 {
		t.Error("ids beyond 2^63 were given")
	}
}

func (n *node) allocateProducerIDs(broker kafka.BrokerID, epoch kafka.BrokerEpoch) (
	[]record.Record, *kmsg.AllocateProducerIDsResponse) {
	request := kmsg.NewPtrAllocateProducerIDsRequest()
	request.BrokerID, request.BrokerEpoch = int32(broker), int64(epoch)
	return controller.AllocateProducerIDs(n.view, client(), request)
}

func TestAutoCreation(t *testing.T) {
	n := newNode(t, config.Entry{Name: "num.partitions", Value: "3"})
	names := []string{"new", "bad/name", "__cluster_metadata", ""}
	want := []kafka.ErrorCode{kafka.ErrUnknownTopicOrPartition, kafka.ErrInvalidTopicException,
		kafka.ErrInvalidTopicException, kafka.ErrInvalidTopicException}
	records, codes := n.autoCreateTopics(names, false)
	if len(records) != 0 || !cmp.Equal(codes, want) {
		t.Errorf("not allowed: %d records, %v", len(records), codes)
	}
	records, codes = n.autoCreateTopics(names, true)
	if len(records) != 4 || !cmp.Equal(codes, want) {
		t.Errorf("%d records, %v", len(records), codes)
	}
	n.apply(t, records)
	if topic := n.view.Image.Topic("new"); topic.PartitionCount() != 3 {
		t.Errorf("%d partitions", topic.PartitionCount())
	}
	n.addTopic(t, "a.b", 1)
	_, codes = n.autoCreateTopics([]string{"a_b"}, true)
	if codes[0] != kafka.ErrInvalidTopicException {
		t.Errorf("a name that collides: %v", codes)
	}

	off := newNode(t, config.Entry{Name: "auto.create.topics.enable", Value: "false"})
	records, codes = off.autoCreateTopics(names, true)
	if len(records) != 0 || !cmp.Equal(codes, want) {
		t.Errorf("switched off: %d records, %v", len(records), codes)
	}
	few := newNode(t, config.Entry{Name: "default.replication.factor", Value: "2"})
	_, codes = few.autoCreateTopics([]string{"x"}, true)
	if codes[0] != kafka.ErrInvalidReplicationFactor {
		t.Errorf("too few brokers: %v", codes)
	}
}

func TestTopicConfig(t *testing.T) {
	n := newNode(t, config.Entry{Name: "log.segment.bytes", Value: "2000000"})
	n.addTopic(t, "a", 1)
	value := "7"
	n.apply(t, []record.Record{
		&record.ConfigRecord{ResourceType: record.TopicResource, ResourceName: "a",
			Name: "retention.ms", Value: &value},
		&record.ConfigRecord{ResourceType: record.BrokerResource, ResourceName: "1",
			Name: "message.max.bytes", Value: &value}})
	got := n.view.TopicConfig("a")
	if got.RetentionMs != 7 || got.MaxMessageBytes != 7 || got.SegmentBytes != 2000000 {
		t.Errorf("%+v", got)
	}
}

// Placement spreads replicas over racks and leaders over brokers.
func TestPlacement(t *testing.T) {
	n := newNode(t, config.Entry{Name: "broker.rack", Value: "r1"})
	for id, rack := range []string{"r1", "r2", "r2", "r3", "r3"} {
		n.apply(t, controller.RegisterBroker(n.view, controller.Registration{
			BrokerID: kafka.BrokerID(id + 2), LogDir: record.UUID{9}, Rack: &rack}, n.next, &n.random))
	}
	n.unfence(t, 5)
	n.apply(t, []record.Record{&record.BrokerRegistrationChangeRecord{BrokerID: 6,
		BrokerEpoch: n.view.Image.Broker(6).Epoch, Fenced: record.Set}})
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Version = 7
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "a", 60, 3
	request.Topics = append(request.Topics, topic)
	records, _ := controller.CreateTopics(n.view, client(), request)
	n.apply(t, records)
	leads := map[kafka.BrokerID]int{}
	for i, p := range n.view.Image.Topic("a").Partitions() {
		racks := map[string]bool{}
		for _, id := range p.Replicas {
			racks[*n.view.Image.Broker(id).Rack] = true
		}
		if len(racks) != 3 || slices.Contains(p.ISR, 6) {
			t.Errorf("partition %d is in %d racks: %v", i, len(racks), p.Replicas)
		}
		leads[p.Leader]++
	}
	for id := kafka.BrokerID(1); id <= 5; id++ {
		if leads[id] < 8 {
			t.Errorf("broker %d leads %d of 60", id, leads[id])
		}
	}
	if leads[6] != 0 {
		t.Error("a fenced broker leads")
	}
}

// A broker without the listener is omitted, and a fenced broker is listed only on request.
func TestDescribeClusterByListener(t *testing.T) {
	n := newNode(t)
	n.addBrokers(t, 3)
	n.apply(t, []record.Record{&record.BrokerRegistrationChangeRecord{BrokerID: 2,
		BrokerEpoch: n.view.Image.Broker(2).Epoch, Fenced: record.Set}})
	for _, c := range []struct {
		listener string
		fenced   bool
		want     int
	}{{"PLAINTEXT", false, 2}, {"PLAINTEXT", true, 3}, {"OTHER", true, 0}} {
		request := kmsg.NewPtrDescribeClusterRequest()
		request.Version, request.IncludeFencedBrokers = 2, c.fenced
		response := controller.DescribeCluster(n.view, &kafka.Caller{Listener: c.listener}, request)
		if len(response.Brokers) != c.want || response.ControllerID != 1 {
			t.Errorf("%s: %+v", c.listener, response)
		}
	}
}

// BenchmarkOneOfTenThousand alters one of many topics. The cost must be proportional to the change.
func BenchmarkOneOfTenThousand(b *testing.B) {
	n := newNode(b)
	delta := n.view.Image.Begin()
	for i := range 10_000 {
		id := kafka.TopicID{0: 1, 12: byte(i >> 8), 13: byte(i)}
		records := []record.Record{
			&record.TopicRecord{Name: "topic-" + id.String(), TopicID: id},
			&record.PartitionRecord{TopicID: id, Replicas: []kafka.BrokerID{1},
				ISR: []kafka.BrokerID{1}, Leader: 1}}
		for _, entry := range records {
			if err := delta.Apply(entry); err != nil {
				b.Fatal(err)
			}
		}
	}
	img, _, err := delta.Finish(image.Provenance{})
	if err != nil {
		b.Fatal(err)
	}
	n.view.Image = img
	b.Run("change", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			change := record.NewPartitionChange(kafka.TopicID{0: 1}, 0)
			change.Leader = 1
			delta := n.view.Image.Begin()
			if err := delta.Apply(change); err != nil {
				b.Fatal(err)
			}
			n.view.Image, _, _ = delta.Finish(image.Provenance{})
		}
	})
	b.Run("create and delete", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			n.addTopic(b, "one", 1)
			n.apply(b, []record.Record{
				&record.RemoveTopicRecord{TopicID: n.view.Image.Topic("one").ID}})
		}
	})
	b.Run("load", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			loaded := image.Empty().Begin()
			for entry := range n.view.Image.Records() {
				if err := loaded.Apply(entry); err != nil {
					b.Fatal(err)
				}
			}
		}
	})
}
