package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/rawconn"
	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/jepsen/measure"
	"odradek/netio/objectstore/s3client"
	"odradek/netio/wait"
)

const (
	// tieredBatchBytes is the size of the batches that fill segments.
	tieredBatchBytes = 64 << 10
	// remoteGrowth is how much more remote data the second measurement of memory has.
	remoteGrowth = 10
	// restTime is the wait after a read, in which a node releases its download buffers.
	restTime = 2 * time.Second
)

// tieredBench holds the flags and the state of bench tiered.
type tieredBench struct {
	endpoint, bucket       string
	delay, length          time.Duration
	bytes, fill            units.ByteSize
	rounds, rate, parallel int

	store *slowStore
	rows  *cli.Table
}

func tieredCommand(c *cli.Console) *cobra.Command {
	b := &tieredBench{bytes: 128 << 20, fill: 8 << 20}
	command := &cobra.Command{
		Use:   "tiered [flags]",
		Short: "Measure remote reads, produce latency during uploads, and memory",
		Long: `Start one node whose requests to an S3 server pass through a delaying proxy, and measure
the cost of tiered storage. The default run needs about 4 GiB of disk space.

Each row compares a value with a baseline:

  - produce latency in a tiered topic that is being uploaded, with that in an untiered topic;
  - a cold read of one partition, with parallel downloads of its objects through the same proxy;
  - the node's memory after reading ten times --bytes, with that after reading --bytes;
  - the downloads for one record, a timestamp lookup and the cold read, with the data they need.

The server is a temporary SeaweedFS, which needs weed in PATH. --endpoint selects another server,
with the credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. It must accept any Host header,
which AWS does not. The run writes below a new prefix odradek-bench-*, and deletes its objects.`,
		Example: cli.Examples("odradek bench tiered --dir /mnt/data",
			"odradek bench tiered --endpoint http://127.0.0.1:9000 --bucket test --delay 20ms"),
	}
	flags := command.Flags()
	flags.StringVar(&b.endpoint, "endpoint", "", "use the S3 server at this `URL`")
	flags.StringVar(&b.bucket, "bucket", "", "use the existing bucket `NAME` of that server")
	flags.DurationVar(&b.delay, "delay", 50*time.Millisecond, "delay each request by this `TIME`")
	flags.IntVar(&b.rounds, "rounds", 3, "measure latency and the read rate `N` times")
	flags.DurationVar(&b.length, "time", 8*time.Second, "measure latency for this `TIME` in each turn")
	flags.IntVar(&b.rate, "rate", 1000, "send `RATE` small requests per second")
	flags.Var(&b.fill, "fill", "also write this `SIZE` per second, which fills the segments")
	flags.Var(&b.bytes, "bytes", "`SIZE` of the smaller remote partition")
	flags.IntVar(&b.parallel, "parallel", 8, "compare the read with `N` parallel downloads")
	return newClusterCommand(c, command, b)
}

func (b *tieredBench) check() error {
	switch {
	case (b.endpoint == "") != (b.bucket == ""):
		return cli.Usagef("--endpoint and --bucket require each other")
	case b.rounds < 1 || b.parallel < 1 || b.delay < 0:
		return cli.Usagef("--rounds and --parallel must be positive, and --delay must not be negative")
	case b.rate < 1 || b.rate > rateMax:
		return cli.Usagef("--rate must be between 1 and %d", rateMax)
	case b.length < time.Second:
		return cli.Usagef("--time must be at least 1s")
	case b.bytes < segmentBytesMin || b.fill < segmentBytesMin:
		return cli.Usagef("--bytes and --fill must be at least %v", units.ByteSize(segmentBytesMin))
	}
	store := s3client.Config{Bucket: "any", Region: "any", Endpoint: b.endpoint}
	if invalid := store.Check(); len(invalid) > 0 {
		return cli.Usagef("--endpoint %s", invalid[0].Reason)
	}
	return nil
}

