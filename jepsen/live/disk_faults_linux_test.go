package live

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/jepsen/check"
	"odradek/netio/loopback"
	"odradek/netio/wait"
)

var diskFaults = flag.String("disk-faults", "",
	"run the faults of TestDiskFaults that match this `REGEXP`; needs root to mount disks")

const (
	// descriptorsMax is each broker's limit on open files. widePartitions is a partition count above
	// that limit.
	descriptorsMax, widePartitions = 512, 600
	// faultDuration is how long a fault continues after the cluster has adapted to it.
	faultDuration = 3 * time.Second
)

// diskCluster is a cluster under load. Each node has two volumes, of which the first also holds the
// metadata log.
type diskCluster struct {
	*killRun
	t       *testing.T
	volumes map[*Process][]*volume
}

type diskFault struct {
	name string
	// apply returns when the fault has ended. p is the active controller, and leads partitions.
	apply func(c *diskCluster, ctx context.Context, p *Process) error
}

func allDiskFaults() (all []diskFault) {
	for i, disk := range []string{"metadata disk", "data disk"} {
		add := func(name, report string, begin func(*volume) (func() error, error)) {
			all = append(all, diskFault{name + " " + disk,
				func(c *diskCluster, ctx context.Context, p *Process) error {
					return c.degrade(ctx, p, c.volumes[p][i], report, begin)
				}})
		}
		add("stalled", "stalled", func(v *volume) (func() error, error) { return v.backing.freeze() })
		add("hung", "stalled", func(v *volume) (func() error, error) { return v.data.freeze() })
		add("full", "full", func(v *volume) (func() error, error) { return v.hog(takeBytes) })
		add("no inodes on", "inodes", func(v *volume) (func() error, error) { return v.hog(takeInodes) })
	}
	return append(all,
		diskFault{"more partitions than descriptors", (*diskCluster).readWideTopic},
		diskFault{"bit rot in every kind of file", (*diskCluster).corruptFiles},
		diskFault{"unmounted data disks", (*diskCluster).bootWithoutDataDisks},
		diskFault{"unmounted metadata disks", (*diskCluster).bootWithoutDisks})
}

// Three nodes with producers, consumer groups and transactions survive each disk fault. They stay
// available if a majority has working disks, report the fault, recover, and lose no data.
func TestDiskFaults(t *testing.T) {
	if *diskFaults == "" {
		t.Skip("it needs root: see make disk-faults")
	}
	faults := slices.DeleteFunc(allDiskFaults(), func(f diskFault) bool {
		return !regexp.MustCompile(*diskFaults).MatchString(f.name)
	})
	c := newDiskCluster(t, len(faults))
	c.inject = func(ctx context.Context, round *Round) error {
		f, began := faults[round.Number-1], time.Now()
		p, err := c.chooseVictim(ctx)
		if err == nil {
			c.probe.reset()
			err = f.apply(c, ctx, p)
		}
		if err == nil {
			err = c.awaitHealthy(ctx)
		}
		if err == nil {
			round.Takeover, err = c.probe.await(ctx, time.Now())
		}
		if err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
		t.Logf("%s (node %d): longest pause %.1f s, healthy after %.0f s", f.name, p.Self.ID,
			round.Takeover.Seconds(), time.Since(began).Seconds())
		return nil
	}
	result, err := c.run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("acknowledged %d records and %d offset commits; transactions: %+v", result.Acknowledged,
		result.Commits, result.Ended)
	if result.Verdict.Result != check.Pass || result.Acknowledged == 0 || result.Commits == 0 {
		t.Error(result.Verdict)
	}
}

func newDiskCluster(t *testing.T, rounds int) *diskCluster {
	r, err := Kill{Nodes: 3, Binary: buildBroker(t), Dir: t.TempDir(), Rounds: rounds, Producers: 4,
		Partitions: 6, Load: 3 * time.Second, Seed: 1, Groups: Groups{Count: 3, Members: 2},
		Transactions: Transactions{Producers: 2, Transformers: 2},
		Settings:     []string{"--shards", "2", "--min.insync.replicas", "2"}}.newRun()
	if err != nil {
		t.Fatal(err)
	}
	r.cluster.pace = 150 * time.Millisecond
	c := &diskCluster{killRun: r, t: t, volumes: map[*Process][]*volume{}}
	for _, p := range r.cluster.processes {
		for _, name := range []string{"first", "second"} {
			v, err := newVolume(filepath.Join(p.Dir, name))
			if t.Cleanup(v.close); err != nil {
				t.Fatal(err)
			}
			c.volumes[p] = append(c.volumes[p], v)
		}
		p.Binary = "sh"
		c.configure(p, p.Self)
		t.Cleanup(func() {
			if text, _ := os.ReadFile(filepath.Join(p.Dir, "broker.log")); t.Failed() {
				t.Logf("log of node %d:\n%s", p.Self.ID, text)
			}
		})
	}
	return c
}

