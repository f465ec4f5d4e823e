package controller_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// counter is a Random that returns distinct numbers.
type counter uint64

func (c *counter) Uint64() uint64 {
	*c++
	return uint64(*c) * 0x9e3779b97f4a7c15
}

// node is a standalone node that applies its records immediately.
type node struct {
	view   controller.View
	random counter
	next   kafka.Offset
}

// newNode boots a node with the given settings.
func newNode(t testing.TB, settings ...config.Entry) *node {
	t.Helper()
	static, _, err := config.Load(config.Sources{Flags: settings})
	if err != nil {
		t.Fatal(err)
	}
	n := &node{view: controller.View{ClusterID: "odradekPeerClusterId00", NodeID: 1,
		Static: static, Image: image.Empty()}}
	n.view.Random = &n.random
	n.apply(t, controller.Bootstrap(n.view.Image, 1))
	resolved, err := config.StaticLayers(static).Node()
	if err != nil {
		t.Fatal(err)
	}
	n.apply(t, controller.RegisterBroker(n.view, controller.Registration{BrokerID: 1,
		LogDir: record.UUID{1}, Listeners: plaintext(), Rack: resolved.Rack}, n.next, &n.random))
	return n
}

// client returns the caller of the test requests.
func client() *kafka.Caller {
	return &kafka.Caller{Principal: kafka.Anonymous(), Host: "127.0.0.1", Listener: "PLAINTEXT"}
}

func plaintext() []config.Listener {
	return []config.Listener{{Name: "PLAINTEXT", AdvertisedHost: "localhost", AdvertisedPort: 9092}}
}

// apply encodes, parses and applies records, as if they had passed through the log.
func (n *node) apply(t testing.TB, records []record.Record) {
	t.Helper()
	delta := n.view.Image.Begin()
	for _, entry := range records {
		read, err := record.Parse(record.Append(nil, entry))
		if err != nil {
			t.Fatal(err)
		}
		if err := delta.Apply(read); err != nil {
			t.Fatal(err)
		}
		n.next++
	}
	img, _, err := delta.Finish(image.Provenance{LastOffset: n.next - 1})
	if err != nil {
		t.Fatal(err)
	}
	n.view.Image = img
}

func TestCreateAndDelete(t *testing.T) {
	n := newNode(t)
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Version = 7
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "orders", 3, -1
	request.Topics = append(request.Topics, topic)
	records, response := controller.CreateTopics(n.view, client(), request)
	if len(records) != 4 || response.Topics[0].ErrorCode != 0 {
		t.Fatalf("%d records, %+v", len(records), response)
	}
	n.apply(t, records)
	if created := n.view.Image.Topic("orders"); created == nil || created.PartitionCount() != 3 ||
		created.Partition(2).Leader != 1 || created.ID != response.Topics[0].TopicID {
		t.Fatalf("%+v", created)
	}
	deletion := kmsg.NewPtrDeleteTopicsRequest()
	deletion.Version = 6
	gone := kmsg.NewDeleteTopicsRequestTopic()
	gone.TopicID = response.Topics[0].TopicID
	deletion.Topics = append(deletion.Topics, gone)
	records, deleted := controller.DeleteTopics(n.view, client(), deletion)
	if deleted.Topics[0].ErrorCode != 0 || *deleted.Topics[0].Topic != "orders" {
		t.Fatalf("%+v", deleted)
	}
	n.apply(t, records)
	if n.view.Image.TopicCount() != 0 {
		t.Fatal("it is still there")
	}
}
