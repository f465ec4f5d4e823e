package live

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
)

const (
	// meterInterval is the time between two records of a moveMeter.
	meterInterval = 5 * time.Millisecond
	duringMoves   = "during moves"
)

// moveMeter polls ListPartitionReassignments, and measures the latency of acks=all at a fixed rate.
// A latency starts when its record is due, so a stall counts for every record that it delays.
// The nodes share one disk, which causes most of the increase in latency during the moves.
type moveMeter struct {
	*healingCluster
	stop func()

	mutex sync.Mutex
	// phase labels the latencies while no move is listed. Those without a label are not reported.
	phase     string
	moving    bool
	latencies map[string][]time.Duration
	listed    map[partitionName]bool
	failure   error
}

func startMoveMeter(ctx context.Context, c *healingCluster) *moveMeter {
	m := &moveMeter{healingCluster: c, latencies: map[string][]time.Duration{},
		listed: map[partitionName]bool{}}
	producer := suite.Must(kgo.NewClient(clientOptions(c.bootstrap(), kgo.AlwaysRetryEOF(),
		kgo.ProducerLinger(0), kgo.RecordPartitioner(kgo.ManualPartitioner()))...))
	warmUp := &kgo.Record{Topic: probeTopic}
	suite.NoError(c.t, producer.ProduceSync(ctx, warmUp).FirstErr())
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { m.watch(ctx) })
	running.Go(func() { m.produce(ctx, producer) })
	m.stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		producer.Close()
	})
	return m
}

func (m *moveMeter) watch(ctx context.Context) {
	for wait.Sleep(ctx, healingPoll) {
		partitions, err := m.reassigning(ctx)
		if err != nil {
			continue // the controller is failing over
		}
		m.mutex.Lock()
		m.moving = len(partitions) > 0
		for _, p := range partitions {
			m.listed[p] = true
		}
		m.mutex.Unlock()
	}
}

func (m *moveMeter) produce(ctx context.Context, producer *kgo.Client) {
	value := make([]byte, 100)
	began := time.Now()
	for i := int32(0); ctx.Err() == nil; i++ {
		due := began.Add(time.Duration(i) * meterInterval)
		wait.Sleep(ctx, time.Until(due))
		phase := m.currentPhase()
		next := &kgo.Record{Topic: probeTopic, Partition: i % probePartitions, Value: value}
		producer.Produce(ctx, next, func(_ *kgo.Record, err error) {
			m.mutex.Lock()
			defer m.mutex.Unlock()
			if err == nil {
				m.latencies[phase] = append(m.latencies[phase], time.Since(due))
			} else if ctx.Err() == nil {
				m.failure = err
			}
		})
	}
}

func (m *moveMeter) currentPhase() string {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.moving {
		return duringMoves
	}
	return m.phase
}

// measure collects the latencies of a phase without moves, for about as long as the moves take.
func (m *moveMeter) measure(phase string) {
	want := max(500, 3*int(*healingMiB))
	m.eventually("the latency "+phase+" is measured", func(context.Context) error {
		m.mutex.Lock()
		defer m.mutex.Unlock()
		suite.NoError(m.t, m.failure)
		if got := len(m.latencies[phase]); got < want {
			m.phase = phase
			return fmt.Errorf("%d of %d records are acknowledged", got, want)
		}
		m.phase = ""
		return nil
	})
}

func (m *moveMeter) report() {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.t.Logf("ListPartitionReassignments showed %d partitions", len(m.listed))
	delete(m.latencies, "")
	for _, phase := range slices.Sorted(maps.Keys(m.latencies)) {
		all := m.latencies[phase]
		slices.Sort(all)
		millis := func(q float64) float64 { return float64(units.QuantileMicros(all, q)) / 1000 }
		m.t.Logf("produce latency %s: median %.1f ms, p99 %.1f ms, maximum %.0f ms, of %d records",
			phase, millis(0.5), millis(0.99), millis(1), len(all))
	}
}

// partitionSizes maps partitions to the bytes of one replica.
type partitionSizes map[kafka.TopicPartition]float64

func partitionID(m kadm.Metadata, topic string, partition int32) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: kafka.TopicID(m.Topics[topic].ID),
		Partition: kafka.Partition(partition)}
}

func (r *healingRun) sizes(m kadm.Metadata) partitionSizes {
	sizes := partitionSizes{}
	r.eventually("the sizes are reported", func(ctx context.Context) error {
		dirs, err := kadm.NewClient(r.admin).DescribeAllLogDirs(ctx, m.Topics.TopicsSet())
		dirs.Each(func(d kadm.DescribedLogDir) {
			err = errors.Join(err, d.Err)
			d.Topics.Each(func(p kadm.DescribedLogDirPartition) {
				id := partitionID(m, p.Topic, p.Partition)
				sizes[id] = max(sizes[id], float64(p.Size))
			})
		})
		return err
	})
	return sizes
}

// byNode returns the bytes of each node under an assignment, and their sum.
func (s partitionSizes) byNode(m kadm.Metadata) (bytes map[int32]float64, total float64) {
	bytes = map[int32]float64{}
	m.Topics.EachPartition(func(p kadm.PartitionDetail) {
		size := s[partitionID(m, p.Topic, p.Partition)]
		for _, id := range p.Replicas {
			bytes[id] += size
			total += size
		}
	})
	return bytes, total
}

// reportBytes logs the balance and its cost, both at the partitions' final sizes. Each rack holds a
// third of the bytes, so nodes can be even only within their rack.
func (r *healingRun) reportBytes(before, after kadm.Metadata,
	changes []*record.PartitionChangeRecord) {
	sizes := r.sizes(after)
	bytes, total := sizes.byNode(after)
	mean := total / float64(len(after.Brokers))
	for _, id := range after.Brokers.NodeIDs() {
		rackMean := total / 3 / float64(r.rackSize(id))
		r.t.Logf("node %d in rack %d: %v, %.0f%% of its rack's mean, %.0f%% of the cluster's", id,
			r.racks[id], units.ByteSize(bytes[id]), 100*bytes[id]/rackMean, 100*bytes[id]/mean)
	}
	var moved float64
	var replicas int
	for _, change := range changes {
		for range change.AddingReplicas {
			moved += sizes[kafka.TopicPartition{Topic: change.TopicID, Partition: change.PartitionID}]
			replicas++
		}
	}
	bound := r.movedBytesMin(sizes.byNode(before))
	r.t.Logf("moved %d replicas with %v, %.2f times the lower bound of %v", replicas,
		units.ByteSize(moved), moved/bound, units.ByteSize(bound))
}

// movedBytesMin returns a lower bound for any plan, given the nodes' bytes before it. A rack must
// receive what it has lost, and also enough to bring each node to 90% of its mean.
func (r *healingRun) movedBytesMin(bytes map[int32]float64, total float64) (bound float64) {
	var lost, deficit [3]float64
	for id, rack := range r.racks {
		if r.node(id) == nil {
			lost[rack] += bytes[id]
			continue
		}
		rackMean := total / 3 / float64(r.rackSize(id))
		deficit[rack] += max(0, 0.9*rackMean-bytes[id])
	}
	for rack := range lost {
		bound += max(lost[rack], deficit[rack])
	}
	return bound
}
