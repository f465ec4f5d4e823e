package cases

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/history"
	"odradek/dev/conformance/internal/suite"
	"odradek/netio/wait"
)

const (
	// groupPartitions is large enough to give every client a partition.
	groupPartitions = 12
	// The producer writes groupLoadRecords records every groupLoadInterval. The slowest client, which
	// commits after each batch, can sustain that rate.
	groupLoadInterval = 20 * time.Millisecond
	groupLoadRecords  = 6
	// observeInterval is the delay between the observer's OffsetFetch requests.
	observeInterval = 50 * time.Millisecond
	// stableTimeout limits a rebalance. It allows for a killed member's session to expire while the
	// machine is busy starting JVMs.
	stableTimeout = 45 * time.Second
	// commitTimeout limits the wait for the last records to be consumed and committed.
	commitTimeout = 30 * time.Second
)

// groupRun is a group under load. A producer writes continuously, members join and leave, and an
// observer polls the committed offsets.
type groupRun struct {
	suite  *suite.Suite
	topic  string
	group  string
	client *kgo.Client
	admin  *kadm.Client

	// members holds every member, including those that have exited, in start order. Only the case's
	// goroutine uses it.
	members []*clients.Member
	// committed is the sum of the committed offsets at the end of the last awaitProgress.
	committed int64

	stopLoad     func()
	loadDone     chan error // receives the producer's result
	stopObserver func()
	observerDone chan struct{} // closed when the observer has exited

	lock         sync.Mutex
	observations []history.Observation
}

// newGroupRun creates a topic, and starts the producer and the observer.
func newGroupRun(ctx context.Context, s *suite.Suite) (*groupRun, error) {
	topic, err := s.CreateTopic(ctx, groupPartitions)
	if err != nil {
		return nil, err
	}
	// Do not compress, because some clients need extra packages to decompress.
	client, err := s.Franz().Open(kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.MetadataMinAge(50*time.Millisecond), kgo.RecordDeliveryTimeout(time.Minute),
		kgo.UnknownTopicRetries(-1)) // retry until the new topic is known
	if err != nil {
		return nil, err
	}
	r := &groupRun{suite: s, topic: topic, group: topic + "-group", client: client,
		admin: kadm.NewClient(client), loadDone: make(chan error, 1), observerDone: make(chan struct{})}
	load, stopLoad := context.WithCancel(ctx)
	observe, stopObserve := context.WithCancel(ctx)
	r.stopLoad, r.stopObserver = stopLoad, stopObserve
	go func() { r.loadDone <- r.load(load, ctx) }()
	go r.observe(observe)
	return r, nil
}

// load writes numbered records round-robin until the stop context is cancelled, and then flushes
// them.
func (r *groupRun) load(stop, ctx context.Context) error {
	var failed clients.FirstError
	tick := time.NewTicker(groupLoadInterval)
	defer tick.Stop()
	for n := 0; stop.Err() == nil && failed.Get() == nil; {
		for range groupLoadRecords {
			record := &kgo.Record{Topic: r.topic, Partition: int32(n % groupPartitions),
				Value: fmt.Appendf(nil, "record %d", n)}
			r.client.Produce(ctx, record, func(_ *kgo.Record, err error) { failed.Set(err) })
			n++
		}
		select {
		case <-stop.Done():
		case <-tick.C:
		}
	}
	return errors.Join(r.client.Flush(ctx), failed.Get())
}

// observe polls the committed offsets until the stop context is cancelled. It ignores errors,
// because the broker may be down or still loading its groups.
func (r *groupRun) observe(stop context.Context) {
	defer close(r.observerDone)
	for stop.Err() == nil {
		if o, err := r.fetchOffsets(stop); err == nil {
			r.lock.Lock()
			r.observations = append(r.observations, o)
			r.lock.Unlock()
		}
		wait.Sleep(stop, observeInterval)
	}
}

// fetchOffsets observes the committed offsets once.
func (r *groupRun) fetchOffsets(ctx context.Context) (history.Observation, error) {
	o := history.Observation{Sent: clients.Millis(time.Now()), Offsets: map[int32]history.Offset{}}
	offsets, err := r.admin.FetchOffsets(ctx, r.group)
	o.Received = clients.Millis(time.Now())
	if err != nil {
		return o, err
	}
	offsets.Each(func(one kadm.OffsetResponse) {
		if one.Err != nil {
			err = one.Err
		} else if one.Topic == r.topic && one.At >= 0 {
			o.Offsets[one.Partition] = history.Offset(one.At)
		}
	})
	return o, err
}

