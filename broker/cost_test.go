package broker

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/wire"
	"odradek/dev/testkit/suite"
)

// The load models many small producers, each with several requests in flight.
const (
	loadPartitions  = 16
	loadConnections = 64
	loadInFlight    = 8
)

// load is a test node with connections that produce, fetch and long-poll.
type load struct {
	*testNode
	conns []*testConn
	// writer is a connection that only produces. On the others, a Produce would wait for the
	// connection's parked Fetch.
	writer   *testConn
	produces [][]byte
	fetches  [][]byte
	// offsetAt is the byte position of the fetch offset in an encoded Fetch.
	offsetAt int
}

func newLoad(t testing.TB, version int16, policy string, settings ...config.Entry) *load {
	l := &load{testNode: newTestNode(t, loadPartitions,
		append(settings, config.Entry{Name: config.FlushPolicy, Value: policy})...)}
	for range loadConnections {
		l.conns = append(l.conns, l.connect())
	}
	l.writer = l.connect()
	const mark = 0x1122334455667788
	for p := range kafka.Partition(loadPartitions) {
		l.produces = append(l.produces, l.produce(version, p))
		l.fetches = append(l.fetches, l.fetch(p, mark))
	}
	l.offsetAt = bytes.Index(l.fetches[0], binary.BigEndian.AppendUint64(nil, mark))
	return l
}

// produceRound sends requests on every connection and waits for the responses.
func (l *load) produceRound() {
	for i, c := range l.conns {
		for n := range loadInFlight {
			c.receive(l.produces[(i+n)%loadPartitions])
		}
	}
	l.runUntilIdle()
}

// fetchRound fetches on every connection, starting the given number of records before the log end.
func (l *load) fetchRound(before kafka.Offset) {
	for p, hosted := range l.shard.partitions.TopicNamed(testTopic).Partitions {
		from := hosted.Hosted.Log.LogEndOffset() - before
		binary.BigEndian.PutUint64(l.fetches[p][l.offsetAt:], uint64(from))
	}
	for i, c := range l.conns {
		c.receive(l.fetches[i%loadPartitions])
	}
	l.runUntilIdle()
}

// wakeRound parks a fetch at the log end on every connection, then produces.
func (l *load) wakeRound() {
	l.fetchRound(0)
	for p := range l.produces {
		l.writer.receive(l.produces[p])
	}
	l.runUntilIdle()
}

// totals returns the number of responses and record bytes over all connections.
func (l *load) totals() (responses int, spliced int64) {
	responses = l.writer.responses
	for _, c := range l.conns {
		responses += c.responses
		spliced += c.spliced
	}
	return responses, spliced
}

// After warm-up, Produce, Fetch and long polls allocate nothing between request and response.
func TestRequestsAllocateNothing(t *testing.T) {
	suite.LongOnly(t) // the quick suite's small journal files rotate often, which allocates
	const rounds = 20
	const warmUpRounds = 60 // the write buffer grows until each partition has filled its share
	for _, version := range []int16{9, 13} {
		for _, policy := range []string{config.FlushBackground, config.FlushDurable} {
			l := newLoad(t, version, policy)
			for _, c := range []struct {
				name      string
				round     func()
				responses int
				fetches   int
			}{
				{"produce", l.produceRound, loadConnections * loadInFlight, 0},
				{"fetch", func() { l.fetchRound(3) }, loadConnections, loadConnections},
				{"long poll", l.wakeRound, loadConnections + loadPartitions, loadConnections},
			} {
				for range warmUpRounds {
					c.round()
				}
				responses, spliced := l.totals()
				// AllocsPerRun rounds its average down. Measuring whole rounds instead of single requests
				// detects even one allocation per round.
				if got := testing.AllocsPerRun(rounds, c.round); got > 0 {
					t.Errorf("%s, v%d, %s: %v allocations in %d requests", c.name, version,
						policy, got, c.responses)
				}
				now, left := l.totals()
				if got := now - responses; got != (rounds+1)*c.responses {
					t.Errorf("%s: %d responses to %d requests", c.name, got, (rounds+1)*c.responses)
				}
				if c.fetches > 0 && left-spliced < int64((rounds+1)*c.fetches)*100 {
					t.Errorf("%s: %d bytes of records sent", c.name, left-spliced)
				}
			}
		}
	}
}

// BenchmarkProduce measures the broker's cost of a small Produce, from request frame to response
// bytes.
func BenchmarkProduce(b *testing.B) {
	for _, version := range []int16{9, 13} {
		for _, policy := range []string{config.FlushBackground, config.FlushDurable} {
			b.Run(fmt.Sprintf("v%d/%s", version, policy), func(b *testing.B) {
				l := newLoad(b, version, policy)
				for range 100 {
					l.produceRound()
				}
				b.ReportAllocs()
				b.ResetTimer()
				for n := 0; n < b.N; n += loadConnections * loadInFlight {
					l.produceRound()
				}
			})
		}
	}
}

// produce encodes a Produce of one record to one partition.
func (n *testNode) produce(version int16, p kafka.Partition) []byte {
	b := batch.NewBuilder()
	b.Append(1_700_000_000_000, nil, make([]byte, 100))
	q := kmsg.NewPtrProduceRequest()
	q.Version, q.Acks, q.TimeoutMillis = version, -1, 30_000
	topic, partition := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	topic.Topic, topic.TopicID = testTopic, n.topic
	partition.Partition, partition.Records = int32(p), b.Build()
	topic.Partitions = append(topic.Partitions, partition)
	q.Topics = append(q.Topics, topic)
	return frameOf(q, wire.KeyProduce)
}

// fetch encodes a sessionless Fetch of one partition.
func (n *testNode) fetch(p kafka.Partition, from kafka.Offset) []byte {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.MaxWaitMillis, q.MinBytes = 13, 60_000, 1
	q.MaxBytes, q.SessionEpoch = 1<<20, -1
	topic, partition := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	topic.Topic, topic.TopicID = testTopic, n.topic
	partition.Partition, partition.FetchOffset = int32(p), int64(from)
	partition.PartitionMaxBytes, partition.CurrentLeaderEpoch = 1<<20, -1
	topic.Partitions = append(topic.Partitions, partition)
	q.Topics = append(q.Topics, topic)
	return frameOf(q, wire.KeyFetch)
}
