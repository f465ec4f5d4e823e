package live

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/netio/wait"
)

const (
	// probeTopic is the topic that probes use.
	probeTopic = "pulse"
	// probePartitions is large enough for every broker of a small cluster to lead a partition.
	probePartitions = 6
	// probeInterval is the delay between an acknowledgement and the next request.
	probeInterval = 5 * time.Millisecond
	// probeTimeout is the probe's produce timeout, and also its RequestTimeoutOverhead, so franz-go
	// waits up to twice this long for a Produce response. It is short so that the probe measures the
	// cluster's recovery time rather than a client timeout.
	probeTimeout = 200 * time.Millisecond
)

// probe measures unavailability. It runs several loops, each of which sends one small request at a
// time, and records the longest interval between two acknowledgements:
//
//	sent -> acknowledged .. sent ->        x        -> acknowledged
//	                      |<-- the pause, the leader died at x -->|
type probe struct {
	// client is nil unless the probe produces with franz-go.
	client *kgo.Client
	// stop closes the client and waits for the loops to exit.
	stop func()
	// progressed is signalled after each response.
	progressed chan struct{}

	mutex sync.Mutex
	loops []probeLoop
	// failure is the error that stopped a loop.
	failure error
}

// probeLoop is the state of one request loop.
type probeLoop struct {
	// sent and acknowledged are when the last successful request was sent and acknowledged.
	sent, acknowledged time.Time
	// longest is the longest pause since probe.reset.
	longest time.Duration
}

// createProbeTopic creates probeTopic with the cluster's default replication factor.
func createProbeTopic(ctx context.Context, admin *kgo.Client) error {
	_, err := kadm.NewClient(admin).CreateTopic(ctx, probePartitions, -1, nil, probeTopic)
	if err != nil {
		return fmt.Errorf("create topic %s: %w", probeTopic, err)
	}
	return nil
}

// probeOptions configures a client that adds as little delay of its own as possible.
func probeOptions(bootstrap target) []kgo.Opt {
	// A node may die before its first response. Without AlwaysRetryEOF, franz-go treats that as a TLS
	// mismatch.
	return clientOptions(bootstrap, kgo.AlwaysRetryEOF(), kgo.ProducerLinger(0),
		kgo.ProduceRequestTimeout(probeTimeout), kgo.RequestTimeoutOverhead(probeTimeout),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
}

// startProduceProbe starts a probe that produces to every partition with franz-go.
func startProduceProbe(ctx context.Context, interval time.Duration,
	options ...kgo.Opt) (*probe, error) {
	client, err := kgo.NewClient(append(options, kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	if err != nil {
		return nil, err
	}
	p := startProbe(ctx, probePartitions, interval, func(ctx context.Context, partition int) error {
		record := &kgo.Record{Topic: probeTopic, Partition: int32(partition), Value: []byte("beat")}
		return client.ProduceSync(ctx, record).FirstErr() // the client retries
	}, client.Close)
	p.client = client
	return p, nil
}

// startRecordsProbe starts a produce probe with probeOptions.
func startRecordsProbe(ctx context.Context, bootstrap target) (*probe, error) {
	return startProduceProbe(ctx, probeInterval, probeOptions(bootstrap)...)
}

// startConfigProbe starts a probe that alters a topic configuration, which needs the controller.
func startConfigProbe(ctx context.Context, bootstrap target) (*probe, error) {
	client, err := kgo.NewClient(probeOptions(bootstrap)...)
	if err != nil {
		return nil, err
	}
	retentionMillis := 24 * time.Hour.Milliseconds()
	return startProbe(ctx, 1, probeInterval, func(ctx context.Context, _ int) error {
		return until(ctx, "a topic configuration is altered", func(ctx context.Context) bool {
			retentionMillis++ // an unchanged value would not need the controller
			value := fmt.Sprint(retentionMillis)
			ctx, cancel := context.WithTimeout(ctx, probeTimeout)
			defer cancel()
			changed, err := kadm.NewClient(client).AlterTopicConfigs(ctx,
				[]kadm.AlterConfig{{Name: "retention.ms", Value: &value}}, probeTopic)
			return err == nil && len(changed) == 1 && changed[0].Err == nil
		})
	}, client.Close), nil
}

// startProbe starts the given number of loops. Each calls request repeatedly until it fails.
// closeClient must make any blocked call of request return.
func startProbe(ctx context.Context, loops int, interval time.Duration,
	request func(ctx context.Context, loop int) error, closeClient func()) *probe {
	p := &probe{loops: make([]probeLoop, loops), progressed: make(chan struct{}, 1)}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	p.stop = func() {
		cancel()
		closeClient()
		running.Wait()
	}
	for i := range p.loops {
		p.loops[i].acknowledged = time.Now()
		running.Go(func() { // exits with ctx
			for err := error(nil); err == nil && wait.Sleep(ctx, interval); {
				sent := time.Now()
				err = request(ctx, i)
				p.record(&p.loops[i], sent, err)
			}
		})
	}
	return p
}

// record stores the outcome of a request.
func (p *probe) record(loop *probeLoop, sent time.Time, err error) {
	now := time.Now()
	p.mutex.Lock()
	if err != nil {
		p.failure = err
	} else {
		loop.longest = max(loop.longest, now.Sub(loop.acknowledged))
		loop.sent, loop.acknowledged = sent, now
	}
	p.mutex.Unlock()
	select {
	case p.progressed <- struct{}{}:
	default:
	}
}

// reset discards the pauses measured so far.
func (p *probe) reset() {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	for i := range p.loops {
		p.loops[i].longest = 0
	}
}

// await waits until every loop has an acknowledgement for a request sent after the given time, and
// returns the longest pause since reset.
func (p *probe) await(ctx context.Context, after time.Time) (longest time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	for {
		pending := -1
		p.mutex.Lock()
		for i, loop := range p.loops {
			longest = max(longest, loop.longest)
			if loop.sent.Before(after) {
				pending = i
			}
		}
		err := p.failure
		p.mutex.Unlock()
		if err != nil {
			return 0, fmt.Errorf("a request for topic %s failed permanently: %w", probeTopic, err)
		}
		if pending < 0 {
			return longest, nil
		}
		select {
		case <-p.progressed:
		case <-ctx.Done():
			return 0, waitError(ctx, fmt.Sprintf("%s-%d is available", probeTopic, pending))
		}
	}
}

// probeLeader waits until the first partition of probeTopic has a leader, and returns its ID.
func probeLeader(ctx context.Context, client *kgo.Client) (leader int32, err error) {
	err = until(ctx, probeTopic+"-0 has a leader", func(ctx context.Context) bool {
		return slices.ContainsFunc(describeProbeTopic(ctx, client),
			func(p kmsg.MetadataResponseTopicPartition) bool {
				leader = p.Leader
				return p.Partition == 0 && leader >= 0
			})
	})
	return leader, err
}

// describeProbeTopic returns the partitions of probeTopic, or nil if the Metadata request fails.
func describeProbeTopic(ctx context.Context,
	broker kmsg.Requestor) []kmsg.MetadataResponseTopicPartition {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: new(probeTopic)}}
	response, err := request.RequestWith(ctx, broker)
	if err != nil || len(response.Topics) != 1 {
		return nil
	}
	return response.Topics[0].Partitions
}
