package live

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/check"
	"odradek/jepsen/testserver"
	"odradek/netio/loopback"
	"odradek/netio/wait"
)

var tieredTime = flag.Duration("tiered-time", 10*time.Second,
	"inject the faults of TestTieredStorage for at least this `TIME`")

const (
	// tieredRoundsMin is enough rounds for each kind of fault, and diskLossRound is one of them.
	tieredRoundsMin, diskLossRound = 6, 3
	// tieredPoll is the interval between checks that cost the nodes several requests.
	tieredPoll = 100 * time.Millisecond
)

// tieredCluster is three nodes under load, each with its own relay to the object store.
type tieredCluster struct {
	*killRun
	t     *testing.T
	store *testserver.S3Server
	// relays and metrics hold each node's relay and the address of its metrics listener.
	relays  map[*Process]*storeRelay
	metrics map[*Process]string

	began          time.Time
	kills, outages int
	// outageTime is the length of all outages, and duringOutages counts the records acknowledged then.
	outageTime    time.Duration
	duringOutages int
	// remoteOnly counts the offsets that their leaders no longer had before the final scan.
	remoteOnly int64
}

// Tiered topics keep every record through kill -9, outages of the store and the loss of a disk.
// After the loss of all disks, a new cluster is restored from the bucket alone.
//
// `make tiered-kill` runs it with three real nodes on SeaweedFS. Writes must continue during each
// outage. The bucket ends within a committed and an aborted transaction. After the restore, each
// committed record must have its offset, and groups must resume.
func TestTieredStorage(t *testing.T) {
	c, ctx := newTieredCluster(t), t.Context()
	suite.NoError(c.t, c.setUp(ctx))
	defer c.admin.Close()
	suite.NoError(c.t, c.underLoad(ctx))
	acknowledged, _ := c.recorder.counts()
	ended, downloaded := c.recorder.ended(), c.sum(c.cluster.processes, "remotefetchbytes_total")
	t.Logf("%d rounds: %d nodes killed, 1 disk lost, %d outages for %.0f s in total",
		len(c.result.Rounds), c.kills, c.outages, c.outageTime.Seconds())
	t.Logf("acknowledged %d records (%d during outages) and %d offset commits; transactions: %+v",
		acknowledged, c.duringOutages, c.recorder.commitsAcknowledged, ended)
	t.Logf("the final scan read at least %d remote-only offsets; the nodes downloaded %d bytes for it",
		c.remoteOnly, downloaded)
	if verdict := c.recorder.verdict(); verdict.Result != check.Pass {
		t.Fatal(verdict)
	}
	if ended.Committed == 0 || ended.Aborted == 0 || c.remoteOnly == 0 || downloaded == 0 {
		t.Fatal("the run needs commits, aborts and remote reads")
	}

	lost := c.loseAllDisks(ctx)
	c.startNewCluster(ctx)
	c.checkRestore(ctx, lost)
}

