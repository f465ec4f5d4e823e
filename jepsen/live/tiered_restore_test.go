package live

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/check"
	"odradek/netio/wait"
)

const (
	// aheadGroup has committed offsets that the bucket does not reach.
	aheadGroup = "ahead"
	// A transaction with fillerRecords of fillerBytes in each partition rolls all segments.
	fillerRecords, fillerBytes = 12, 100 << 10
)

// contents holds the committed records of each partition, in order.
type contents map[partitionName][]check.Record

func (all contents) add(records ...*kgo.Record) {
	for _, r := range records {
		p := partitionName{r.Topic, r.Partition}
		all[p] = append(all[p], check.Record{Offset: kafka.Offset(r.Offset), Hash: hashOf(r)})
	}
}

// splitAt returns the records below an offset, and the others.
func splitAt(records []check.Record, offset int64) (below, others []check.Record) {
	i, _ := slices.BinarySearchFunc(records, offset,
		func(r check.Record, offset int64) int { return cmp.Compare(int64(r.Offset), offset) })
	return records[:i:i], records[i:]
}

// lostCluster is what a cluster had when it lost its disks.
type lostCluster struct {
	records contents
	// uploaded holds the end offsets in the bucket, and committed the offsets of each group.
	uploaded  map[partitionName]int64
	committed map[string]map[partitionName]int64
}

// groups maps each group to the topic that it consumes.
func (c *tieredCluster) groups() map[string]*topic {
	return map[string]*topic{string(groupName(0)): c.topic, aheadGroup: c.topic,
		transformers: c.transactions.written}
}

// loseAllDisks destroys the cluster at a moment when each partition in the bucket ends within a
// committed and an aborted transaction, whose markers are only on the disks.
func (c *tieredCluster) loseAllDisks(ctx context.Context) lostCluster {
	lost := lostCluster{records: c.scanned(), committed: map[string]map[partitionName]int64{}}
	// From here on, only their size rolls segments.
	suite.NoError(c.t, c.configure(ctx, "segment.ms=86400000", "local.retention.ms=-2"))
	aborted, _ := c.beginTransaction(ctx, "aborted", 1, 100)
	committed, records := c.beginTransaction(ctx, "committed", fillerRecords, fillerBytes)
	suite.NoError(c.t, aborted.EndTransaction(ctx, kgo.TryAbort))
	suite.NoError(c.t, committed.EndTransaction(ctx, kgo.TryCommit))
	lost.records.add(records...)
	c.beginTransaction(ctx, "open", 1, 100)

	admin := kadm.NewClient(c.admin)
	ends, err := admin.ListEndOffsets(ctx, c.topic.name)
	suite.NoError(c.t, cmp.Or(err, ends.Error()))
	suite.NoError(c.t, admin.CommitAllOffsets(ctx, aheadGroup, ends.Offsets()))
	for group := range c.groups() {
		lost.committed[group] = c.committedOffsets(ctx, group)
	}
	// The outages of a long run leave a backlog of small segments.
	suite.NoError(c.t, wait.For(ctx, tieredPoll, stepTimeout+*tieredTime, func() (err error) {
		lost.uploaded, err = c.offsets(ctx, (*kadm.Client).ListLatestRemoteOffsets, c.topics()...)
		for p := range lost.uploaded {
			lost.uploaded[p]++
			if _, rest := splitAt(lost.records[p], lost.uploaded[p]); len(rest) >= fillerRecords {
				return fmt.Errorf("%v is uploaded only up to offset %d", p, lost.uploaded[p])
			}
		}
		return cmp.Or(err, c.checkMirror(ctx))
	}))
	suite.NoError(c.t, c.cluster.exitError())
	kill(c.cluster.processes)
	for _, p := range c.cluster.processes {
		suite.NoError(c.t, os.RemoveAll(p.DataDir()))
	}
	return lost
}

