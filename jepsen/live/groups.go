package live

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/kafka"
	"odradek/jepsen/check/groups"
	"odradek/netio/wait"
)

const (
	// sessionTimeout is the group session timeout. It is short so that dead members expire between two
	// kills.
	sessionTimeout    = 1500 * time.Millisecond
	heartbeatInterval = sessionTimeout / 5
	// rebalanceTimeout is how long a rebalance waits for a member.
	rebalanceTimeout = 3 * time.Second
	// pollRecordsMax limits the records that a member consumes between commits.
	pollRecordsMax = 500
	// memberLifetimeMax limits how long a member runs before it is replaced.
	memberLifetimeMax = 4 * time.Second
	// committedPoll is the interval between fetches of a group's committed offsets.
	committedPoll = 40 * time.Millisecond
	// settleTimeout is how long the groups have to catch up at the end of the run.
	settleTimeout = time.Minute
)

// Groups configures consumer groups that read the topic while brokers are killed.
type Groups struct {
	// Count is the number of groups. They cycle through cooperative rebalancing, eager rebalancing and
	// the consumer protocol (KIP-848).
	Count int
	// Members is the number of members in each group.
	Members int
}

// groupSettings returns broker settings that let groups rebalance between two kills.
func groupSettings() []string {
	millis := func(d time.Duration) string { return fmt.Sprint(d.Milliseconds()) }
	return []string{
		"--group.min.session.timeout.ms", "1", "--group.initial.rebalance.delay.ms", "0",
		"--group.consumer.min.session.timeout.ms", "1",
		"--group.consumer.session.timeout.ms", millis(sessionTimeout),
		"--group.consumer.min.heartbeat.interval.ms", "1",
		"--group.consumer.heartbeat.interval.ms", millis(heartbeatInterval),
		"--offsets.topic.num.partitions", "5",
	}
}

// groupWorkload runs the consumer groups.
type groupWorkload struct {
	Groups
	topic     *topic
	recorder  *recorder
	bootstrap target
	admin     *kadm.Client
	process   int
	// steady is closed to stop replacing members.
	steady chan struct{}
	stop   context.CancelFunc
	wait   sync.WaitGroup
}

func groupName(index int) groups.Group { return groups.Group(fmt.Sprintf("group-%d", index+1)) }

// startGroups starts the groups. In the history, their clients get consecutive process numbers, of
// which the argument process is the first.
func startGroups(ctx context.Context, config Groups, t *topic, r *recorder, admin *kgo.Client,
	bootstrap target, process int, seed uint64) *groupWorkload {
	ctx, stop := context.WithCancel(ctx)
	c := &groupWorkload{Groups: config, topic: t, recorder: r, bootstrap: bootstrap, process: process,
		admin: kadm.NewClient(admin), steady: make(chan struct{}), stop: stop}
	r.consumed.Names = r.history.Names
	for i := range config.Count {
		c.wait.Go(func() { c.pollOffsets(ctx, i) })
		for j := range config.Members {
			m := &groupMember{groupWorkload: c, group: i,
				process: process + config.Count + i*config.Members + j,
				random:  rand.New(rand.NewPCG(seed, uint64(1000+i*config.Members+j)))}
			if j == 0 {
				m.instance = fmt.Sprintf("%s-static", groupName(i))
			}
			c.wait.Go(func() { m.run(ctx) })
		}
	}
	return c
}

// pollOffsets fetches a group's committed offsets repeatedly.
func (w *groupWorkload) pollOffsets(ctx context.Context, group int) {
	for wait.Sleep(ctx, max(committedPoll, w.bootstrap.pace)) {
		if _, err := w.committed(ctx, group); err != nil && isBrokerError(err) && !retriable(err) {
			w.recorder.addViolation(fmt.Sprintf("%s: OffsetFetch failed: %v", groupName(group), err))
		}
	}
}

// committed fetches a group's committed offsets and records the response.
func (w *groupWorkload) committed(ctx context.Context, group int) ([]groups.Value, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	if w.bootstrap.kafka {
		// Without RequireStable, a newly elected Apache Kafka coordinator returns stale offsets until its
		// high watermark catches up.
		ctx = kadm.RequireStable(ctx)
	}
	call := w.recorder.now()
	all, err := w.admin.FetchOffsets(ctx, string(groupName(group)))
	if err == nil {
		err = all.Error()
	}
	if err != nil {
		return nil, err
	}
	values := make([]groups.Value, w.topic.partitions)
	for p := range w.topic.partitions {
		values[p] = groups.None()
		if one, found := all.Lookup(w.topic.name, p); found && one.At >= 0 {
			values[p] = groups.Value{Offset: kafka.Offset(one.At), Metadata: one.Metadata}
		}
	}
	w.recorder.offsetsFetched(w.process+group, call, groupName(group), w.topic, values)
	return values, nil
}

