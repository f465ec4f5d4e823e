package live

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/check"
)

// A single node and a cluster both pass every check across several faults.
func TestKillRounds(t *testing.T) {
	t.Parallel()
	binary := buildBroker(t)
	for name, k := range map[string]Kill{
		"alone": {Bulk: Bulk{Partitions: 20, Bytes: 1 << 20}, Groups: Groups{Count: 3, Members: 2}},
		"a cluster": {Nodes: 3, NetworkPartitions: runtime.GOOS == "linux",
			Groups: Groups{Count: 1, Members: 2}},
	} {
		k.Binary, k.Dir, k.Settings = binary, filepath.Join(t.TempDir(), "run"), []string{"--shards", "2"}
		k.Rounds, k.Producers, k.Partitions, k.Seed = 3, 4, 3, 1
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			killRounds(t, k)
		})
	}
}

func killRounds(t *testing.T, k Kill) {
	result, err := k.Run(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	if result.Verdict.Result != check.Pass {
		t.Error(result.Verdict)
	}
	if len(result.Rounds) != 3 || result.Acknowledged == 0 || result.Read == 0 ||
		result.Commits == 0 {
		t.Errorf("%d rounds, %d acknowledged, %d read, %d commits: the workload made no progress",
			len(result.Rounds), result.Acknowledged, result.Read, result.Commits)
	}
}

// A round that waits for new leaders does not begin until all ISRs are full.
func TestTakeoverWaitsForFullISR(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	brokers, err := newCluster(3, buildBroker(t), t.TempDir(), nil)
	suite.NoError(t, err)
	defer func() { suite.NoError(t, brokers.close()) }()
	r := &killRun{Kill: Kill{Partitions: 1}, cluster: brokers}
	suite.NoError(t, r.setUp(ctx))
	defer r.admin.Close()
	defer r.probe.stop()
	suite.NoError(t, brokers.awaitFullISR(ctx, r.admin))

	brokers.processes[2].Kill()
	short, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_, err = r.replaceableLeader(short)
	if want := "wait until all replicas are in sync: timed out"; fmt.Sprint(err) != want {
		t.Errorf("with a node down: got %v, want %s", err, want)
	}

	suite.NoError(t, brokers.start(ctx))
	_, err = r.replaceableLeader(ctx)
	suite.NoError(t, err)
}

// The recovery line is found among other log lines.
func TestParseRecovery(t *testing.T) {
	text := "odradek: 2 topics\nodradek: journal: 193.6 MiB of 2 shards replayed in 259.5ms, " +
		"1,005 logs recovered in 1.2s, opened in 97ms\nodradek: partition offline: x\n"
	got, err := parseRecovery([]byte(text))
	want := Recovery{JournalBytes: "193.6 MiB", Replay: 259500 * time.Microsecond,
		Logs: 1200 * time.Millisecond, Opening: 97 * time.Millisecond}
	if err != nil || got != want {
		t.Errorf("got %+v, %v", got, err)
	}
	if _, err := parseRecovery([]byte(text[:40])); err == nil {
		t.Error("an incomplete line was accepted")
	}
}

// A partition that ends before its acknowledged offset is a violation.
func TestBulkDetectsLostRecords(t *testing.T) {
	r := &recorder{}
	b := &bulk{name: "bulk", recorder: r, ends: []int64{3, 5}}
	listed := func(first, second int64) kadm.ListedOffsets {
		return kadm.ListedOffsets{"bulk": {0: {Offset: first}, 1: {Partition: 1, Offset: second}}}
	}
	if err := b.compare(listed(3, 6)); err != nil || len(r.violations) != 0 {
		t.Errorf("%v, %v", err, r.violations)
	}
	if err := b.compare(listed(3, 4)); err != nil || len(r.violations) != 1 {
		t.Errorf("%v, %v", err, r.violations)
	}
}

// Start returns an error if the broker exits during startup.
func TestStartReportsBrokerExit(t *testing.T) {
	p := &Process{Binary: "/bin/sh", Dir: t.TempDir()}
	_, err := p.Start(context.Background())
	if err == nil || !strings.Contains(err.Error(), "the broker exited") {
		t.Errorf("got %v", err)
	}
	if err := p.Close(); err != nil {
		t.Error(err)
	}
}

// finalScan records the final contents of partition 0.
func finalScan(r *recorder, of *topic, records []*kgo.Record) {
	s := check.Scan{Partition: of.partition(0), End: kafka.Offset(len(records))}
	for i, record := range records {
		s.Records = append(s.Records,
			check.Record{Offset: kafka.Offset(i), Hash: hashOf(record)})
	}
	r.scanned(3, r.now(), s)
}

// The verdict reflects the anomalies that each kind of client can observe.
func TestVerdict(t *testing.T) {
	id := kafka.TopicID{1}
	topic := &topic{name: "t", id: id, partitions: 1}
	first := &kgo.Record{Topic: "t", Key: []byte("1"), Value: []byte("a")}
	second := &kgo.Record{Topic: "t", Key: []byte("1"), Value: []byte("b"), Offset: 1}
	written := func(r *recorder) {
		p := &producer{process: 1, topic: topic, recorder: r, producerID: 7}
		p.recordOutcome(r.now(), first, nil)
		p.recordOutcome(r.now(), second, nil)
	}
	end := func(r *recorder, records ...*kgo.Record) { finalScan(r, topic, records) }
	for _, c := range []struct {
		name string
		want check.Result
		run  func(r *recorder)
	}{
		{"all there", check.Pass, func(r *recorder) { written(r); end(r, first, second) }},
		{"one lost", check.Fail, func(r *recorder) { written(r); end(r, first) }},
		{"another in its place", check.Fail, func(r *recorder) { written(r); end(r, first, first) }},
		{"written twice", check.Fail, func(r *recorder) { written(r); end(r, first, second, second) }},
		{"unknown and there", check.Pass, func(r *recorder) {
			p := &producer{process: 1, topic: topic, recorder: r, producerID: kafka.NoProducerID}
			p.recordOutcome(r.now(), first, errors.New("connection reset"))
			end(r, first)
		}},
		{"unknown and not there", check.Pass, func(r *recorder) {
			p := &producer{process: 1, topic: topic, recorder: r, producerID: kafka.NoProducerID}
			p.recordOutcome(r.now(), first, errors.New("connection reset"))
			end(r)
		}},
		{"the producer detects data loss", check.Fail, func(r *recorder) {
			written(r)
			p := &producer{process: 2, topic: topic, recorder: r, producerID: 8}
			p.recordOutcome(r.now(), &kgo.Record{Topic: "t"}, kerr.OutOfOrderSequenceNumber)
			end(r, first, second)
		}},
		{"the reader sees a different record", check.Fail, func(r *recorder) {
			written(r)
			reads := &reader{process: 2, topic: topic, recorder: r, next: make([]int64, 1)}
			reads.record(kgo.FetchPartition{HighWatermark: 2, Records: []*kgo.Record{second}})
			end(r, first, second)
		}},
		{"the reader detects data loss", check.Fail, func(r *recorder) {
			written(r)
			reads := &reader{process: 2, topic: topic, recorder: r, next: make([]int64, 1)}
			reads.record(kgo.FetchPartition{Err: &kgo.ErrDataLoss{}})
			end(r, first, second)
		}},
		{"the broker is down", check.Pass, func(r *recorder) {
			written(r)
			reads := &reader{process: 2, topic: topic, recorder: r, next: make([]int64, 1)}
			reads.record(kgo.FetchPartition{Err: errors.New("closed during negotiation")})
			end(r, first, second)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := &recorder{}
			c.run(r)
			if got := r.verdict(); got.Result != c.want {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}