// join starts a member.
func (r *groupRun) join(p *clients.MemberProgram, protocol string) (*clients.Member, error) {
	count := 1
	for _, m := range r.members {
		if m.Program == p {
			count++
		}
	}
	name := fmt.Sprintf("%s-%s-%d", p.Name, protocol, count)
	m, err := clients.StartMember(p, name, r.topic, r.group, protocol)
	if err == nil {
		r.members = append(r.members, m)
	}
	return m, err
}

// joinAll starts one member for each program.
func (r *groupRun) joinAll(programs []*clients.MemberProgram, protocol string) error {
	for _, p := range programs {
		if _, err := r.join(p, protocol); err != nil {
			return err
		}
	}
	return nil
}

// live returns the members that have not exited.
func (r *groupRun) live() []*clients.Member {
	return slices.DeleteFunc(slices.Clone(r.members), (*clients.Member).Exited)
}

// awaitStable waits until the group is stable and contains every live member, all partitions are
// assigned, and each member has consumed another record.
func (r *groupRun) awaitStable(ctx context.Context) error {
	before := map[*clients.Member]int{}
	live := r.live()
	for _, m := range live {
		before[m] = m.Consumed()
	}
	err := wait.For(ctx, suite.PollInterval, stableTimeout, func() error {
		select {
		case err := <-r.loadDone:
			r.loadDone <- err // put it back, because finish also reads loadDone
			return fmt.Errorf("the producer exited unexpectedly: %w", err)
		default:
		}
		if got, want := len(r.live()), len(live); got < want {
			return fmt.Errorf("%d members exited unexpectedly", want-got)
		}
		got, err := r.describe(ctx)
		switch {
		case err != nil:
			return err
		case got.state != "Stable" || got.members != len(live) || got.assigned != groupPartitions:
			return fmt.Errorf("the group is %s with %d members and %d partitions, want Stable with %d"+
				" and %d", got.state, got.members, got.assigned, len(live), groupPartitions)
		}
		for _, m := range live {
			if m.Consumed() == before[m] {
				return fmt.Errorf("%s has stopped consuming; output: %s", m.Name, m.Output())
			}
		}
		return nil
	})
	if err != nil {
		err = fmt.Errorf("the group did not stabilize: %w%s", err, r.memberOutput())
	}
	return err
}

// memberOutput formats the members' output lines that are not events, for an error message.
func (r *groupRun) memberOutput() string {
	text := ""
	for _, m := range r.members {
		if output := m.Output(); output != "" {
			text += fmt.Sprintf("\n      output of %s: %s", m.Name, output)
		}
	}
	return text
}

// groupDescription is the coordinator's view of a classic or consumer group.
type groupDescription struct {
	groupType         string // classic or consumer
	state             string
	members, assigned int
}

// describe tries ConsumerGroupDescribe, and falls back to DescribeGroups for a classic group.
func (r *groupRun) describe(ctx context.Context) (groupDescription, error) {
	if !r.suite.ConsumerProtocol {
		return r.describeClassic(ctx)
	}
	consumer, err := r.admin.DescribeConsumerGroups(ctx, r.group)
	if err != nil {
		return groupDescription{}, err
	}
	if g := consumer[r.group]; g.Err == nil {
		assigned := 0
		for _, m := range g.Members {
			assigned += len(m.Assignment[r.topic])
		}
		return groupDescription{clients.Consumer, g.State, len(g.Members), assigned}, nil
	} else if !errors.Is(g.Err, kerr.GroupIDNotFound) {
		return groupDescription{}, g.Err
	}
	return r.describeClassic(ctx)
}

func (r *groupRun) describeClassic(ctx context.Context) (groupDescription, error) {
	classic, err := r.admin.DescribeGroups(ctx, r.group)
	if err != nil {
		return groupDescription{}, err
	}
	g := classic[r.group]
	assigned := len(g.AssignedPartitions()[r.topic])
	return groupDescription{clients.Classic, g.State, len(g.Members), assigned}, g.Err
}

