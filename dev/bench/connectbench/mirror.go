package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/jepsen/measure"
	"odradek/node"
)

const (
	mirrorTopic      = "events"
	mirrorPartitions = 4
	// The sizes of a record's parts, in bytes.
	keyBytes, headerBytes, valueBytes = 16, 8, 100
)

// mirror is the workload that copies a topic from a second broker.
type mirror struct {
	source   *node.Node
	producer *kgo.Client
	// withSchemas gives each value a schema ID on which the two clusters' registries disagree.
	withSchemas bool
}

// schemaPrefix starts a value with the schema ID 1.
const schemaPrefix = "\x00\x00\x00\x00\x01"

// register gives a cluster a registry's topic in which the ID 1 is an Avro type.
func register(ctx context.Context, client *kgo.Client, avroType string) error {
	if _, err := kadm.NewClient(client).CreateTopic(ctx, 1, 1, nil, "_schemas"); err != nil {
		return err
	}
	return client.ProduceSync(ctx, &kgo.Record{Topic: "_schemas",
		Key:   []byte(`{"keytype":"SCHEMA","subject":"events-value","version":1,"magic":1}`),
		Value: fmt.Appendf(nil, `{"id":1,"schema":"\"%s\""}`, avroType)}).FirstErr()
}

func (m *mirror) open(ctx context.Context, w *worker) (err error) {
	if m.source, err = measure.StartBroker(ctx, filepath.Join(w.dir, w.side)); err != nil {
		return err
	}
	m.producer, err = kgo.NewClient(kgo.SeedBrokers(m.source.Addrs()...),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(64<<10),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		return err
	}
	_, err = kadm.NewClient(m.producer).CreateTopic(ctx, mirrorPartitions, 1, nil, mirrorTopic)
	if err = errors.Join(err, w.createOutput(ctx, mirrorTopic, mirrorPartitions)); err != nil {
		return err
	}
	if m.withSchemas {
		err := errors.Join(register(ctx, m.producer, "bytes"), register(ctx, w.output, "string"))
		if err != nil {
			return err
		}
	}
	const converter = "org.apache.kafka.connect.converters.ByteArrayConverter"
	config := map[string]string{
		"connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector",
		"key.converter":   converter,
		"value.converter": converter,
		"topics":          mirrorTopic,

		"source.cluster.alias":                  w.side,
		"source.cluster.bootstrap.servers":      m.source.Addrs()[0],
		"target.cluster.bootstrap.servers":      w.broker,
		"source.consumer.isolation.level":       "read_committed",
		"offset-syncs.topic.location":           "target",
		"offset-syncs.topic.replication.factor": "1",
		"replication.factor":                    "1",
		"sync.topic.acls.enabled":               "false",
	}
	return w.runUntil(ctx, func(ctx context.Context) (bool, error) {
		return true, w.createConnector(ctx, mirrorName, config, map[string]string{
			"header.converter":                 converter,
			"source.consumer.max.poll.records": "2048",
			"consumer.poll.timeout.ms":         "100",
		})
	})
}

func (m *mirror) prepare(ctx context.Context, records int64, want *digest) error {
	random, start := rand.NewChaCha8([32]byte{}), time.Now().Add(-time.Hour)
	for batch := make([]*kgo.Record, 0, 8192); want.records < records; batch = batch[:0] {
		for want.records < records && len(batch) < cap(batch) {
			b := make([]byte, keyBytes+headerBytes+valueBytes)
			_, _ = random.Read(b) // cannot fail
			r := &kgo.Record{Topic: mirrorTopic, Partition: int32(b[0] % mirrorPartitions),
				Key: b[:keyBytes], Value: b[keyBytes+headerBytes:],
				Headers:   []kgo.RecordHeader{{Key: "trace", Value: b[keyBytes:][:headerBytes]}},
				Timestamp: start.Add(time.Duration(want.records) * 10 * time.Microsecond)}
			if m.withSchemas {
				copy(r.Value, schemaPrefix)
			}
			want.add(mirrorTopic, r)
			batch = append(batch, r)
		}
		if err := m.producer.ProduceSync(ctx, batch...).FirstErr(); err != nil {
			return err
		}
	}
	return nil
}

func (m *mirror) close() {
	if m.producer != nil {
		m.producer.Close()
	}
	if m.source != nil {
		m.source.Close()
	}
}