// logDirs returns a node's log.dirs.
func (c *diskCluster) logDirs(p *Process) (dirs []string) {
	for _, v := range c.volumes[p] {
		dirs = append(dirs, filepath.Join(v.data.mount, "odradek"))
	}
	return dirs
}

// configure sets the arguments of the node's next start.
func (c *diskCluster) configure(p *Process, self Member) {
	p.Arguments = slices.Concat([]string{"-c",
		fmt.Sprintf(`ulimit -n %d && exec "$0" "$@"`, descriptorsMax), c.Binary, "serve", "--log.dirs",
		strings.Join(c.logDirs(p), ",")}, self.Arguments(p.Cluster...), p.Settings)
}

// odradek runs a command against the cluster and returns its output.
func (c *diskCluster) odradek(ctx context.Context, arguments ...string) (string, error) {
	output, err := exec.CommandContext(ctx, c.Binary, append(arguments, "-b",
		strings.Join(c.cluster.bootstrap().seeds, ","))...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("odradek %s: %w: %s", strings.Join(arguments, " "), err, output)
	}
	return string(output), err
}

func (c *diskCluster) awaitHealthy(ctx context.Context) error {
	_, err := c.odradek(ctx, "cluster", "wait", "--healthy", "--timeout", stepTimeout.String())
	return err
}

// chooseVictim returns the quorum leader, once it also leads a partition of probeTopic.
func (c *diskCluster) chooseVictim(ctx context.Context) (p *Process, err error) {
	err = until(ctx, "the active controller leads a partition", func(ctx context.Context) bool {
		id, err := activeController(ctx, c.admin)
		if err != nil {
			return false
		}
		p = c.cluster.processes[id-1]
		return slices.ContainsFunc(describeProbeTopic(ctx, c.admin),
			func(d kmsg.MetadataResponseTopicPartition) bool { return d.Leader == id })
	})
	return p, err
}

// degrade applies a fault to a volume of a running node. While the fault lasts, `cluster health`
// must print the text report for that node, and all partitions, the coordinators and the controller
// must work.
func (c *diskCluster) degrade(ctx context.Context, p *Process, v *volume, report string,
	begin func(*volume) (end func() error, err error)) (err error) {
	end, err := begin(v)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end()) }()
	var health string
	reported := regexp.MustCompile(fmt.Sprintf(`(?m)^ .*broker %d\b.*%s`, p.Self.ID, report))
	if err := until(ctx, "cluster health reports the fault", func(ctx context.Context) bool {
		if wait.Sleep(ctx, time.Second) {
			// ignore the error: the command exits with an error whenever it reports a fault
			health, _ = c.odradek(ctx, "cluster", "health")
		}
		return reported.MatchString(health)
	}); err != nil {
		return fmt.Errorf("%w; it prints:\n%s", err, health)
	}
	wait.Sleep(ctx, faultDuration)
	return c.awaitProgress(ctx)
}

// awaitProgress waits for a write to every partition, an offset commit, a committed transaction and
// a metadata change.
func (c *diskCluster) awaitProgress(ctx context.Context) error {
	if _, err := c.probe.await(ctx, time.Now()); err != nil {
		return err
	}
	controller, err := startConfigProbe(ctx, c.cluster.bootstrap())
	if err != nil {
		return err
	}
	defer controller.stop()
	if _, err := controller.await(ctx, time.Now()); err != nil {
		return err
	}
	commits, transactions := c.commitCounts()
	return until(ctx, "offsets and transactions are committed", func(context.Context) bool {
		laterCommits, laterTransactions := c.commitCounts()
		return laterCommits > commits && laterTransactions > transactions
	})
}