func newTieredCluster(t *testing.T) *tieredCluster {
	c := &tieredCluster{t: t, store: testserver.S3(t), relays: map[*Process]*storeRelay{},
		metrics: map[*Process]string{}}
	t.Setenv("AWS_ACCESS_KEY_ID", c.store.AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", c.store.SecretKey)
	// The nodes would take ODRADEK_TEST_SERVERS for a setting.
	for _, name := range []string{"AWS_SESSION_TOKEN", "ODRADEK_TEST_SERVERS"} {
		t.Setenv(name, "") // restores the value afterwards
		suite.NoError(c.t, os.Unsetenv(name))
	}
	var err error
	c.killRun, err = Kill{Nodes: 3, Binary: buildBroker(t), Dir: t.ArtifactDir(), Rounds: math.MaxInt,
		Producers: 4, Partitions: 3, Load: time.Second, Seed: uint64(time.Now().UnixNano()),
		Groups: Groups{Count: 1, Members: 2}, Transactions: Transactions{Producers: 3, Transformers: 2},
		Settings: []string{"--shards", "2", "--min.insync.replicas", "2",
			"--remote.storage.url", "s3://" + c.store.Bucket + "/tiered",
			"--remote.storage.s3.credentials.source", "keys",
			"--remote.log.manager.task.interval.ms", "300", "--log.segment.delete.delay.ms", "100"},
	}.newRun()
	suite.NoError(c.t, err)
	c.cluster.pace, c.inject = 100*time.Millisecond, c.injectRound
	c.connect()
	c.stopAtEnd()
	return c
}

// connect gives each node a relay and a metrics listener.
func (c *tieredCluster) connect() {
	for _, p := range c.cluster.processes {
		relay, err := startStoreRelay(strings.TrimPrefix(c.store.Endpoint, "http://"))
		suite.NoError(c.t, err)
		c.t.Cleanup(func() { suite.NoError(c.t, relay.close()) })
		c.relays[p], c.metrics[p] = relay, loopback.MustFreeAddress(c.t)
		p.Settings = slices.Concat(p.Settings, []string{"--metrics.listener", c.metrics[p],
			"--remote.storage.s3.endpoint", "http://" + relay.address})
	}
}

// stopAtEnd kills the current nodes when the test ends, and reports those that have exited.
func (c *tieredCluster) stopAtEnd() {
	for _, p := range c.cluster.processes {
		c.t.Cleanup(func() {
			if err := errors.Join(p.Ended(), p.Close()); err != nil {
				c.t.Error(err)
			}
			if c.t.Failed() {
				c.t.Logf("the log in %s (kept with -artifacts) ends with:\n%s", p.Dir, p.OutputTail())
			}
		})
	}
}

func (c *tieredCluster) topics() []*topic {
	return []*topic{c.topic, c.transactions.written, c.transactions.derived}
}

// configure sets configs, given as NAME=VALUE, on all topics.
func (c *tieredCluster) configure(ctx context.Context, configs ...string) error {
	var changes []kadm.AlterConfig
	for _, config := range configs {
		name, value, _ := strings.Cut(config, "=")
		changes = append(changes, kadm.AlterConfig{Name: name, Value: &value})
	}
	for _, t := range c.topics() {
		results, err := kadm.NewClient(c.admin).AlterTopicConfigs(ctx, changes, t.name)
		if err != nil || results[0].Err != nil {
			return fmt.Errorf("configure %s: %v, %+v", t.name, err, results)
		}
	}
	return nil
}

// injectRound alternates between faults of nodes and of the store, until the time is over.
func (c *tieredCluster) injectRound(ctx context.Context, round *Round) error {
	if round.Number == 1 {
		if err := c.configure(ctx, "remote.storage.enable=true", "retention.ms=-1",
			"local.retention.ms=1000", "segment.ms=1000"); err != nil {
			return err
		}
		c.began = time.Now()
	}
	stop, err := c.replay(ctx, round)
	if err != nil {
		return err
	}
	defer stop()
	switch {
	case round.Number == diskLossRound:
		err = c.loseDisk(ctx)
	case round.Number%2 == 1:
		err = c.killNodes(ctx, round)
	default:
		err = c.interruptStore(ctx, round)
	}
	if err != nil || round.Number < tieredRoundsMin || time.Since(c.began) < *tieredTime {
		return err
	}
	c.Rounds = round.Number
	c.t.Logf("the faults lasted %.0f s", time.Since(c.began).Seconds())
	if err := c.awaitOffload(ctx); err != nil {
		return err
	}
	starts, err := c.offsets(ctx, (*kadm.Client).ListLocalLogStartOffsets, c.topics()...)
	for _, start := range starts {
		c.remoteOnly += start
	}
	return err
}

// replay starts consumers at offset 0, so that the round's fault also hits remote reads.
func (c *tieredCluster) replay(ctx context.Context, round *Round) (stop func(), _ error) {
	plain, err := newReader(1000+round.Number, c.topic, &c.recorder, c.cluster.bootstrap())
	if err != nil {
		return nil, err
	}
	committed, err := newCommittedReader(c.recorder.newClient(), c.transactions.written, &c.recorder,
		c.cluster.bootstrap())
	if err != nil {
		plain.client.Close()
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var readers sync.WaitGroup
	readers.Go(func() { plain.run(ctx) })
	readers.Go(func() { committed.run(ctx) })
	return func() { cancel(); readers.Wait() }, nil
}

// killNodes injects the usual faults until one of them is kill -9.
func (c *tieredCluster) killNodes(ctx context.Context, round *Round) error {
	for round.Killed == 0 {
		if err := c.injectFault(ctx, round); err != nil {
			return err
		}
	}
	c.kills += round.Killed
	c.t.Logf("round %d: killed %d of 3 nodes", round.Number, round.Killed)
	return nil
}

// loseDisk restarts a node with an empty directory when the oldest records are only in the bucket.
// The node then leads its preferred partitions again.
func (c *tieredCluster) loseDisk(ctx context.Context) error {
	if err := cmp.Or(c.awaitOffload(ctx), c.cluster.awaitFullISR(ctx, c.admin)); err != nil {
		return err
	}
	p := c.cluster.processes[c.random.IntN(len(c.cluster.processes))]
	p.Kill()
	c.kills++
	c.t.Logf("round %d: node %d loses its disk", diskLossRound, p.Self.ID)
	if err := cmp.Or(os.RemoveAll(p.DataDir()), c.cluster.start(ctx)); err != nil {
		return err
	}
	admin := kadm.NewClient(c.admin)
	// Until the controller has fenced the dead process, the metadata shows it as a leader.
	err := wait.For(ctx, tieredPoll, stepTimeout, func() error {
		if _, err := os.Stat(filepath.Join(p.DataDir(), c.topic.name+"-0")); err != nil {
			return err
		}
		// The metadata shows whether the elections have succeeded.
		_, _ = admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, nil)
		topics, err := admin.ListTopics(ctx)
		topics.EachPartition(func(d kadm.PartitionDetail) {
			if len(d.ISR) < len(d.Replicas) || d.Leader != d.Replicas[0] {
				err = fmt.Errorf("node %d has not taken over after the loss of its disk: %+v", p.Self.ID, d)
			}
		})
		return err
	})
	return cmp.Or(err, c.cluster.awaitFullISR(ctx, c.admin))
}

// awaitOffload waits until no replica of any partition has offset 0 on its disk.
func (c *tieredCluster) awaitOffload(ctx context.Context) error {
	return wait.For(ctx, tieredPoll, stepTimeout, func() error {
		for _, p := range c.cluster.processes {
			for _, t := range c.topics() {
				pattern := filepath.Join(p.DataDir(), t.name+"-*", strings.Repeat("0", 20)+".log")
				if found, err := filepath.Glob(pattern); err != nil || len(found) > 0 {
					return cmp.Or(err, fmt.Errorf("local retention has not deleted %s", found))
				}
			}
		}
		return nil
	})
}

// interruptStore cuts one node or all off from the store. Twelve outages cover each kind for one
// node and for all, with and without a kill. In a long run, some outlast the request timeout.
func (c *tieredCluster) interruptStore(ctx context.Context, round *Round) (err error) {
	kind, victims := []outage{refusing, hanging, resetting}[c.outages%3], c.cluster.processes
	if c.outages%2 == 1 {
		victims = victims[c.random.IntN(len(victims)):][:1]
	}
	withKill := c.outages%4 >= 2
	c.outages++
	// A replica that is behind its leader's local log cannot rejoin the ISR without the store.
	if err := c.cluster.awaitFullISR(ctx, c.admin); err != nil {
		return err
	}
	disturbed := func() int64 {
		count := c.sum(victims, "odradek_remote_failed_requests_total")
		for _, p := range victims {
			count += int64(c.relays[p].heldReads())
		}
		return count
	}
	before := disturbed()
	for _, p := range victims {
		defer func() { err = errors.Join(err, c.relays[p].set(noOutage)) }()
		if err := c.relays[p].set(kind); err != nil {
			return err
		}
	}
	began := time.Now()
	acknowledged, _ := c.recorder.counts()
	if err := until(ctx, "the outage hits a request", func(ctx context.Context) bool {
		return wait.Sleep(ctx, tieredPoll) && disturbed() > before
	}); err != nil {
		return err
	}
	if withKill { // the other faults wait for full ISRs
		killed := c.cluster.chooseVictims(c.random)
		kill(killed)
		round.Killed, c.kills, err = len(killed), c.kills+len(killed), c.cluster.start(ctx)
	}
	if err = cmp.Or(err, c.awaitWrites(ctx)); err != nil {
		return fmt.Errorf("while the store %s: %w", kind, err)
	}
	wait.Sleep(ctx, time.Duration(c.random.Int64N(int64(*tieredTime/20)+1))-time.Since(began))
	later, _ := c.recorder.counts()
	c.outageTime += time.Since(began)
	c.duringOutages += later - acknowledged
	c.t.Logf("round %d: the store %s for %d of 3 nodes for %.1f s; %d records acknowledged",
		round.Number, kind, len(victims), time.Since(began).Seconds(), later-acknowledged)
	return nil
}

// awaitWrites waits until the last stable offset has advanced in each partition of the producers.
func (c *tieredCluster) awaitWrites(ctx context.Context) error {
	list := func() (map[partitionName]int64, error) {
		return c.offsets(ctx, (*kadm.Client).ListCommittedOffsets, c.topic, c.transactions.written)
	}
	before, err := list()
	if err != nil {
		return err
	}
	return wait.For(ctx, tieredPoll, stepTimeout, func() error {
		after, err := list()
		for p, offset := range after {
			if offset <= before[p] {
				return fmt.Errorf("the last stable offset of %v stays at %d", p, offset)
			}
		}
		return err
	})
}

// partitionName identifies a partition across a restore, which changes topic IDs.
type partitionName struct {
	Topic     string
	Partition int32
}

func (p partitionName) String() string { return fmt.Sprint(p.Topic, "-", p.Partition) }

// offsets calls one of kadm's List…Offsets methods until it has a result for every partition.
func (c *tieredCluster) offsets(ctx context.Context,
	list func(*kadm.Client, context.Context, ...string) (kadm.ListedOffsets, error),
	topics ...*topic) (map[partitionName]int64, error) {
	all := map[partitionName]int64{}
	return all, wait.For(ctx, tieredPoll, stepTimeout, func() error {
		for _, t := range topics {
			listed, err := list(kadm.NewClient(c.admin), ctx, t.name)
			if err = cmp.Or(err, listed.Error()); err != nil || len(listed[t.name]) != int(t.partitions) {
				return fmt.Errorf("list the offsets of %s: got %v, %v", t.name, listed, err)
			}
			listed.Each(func(o kadm.ListedOffset) { all[partitionName{o.Topic, o.Partition}] = o.Offset })
		}
		return nil
	})
}

// sum adds up the metrics whose names end with suffix, on the nodes that respond.
func (c *tieredCluster) sum(nodes []*Process, suffix string) (total int64) {
	for _, p := range nodes {
		response, err := http.Get("http://" + c.metrics[p] + "/metrics")
		if err != nil {
			c.t.Log(err)
			continue
		}
		text, _ := io.ReadAll(response.Body) // a truncated response only lowers the sum
		response.Body.Close()
		for line := range strings.Lines(string(text)) {
			fields := strings.Fields(strings.Replace(line, "{", " ", 1))
			if len(fields) > 1 && strings.HasSuffix(fields[0], suffix) {
				value, _ := strconv.ParseFloat(fields[len(fields)-1], 64) // the nodes write numbers
				total += int64(value)
			}
		}
	}
	return total
}
