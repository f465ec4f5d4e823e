package groups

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

	"odradek/cmd/conformance/history"
	"odradek/cmd/conformance/internal/clients"
	"odradek/cmd/conformance/internal/member"
	"odradek/cmd/conformance/internal/suite"
	"odradek/internal/base/wait"
)

const (
	// groupPartitions is enough for each client that there is to get some.
	groupPartitions = 12
	// loadInterval and loadRecords make a load that the slowest client, which commits
	// after each batch, keeps up with.
	loadInterval = 20 * time.Millisecond
	loadRecords  = 6
	// observeInterval is how often the coordinator is asked what is committed.
	observeInterval = 50 * time.Millisecond
	// stableTimeout is how long a group may take to divide its partitions anew, with a
	// killed member's session to wait for, on a machine that starts Java meanwhile.
	stableTimeout = 45 * time.Second
	// commitTimeout is how long until the last records are consumed and committed.
	commitTimeout = 30 * time.Second
)

// groupRun is a group with a load: records are written all the time, members come and
// go, and an observer asks what is committed.
type groupRun struct {
	suite  *suite.Suite
	topic  string
	group  string
	client *kgo.Client
	admin  *kadm.Client

	// members are all that ever were, in the order in which they came; only the task
	// of the case touches it.
	members []*member.Process
	// committed is the sum of the committed offsets when goesOn asked last.
	committed int64

	stopLoad     func()
	loadDone     chan error // what the load ended with
	stopObserver func()
	observerDone chan struct{} // closed when the observer has ended

	lock         sync.Mutex
	observations []history.Observation
}

// newGroupRun makes a topic and begins to write to it.
func newGroupRun(ctx context.Context, s *suite.Suite) (*groupRun, error) {
	topic, err := s.CreateTopic(ctx, groupPartitions)
	if err != nil {
		return nil, err
	}
	// Not compressed: some clients have no codec without packages of others.
	client, err := s.Franz().Open(kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.MetadataMinAge(50*time.Millisecond), kgo.RecordDeliveryTimeout(time.Minute),
		kgo.UnknownTopicRetries(-1)) // it was made a moment ago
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

// load writes numbered records to the partitions in turn until it is told that it is
// enough; those that were begun are then written to their end.
func (r *groupRun) load(stop, ctx context.Context) error {
	var failed clients.FirstError
	tick := time.NewTicker(loadInterval)
	defer tick.Stop()
	for n := 0; stop.Err() == nil && failed.Get() == nil; {
		for range loadRecords {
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

// observe asks for the committed offsets until it is told that it is enough. A broker
// that is away, or loads its groups, is asked again.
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

// fetchOffsets is one observation.
func (r *groupRun) fetchOffsets(ctx context.Context) (history.Observation, error) {
	o := history.Observation{Asked: member.Millis(time.Now()), Offsets: map[int32]history.Offset{}}
	offsets, err := r.admin.FetchOffsets(ctx, r.group)
	o.Answered = member.Millis(time.Now())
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
func (r *groupRun) join(p *member.Program, protocol string) (*member.Process, error) {
	count := 1
	for _, m := range r.members {
		if m.Program == p {
			count++
		}
	}
	name := fmt.Sprintf("%s-%s-%d", p.Name, protocol, count)
	m, err := member.Start(p, name, r.topic, r.group, protocol)
	if err == nil {
		r.members = append(r.members, m)
	}
	return m, err
}

// joinAll starts a member of each of some programs.
func (r *groupRun) joinAll(programs []*member.Program, protocol string) error {
	for _, p := range programs {
		if _, err := r.join(p, protocol); err != nil {
			return err
		}
	}
	return nil
}

// live are the members that have not ended.
func (r *groupRun) live() []*member.Process {
	return slices.DeleteFunc(slices.Clone(r.members), (*member.Process).Exited)
}

// awaitStable waits until the group is stable with as many members as live, each
// partition is somebody's, and each member has consumed some record.
func (r *groupRun) awaitStable(ctx context.Context) error {
	before := map[*member.Process]int{}
	live := r.live()
	for _, m := range live {
		before[m] = m.Consumed()
	}
	err := wait.For(ctx, suite.PollInterval, stableTimeout, func() error {
		select {
		case err := <-r.loadDone:
			r.loadDone <- err // for who asks next
			return fmt.Errorf("the producer exited unexpectedly: %w", err)
		default:
		}
		if got, want := len(r.live()), len(live); got < want {
			return fmt.Errorf("%d members exited unexpectedly", want-got)
		}
		view, err := r.describe(ctx)
		switch {
		case err != nil:
			return err
		case view.state != "Stable" || view.members != len(live) || view.assigned != groupPartitions:
			return fmt.Errorf("the group is %s with %d members and %d partitions, want Stable with %d"+
				" and %d", view.state, view.members, view.assigned, len(live), groupPartitions)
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

// memberOutput are what the members said beside events, for a report.
func (r *groupRun) memberOutput() string {
	text := ""
	for _, m := range r.members {
		if output := m.Output(); output != "" {
			text += fmt.Sprintf("\n      output of %s: %s", m.Name, output)
		}
	}
	return text
}

// groupDescription is what the coordinator says of a group of either kind.
type groupDescription struct {
	groupType         string // classic or consumer
	state             string
	members, assigned int
}

// describe asks for a group of consumers and, when it is none, for a classic one.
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
		return groupDescription{member.Consumer, g.State, len(g.Members), assigned}, nil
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
	return groupDescription{member.Classic, g.State, len(g.Members), assigned}, g.Err
}

// finish ends the load, waits until all is consumed and committed, ends the members
// and judges.
func (r *groupRun) finish(ctx context.Context) error {
	r.stopLoad()
	if err := <-r.loadDone; err != nil {
		return fmt.Errorf("the load: %w", err)
	}
	log, err := r.readLog(ctx)
	if err != nil {
		return fmt.Errorf("read the log: %w", err)
	}
	// Whether this comes to pass or not, the judge says what is missing.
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
	failed = append(failed, h.Judge())
	err = errors.Join(failed...)
	r.printSummary(&h)
	if err != nil {
		err = fmt.Errorf("%w%s", err, r.memberOutput())
	}
	return err
}

// printSummary prints how much there was to judge.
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

// readLog reads the topic from its begin to its end.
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

// close ends all that is left of the run, however it ended.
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

// saveOutput puts what was said and seen into a directory, a file each.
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
		fmt.Fprintf(&text, "observed %d %d %v\n", o.Asked, o.Answered, o.Offsets)
	}
	return os.WriteFile(filepath.Join(dir, r.group+"-observed.txt"), []byte(text.String()), 0o644)
}