func (b *tieredBench) measure(ctx context.Context, r *clusterRun) (_ *cli.Table, err error) {
	if slices.Contains(r.arguments, "--"+config.RemoteStorageURL) ||
		slices.Contains(r.arguments, "--"+config.RemoteS3Endpoint) {
		return nil, cli.Usagef("--set cannot change the store; use --endpoint and --bucket")
	}
	r.progress("starting the store")
	b.store, err = startStore(b.endpoint, b.bucket, b.delay)
	defer func() { err = cmp.Or(err, b.store.close()) }()
	if err == nil {
		err = b.store.awaitWrite(ctx)
	}
	if err != nil {
		return nil, err
	}
	r.nodes = 1
	c, err := r.start(ctx, 0, append(b.store.arguments(), promptDeletion,
		"--remote.log.manager.task.interval.ms=200")...)
	if err != nil {
		return nil, err
	}
	defer func() { // the node must not upload while its objects are deleted
		err = cmp.Or(c.exitError(), err)
		c.nodes[0].Kill()
	}()
	b.rows = &cli.Table{Columns: []string{"measured", "value", "baseline", "ratio", "baseline is"}}
	if err := b.compareLatency(ctx, c); err != nil {
		return b.rows, err
	}
	return b.rows, b.compareReads(ctx, c)
}

func (b *tieredBench) add(measured string, value, baseline float64, baselineIs string) {
	b.rows.Add(measured, rounded(value, 1), rounded(baseline, 1), rounded(value/baseline, 2),
		baselineIs)
}

// uploadLatency is the result of a turn of compareLatency.
type uploadLatency struct {
	latency
	uploadedMiBPerSecond float64
}

func (l uploadLatency) String() string {
	return fmt.Sprintf("p50 %.2f ms, p99 %.2f ms, uploaded %.1f MiB/s",
		l.p50/1e3, l.p99/1e3, l.uploadedMiBPerSecond)
}

// compareLatency alternates between untiered and tiered topics.
func (b *tieredBench) compareLatency(ctx context.Context, c *localCluster) error {
	untiered := &measure.Contender[uploadLatency]{Name: "untiered"}
	tiered := &measure.Contender[uploadLatency]{Name: "tiered"}
	order := []*measure.Contender[uploadLatency]{untiered, tiered}
	for _, side := range order {
		side.Turn = func(ctx context.Context) (uploadLatency, error) {
			name := fmt.Sprint(side.Name, "-", len(side.Results)+1)
			return b.produce(ctx, c, topic{name, 1}, side == tiered)
		}
	}
	for round := range b.rounds {
		label := fmt.Sprintf("round %d of %d", round+1, b.rounds)
		if err := measure.Round(ctx, c.run.progress, label, order...); err != nil {
			return err
		}
		slices.Reverse(order)
	}
	add := func(name string, of func(uploadLatency) float64) {
		b.add(name, tiered.Median(of), untiered.Median(of), "untiered")
	}
	add("produce p50 us", func(l uploadLatency) float64 { return l.p50 })
	add("produce p99 us", func(l uploadLatency) float64 { return l.p99 })
	b.add("upload mib per second",
		tiered.Median(func(l uploadLatency) float64 { return l.uploadedMiBPerSecond }),
		mibPerSecond(int64(b.fill), time.Second), "--fill")
	return nil
}

