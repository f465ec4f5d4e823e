package tiered

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/simobjects"
)

var first = kafka.TopicPartition{Topic: kafka.TopicID{1}}

// fixture is a bucket with the topic "events" of two partitions.
type fixture struct {
	*simobjects.Bucket
	test   *testing.T
	task   *task.Task
	random uint64
	// onSegment, if set, is called once before the next download of a segment.
	onSegment func()
}

func (f *fixture) Uint64() uint64         { f.random++; return f.random }
func (f *fixture) Fork(string) env.Random { return f }

func (f *fixture) Get(t *task.Task, q env.GetRequest) (env.Object, error) {
	if hook := f.onSegment; hook != nil && strings.HasSuffix(q.Key, ".segment") {
		main := f.task
		f.onSegment, f.task = nil, t
		hook()
		f.task = main
	}
	return f.Bucket.Get(t, q)
}

func run(t *testing.T, body func(f *fixture)) {
	f, loop := &fixture{Bucket: simobjects.New(), test: t}, task.NewLoop(0)
	defer loop.Close()
	loop.Spawn("test", func(t *task.Task) {
		f.task = t
		suite.NoError(f.test, f.bucket().SwapTopic(t, &remote.Topic{ID: remote.ID(first.Topic),
			Name: "events", State: remote.Live, Partitions: 2}))
		body(f)
	})
	for loop.NextDeadline() != kafka.Never {
		loop.Turn(loop.NextDeadline())
	}
}

func (f *fixture) expect(got, want any) {
	f.test.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		f.test.Error(diff)
	}
}

func (f *fixture) bucket() *remote.Bucket {
	return &remote.Bucket{Store: f, Random: f, PageEntries: 2}
}

// commit changes the first partition's manifest, appends segments and deletes the orphans.
func (f *fixture) commit(edit func(*remote.Manifest), segments ...remote.Segment) *remote.Manifest {
	t, b := f.task, f.bucket()
	m, err := b.ManifestOrNew(t, first)
	suite.NoError(f.test, err)
	if m = m.Next(m.Writer); edit != nil {
		edit(m)
	}
	for _, s := range segments {
		u, err := b.Prepare(t, s, m.End, m.Writer, 0)
		suite.NoError(f.test, err)
		_, err = b.Put(t, m, u)
		suite.NoError(f.test, err, b.Append(t, m, u))
	}
	suite.NoError(f.test, b.Commit(t, m))
	m, _, err = b.DeleteOrphans(t, m, m.Writer, m.End)
	suite.NoError(f.test, err)
	return m
}

func (f *fixture) trim(start kafka.Offset) {
	f.commit(func(m *remote.Manifest) { suite.NoError(f.test, f.bucket().Trim(f.task, m, start)) })
}

func (f *fixture) read() (Directory, []Partition) {
	all, err := Directories(f.task, f.bucket())
	suite.NoError(f.test, err)
	partitions, err := Partitions(f.task, f.bucket(), all[0])
	suite.NoError(f.test, err)
	return all[0], partitions
}

// records returns a batch in leader epoch 4.
func records(b *batch.Builder, base kafka.Offset, count int) batch.Batch {
	b.At(base, 4)
	for range count {
		b.Append(1000, nil, []byte("value"))
	}
	return b.Build()
}

// segments returns segments of 3 offsets each.
func segments(base kafka.Offset, count int) (all []remote.Segment) {
	for i := range kafka.Offset(count) {
		b := batch.NewBuilder().Compress(batch.Snappy, batch.DefaultLevel)
		all = append(all, remote.Segment{Batches: records(b, base+3*i, 3)})
	}
	return all
}

// verify returns the first partition's intact segments and damaged ranges.
func (f *fixture) verify() string {
	_, partitions := f.read()
	verdicts, err := (&Reader{Bucket: f.bucket()}).Verify(f.task, partitions)
	suite.NoError(f.test, err)
	f.expect(len(verdicts[1].Faults), 0)
	text := fmt.Sprint(verdicts[0].Segments, " intact")
	for _, fault := range verdicts[0].Faults {
		text += fmt.Sprintf(", %d-%d", fault.Base, fault.End)
	}
	return text
}

