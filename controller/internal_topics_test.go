package controller_test

import (
	"testing"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
)

func (n *node) createOffsetsTopic() ([]record.Record, kafka.ErrorCode) {
	records, response := controller.CreateTopics(n.view, client(),
		controller.OffsetsTopicRequest(n.view))
	return records, kafka.ErrorCode(response.Topics[0].ErrorCode)
}

// The offsets topic is created from the node's static settings, and only if it does not exist.
func TestOffsetsTopicIsCreatedOnce(t *testing.T) {
	n := newNode(t, config.Entry{Name: "offsets.topic.num.partitions", Value: "7"},
		config.Entry{Name: "offsets.topic.segment.bytes", Value: "2000000"},
		config.Entry{Name: "auto.create.topics.enable", Value: "false"},
		config.Entry{Name: "log.cleanup.policy", Value: "delete"},
		config.Entry{Name: "compression.type", Value: "gzip"})
	records, code := n.createOffsetsTopic()
	if code != kafka.None || len(records) != 1+3+7 {
		t.Fatalf("%d records, %s", len(records), code)
	}
	n.apply(t, records)
	topic := n.view.Image.Topic(kafka.ConsumerOffsetsTopic)
	settings := n.view.TopicConfig(kafka.ConsumerOffsetsTopic)
	if topic.PartitionCount() != 7 || settings.SegmentBytes != 2000000 || !settings.CleanupCompact ||
		settings.CleanupDelete || settings.Compression != config.CompressionProducer {
		t.Errorf("%+v %+v", topic, settings)
	}
	if records, code = n.createOffsetsTopic(); code != kafka.ErrTopicAlreadyExists ||
		len(records) != 0 {
		t.Errorf("%d records, %s", len(records), code)
	}
}

func TestOffsetsTopicCreationErrors(t *testing.T) {
	few := newNode(t, config.Entry{Name: "offsets.topic.replication.factor", Value: "2"})
	if records, code := few.createOffsetsTopic(); len(records) != 0 ||
		code != kafka.ErrInvalidReplicationFactor {
		t.Errorf("too few brokers: %d records, %s", len(records), code)
	}
	few.addBrokers(t, 2)
	records, code := few.createOffsetsTopic()
	if code != kafka.None {
		t.Errorf("enough brokers: %s", code)
	}
	few.apply(t, records)
	if p := few.view.Image.Topic(kafka.ConsumerOffsetsTopic).Partition(0); len(p.Replicas) != 2 {
		t.Errorf("%+v", p)
	}
	taken := newNode(t)
	taken.addTopic(t, "__consumer.offsets", 1)
	if records, code := taken.createOffsetsTopic(); len(records) != 0 ||
		code != kafka.ErrInvalidTopicException {
		t.Errorf("a name that collides: %d records, %s", len(records), code)
	}
}

// The largest allowed offsets.topic.num.partitions fits into one request.
func TestLargestOffsetsTopicCanBeCreated(t *testing.T) {
	n := newNode(t, config.Entry{Name: "offsets.topic.num.partitions", Value: "9996"})
	records, code := n.createOffsetsTopic()
	if code != kafka.None || len(records) != 10_000 {
		t.Errorf("%d records, %s", len(records), code)
	}
}

// The first client may arrive before most nodes have registered. Creating the offsets topic then
// fails, unless a lower replication factor is configured.
func TestTheOffsetsTopicWaitsForTheVoters(t *testing.T) {
	settings := []config.Entry{
		{Name: config.Listeners, Value: "PLAINTEXT://a:9092,CONTROLLER://a:9093"},
		{Name: config.QuorumVoters, Value: "1@a:9093,2@b:9093,3@c:9093"}}
	if _, code := newNode(t, settings...).createOffsetsTopic(); code !=
		kafka.ErrInvalidReplicationFactor {
		t.Errorf("with one of three nodes: %s", code)
	}
	settings = append(settings, config.Entry{Name: config.OffsetsTopicReplicationFactor, Value: "1"})
	if _, code := newNode(t, settings...).createOffsetsTopic(); code != kafka.None {
		t.Errorf("where one replica is asked for: %s", code)
	}
}

// Dedicated controllers say nothing about the number of brokers, which may stay below theirs.
func TestTheOffsetsTopicDoesNotWaitForDedicatedControllers(t *testing.T) {
	n := newNode(t, config.Entry{Name: "process.roles", Value: "broker"},
		config.Entry{Name: config.Listeners, Value: "PLAINTEXT://d:9092"},
		config.Entry{Name: config.QuorumVoters, Value: "11@a:9093,12@b:9093,13@c:9093"})
	if _, code := n.createOffsetsTopic(); code != kafka.None {
		t.Errorf("with one broker: %s", code)
	}
}