// scanned returns the records of the final scan, which the checkers have verified.
func (c *tieredCluster) scanned() contents {
	all := contents{}
	for _, s := range c.recorder.history.Scans {
		all[partitionName{c.topic.name, int32(s.Partition.Partition)}] = s.Records
	}
	for _, s := range c.recorder.transacted.Scans {
		name := c.recorder.transacted.Names[s.Partition.Topic]
		all[partitionName{name, int32(s.Partition.Partition)}] = s.Records
	}
	return all
}

// checkMirror returns nil if the bucket has all of __consumer_offsets.
func (c *tieredCluster) checkMirror(ctx context.Context) error {
	ends, err := kadm.NewClient(c.admin).ListEndOffsets(ctx, kafka.ConsumerOffsetsTopic)
	if err = cmp.Or(err, ends.Error()); err != nil {
		return err
	}
	uploaded, err := c.remote(ctx, "describe", kafka.ConsumerOffsetsTopic)
	ends.Each(func(end kadm.ListedOffset) {
		if p := (partitionName{end.Topic, end.Partition}); uploaded[p] < end.Offset {
			err = cmp.Or(err, fmt.Errorf("%v is uploaded up to %d of %d", p, uploaded[p], end.Offset))
		}
	})
	return err
}

// remote runs a subcommand of `odradek remote`, and returns the end offsets that it reports.
func (c *tieredCluster) remote(ctx context.Context,
	arguments ...string) (map[partitionName]int64, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	command := exec.CommandContext(ctx, c.Binary, slices.Concat([]string{"remote"}, arguments,
		[]string{"--json", "-b", strings.Join(c.cluster.bootstrap().seeds, ",")})...)
	var stderr strings.Builder
	command.Stderr = &stderr
	output, err := command.Output()
	ends := map[partitionName]int64{}
	for rows := json.NewDecoder(bytes.NewReader(output)); err == nil && rows.More(); {
		var row struct {
			partitionName
			End, EndOffset int64 // of describe and of restore
		}
		err = rows.Decode(&row)
		ends[row.partitionName] = max(row.End, row.EndOffset)
	}
	if err != nil {
		return nil, fmt.Errorf("%v: %w\n%s%s", command, err, output, &stderr)
	}
	return ends, nil
}