func (f *fixture) key(part string) string {
	keys := f.Keys("")
	return keys[slices.IndexFunc(keys, func(key string) bool { return strings.Contains(key, part) })]
}

func TestVerifyReportsEachCorruptRange(t *testing.T) {
	run(t, func(f *fixture) {
		m := f.commit(nil, segments(0, 40)...)
		f.expect(f.verify(), "40 intact")
		f.Tamper(f.key("0030-33-"), nil)
		f.Tamper(f.key("0117-120-"), []byte("garbage"))
		f.Tamper(f.key("0051-63-"), []byte("{}")) // a page
		f.expect(f.verify(), "34 intact, 30-33, 51-63, 117-120")
		f.Tamper(remote.ManifestKey(m.ID()), nil)
		f.expect(f.verify(), "0 intact, -1--1")
	})
}

func TestVerifyComparesBatchesWithTheManifest(t *testing.T) {
	for _, edit := range []func(*remote.Manifest){
		func(m *remote.Manifest) { m.Epochs = append(m.Epochs, remote.EpochStart{Epoch: 5, Start: 3}) },
		func(m *remote.Manifest) { m.Entries[1].MaxTimestamp++ },
	} {
		run(t, func(f *fixture) {
			f.commit(nil, segments(0, 2)...)
			f.commit(edit)
			f.expect(f.verify(), "1 intact, 3-6")
		})
	}
}

func TestVerifyToleratesExpiryAndRewrites(t *testing.T) {
	run(t, func(f *fixture) {
		f.commit(nil, segments(0, 40)...)
		f.onSegment = func() { f.trim(90) }
		f.expect(f.verify(), "10 intact")
		f.onSegment = func() { f.commit(func(m *remote.Manifest) { m.Restart(90) }, segments(99, 7)...) }
		f.expect(f.verify(), "7 intact")
		// Another commit does not excuse the loss of a segment that is still listed.
		f.onSegment = func() { f.trim(91); f.Tamper(f.key("0117-120-"), nil) }
		f.expect(f.verify(), "6 intact, 117-120")
	})
}

// download returns the first partition's result, and a line for each of its files and batches.
func (f *fixture) download(to Target) (d Downloaded, lines []string) {
	to.Name = "events"
	_, partitions := f.read()
	plan, err := to.Plan(partitions)
	suite.NoError(f.test, err)
	suite.NoError(f.test, (&Reader{Bucket: f.bucket()}).Download(f.task, partitions, plan))
	files, _ := filepath.Glob(filepath.Join(plan[0].Path, "*.log"))
	for _, file := range files {
		data, err := os.ReadFile(file)
		suite.NoError(f.test, err)
		if mode := suite.Must(os.Stat(file)).Mode(); mode&0o027 != 0 {
			f.test.Errorf("%s has mode %v", file, mode)
		}
		lines = append(lines, filepath.Base(file))
		suite.NoError(f.test, (&remote.Segment{Batches: data}).Each(func(b batch.Batch) error {
			line := fmt.Sprintf("epoch %d producer %d:", b.LeaderEpoch(), b.ProducerID())
			for r := b.Records(batch.Limits{}); r.Next(); {
				line += fmt.Sprint(" ", b.Offset(r.Record()))
			}
			if _, kind, ok := batch.ReadEnd(b); ok {
				line += fmt.Sprint(" commits=", kind == batch.Commit)
			}
			lines = append(lines, line)
			return b.Check()
		}))
	}
	return plan[0], lines
}

