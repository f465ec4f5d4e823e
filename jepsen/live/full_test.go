package live

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/check"
	"odradek/netio/wait"
)

var smallDisk = flag.String("small-disk", "",
	"an empty `DIR` on a dedicated file system of about 700 MiB, which TestFullDisk fills")

const (
	// largeBytes and smallBytes are the sizes of the records that fill a disk.
	largeBytes = 200_000
	smallBytes = 100
	// ballastBytes is the size of a file that the test deletes to free space.
	ballastBytes = 64 << 20
	// freeSpaceTimeout is how soon the broker must accept records after space is freed. Btrfs reports
	// freed space only when it commits, every 30 seconds.
	freeSpaceTimeout = 45 * time.Second
	// diskStepTimeout limits each step of the test.
	diskStepTimeout = 60 * time.Second
)

// fullDisk holds a broker on a small disk and the writes that it has acknowledged.
type fullDisk struct {
	*testing.T
	process *Process
	client  *kgo.Client
	admin   *kadm.Client
	// acknowledged are the records of each topic by offset.
	acknowledged map[string]map[int64]check.Hash
	// first is each topic's log start offset after DeleteRecords.
	first map[string]int64
	// committed is the last offset that the group committed.
	committed int64
}

// A broker on a full disk rejects only Produce requests, resumes without a restart when space is
// freed, and loses no acknowledged record.
func TestFullDisk(t *testing.T) {
	if *smallDisk == "" {
		t.Skip("it needs a small disk: see -small-disk, and make full-disk")
	}
	d := newFullDisk(t)
	ballast := filepath.Join(*smallDisk, "ballast")
	suite.NoError(d, os.WriteFile(ballast, make([]byte, ballastBytes), 0o600))
	d.start()
	for _, name := range []string{"kept", "cut", "dropped", "late"} {
		d.create(name)
		suite.NoError(d, d.produce(name, largeBytes, 150))
	}
	t.Log("records fill the disk")
	d.fill()
	d.checkOtherRequests("dropped")
	t.Log("deleting a topic frees space")
	d.awaitWritable()
	d.fill()

	t.Log("kill -9 on a full disk")
	d.process.Kill()
	d.start()
	d.check()
	t.Log("a clean stop on a full disk")
	d.stop()
	d.start()
	d.check()

	t.Log("another program uses the remaining space")
	hog := filepath.Join(*smallDisk, "hog")
	d.exhaust(hog)
	d.checkOtherRequests("late")
	d.exhaust(hog + "2")
	d.process.Kill()
	d.exhaust(hog + "3")
	d.startWithoutSpace(hog + "2")
	d.check()
	d.stop()
	d.start()
	d.check()

	t.Log("space is freed")
	for _, name := range []string{hog, hog + "2", hog + "3", ballast} {
		suite.NoError(d, os.RemoveAll(name))
	}
	d.awaitWritable()
	d.process.Kill()
	d.start()
	d.check()
}

func newFullDisk(t *testing.T) *fullDisk {
	d := &fullDisk{T: t, acknowledged: map[string]map[int64]check.Hash{}, first: map[string]int64{}}
	// Only the data directory goes on the small disk, so that broker.log stays writable.
	data := filepath.Join(*smallDisk, "data")
	suite.NoError(d, os.Mkdir(data, 0o755))
	d.process = &Process{Binary: buildBroker(t), Dir: t.TempDir(),
		Settings: []string{"--shards", "2", "--log.segment.bytes", "16777216",
			"--log.segment.delete.delay.ms", "1000"}}
	suite.NoError(d, os.Symlink(data, d.process.DataDir()))
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(d.process.OutputTail())
		}
		if d.client != nil {
			d.client.Close()
		}
		suite.NoError(d, d.process.Close())
	})
	return d
}

func (d *fullDisk) stepContext() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), diskStepTimeout)
	d.Cleanup(cancel)
	return ctx
}

// start starts the broker, and waits until it serves.
func (d *fullDisk) start() {
	d.Helper()
	took, err := d.process.Start(d.stepContext())
	suite.NoError(d, err)
	d.Logf("started in %v", took.Round(time.Millisecond))
	if d.client != nil {
		return
	}
	// Disable retries so that the test sees errors.
	d.client, err = kgo.NewClient(clientOptions(target{seeds: []string{d.process.Self.Clients}},
		kgo.DisableIdempotentWrite(), kgo.RecordRetries(0), kgo.ProducerLinger(0))...)
	suite.NoError(d, err)
	d.admin = kadm.NewClient(d.client)
}

// startWithoutSpace starts the broker on a completely full disk. The broker must either start, or
// log that it is waiting for space and then start once the given file is deleted.
func (d *fullDisk) startWithoutSpace(file string) {
	d.Helper()
	suite.NoError(d, d.process.Launch())
	for ctx := d.stepContext(); wait.Sleep(ctx, retryBackoff); {
		if ping(d.process.Self.Clients) == nil {
			d.Log("started without free space")
			return
		}
		suite.NoError(d, d.process.Ended())
		if strings.Contains(d.process.OutputTail(), "starts as soon as") {
			d.Log("startup is waiting for free space")
			suite.NoError(d, os.Remove(file))
			suite.NoError(d, d.process.Await(d.stepContext()))
			return
		}
	}
	d.Fatal("the broker neither started nor logged a reason")
}

