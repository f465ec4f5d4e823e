package live

import (
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/netio/wait"
)

const (
	// trafficPace is the clients' delay between bursts. It keeps the load light enough for several
	// Apache Kafka JVMs on two cores.
	trafficPace = 400 * time.Millisecond
	// trafficBackoff is the Java client's default retry backoff. It is also the probe's interval.
	trafficBackoff = 100 * time.Millisecond
	// trafficTimeout is the request timeout. It is long enough for an Apache Kafka broker whose JVM
	// has just started.
	trafficTimeout = 10 * time.Second
	// trafficPartitions gives each of three brokers a partition of every topic to lead.
	trafficPartitions = 3
)

// Process numbers in the history. The groups use trafficGroups and higher numbers.
const (
	trafficProducer = iota + 1
	trafficReader
	trafficScanner
	trafficGroups
)

// Traffic is a light load of idempotent, transactional, group and share-group clients, on a cluster
// of Odradek or Apache Kafka nodes that the caller runs. Call Start, then Pause and AwaitProgress
// as needed, Check, and Close.
type Traffic struct {
	// Bootstrap lists the brokers' addresses.
	Bootstrap []string
	// TLS, if not nil, secures the connections. Options are further client options, such as SASL.
	TLS     *tls.Config
	Options []kgo.Opt
	// ConsumerProtocol adds a KIP-848 group to the two classic ones, and ShareGroup a share group.
	ConsumerProtocol, ShareGroup bool
	// DeadLetters makes the share group reject some jobs, each of which must get a dead letter.
	DeadLetters bool
	// IsExpected, if not nil, reports whether an unexpected error of a transactional client comes from
	// a known fault of Apache Kafka. The transaction's outcome is still checked.
	IsExpected func(error) bool

	target       target
	admin        *kgo.Client
	recorder     recorder
	topic        *topic
	groups       *groupWorkload
	transactions *transactionWorkload
	share        *shareWorkload
	probe        *probe
	// Closing stop ends the producers after their current request. cancel ends all clients at once.
	stop               chan struct{}
	cancel             context.CancelFunc
	producers, readers sync.WaitGroup
}

// Properties returns the lines of server.properties that the clients need: short group sessions
// and small internal topics. None affects replication, the quorum or broker sessions.
func (t *Traffic) Properties() []string {
	var lines []string
	for pair := range slices.Chunk(append(groupSettings(), transactionSettings()...), 2) {
		lines = append(lines, strings.TrimPrefix(pair[0], "--")+"="+pair[1])
	}
	return append(lines, "share.coordinator.state.topic.num.partitions=3",
		"group.share.min.heartbeat.interval.ms=1000", "group.share.heartbeat.interval.ms=1000")
}

// Start creates topics with the cluster's default replication factor and starts the clients.
// Cancelling ctx after Start has returned does not stop them.
func (t *Traffic) Start(ctx context.Context) (err error) {
	clients, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, cancel)()
	t.cancel, t.stop, t.recorder.isExpected = cancel, make(chan struct{}), t.IsExpected
	t.target = target{seeds: t.Bootstrap, tls: t.TLS, pace: trafficPace, options: append([]kgo.Opt{
		kgo.AlwaysRetryEOF(), kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(trafficBackoff),
		kgo.RetryBackoffFn(func(int) time.Duration { return trafficBackoff }),
		kgo.RequestTimeoutOverhead(trafficTimeout), kgo.ProduceRequestTimeout(trafficTimeout),
		kgo.FetchMaxWait(trafficPace),
	}, t.Options...), kafka: true}
	if t.admin, err = kgo.NewClient(clientOptions(t.target)...); err != nil {
		return err
	}
	if t.topic, err = createTopic(ctx, kadm.NewClient(t.admin), trafficPartitions, "log"); err != nil {
		return err
	}
	t.recorder.history.Rules = check.Rules{StaleFetch: true, Elections: true}
	t.recorder.history.Names = map[kafka.TopicID]string{t.topic.id: t.topic.name}
	if err := createProbeTopic(ctx, t.admin); err != nil {
		return err
	}
	return t.startClients(clients)
}