func TestDownloadEndsOpenTransactions(t *testing.T) {
	run(t, func(f *fixture) {
		s := remote.Segment{Producers: make([]byte, 10+2*46),
			Aborted: []remote.AbortedTransaction{{ProducerID: 2, FirstOffset: 1, LastOffset: 9}}}
		for i := range 2 { // producer i+1 has an open transaction from offset i
			b := batch.NewBuilder().Transactional().Producer(kafka.ProducerID(i+1), 0, 0)
			s.Batches = append(s.Batches, records(b, kafka.Offset(i), 1)...)
			s.Producers[10+46*i+7], s.Producers[10+46*i+45] = byte(i+1), byte(i)
		}
		f.commit(nil, s)
		_, lines := f.download(Target{Dir: t.TempDir()})
		f.expect(lines[1:], []string{"epoch 0 producer -1: 0", "epoch 0 producer -1:"})
		_, lines = f.download(Target{Dir: t.TempDir(), Verbatim: true})
		f.expect(lines[1:], []string{"epoch 4 producer 1: 0", "epoch 4 producer 2: 1",
			"epoch 4 producer 1: 2 commits=true", "epoch 4 producer 2: 3 commits=false"})
		f.commit(func(m *remote.Manifest) { m.Mirror = true })
		_, lines = f.download(Target{Dir: t.TempDir(), Verbatim: true})
		f.expect(lines[1:], []string{"epoch 4 producer -1: 0", "epoch 4 producer -1:"})
	})
}

func TestDownloadStartsAtTheStartOffset(t *testing.T) {
	run(t, func(f *fixture) {
		f.commit(nil, segments(0, 3)...)
		f.onSegment = func() { f.trim(4) }
		_, lines := f.download(Target{Dir: t.TempDir()})
		f.expect(lines, []string{"00000000000000000003.log", "epoch 0 producer -1: 4 5",
			"epoch 0 producer -1: 6 7 8"})
		f.trim(20)
		_, lines = f.download(Target{Dir: t.TempDir()})
		f.expect(lines, []string{"00000000000000000020.log"})
		// Compaction leaves gaps, which may be too large for the index of one file.
		f.commit(nil, slices.Concat(segments(25, 1), segments(3e9, 1))...)
		_, lines = f.download(Target{Dir: t.TempDir()})
		f.expect([]string{lines[0], lines[2]},
			[]string{"00000000000000000020.log", "00000000003000000000.log"})
	})
}

func TestDownloadKeepsAMalformedFirstBatchWhole(t *testing.T) {
	run(t, func(f *fixture) {
		b := batch.NewBuilder().Compress(batch.Snappy, batch.DefaultLevel).At(0, 4)
		for _, delta := range []int32{1, 0, 2} {
			b.AppendAt(delta, 1000, batch.Record{})
		}
		f.commit(nil, remote.Segment{Batches: b.Build()})
		f.trim(1)
		_, lines := f.download(Target{Dir: t.TempDir()})
		f.expect(lines[1:], []string{"epoch 0 producer -1: 1 0 2"})
	})
}

func TestDownloadIsAtomicAndNeverOverwrites(t *testing.T) {
	run(t, func(f *fixture) {
		f.commit(nil, segments(0, 3)...)
		to, key := Target{Dir: t.TempDir()}, f.key("0006-9-")
		intact := f.Peek(key)
		f.Tamper(key, nil)
		d, _ := f.download(to)
		left, _ := filepath.Glob(filepath.Join(to.Dir, "*"))
		f.expect([]any{errors.Is(d.Err, env.ErrNotExist), left},
			[]any{true, []string{filepath.Join(to.Dir, "events-1")}})
		f.Tamper(key, intact)
		_, want := f.download(to)
		f.commit(nil, segments(9, 1)...)
		d, got := f.download(to)
		f.expect([]any{d.Existed, d.End, got}, []any{true, kafka.Offset(9), want})

		_, partitions := f.read()
		foreign := t.TempDir()
		suite.NoError(f.test, os.Mkdir(filepath.Join(foreign, "events-1"), 0o777))
		for _, to := range []Target{{to.Dir, "events", true}, {foreign, "events", false},
			{t.TempDir(), "../events", false}, {t.TempDir(), "", false}} {
			if _, err := to.Plan(partitions); err == nil {
				t.Errorf("%+v is accepted", to)
			}
		}
	})
}

