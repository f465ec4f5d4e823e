package controller_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/ancestry"
	"odradek/core/protocol/wiretag"
	"odradek/core/remote"
)

func (n *node) expectCreation(t *testing.T, q kmsg.CreateTopicsRequestTopic, want kafka.ErrorCode) {
	t.Helper()
	request := &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{q}}
	records, response := controller.CreateTopics(n.view, client(), request)
	if got := kafka.ErrorCode(response.Topics[0].ErrorCode); got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
	n.apply(t, records)
}

func successor(partitions int32, s remote.Succession) kmsg.CreateTopicsRequestTopic {
	q := kmsg.CreateTopicsRequestTopic{Topic: "events", NumPartitions: partitions,
		ReplicationFactor: 1}
	s.Write(&q)
	return q
}

func TestAncestryOfALargeTopicSurvivesASnapshot(t *testing.T) {
	const partitions = 12_000
	ends := slices.Repeat([]int64{1 << 50}, partitions)
	want := []ancestry.Ancestor{{ID: [16]byte{1}, Ends: ends}, {ID: [16]byte{2}, Ends: ends}}
	n := newNode(t)
	q := successor(partitions, remote.Succession{ID: kafka.TopicID{3}, Ancestors: want})
	n.expectCreation(t, q, kafka.None)
	n.apply(t, []record.Record{record.NewPartitionChange(kafka.TopicID{3}, 0)})
	snapshot := slices.Collect(n.view.Image.Records())
	n.view.Image = image.Empty()
	n.apply(t, snapshot)
	got, err := ancestry.DecodeAncestors([]byte(n.view.Image.Topic("events").Ancestry))
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %d other ancestors: %v", len(got), err)
	}
}

func TestDelayedRequestsOfARestoreSpareTheSuccessor(t *testing.T) {
	n := newNode(t)
	first := kafka.TopicID{1}
	n.expectCreation(t, successor(1, remote.Succession{ID: first}), kafka.None)
	s := remote.Succession{ID: kafka.TopicID{2}, Replaces: first}
	n.expectCreation(t, successor(1, s), kafka.None)
	s.ID = kafka.TopicID{3}
	n.expectCreation(t, successor(1, s), kafka.ErrTopicAlreadyExists)

	seal := &kmsg.IncrementalAlterConfigsRequest{}
	seal.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceName: "events",
		ResourceType: kmsg.ConfigResourceTypeTopic,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: config.MaxMessageBytes, Value: new("0")}}}}
	seal.Resources[0].UnknownTags.Set(wiretag.OnlyTopic, first[:])
	if records, _ := controller.IncrementalAlterConfigs(n.view, client(), seal); len(records) > 0 {
		t.Error("the successor is sealed")
	}
}

func TestAnnouncementNeedsAStoreOnEachNodeAndIsHidden(t *testing.T) {
	n := newNode(t)
	static, _, err := config.Load(config.Sources{Flags: []config.Entry{
		{Name: "listeners", Value: "PLAINTEXT://a:9092,CONTROLLER://a:9093"},
		{Name: config.QuorumVoters, Value: "1@a:9093,2@b:9093"}}})
	if err != nil {
		t.Fatal(err)
	}
	n.view.Static = static
	register := func(id kafka.BrokerID, level int16) {
		n.apply(t, []record.Record{&record.RegisterBrokerRecord{BrokerID: id,
			Features: []record.Feature{{Name: controller.TieringFeature, Max: level}}}})
	}
	q := remote.Announcement(ancestry.Cluster{Generation: 2})
	register(1, remote.FeatureLevel)
	register(2, 0)
	n.expectCreation(t, q, kafka.ErrInvalidConfig)
	register(2, remote.FeatureLevel)
	n.expectCreation(t, q, kafka.None)

	described := controller.DescribeConfigs(n.view, client(), &kmsg.DescribeConfigsRequest{
		Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker}}})
	for _, c := range described.Resources[0].Configs {
		if c.Name == ancestry.Setting {
			t.Errorf("%s is visible", c.Name)
		}
	}
}
