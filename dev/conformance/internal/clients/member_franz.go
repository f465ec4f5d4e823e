package clients

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/history"
)

// FranzMemberCommand, as the first argument of the conformance command, selects RunFranzMember. The
// member needs its own process so that it can be killed.
const FranzMemberCommand = "franz-go-member"

// franzMember is a group member that uses franz-go.
type franzMember struct {
	topic  string
	client *kgo.Client
	lock   sync.Mutex // guards out, because callbacks run on the client's goroutines
	out    io.Writer
}

// RunFranzMember runs a group member until SIGTERM. The arguments are BOOTSTRAP TOPIC GROUP
// PROTOCOL.
func RunFranzMember(arguments []string) error {
	if len(arguments) != 4 {
		return fmt.Errorf("%s requires four arguments", FranzMemberCommand)
	}
	m := &franzMember{topic: arguments[1], out: os.Stdout}
	options := []kgo.Opt{
		kgo.SeedBrokers(arguments[0]), kgo.DisableClientMetrics(),
		kgo.ConsumeTopics(arguments[1]), kgo.ConsumerGroup(arguments[2]),
		kgo.Balancers(kgo.RangeBalancer()), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchMaxWait(200 * time.Millisecond),
		kgo.SessionTimeout(sessionTimeout), kgo.HeartbeatInterval(heartbeatInterval),
		kgo.RebalanceTimeout(rebalanceTimeout), kgo.MetadataMinAge(100 * time.Millisecond),
		kgo.OnPartitionsAssigned(m.callback(history.Assigned)),
		kgo.OnPartitionsRevoked(m.callback(history.Revoked)),
		kgo.OnPartitionsLost(m.callback(history.Revoked)),
	}
	if arguments[3] == Consumer {
		options = append(options, kgo.ServerSideBalancer())
	}
	var err error
	if m.client, err = kgo.NewClient(options...); err != nil {
		return err
	}
	defer m.client.CloseAllowingRebalance()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	for ctx.Err() == nil {
		m.poll(ctx)
	}
	return nil
}

// poll consumes the available records and commits them.
func (m *franzMember) poll(ctx context.Context) {
	defer m.client.AllowRebalance()
	fetches := m.client.PollRecords(ctx, 100)
	fetches.EachError(func(topic string, partition int32, err error) {
		if ctx.Err() == nil {
			m.logf("fetch of %s-%d: %v", topic, partition, err)
		}
	})
	records := fetches.Records()
	if len(records) == 0 {
		return
	}
	next := map[int32]history.Offset{}
	for _, r := range records {
		m.printEvent(history.Event{Kind: history.Consumed, Partition: r.Partition,
			Offset: history.Offset(r.Offset), Value: string(r.Value)})
		next[r.Partition] = history.Offset(r.Offset + 1)
	}
	// Commit even if SIGTERM has arrived in the meantime.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rebalanceTimeout)
	defer cancel()
	if err := m.client.CommitRecords(ctx, records...); err != nil {
		m.logf("commit: %v", err)
		return
	}
	for partition, offset := range next {
		m.printEvent(history.Event{Kind: history.Committed, Partition: partition, Offset: offset})
	}
}

// callback returns a rebalance callback that prints an event of the given kind for each partition.
func (m *franzMember) callback(
	kind history.Kind,
) func(context.Context, *kgo.Client, map[string][]int32) {
	return func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
		for _, p := range partitions[m.topic] {
			m.printEvent(history.Event{Kind: kind, Partition: p})
		}
	}
}

func (m *franzMember) printEvent(e history.Event) {
	m.lock.Lock()
	defer m.lock.Unlock()
	e.At = Millis(time.Now())
	fmt.Fprintln(m.out, e)
}

func (m *franzMember) logf(format string, args ...any) {
	m.lock.Lock()
	defer m.lock.Unlock()
	fmt.Fprintf(m.out, format+"\n", args...)
}

// Millis converts a time to a history timestamp.
func Millis(t time.Time) history.Millis { return history.Millis(t.UnixMilli()) }