// settle waits until every group has committed the end offset of every partition.
func (w *groupWorkload) settle(ctx context.Context) error {
	close(w.steady)
	var ends kadm.ListedOffsets
	err := retryRequest(ctx, func() (err error) {
		ends, err = w.admin.ListEndOffsets(ctx, w.topic.name)
		return errors.Join(err, ends.Error())
	})
	if err != nil {
		return fmt.Errorf("list the end offsets of %s: %w", w.topic.name, err)
	}
	began := time.Now()
	for group := range w.Count {
		s := groups.Settlement{Group: groupName(group), Settled: -1, Finished: -1, Bound: settleTimeout}
		for time.Since(began) < settleTimeout && s.Finished < 0 {
			values, err := w.committed(ctx, group)
			s.Story = fmt.Sprintf("%v, %v", values, err)
			left := err != nil
			for p, value := range values {
				end, _ := ends.Lookup(w.topic.name, int32(p))
				left = left || max(0, value.Offset) != kafka.Offset(end.Offset)
			}
			if !left {
				s.Settled, s.Finished = time.Since(began), time.Since(began)
			} else if !wait.Sleep(ctx, committedPoll) {
				return ctx.Err()
			}
		}
		ends.Each(func(end kadm.ListedOffset) {
			s.Ends = append(s.Ends, groups.End{Partition: w.topic.partition(end.Partition),
				End: kafka.Offset(end.Offset)})
		})
		w.recorder.settled(s)
	}
	return nil
}

// close stops the members.
func (w *groupWorkload) close() {
	w.stop()
	w.wait.Wait()
}

// groupMember is a client process that joins a group as a succession of members.
type groupMember struct {
	*groupWorkload
	group       int
	process     int
	instance    string
	random      *rand.Rand
	commitCount int

	client *kgo.Client
	mutex  sync.Mutex
	// conns are the client's connections. Once disconnected is set, dial fails.
	conns        []net.Conn
	disconnected bool
}

// run runs one member after another until ctx is done.
func (m *groupMember) run(ctx context.Context) {
	for ctx.Err() == nil {
		life, cancel := context.WithTimeout(ctx, m.lifetime())
		m.runSession(life)
		cancel()
	}
}

// lifetime returns how long the next member runs. Once the steady channel is closed, members run
// until the end of the test.
func (m *groupMember) lifetime() time.Duration {
	select {
	case <-m.steady:
		return 2 * settleTimeout
	default:
		return m.bootstrap.lifetime(m.random, memberLifetimeMax)
	}
}

// runSession runs one member. Half of the members exit without leaving the group.
func (m *groupMember) runSession(ctx context.Context) {
	m.mutex.Lock()
	m.conns, m.disconnected = nil, false
	m.mutex.Unlock()
	balancer := kgo.Balancers([]kgo.GroupBalancer{
		kgo.CooperativeStickyBalancer(), kgo.RangeBalancer(), kgo.StickyBalancer()}[m.group%3])
	options := clientOptions(m.bootstrap, kgo.ConsumerGroup(string(groupName(m.group))), balancer,
		kgo.ConsumeTopics(m.topic.name), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.SessionTimeout(sessionTimeout),
		kgo.HeartbeatInterval(heartbeatInterval), kgo.RebalanceTimeout(rebalanceTimeout),
		kgo.RequestRetries(0), kgo.Dialer(m.dial), kgo.AdjustFetchOffsetsFn(m.recordStartOffsets),
		kgo.OnPartitionsRevoked(func(ctx context.Context, client *kgo.Client, _ map[string][]int32) {
			m.commit(ctx, client.UncommittedOffsets())
		}))
	if m.group%3 == 2 {
		options = append(options, kgo.ServerSideBalancer())
	}
	if m.instance != "" {
		options = append(options, kgo.InstanceID(m.instance))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		m.recorder.addViolation(err.Error())
		return
	}
	m.client = client
	for ctx.Err() == nil {
		m.poll(ctx)
		wait.Sleep(ctx, m.bootstrap.pace)
	}
	if m.random.IntN(2) == 0 {
		m.disconnect()
	}
	client.CloseAllowingRebalance()
}

// dial connects to a broker unless the member has been disconnected.
func (m *groupMember) dial(ctx context.Context, network, host string) (net.Conn, error) {
	conn, err := m.bootstrap.dial(ctx, network, host)
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if err == nil && m.disconnected {
		return nil, errors.Join(net.ErrClosed, conn.Close())
	}
	m.conns = append(m.conns, conn)
	return conn, err
}

// disconnect closes the client's connections, so that it cannot leave the group cleanly.
func (m *groupMember) disconnect() {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.disconnected = true
	for _, conn := range m.conns {
		if conn != nil {
			_ = conn.Close() // it may be closed already
		}
	}
}

// recordStartOffsets records the offsets at which the member starts consuming.
func (m *groupMember) recordStartOffsets(_ context.Context, all map[string]map[int32]kgo.Offset) (
	map[string]map[int32]kgo.Offset, error) {
	for p, offset := range all[m.topic.name] {
		at := max(0, offset.EpochOffset().Offset)
		m.recorder.consumptionStarted(groupName(m.group), m.topic.partition(p), kafka.Offset(at))
	}
	return all, nil
}

// poll consumes some records and commits their offsets.
func (m *groupMember) poll(ctx context.Context) {
	defer m.client.AllowRebalance()
	fetches := m.client.PollRecords(ctx, pollRecordsMax)
	offsets := map[string]map[int32]kgo.EpochOffset{m.topic.name: {}}
	fetches.EachPartition(func(p kgo.FetchTopicPartition) {
		if len(p.Records) == 0 {
			return
		}
		first, last := p.Records[0], p.Records[len(p.Records)-1]
		m.recorder.recordsConsumed(groupName(m.group), m.topic.partition(p.Partition),
			kafka.Offset(first.Offset), kafka.Offset(last.Offset)+1)
		offsets[m.topic.name][p.Partition] = kgo.EpochOffset{Epoch: -1, Offset: last.Offset + 1}
	})
	if len(offsets[m.topic.name]) > 0 {
		m.commit(ctx, offsets)
	}
}
