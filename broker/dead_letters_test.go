package broker

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/api/share"
	"odradek/broker/internal/authorize"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/replica/storage"
)

// writeDeadLetters appends three compressed records to a new topic, deletes the first, and writes
// dead letters for all three. It returns the records of the dead-letter topic.
func (n *testNode) writeDeadLetters(topic string) (letters []string, end kafka.Offset, err error) {
	n.createConfiguredTopic("emails", "")
	source := n.firstPartitionOf("emails")
	b := batch.NewBuilder().Compress(batch.LZ4, batch.DefaultLevel)
	b.Append(1, nil, []byte("deleted"))
	b.Append(1, []byte("k"), []byte("v"), batch.Header{Key: "trace", Value: []byte("7")},
		batch.Header{Key: "__dlq.errors.group", Value: []byte("earlier")})
	b.Append(1, nil, make([]byte, 5000))
	n.runTask(func(t *task.Task) {
		n.shard.produce.AppendOwn(t, source.Partition, b.Build(), time.Second)
		if err = source.Log.DeleteRecords(1); err != nil {
			return
		}
		end, err = n.shard.deadLetters.Write(t, source, share.DeadLetterRequest{Group: "g", Topic: topic,
			CopyRecord: true, Ranges: []share.DeadLetterRange{{First: 0, Last: 1, DeliveryCount: 1},
				{First: 2, Last: 2, DeliveryCount: 5, Cause: share.CauseDeliveryLimit}}})
		if err != nil {
			return
		}
		target := n.firstPartitionOf(topic)
		err = storage.EachBatchRead(t, target.Log, target.Log.ReadCold, 0, target.HighWatermark(),
			func(b batch.Batch) error {
				for records := b.Records(batch.Limits{}); records.Next(); {
					r := records.Record()
					letters = append(letters, strings.ReplaceAll(fmt.Sprintf("age %d, key %q, %d bytes %s",
						n.Wall()-b.Timestamp(r), r.Key, len(r.Value), r.Headers), "__dlq.errors", ""))
				}
				return nil
			})
	})
	return letters, end, err
}

// createConfiguredTopic creates a topic with space-separated name=value settings.
func (n *testNode) createConfiguredTopic(name, settings string) {
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: 1, ReplicationFactor: 1}
	for _, setting := range strings.Fields(settings) {
		key, value, _ := strings.Cut(setting, "=")
		topic.Configs = append(topic.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	n.runTask(func(t *task.Task) {
		n.shard.cluster.SendToController(t, authorize.Self(), &kmsg.CreateTopicsRequest{Version: 7,
			TimeoutMillis: 1000, Topics: []kmsg.CreateTopicsRequestTopic{topic}})
	})
}

const deadLetterOptIn = config.DeadLetterEnable + "=true "

func TestDeadLetterContents(t *testing.T) {
	const origin = "{.topic emails} {.partition 0} "
	const rejected = " {.group g} {.delivery.count 1} {.message Offset rejected by client.}]"
	for settings, lastSize := range map[string]string{
		"":                      "5000", // the topic is created automatically
		"max.message.bytes=500": "5000", // the record copy fits when compressed
		"max.message.bytes=500 compression.type=uncompressed": "0",
	} {
		n := newTestNode(t, 1, config.Entry{Name: config.DeadLetterAutoCreate, Value: "true"})
		if settings != "" {
			n.createConfiguredTopic("dlq.emails", deadLetterOptIn+settings)
		}
		got, end, err := n.writeDeadLetters("dlq.emails")
		if diff := cmp.Diff([]string{
			`age 0, key "", 0 bytes [` + origin + "{.offset 0}" + rejected,
			`age 0, key "k", 1 bytes [{trace 7} ` + origin + "{.offset 1}" + rejected,
			`age 0, key "", ` + lastSize + " bytes [" + origin + "{.offset 2} {.group g} " +
				"{.delivery.count 5} {.message Offset delivery count exceeded the threshold.}]",
		}, got); diff != "" || end != 3 || err != nil {
			t.Errorf("%q: end %d, %v\n%s", settings, end, err, diff)
		}
	}
}

func TestDeadLetterFailureLogsItsRemedy(t *testing.T) {
	for _, c := range []struct {
		topic, settings, remedy string
		end                     kafka.Offset
	}{
		{"payments", deadLetterOptIn, "change the group's", 0},
		{"dlq.missing", "", "create the topic", 0},
		{"dlq.private", "retention.ms=-1", "set " + deadLetterOptIn, 0},
		{"dlq.compacted", deadLetterOptIn + "cleanup.policy=compact", "set cleanup.policy=delete", 0},
		// Only the last dead letter exceeds max.message.bytes, because its error message is longer. It is
		// too large even without a copy of the original record.
		{"dlq.small", deadLetterOptIn + "max.message.bytes=250 compression.type=uncompressed",
			"raise max.message.bytes", 2},
	} {
		n, logged := newTestNode(t, 1), ""
		if c.settings != "" {
			n.createConfiguredTopic(c.topic, c.settings)
		}
		n.shard.ctx.World.Log = func(_ env.Level, _ string, attrs ...any) {
			logged = fmt.Sprint(attrs...)
		}
		_, end, err := n.writeDeadLetters(c.topic)
		if err == nil || end != c.end || !strings.Contains(logged, c.remedy) {
			t.Errorf("%s: end %d, %v; logged %s", c.topic, end, err, logged)
		}
	}
}
