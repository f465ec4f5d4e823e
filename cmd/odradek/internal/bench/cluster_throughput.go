package bench

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/netio/wait"
)

const (
	// backlogRecordsMax is how far producers may run ahead of the high watermarks. Without a limit,
	// acks=1 producers would outrun the followers, which would then leave the ISR.
	backlogRecordsMax = 256 << 20 / recordBytes
	// throughputSampleInterval is the time between checks of the high watermarks and ISRs under load.
	throughputSampleInterval = 250 * time.Millisecond
)

// saturation is a load of producers that send as fast as the cluster replicates.
type saturation struct {
	topic     topic
	producers int
	// leaderOnly selects acks=1 instead of acks=all.
	leaderOnly bool
	// prebuilt, if not nil, replaces the producers by one raw connection per partition.
	prebuilt *prebuiltLoad
	length   time.Duration

	sent, committed atomic.Int64
	failure         firstFailure
}

// throughput is the result of measuring a saturation load.
type throughput struct {
	// mibPerSecond is the rate at which record values pass the high watermarks.
	mibPerSecond float64
	// requestsPerSecond is 0 unless the batches are prebuilt.
	requestsPerSecond float64
	cores             float64
	// fullISR is set if every sample had all replicas in the ISRs.
	fullISR bool
}

func (t throughput) String() string {
	if t.requestsPerSecond > 0 {
		return fmt.Sprintf("%.1f MiB/s in %.0f requests/s", t.mibPerSecond, t.requestsPerSecond)
	}
	return fmt.Sprintf("%.1f MiB/s", t.mibPerSecond)
}

// cpuSecondsPerGiB returns the CPU time of all nodes per GiB of record values.
func (t throughput) cpuSecondsPerGiB() float64 { return t.cores / (t.mibPerSecond / 1024) }

// measure runs the load on a new topic, which it deletes afterwards.
func (s *saturation) measure(ctx context.Context, c *localCluster) (result throughput, err error) {
	if err := c.create(ctx, s.topic); err != nil {
		return result, err
	}
	err = c.profiled(ctx, s.topic.name, func() (err error) {
		result, err = s.load(ctx, c)
		return err
	})
	if err != nil {
		return result, err
	}
	return result, c.discard(ctx, s.topic)
}

// load runs the producers for the ramp-up and the measurement.
func (s *saturation) load(ctx context.Context, c *localCluster) (result throughput, err error) {
	var senders sync.WaitGroup
	defer senders.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	start := s.startProducers
	if s.prebuilt != nil {
		start = s.startPrebuilt
	}
	if err := start(ctx, c, &senders); err != nil {
		return result, err
	}
	if _, err := s.watch(ctx, c, rampUp(s.length)); err != nil {
		return result, err
	}
	began, before := time.Now(), s.committed.Load()
	result.cores, err = c.cores(func() (err error) {
		result.fullISR, err = s.watch(ctx, c, s.length)
		return err
	})
	records, elapsed := s.committed.Load()-before, time.Since(began)
	valueBytes := int64(recordBytes)
	if s.prebuilt != nil {
		_, perRequest := s.prebuilt.build()
		result.requestsPerSecond = float64(records/perRequest) / elapsed.Seconds()
		valueBytes = int64(s.prebuilt.valueBytes)
	}
	result.mibPerSecond = mibPerSecond(records*valueBytes, elapsed)
	return result, cmp.Or(err, s.failure.err())
}

// startProducers starts franz-go producers that run until ctx is done.
func (s *saturation) startProducers(ctx context.Context, c *localCluster, g *sync.WaitGroup) error {
	var options []kgo.Opt
	if s.leaderOnly {
		options = []kgo.Opt{kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite()}
	}
	for range s.producers {
		p, err := c.newProducer(s.topic, options...)
		if err != nil {
			return err
		}
		g.Go(func() {
			<-ctx.Done()
			p.Close()
		})
		g.Go(func() { s.send(ctx, p) })
	}
	return nil
}

// startPrebuilt starts raw connections that run until ctx is done.
func (s *saturation) startPrebuilt(ctx context.Context, c *localCluster, g *sync.WaitGroup) error {
	partitions, err := c.partitions(ctx, s.topic)
	if err != nil {
		return err
	}
	batch, _ := s.prebuilt.build()
	for _, to := range partitions {
		g.Go(func() {
			s.failure.onResult(nil, sendBatches(ctx, to, batch, math.MaxInt64, s.prebuilt.inFlight))
		})
	}
	return nil
}

// send produces until ctx is done.
func (s *saturation) send(ctx context.Context, p *clusterProducer) {
	for onResult := s.failure.onResult; ctx.Err() == nil; {
		if s.leaderOnly && s.sent.Load()-s.committed.Load() > backlogRecordsMax {
			time.Sleep(pollInterval)
			continue
		}
		s.sent.Add(1)
		p.Produce(ctx, &kgo.Record{Value: p.value}, onResult)
	}
}

// watch updates s.committed for a length of time, and reports whether the ISRs stayed full.
func (s *saturation) watch(ctx context.Context, c *localCluster,
	length time.Duration) (bool, error) {
	fullISR := true
	for end := time.Now().Add(length); time.Now().Before(end); {
		if !wait.Sleep(ctx, min(throughputSampleInterval, time.Until(end))) {
			return false, ctx.Err()
		}
		fullISR = fullISR && c.checkISR(ctx, s.topic) == nil
		records, err := c.committed(ctx, s.topic)
		if err != nil {
			return false, err
		}
		s.committed.Store(records)
	}
	return fullISR, nil
}

func mibPerSecond(size int64, elapsed time.Duration) float64 {
	return float64(size) / (1 << 20) / elapsed.Seconds()
}