func TestPurgeDeletesManifestsFirstAndTheTopicLast(t *testing.T) {
	run(t, func(f *fixture) {
		f.commit(nil, segments(0, 5)...)
		for i := range deletedMax {
			f.Tamper(fmt.Sprint(remote.PartitionPrefix(first), i, ".orphan"), []byte("x"))
		}
		f.Tamper("topics/other", []byte("kept"))
		d, _ := f.read()
		var steps []string
		f.Observe(func(c simobjects.Change) {
			step := fmt.Sprint(filepath.Base(c.Key), " ", c.New != nil)
			if strings.Contains(step, ".") {
				step = "records"
			}
			steps = append(steps, step)
		})
		suite.NoError(f.test, Purge(f.task, f.bucket(), d, true, func(int) {}))
		d, _ = f.read()
		f.expect(d.Topic.State, remote.Purging)
		suite.NoError(f.test, Purge(f.task, f.bucket(), d, false, func(int) {}))
		f.expect(slices.Compact(steps),
			[]string{"topic true", "manifest false", "records", "topic false"})
		f.expect(f.Keys(""), []string{"topics/other"})
	})
}

// full rejects writes while it has more than a number of objects.
type full struct {
	*fixture
	objectsMax int
}

func (s full) Put(t *task.Task, q env.PutRequest) (env.ObjectVersion, error) {
	if len(s.Keys("")) > s.objectsMax {
		return "", env.ErrNoSpace
	}
	return s.fixture.Put(t, q)
}

func TestPurgeFreesAFullStore(t *testing.T) {
	run(t, func(f *fixture) {
		f.commit(nil, segments(0, 3)...)
		d, _ := f.read()
		b := f.bucket()
		b.Store = full{f, len(f.Keys("")) - 1}
		suite.NoError(f.test, Purge(f.task, b, d, false, func(int) {}))
		f.expect(len(f.Keys("")), 0)
	})
}

func TestPurgeStopsIfTheDirectoryIsTaken(t *testing.T) {
	run(t, func(f *fixture) {
		f.commit(nil, segments(0, 3)...)
		take := func(int) {
			d, _ := f.read()
			d.Topic.State = remote.Live
			suite.NoError(f.test, f.bucket().SwapTopic(f.task, &d.Topic))
		}
		d, _ := f.read()
		take(0)
		before := f.Keys("")
		f.expect(errors.Is(Purge(f.task, f.bucket(), d, false, take), ErrChanged), true)
		f.expect(f.Keys(""), before)
		d, _ = f.read()
		f.expect(errors.Is(Purge(f.task, f.bucket(), d, false, take), ErrChanged), true)
		f.expect(len(f.Keys("")), len(before)-1) // the manifest
	})
}

func TestUnreadableTopicKeepsItsPartitions(t *testing.T) {
	run(t, func(f *fixture) {
		f.commit(nil, segments(0, 1)...)
		f.Tamper(f.key("/topic"), []byte("garbage"))
		d, partitions := f.read()
		f.expect([]any{errors.Is(d.Err, remote.ErrCorrupt), len(partitions), partitions[0].Manifest.End},
			[]any{true, 1, kafka.Offset(3)})
		suite.NoError(f.test, Purge(f.task, f.bucket(), d, false, func(int) {}))
		f.expect(len(f.Keys("")), 0)
	})
}

// lingering lists a directory that has no object.
type lingering struct {
	*fixture
	prefix string
}

func (l lingering) List(t *task.Task, q env.ListRequest) (env.ObjectPage, error) {
	page, err := l.fixture.List(t, q)
	if q.Prefix == remote.TopicsPrefix {
		page.Entries = append(page.Entries, env.ObjectEntry{Key: l.prefix})
	}
	return page, err
}

func TestDirectoryWithoutObjectsDoesNotCount(t *testing.T) {
	run(t, func(f *fixture) {
		f.Tamper(remote.ManifestKey(kafka.TopicPartition{Topic: kafka.TopicID{2}}), []byte("x"))
		store := lingering{f, remote.TopicPrefix(kafka.TopicID{3})}
		all, err := Directories(f.task, &remote.Bucket{Store: store, Random: f})
		suite.NoError(f.test, err)
		var ids []kafka.TopicID
		for _, d := range all {
			ids = append(ids, d.ID())
		}
		f.expect(ids, []kafka.TopicID{{2}, first.Topic})
	})
}