// stop shuts the broker down with SIGTERM.
func (d *fullDisk) stop() {
	d.Helper()
	began := time.Now()
	suite.NoError(d, d.process.child.Stop(syscall.SIGTERM, stepTimeout))
	d.process.child = nil
	d.Logf("stopped in %v", time.Since(began).Round(time.Millisecond))
}

func (d *fullDisk) create(name string) {
	d.Helper()
	_, err := d.admin.CreateTopic(d.stepContext(), 1, 1, nil, name)
	suite.NoError(d, err)
	d.acknowledged[name] = map[int64]check.Hash{}
}

// produce writes some records at once, and returns the first error.
func (d *fullDisk) produce(name string, size, count int) error {
	var records []*kgo.Record
	for range count {
		value := make([]byte, size)
		_, _ = rand.Read(value) // it never fails
		records = append(records, &kgo.Record{Topic: name, Value: value})
	}
	results := d.client.ProduceSync(d.stepContext(), records...)
	for _, r := range results {
		if r.Err == nil {
			d.acknowledged[name][r.Record.Offset] = hashOf(r.Record)
		}
	}
	return results.FirstErr()
}

// fill produces large records, then small ones, until they are rejected.
func (d *fullDisk) fill() {
	d.Helper()
	for _, size := range []int{largeBytes, smallBytes} {
		var err error
		for err == nil {
			err = d.produce("kept", size, 20)
		}
		if !errors.Is(err, kerr.KafkaStorageError) {
			d.Fatalf("produce to a full disk: got %v, want KAFKA_STORAGE_ERROR", err)
		}
	}
	d.Logf("%d records in all", len(d.acknowledged["kept"]))
}

// exhaust fills the remaining space with a file, as another program might.
func (d *fullDisk) exhaust(name string) {
	d.Helper()
	f, err := os.Create(name)
	suite.NoError(d, err)
	total, noise := 0, make([]byte, 1<<20)
	_, _ = rand.Read(noise) // it never fails
	for size := len(noise); size > 0; {
		n, err := f.Write(noise[:size])
		total += n
		if err != nil {
			size /= 2
		}
	}
	err = f.Sync()
	suite.NoError(d, f.Close())
	d.Logf("another program took %d KiB (%v)", total>>10, err)
}

// checkOtherRequests verifies that fetches, offset commits, DeleteRecords and DeleteTopics work.
func (d *fullDisk) checkOtherRequests(topic string) {
	d.Helper()
	d.check()
	for range 20 {
		d.committed++
		offsets := kadm.Offsets{}
		offsets.AddOffset("kept", 0, d.committed, -1)
		committed, err := d.admin.CommitOffsets(d.stepContext(), "group", offsets)
		suite.NoError(d, err)
		suite.NoError(d, committed.Error())
	}
	d.first["cut"] += 3
	cut := kadm.Offsets{}
	cut.AddOffset("cut", 0, d.first["cut"], -1)
	deleted, err := d.admin.DeleteRecords(d.stepContext(), cut)
	suite.NoError(d, err)
	suite.NoError(d, deleted.Error())
	_, err = d.admin.DeleteTopic(d.stepContext(), topic)
	suite.NoError(d, err)
	delete(d.acknowledged, topic)
	d.check()
}

// awaitWritable waits until the broker accepts records again, and produces some.
func (d *fullDisk) awaitWritable() {
	d.Helper()
	began := time.Now()
	produce := func() error { return d.produce("kept", smallBytes, 1) }
	if err := wait.For(context.Background(), retryBackoff, freeSpaceTimeout, produce); err != nil {
		d.Fatalf("records are rejected although there is free space: %v", err)
	}
	d.Logf("records are accepted again after %v", time.Since(began).Round(time.Millisecond))
	suite.NoError(d, d.produce("kept", largeBytes, 20))
}

// check verifies all acknowledged records and the group's committed offset.
func (d *fullDisk) check() {
	d.Helper()
	for name, want := range d.acknowledged {
		r := &recorder{}
		suite.NoError(d, scan(d.stepContext(), 1, &topic{name: name, partitions: 1}, r,
			target{seeds: []string{d.process.Self.Clients}}))
		got := r.history.Scans[0]
		if int64(got.LogStart) != d.first[name] {
			d.Errorf("%s starts at %d, want %d", name, got.LogStart, d.first[name])
		}
		read := map[int64]check.Hash{}
		for _, record := range got.Records {
			read[int64(record.Offset)] = record.Hash
		}
		for offset, hash := range want {
			if offset >= d.first[name] && read[offset] != hash {
				d.Fatalf("%s lost offset %d, which was acknowledged", name, offset)
			}
		}
	}
	if d.committed == 0 {
		return
	}
	offsets, err := d.admin.FetchOffsets(d.stepContext(), "group")
	suite.NoError(d, err)
	if at, _ := offsets.Lookup("kept", 0); at.At != d.committed {
		d.Errorf("the group committed offset %d, but OffsetFetch returned %d", d.committed, at.At)
	}
}