// commitCounts returns the number of offset commits and of committed transactions so far.
func (c *diskCluster) commitCounts() (commits, transactions int) {
	transactions = c.recorder.ended().Committed
	c.recorder.mutex.Lock()
	defer c.recorder.mutex.Unlock()
	return c.recorder.commitsAcknowledged, transactions
}

// readWideTopic writes and reads a topic with more partitions than a node has descriptors.
func (c *diskCluster) readWideTopic(ctx context.Context, _ *Process) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	if _, err := createTopic(ctx, kadm.NewClient(c.admin), widePartitions, "wide"); err != nil {
		return err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(c.cluster.bootstrap().seeds...),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return err
	}
	defer client.Close()
	var records []*kgo.Record
	for partition := range int32(widePartitions) {
		records = append(records, &kgo.Record{Topic: "wide", Partition: partition, Value: []byte("x")})
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return err
	}
	read, err := c.odradek(ctx, "consume", "wide")
	if err == nil && read != strings.Repeat("x\n", widePartitions) {
		err = fmt.Errorf("read %d of %d records", strings.Count(read, "x\n"), widePartitions)
	}
	if err == nil {
		_, err = kadm.NewClient(c.admin).DeleteTopic(ctx, "wide")
	}
	return err
}

// corruptFiles corrupts one file of each kind while the node is stopped. The run's final scan
// checks the partitions.
func (c *diskCluster) corruptFiles(ctx context.Context, p *Process) error {
	if err := p.Stop(ctx); err != nil {
		return err
	}
	err := flipBits(c.logDirs(p), "kill-*/*.log", "kill-*/*.index", "kill-*/*.timeindex",
		"kill-*/*.snapshot", "kill-*/leader-epoch-checkpoint", "*/*.txnindex",
		"__cluster_metadata-0/*.log", "__cluster_metadata-0/quorum-state", "odradek.high-watermarks")
	if err == nil {
		_, err = p.Start(ctx)
	}
	return err
}

// bootWithoutDataDisks restarts all nodes with empty mount points in place of their second disks,
// and then with the disks.
func (c *diskCluster) bootWithoutDataDisks(ctx context.Context, _ *Process) error {
	all := c.cluster.processes
	for _, change := range []func(*imageDisk) error{(*imageDisk).detach, (*imageDisk).attach} {
		kill(all)
		for _, p := range all {
			if err := change(&c.volumes[p][1].data); err != nil {
				return err
			}
		}
		if err := c.cluster.start(ctx); err != nil {
			return err
		}
		wait.Sleep(ctx, faultDuration)
	}
	return nil
}

// bootWithoutDisks restarts all nodes without their disks, so that they bootstrap a second cluster
// with the same ID, and then mounts the disks one node at a time. The second cluster uses different
// client ports to keep its responses out of the history.
func (c *diskCluster) bootWithoutDisks(ctx context.Context, _ *Process) (err error) {
	all := c.cluster.processes
	kill(all)
	for _, p := range all {
		self := p.Self
		if self.Clients, err = loopback.FreeAddress(); err != nil {
			return err
		}
		c.configure(p, self)
		if err := errors.Join(c.volumes[p][0].data.detach(), c.volumes[p][1].data.detach()); err != nil {
			return err
		}
		// Remove any files that an earlier fault left in the bare mount point: they would keep the node
		// from bootstrapping a new cluster.
		if err := errors.Join(os.RemoveAll(c.logDirs(p)[1]), p.Launch()); err != nil {
			return err
		}
	}
	// wait for the startup log line, which shows that the second cluster is serving
	if _, err := all[0].Recovery(); err != nil {
		return err
	}
	for _, p := range all {
		p.Kill()
		c.configure(p, p.Self)
		if err := errors.Join(c.volumes[p][0].data.attach(), c.volumes[p][1].data.attach(),
			p.Launch()); err != nil {
			return err
		}
		wait.Sleep(ctx, faultDuration)
	}
	for _, p := range all {
		// A node may have exited on contact with the second cluster. It is restarted below.
		if err := p.Ended(); err != nil {
			c.t.Logf("node %d: %s", p.Self.ID, p.OutputTail()[strings.LastIndex(p.OutputTail(), "\n")+1:])
		}
	}
	return c.cluster.start(ctx)
}