// finish stops the producer, waits until all records are consumed and committed, stops the members
// and checks the history.
func (r *groupRun) finish(ctx context.Context) error {
	r.stopLoad()
	if err := <-r.loadDone; err != nil {
		return fmt.Errorf("the load: %w", err)
	}
	log, err := r.readLog(ctx)
	if err != nil {
		return fmt.Errorf("read the log: %w", err)
	}
	// Wait until every partition is committed to its end. Ignore a timeout here, because the history
	// check below reports the missing commits.
	_ = wait.For(ctx, suite.PollInterval, commitTimeout, func() error {
		o, err := r.fetchOffsets(ctx)
		if err != nil {
			return err
		}
		for partition, values := range log {
			if int(o.Offsets[int32(partition)]) != len(values) {
				return fmt.Errorf("partition %d is not committed to its end", partition)
			}
		}
		return nil
	})
	var failed []error
	for _, m := range r.live() {
		failed = append(failed, m.Stop())
	}
	r.stopObserver()
	<-r.observerDone
	last, err := r.fetchOffsets(ctx)
	failed = append(failed, err)
	h := history.History{Log: log, Observations: append(r.observations, last)}
	for _, m := range r.members {
		h.Members = append(h.Members, m.History())
	}
	failed = append(failed, h.Check())
	err = errors.Join(failed...)
	r.printSummary(&h)
	if err != nil {
		err = fmt.Errorf("%w%s", err, r.memberOutput())
	}
	return err
}

// printSummary prints the size of the history.
func (r *groupRun) printSummary(h *history.History) {
	records := 0
	for _, values := range h.Log {
		records += len(values)
	}
	consumed, commits := 0, 0
	for _, m := range h.Members {
		for _, e := range m.Events {
			switch e.Kind {
			case history.Consumed:
				consumed++
			case history.Committed:
				commits++
			}
		}
	}
	fmt.Fprintf(r.suite.Out, "      %d records, %d consumed by %d members, %d commits reported, %d "+
		"responses observed\n", records, consumed, len(h.Members), commits, len(h.Observations))
}

// readLog returns the topic's values by partition and offset.
func (r *groupRun) readLog(ctx context.Context) ([][]string, error) {
	ends, err := r.admin.ListEndOffsets(ctx, r.topic)
	if err != nil {
		return nil, err
	}
	log := make([][]string, groupPartitions)
	left := int64(0)
	starts := map[int32]kgo.Offset{}
	ends.Each(func(end kadm.ListedOffset) {
		err = errors.Join(err, end.Err)
		starts[end.Partition] = kgo.NewOffset().At(0)
		left += end.Offset
	})
	if err != nil {
		return nil, err
	}
	client, err := r.suite.Franz().Open(
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{r.topic: starts}))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	for left > 0 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, err
		}
		for _, record := range fetches.Records() {
			values := &log[record.Partition]
			if record.Offset != int64(len(*values)) {
				return nil, fmt.Errorf("partition %d has offset %d after %d", record.Partition,
					record.Offset, len(*values)-1)
			}
			*values = append(*values, string(record.Value))
			left--
		}
	}
	return log, nil
}

// close releases the run's goroutines, members and client, whether or not finish was called.
func (r *groupRun) close() {
	r.stopLoad()
	r.stopObserver()
	<-r.observerDone
	for _, m := range r.live() {
		m.Kill()
	}
	r.client.Close()
	if r.suite.Keep != "" {
		if err := r.saveOutput(r.suite.Keep); err != nil {
			fmt.Fprintf(r.suite.Out, "      save member output: %v\n", err)
		}
	}
}

// saveOutput writes one file to dir for each member, and one for the observer.
func (r *groupRun) saveOutput(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, m := range r.members {
		var text strings.Builder
		for _, e := range m.History().Events {
			fmt.Fprintln(&text, e)
		}
		fmt.Fprintf(&text, "# output: %s\n", m.Output())
		file := filepath.Join(dir, r.group+"-"+m.Name+".txt")
		if err := os.WriteFile(file, []byte(text.String()), 0o644); err != nil {
			return err
		}
	}
	var text strings.Builder
	for _, o := range r.observations {
		fmt.Fprintf(&text, "observed %d %d %v\n", o.Sent, o.Received, o.Offsets)
	}
	return os.WriteFile(filepath.Join(dir, r.group+"-observed.txt"), []byte(text.String()), 0o644)
}