// produce measures small requests to a new topic, in which a segment fills every second.
func (b *tieredBench) produce(ctx context.Context, c *localCluster, t topic,
	tiered bool) (result uploadLatency, _ error) {
	err := c.createWith(ctx, t, 1, map[string]*string{"segment.bytes": new(fmt.Sprint(int64(b.fill))),
		config.RemoteStorageEnable: new(fmt.Sprint(tiered))})
	if err != nil {
		return result, err
	}
	partitions, err := c.partitions(ctx, t)
	if err != nil {
		return result, err
	}
	filling, stop := context.WithCancel(ctx)
	defer stop()
	filled := make(chan error, 1)
	go func() { filled <- b.fillSegments(filling, partitions[0]) }() // exits with filling
	steady, before := &latencyBench{rate: b.rate, length: b.length}, b.store.uploaded.Load()
	err = c.await(ctx, "wait for the first upload of "+t.name, func(context.Context) error {
		if tiered && b.store.uploaded.Load()-before < int64(b.fill)/2 && len(filled) == 0 {
			return errors.New("the store has received no segment")
		}
		return nil
	})
	if err == nil {
		_, err = steady.send(ctx, c, t, rampUp(b.length))
	}
	if err != nil {
		return result, err
	}
	before = b.store.uploaded.Load()
	result.latency, err = steady.phase(ctx, c, t, t.name)
	result.uploadedMiBPerSecond = mibPerSecond(b.store.uploaded.Load()-before, b.length)
	stop()
	if err := cmp.Or(err, <-filled); err != nil {
		return result, err
	}
	return result, c.discard(ctx, t)
}

// fillSegments writes --fill bytes per second until ctx is done.
func (b *tieredBench) fillSegments(ctx context.Context, p rawPartition) error {
	conn, err := dial(ctx, p.Leader)
	if err != nil {
		return err
	}
	batch, _ := buildBatch(tieredBatchBytes, recordBytes)
	request, pipeline := produceRequest(p.Topic, p.Index, batch),
		rawconn.NewPipeline(conn, backlogInFlight)
	interval := time.Second * time.Duration(len(batch)) / time.Duration(b.fill)
	for due := time.Now(); err == nil && wait.Sleep(ctx, time.Until(due)); due = due.Add(interval) {
		err = pipeline.Send(request, func(frame []byte) error {
			_, err := decodeProduce(frame)
			return err
		})
	}
	stopped := ctx.Err() != nil
	if err = cmp.Or(pipeline.Close(), err); !stopped {
		return fmt.Errorf("write to %s: %w", p.Topic, err)
	}
	return nil
}

// compareReads measures memory with a small and a large remote partition, and the read rate with
// the large one.
func (b *tieredBench) compareReads(ctx context.Context, c *localCluster) error {
	small, _, err := b.offload(ctx, c, "small", b.bytes)
	if err != nil {
		return err
	}
	before, err := c.memoryAfterRead(ctx, small)
	if err == nil {
		err = c.discard(ctx, small.topic)
	}
	if err != nil {
		return err
	}
	large, id, err := b.offload(ctx, c, "large", remoteGrowth*b.bytes)
	if err != nil {
		return err
	}
	var reads, downloads []float64
	for round := range b.rounds {
		if err := c.restartNode(ctx, large.topic); err != nil {
			return err
		}
		read, err := c.measureRead(ctx, large, 0)
		if err != nil {
			return err
		}
		download, err := b.store.downloadRate(ctx, id, large.records, b.parallel)
		if err != nil {
			return err
		}
		c.run.progress("round %d of %d: cold read %.0f MiB/s (%.2f CPU seconds per GiB), downloads "+
			"%.0f MiB/s", round+1, b.rounds, read.mibPerSecond, read.cpuSecondsPerGiB, download)
		reads, downloads = append(reads, read.mibPerSecond), append(downloads, download)
	}
	b.add("cold read mib per second", measure.Median(reads), measure.Median(downloads),
		units.Plural(int64(b.parallel), "parallel download"))
	after, err := c.memoryAfterRead(ctx, large)
	if err != nil {
		return err
	}
	const tenth = "a tenth of the data"
	b.add("peak resident mib", after.peak, before.peak, tenth)
	b.add("resident mib", after.resident, before.resident, tenth)
	b.add("live heap mib", after.heap, before.heap, tenth)
	return b.compareCosts(ctx, c, large)
}

