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
)

const (
	// pulsePartitions is how many partitions the pulse has: each broker of a small cluster leads
	// some of them.
	pulsePartitions = 6
	// pulsePause is how long each waits between an acknowledgement and the next record.
	pulsePause = 5 * time.Millisecond
	// pulsePatience is how long it waits for an answer, twice: what is measured is the cluster's
	// time, and not the client's.
	pulsePatience = 200 * time.Millisecond
)

// pulse asks a cluster for some small things all the time, so that one can tell for how long nobody
// has done them:
//
//	sent -> acknowledged .. sent ->        x        -> acknowledged
//	                      |<-- the pause, the leader died at x -->|
type pulse struct {
	client *kgo.Client
	topic  string
	cancel context.CancelFunc
	wait   sync.WaitGroup

	mutex sync.Mutex
	// beats are those of each thing, moved is told of each.
	beats []beat
	moved chan struct{}
	// refused is why one has ended.
	refused error
}

// beat is what is known of one thing that is asked for.
type beat struct {
	// sent is when the request left that was acknowledged last, at acknowledged.
	sent, acknowledged time.Time
	// longest is the longest pause since pulse.begin.
	longest time.Duration
}

// startPulse makes a topic and begins to write to each of its partitions; stop ends it.
func startPulse(ctx context.Context, admin *kgo.Client, bootstrap []string) (*pulse, error) {
	made, err := kadm.NewClient(admin).CreateTopic(ctx, pulsePartitions, -1, nil, "pulse")
	if err != nil {
		return nil, fmt.Errorf("create a topic: %w", err)
	}
	p := &pulse{topic: made.Topic, beats: make([]beat, pulsePartitions)}
	return p, p.start(ctx, bootstrap, func(ctx context.Context, partition int) error {
		record := &kgo.Record{Topic: p.topic, Partition: int32(partition), Value: []byte("beat")}
		return p.client.ProduceSync(ctx, record).FirstErr() // the client tries again by itself
	})
}

// startChanges begins to change a setting of a topic; stop ends it.
func startChanges(ctx context.Context, topic string, bootstrap []string) (*pulse, error) {
	p, changes := &pulse{topic: topic, beats: make([]beat, 1)}, 0
	return p, p.start(ctx, bootstrap, func(ctx context.Context, _ int) error {
		return until(ctx, "a setting is changed", func(ctx context.Context) bool {
			changes++ // what is so already needs no controller
			value := fmt.Sprint(24*time.Hour.Milliseconds() + int64(changes))
			ctx, cancel := context.WithTimeout(ctx, pulsePatience)
			defer cancel()
			changed, err := kadm.NewClient(p.client).AlterTopicConfigs(ctx,
				[]kadm.AlterConfig{{Name: "retention.ms", Value: &value}}, topic)
			return err == nil && len(changed) == 1 && changed[0].Err == nil
		})
	})
}

// start has each thing asked for again and again, until the answer is an error.
func (p *pulse) start(ctx context.Context, bootstrap []string,
	ask func(ctx context.Context, thing int) error) (err error) {
	// A node may end before its first answer, which franz-go otherwise takes for wrong TLS settings.
	p.client, err = kgo.NewClient(clientOptions(bootstrap, kgo.AlwaysRetryEOF(),
		kgo.ProducerLinger(0), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProduceRequestTimeout(pulsePatience), kgo.RequestTimeoutOverhead(pulsePatience),
		kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	if err != nil {
		return err
	}
	ctx, p.cancel = context.WithCancel(ctx)
	p.moved = make(chan struct{}, 1)
	for i := range p.beats {
		p.beats[i].acknowledged = time.Now()
		p.wait.Go(func() { // ends with ctx
			for err := error(nil); err == nil && sleep(ctx, pulsePause); {
				sent := time.Now()
				err = ask(ctx, i)
				p.note(&p.beats[i], sent, err)
			}
		})
	}
	return nil
}

// note takes an answer.
func (p *pulse) note(b *beat, sent time.Time, err error) {
	now := time.Now()
	p.mutex.Lock()
	if err != nil {
		p.refused = err
	} else {
		b.longest = max(b.longest, now.Sub(b.acknowledged))
		b.sent, b.acknowledged = sent, now
	}
	p.mutex.Unlock()
	select {
	case p.moved <- struct{}{}:
	default:
	}
}

// begin forgets the pauses so far.
func (p *pulse) begin() {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	for i := range p.beats {
		p.beats[i].longest = 0
	}
}

// back waits until all things that were asked for after a moment are acknowledged, and returns the
// longest pause since begin.
func (p *pulse) back(ctx context.Context, after time.Time) (longest time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, stepWithin)
	defer cancel()
	for {
		away := -1
		p.mutex.Lock()
		for i, b := range p.beats {
			longest = max(longest, b.longest)
			if b.sent.Before(after) {
				away = i
			}
		}
		err := p.refused
		p.mutex.Unlock()
		if err != nil {
			return 0, fmt.Errorf("a client of %s that tries again got an error: %w", p.topic, err)
		}
		if away < 0 {
			return longest, nil
		}
		select {
		case <-p.moved:
		case <-ctx.Done():
			return 0, notAwaited(ctx, fmt.Sprintf("somebody answers for %s-%d", p.topic, away))
		}
	}
}

// leader is the broker that leads the first partition.
func (p *pulse) leader(ctx context.Context) (leader int32, err error) {
	err = until(ctx, p.topic+"-0 has a leader", func(ctx context.Context) bool {
		request := kmsg.NewPtrMetadataRequest()
		request.Topics = []kmsg.MetadataRequestTopic{{Topic: &p.topic}}
		answer, err := request.RequestWith(ctx, p.client)
		if err != nil || len(answer.Topics) != 1 {
			return false
		}
		return slices.ContainsFunc(answer.Topics[0].Partitions,
			func(one kmsg.MetadataResponseTopicPartition) bool {
				leader = one.Leader
				return one.Partition == 0 && leader >= 0
			})
	})
	return leader, err
}

// stop ends the asking.
func (p *pulse) stop() {
	p.cancel()
	p.client.Close()
	p.wait.Wait()
}