// beginTransaction writes count records to each partition, and leaves the transaction open.
func (c *tieredCluster) beginTransaction(ctx context.Context, id string,
	count, valueBytes int) (*kgo.Client, []*kgo.Record) {
	client, err := kgo.NewClient(transactionalOptions(c.cluster.bootstrap(), id,
		kgo.ProducerBatchMaxBytes(2*fillerBytes))...)
	suite.NoError(c.t, err)
	c.t.Cleanup(client.Close)
	suite.NoError(c.t, client.BeginTransaction())
	var records []*kgo.Record
	for _, t := range c.topics() {
		for i := range t.partitions * int32(count) {
			value := make([]byte, valueBytes)
			_, _ = rand.Read(value) // never fails
			records = append(records, &kgo.Record{Topic: t.name, Partition: i % t.partitions, Value: value})
		}
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	suite.NoError(c.t, client.ProduceSync(ctx, records...).FirstErr())
	return client, records
}

func (c *tieredCluster) committedOffsets(ctx context.Context,
	group string) map[partitionName]int64 {
	all := map[partitionName]int64{}
	suite.NoError(c.t, wait.For(ctx, tieredPoll, stepTimeout, func() error {
		offsets, err := kadm.NewClient(c.admin).FetchOffsets(kadm.RequireStable(ctx), group)
		offsets.Each(func(o kadm.OffsetResponse) { all[partitionName{o.Topic, o.Partition}] = o.At })
		return cmp.Or(err, offsets.Error())
	}))
	if len(all) != int(c.Partitions) {
		c.t.Fatalf("group %s has the offsets %v, want one for each partition", group, all)
	}
	return all
}

// startNewCluster replaces the lost cluster by an empty one on the same bucket.
func (c *tieredCluster) startNewCluster(ctx context.Context) {
	var err error
	c.cluster, err = newCluster(c.Nodes, c.Binary, filepath.Join(c.Dir, "restored"),
		append(c.settings(), "--remote.storage.s3.endpoint", c.store.Endpoint))
	suite.NoError(c.t, err)
	c.stopAtEnd()
	suite.NoError(c.t, c.cluster.start(ctx))
	c.admin, err = kgo.NewClient(clientOptions(c.cluster.bootstrap())...)
	suite.NoError(c.t, err)
	c.t.Cleanup(c.admin.Close)
	suite.NoError(c.t, c.cluster.awaitFullISR(ctx, c.admin))
}

// checkRestore restores the cluster, and checks its records, transactions and groups.
func (c *tieredCluster) checkRestore(ctx context.Context, lost lostCluster) {
	ends, err := c.remote(ctx, "restore", "--all", "--dry-run")
	suite.NoError(c.t, err)
	began := time.Now()
	reported, err := c.remote(ctx, "restore", "--all", "--yes")
	suite.NoError(c.t, err)
	took := time.Since(began)

	want, restored := contents{}, 0
	for p, records := range lost.records {
		if ends[p] < lost.uploaded[p] || reported[p] != ends[p] {
			c.t.Errorf("%v was uploaded up to %d, but the dry run reports %d and the restore %d", p,
				lost.uploaded[p], ends[p], reported[p])
		}
		var rest []check.Record
		if want[p], rest = splitAt(records, ends[p]); len(rest) == 0 {
			c.t.Errorf("%v ends at offset %d, which is not within a transaction", p, ends[p])
		}
		restored += len(want[p])
	}
	aborted, _ := c.beginTransaction(ctx, "aborted", 1, 100)
	suite.NoError(c.t, aborted.EndTransaction(ctx, kgo.TryAbort))
	committed, records := c.beginTransaction(ctx, "committed", 2, 100)
	suite.NoError(c.t, committed.EndTransaction(ctx, kgo.TryCommit))
	want.add(records...)

	// A hanging transaction would hide the new records from these consumers.
	for _, t := range c.topics() {
		c.checkConsumer(ctx, t, want, nil, kgo.ConsumeResetOffset(kgo.NewOffset().At(0)))
	}
	for group, t := range c.groups() {
		starts := c.committedOffsets(ctx, group)
		for p, offset := range lost.committed[group] {
			if starts[p] != min(offset, ends[p]) {
				c.t.Errorf("group %s had offset %d in %v, which is restored up to %d, and now has %d",
					group, offset, p, ends[p], starts[p])
			}
		}
		c.checkConsumer(ctx, t, want, starts, kgo.ConsumerGroup(group), kgo.DisableAutoCommit(),
			kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	}
	for _, t := range c.topics() {
		_, err := c.remote(ctx, "verify", t.name)
		suite.NoError(c.t, err)
	}
	c.t.Logf("restored %d committed records and %d groups in %.1f s", restored, len(c.groups()),
		took.Seconds())
}

// checkConsumer checks that a read_committed consumer receives exactly the records from starts on.
func (c *tieredCluster) checkConsumer(ctx context.Context, t *topic, all contents,
	starts map[partitionName]int64, options ...kgo.Opt) {
	client, err := kgo.NewClient(clientOptions(c.cluster.bootstrap(), append(options,
		kgo.ConsumeTopics(t.name), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)...)
	suite.NoError(c.t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	unread, left := contents{}, 0
	for number := range t.partitions {
		p := partitionName{t.name, number}
		_, unread[p] = splitAt(all[p], starts[p])
		left += len(unread[p])
	}
	for left > 0 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			c.t.Fatalf("read %s from %v: %v, with %d records left", t.name, starts, err, left)
		}
		for _, r := range fetches.Records() {
			p := partitionName{r.Topic, r.Partition}
			got, want := check.Record{Offset: kafka.Offset(r.Offset), Hash: hashOf(r)}, unread[p]
			if len(want) == 0 || got != want[0] {
				c.t.Fatalf("read %v from offset %d: got %v, want %v", p, starts[p], got,
					want[:min(len(want), 1)])
			}
			unread[p], left = want[1:], left-1
		}
	}
}