// offload writes a backlog of one partition, and waits until it is only in the store.
func (b *tieredBench) offload(ctx context.Context, c *localCluster, name string,
	size units.ByteSize) (log *backlog, id kafka.TopicID, err error) {
	if log, err = c.writeBacklog(ctx, topic{name, 1}, size, tieredBatchBytes); err != nil {
		return nil, id, err
	}
	c.run.progress("uploading %s", name)
	results, err := c.admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{
		{Name: config.RemoteStorageEnable, Value: new("true")},
		{Name: "local.retention.ms", Value: new("1")}}, name)
	if err == nil {
		_, err = results.On(name, func(r *kadm.AlterConfigsResponse) error { return r.Err })
	}
	if err != nil {
		return nil, id, fmt.Errorf("enable tiering for %s: %w", name, err)
	}
	err = c.await(ctx, "wait for the upload of "+name, func(ctx context.Context) error {
		starts, err := c.admin.ListLocalLogStartOffsets(ctx, name)
		if start, _ := starts.Lookup(name, 0); err == nil && start.Offset < log.records {
			return fmt.Errorf("%d of %d records have left the disk", max(start.Offset, 0), log.records)
		}
		topics, failure := c.admin.ListTopics(ctx, name)
		id = kafka.TopicID(topics[name].ID)
		return cmp.Or(err, failure, topics.Error())
	})
	return log, id, err
}

// restartNode restarts the only node, which empties its cache, and waits until it serves a topic.
func (c *localCluster) restartNode(ctx context.Context, t topic) error {
	if err := c.nodes[0].Stop(ctx); err != nil {
		return err
	}
	if _, err := c.nodes[0].Start(ctx); err != nil {
		return err
	}
	_, err := c.committed(ctx, t)
	return err
}

// footprint is the memory of a node, in MiB.
type footprint struct{ peak, resident, heap float64 }

// forcedCollection matches a line of GODEBUG=gctrace=1. Its group is the live heap in MiB.
var forcedCollection = regexp.MustCompile(`(?m)^gc .*->(\d+) MB, .*\(forced\)$`)

// memoryAfterRead restarts the node, reads a backlog and measures the node at rest. The node runs
// with --profile, so that SIGUSR1 forces a garbage collection, whose trace has the live heap.
func (c *localCluster) memoryAfterRead(ctx context.Context, log *backlog) (f footprint, _ error) {
	c.run.progress("measuring memory with %v of remote data", units.ByteSize(log.bytes))
	node, profiled := c.nodes[0], *c
	profiled.profileDir = cmp.Or(c.profileDir, filepath.Join(c.run.dir, "profiles"))
	settings, debug := node.Settings, os.Getenv("GODEBUG")
	node.Settings = slices.Concat(settings, []string{"--profile", profiled.profileDir})
	err := os.Setenv("GODEBUG", strings.TrimPrefix(debug+",gctrace=1", ","))
	err = errors.Join(err, c.restartNode(ctx, log.topic), os.Setenv("GODEBUG", debug))
	if node.Settings = settings; err != nil {
		return f, err
	}
	if err := c.consume(ctx, log); err != nil || !wait.Sleep(ctx, restTime) {
		return f, cmp.Or(err, ctx.Err())
	}
	resident, peak, err := c.memory()
	for i := 0; i < 2 && err == nil; i++ { // a sync.Pool keeps its objects for one collection
		err = profiled.saveProfiles(ctx, "memory-"+log.topic.name)
	}
	text, failure := readBrokerLog(node)
	collections := forcedCollection.FindAllSubmatch(text, -1)
	if err = cmp.Or(err, failure); err != nil || len(collections) == 0 {
		return f, cmp.Or(err, errors.New("the node's log has no trace of a garbage collection"))
	}
	f.peak, f.resident = float64(peak)/(1<<20), float64(resident)/(1<<20)
	f.heap, err = strconv.ParseFloat(string(collections[len(collections)-1][1]), 64)
	return f, err
}