func (t *Traffic) startClients(ctx context.Context) error {
	seed := uint64(time.Now().UnixNano())
	var p *producer
	if err := retryRequest(ctx, func() (err error) {
		p, err = newProducer(ctx, trafficProducer, t.topic, &t.recorder, seed, t.target, true)
		return err
	}); err != nil {
		return err
	}
	t.producers.Go(func() { p.run(ctx, t.stop) })
	r, err := newReader(trafficReader, t.topic, &t.recorder, t.target)
	if err != nil {
		return err
	}
	t.readers.Go(func() { r.run(ctx) })
	t.transactions = &transactionWorkload{Transactions: Transactions{Producers: 2, Transformers: 1},
		recorder: &t.recorder, seed: seed, stop: t.stop, bootstrap: t.target,
		admin: kadm.NewClient(t.admin)}
	if err := t.transactions.start(ctx, trafficPartitions); err != nil {
		return err
	}
	groupConfig := Groups{Count: 2, Members: 2}
	if t.ConsumerProtocol {
		groupConfig.Count++
	}
	t.groups = startGroups(ctx, groupConfig, t.topic, &t.recorder, t.admin, t.target,
		trafficGroups, seed)
	if t.ShareGroup {
		if t.share, err = newShareWorkload(ctx, t.admin, t.target, t.DeadLetters); err != nil {
			return err
		}
		t.producers.Go(func() { t.share.produce(ctx, t.stop) })
		t.readers.Go(func() { t.share.consume(ctx) })
		if t.DeadLetters {
			t.readers.Go(func() { t.share.readDeadLetters(ctx) })
		}
	}
	t.probe, err = startProduceProbe(ctx, trafficBackoff,
		clientOptions(t.target, kgo.ProducerLinger(0))...)
	return err
}

// Pause measures write unavailability. It waits until each of the probe's six partitions has
// acknowledged a new record. It returns the longest time between two acknowledgements of a
// partition since the previous call, which includes the producer's interval of 100 ms.
func (t *Traffic) Pause(ctx context.Context) (time.Duration, error) {
	defer t.probe.reset()
	return t.probe.await(ctx, time.Now())
}

// AwaitProgress waits until every kind of client has completed more work.
func (t *Traffic) AwaitProgress(ctx context.Context) error {
	stalled := t.progress()
	for len(stalled) > 0 {
		if !wait.Sleep(ctx, trafficBackoff) {
			return fmt.Errorf("no progress: %s", strings.Join(slices.Sorted(maps.Keys(stalled)), ", "))
		}
		now := t.progress()
		maps.DeleteFunc(stalled, func(name string, before int) bool { return now[name] > before })
	}
	return nil
}

// progress counts the completed operations of each kind.
func (t *Traffic) progress() map[string]int {
	counts := map[string]int{}
	if t.share != nil {
		t.share.addProgress(counts)
	}
	r := &t.recorder
	r.mutex.Lock()
	defer r.mutex.Unlock()
	counts["idempotent producer"], counts["consumer"] = r.acknowledged, len(r.history.Fetches)
	for group := range t.groups.Count {
		counts[string(groupName(group))] = 0
	}
	for _, commit := range r.consumed.Commits {
		if commit.Outcome == check.OK {
			counts[string(commit.Group)]++
		}
	}
	counts["transactor"], counts["transformer"] = 0, 0
	for _, transaction := range r.transacted.Transactions {
		kind, _, _ := strings.Cut(transaction.Producer.TransactionalID, "-")
		if transaction.Outcome == check.OK {
			counts[kind]++
		}
	}
	counts["read_committed consumers"] = len(r.transacted.Reads)
	return counts
}

// Check stops the clients, reads all topics and checks the history. It returns a summary of the
// work, or an error that lists the violations.
func (t *Traffic) Check(ctx context.Context) (summary string, err error) {
	defer context.AfterFunc(ctx, t.cancel)()
	close(t.stop)
	t.producers.Wait()
	t.transactions.wait()
	if err := t.groups.settle(ctx); err != nil {
		return "", err
	}
	if err := t.transactions.settle(ctx); err != nil {
		return "", err
	}
	var jobs QueueResult
	if t.share != nil {
		if err := t.share.check(ctx, &jobs); err != nil {
			return "", fmt.Errorf("share group: %w", err)
		}
	}
	t.cancel()
	t.groups.close()
	t.readers.Wait()
	if err := scan(ctx, trafficScanner, t.topic, &t.recorder, t.target); err != nil {
		return "", err
	}
	if verdict := t.recorder.verdict(); verdict.Result != check.Pass {
		return "", fmt.Errorf("verdict: %v", verdict)
	}
	ended := t.recorder.ended()
	return fmt.Sprintf("%d records, %d offset commits, %d transactions committed and %d aborted, "+
		"%d share records in %d deliveries, %d dead letters", t.recorder.acknowledged,
		t.recorder.commitsAcknowledged, ended.Committed, ended.Aborted, jobs.Jobs, jobs.Deliveries,
		jobs.Dead), nil
}

// Close cancels the clients. It may be called at any stage, even if Start failed.
func (t *Traffic) Close() {
	if t.cancel != nil {
		t.cancel()
	}
	if t.probe != nil {
		t.probe.stop()
	}
	if t.admin != nil {
		t.admin.Close()
	}
}
