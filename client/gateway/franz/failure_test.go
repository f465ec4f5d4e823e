package franz

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

var events = at("events", 0)

func newProducer(t testing.TB, g *Gateway, id string) *producer {
	t.Helper()
	p, err := g.NewProducer(gateway.ProducerConfig{TransactionalID: id, Timeout: time.Minute})
	suite.NoError(t, err)
	t.Cleanup(p.Close)
	return p.(*producer)
}

func newReader(t testing.TB, g *Gateway) gateway.Reader {
	t.Helper()
	r, err := g.NewReader(gateway.ReaderConfig{})
	suite.NoError(t, err)
	t.Cleanup(r.Close)
	r.Assign(events, 0)
	return r
}

// next returns the next records or the error of the reader's only partition.
func next(r gateway.Reader) ([]gateway.Record, error) {
	for {
		batches, err := r.Poll(time.Second)
		if err != nil {
			return nil, err
		}
		if len(batches) > 0 {
			return batches[0].Records, batches[0].Err
		}
	}
}

func writeOne(p gateway.Producer) error {
	p.Send(events, gateway.Record{})
	return p.Commit(gateway.Generation{}, nil).Err
}

func wantError(t *testing.T, what string, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%s: got %v, want %v", what, err, want)
	}
}

// The transaction exceeds the send buffer, so chunks are reused while batches are being retried.
func TestLeaderKilledDuringTransaction(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	cluster := nodetest.StartCluster(t, nodetest.Topic("events", 1))
	g := open(t.Context(), t, cluster.Addrs(), kgo.ProducerBatchCompression(kgo.Lz4Compression()))
	p, r := newProducer(t, g, "id"), newReader(t, g)
	for known := false; !known; _, known = r.Lag(events) {
		_, err := r.Poll(time.Second)
		suite.NoError(t, err)
	}
	for i := range sendRecordsMax {
		if i == sendRecordsMax/4 {
			cluster.Kill(cluster.Leader("events", 0))
		}
		p.Send(events, gateway.Record{Value: fmt.Append(nil, i)})
	}
	suite.NoError(t, p.Commit(gateway.Generation{}, nil).Err)
	for i := 0; i < sendRecordsMax; {
		records, err := next(r)
		suite.NoError(t, err)
		for _, record := range records {
			if string(record.Value) != fmt.Sprint(i) {
				t.Fatalf("record %d is %q", i, record.Value)
			}
			i++
		}
	}
}

func TestOutage(t *testing.T) {
	t.Parallel()
	cluster := nodetest.Start(t, nodetest.Topic("events", 1))
	g := open(t.Context(), t, cluster.Addrs())
	flushed, full := newProducer(t, g, "flushed"), newProducer(t, g, "")
	flushed.Send(events, gateway.Record{})
	flushed.Flush()
	cluster.Kill()
	flushed.config.Timeout, full.buffer.timeout = 300*time.Millisecond, time.Millisecond
	for range 2 * sendRecordsMax {
		full.Send(events, gateway.Record{})
	}
	for p, want := range map[*producer]gateway.Outcome{
		flushed: gateway.Unknown, full: gateway.Aborted,
	} {
		got := p.Commit(gateway.Generation{}, nil)
		if got.Outcome != want || !gateway.Retriable(got.Err) {
			t.Errorf("Commit = %+v, want %v with a retriable error", got, want)
		}
	}
	if _, err := open(t.Context(), t, cluster.Addrs()).CountBrokers(); !gateway.Retriable(err) {
		t.Errorf("first call during the outage: got %v, want a retriable error", err)
	}
}

func TestDeletedTopic(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	cluster := nodetest.Start(t, nodetest.Topic("events", 1))
	g := open(t.Context(), t, cluster.Addrs(), kgo.MetadataMinAge(10*time.Millisecond),
		kgo.ConsiderMissingTopicDeletedAfter(time.Millisecond))
	p, early, late := newProducer(t, g, ""), newReader(t, g), newReader(t, g)
	suite.NoError(t, writeOne(p))
	for _, r := range []gateway.Reader{early, late} {
		_, err := next(r)
		suite.NoError(t, err)
	}
	_, err := kadm.NewClient(g.admin).DeleteTopic(t.Context(), "events")
	suite.NoError(t, err)

	_, err = next(early)
	wantError(t, "read", err, gateway.ErrUnknownTopic)
	_, err = g.ListOffsets(gateway.HighWatermark, []gateway.TopicPartition{events})
	wantError(t, "list offsets", err, gateway.ErrUnknownTopic)
	wantError(t, "write", writeOne(p), gateway.ErrUnknownTopic)
	wantError(t, "first write", writeOne(newProducer(t, g, "id")), gateway.ErrUnknownTopic)

	cluster.CreateTopic("events", 1)
	_, err = next(late)
	wantError(t, "read the recreated topic", err, gateway.ErrUnknownTopic)
}

func TestCommitAfterStop(t *testing.T) {
	t.Parallel()
	ctx, stop := context.WithCancel(t.Context())
	g := open(ctx, t, nodetest.Start(t, nodetest.Topic("events", 1)).Addrs())
	p, r := newProducer(t, g, "id"), newReader(t, g)
	stop()
	_, err := next(r)
	wantError(t, "Poll", err, gateway.ErrStopped)
	_, err = g.CountBrokers()
	wantError(t, "CountBrokers", err, gateway.ErrStopped)
	wantError(t, "Sleep", g.Sleep(time.Hour), gateway.ErrStopped)
	suite.NoError(t, writeOne(p))
}

func TestConflictingOptions(t *testing.T) {
	t.Parallel()
	seeds := kgo.SeedBrokers(nodetest.Start(t).Addrs()...)
	for i, option := range []kgo.Opt{
		kgo.ConsumerGroup("g"), kgo.ConsumeTopics("events"), kgo.TransactionalID("id"),
		kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck()), kgo.ManualFlushing(),
		kgo.AllowAutoTopicCreation(),
	} {
		_, err := New(t.Context(), slog.Default(), seeds, option)
		wantError(t, fmt.Sprint("option ", i), err, gateway.ErrInvalid)
	}
}

// BenchmarkRoundTrip writes and reads a small record. It includes the broker.
func BenchmarkRoundTrip(b *testing.B) {
	g := open(b.Context(), b, nodetest.Start(b, nodetest.Topic("events", 1)).Addrs())
	p, r := newProducer(b, g, "id"), newReader(b, g)
	record := gateway.Record{Key: make([]byte, 8), Value: make([]byte, 8)}
	b.ReportAllocs()
	b.ResetTimer()
	for range b.N {
		p.Send(events, record)
	}
	suite.NoError(b, p.Commit(gateway.Generation{}, nil).Err)
	for read := 0; read < b.N; {
		records, err := next(r)
		suite.NoError(b, err)
		read += len(records)
	}
}
