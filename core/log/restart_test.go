package log_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
)

// A batch that is appended during Close must be synced to its segment too, because a clean shutdown
// removes the journal.
func TestAppendDuringClose(t *testing.T) {
	disk := disktest.New()
	withLog(t, disk, tiny(), func(tt *task.Task, n *node, l *log.Log) {
		mustAppend(t, l, records(3, 100, 1), 0)
		late := false
		disk.Before = func(op disktest.Op) error {
			if !late && op.Kind == "sync" && strings.HasSuffix(op.Name, ".timeindex") {
				late = true
				mustAppend(t, l, records(1, 100, 2), 3)
			}
			return nil
		}
		if err := n.close(tt, l); err != nil || !late {
			t.Errorf("closed, late %v: %v", late, err)
		}
	})
	disk = disk.PowerLoss(func(int) int { return 0 })
	withLog(t, disk, tiny(), func(_ *task.Task, _ *node, l *log.Log) {
		if err := l.Failed(); err != nil || l.LogEndOffset() != 4 {
			t.Errorf("the log ends at %d: %v", l.LogEndOffset(), err)
		}
	})
}

// After any kind of crash, a restart reads the journal but no segment.
func TestRestartReadsNoSegment(t *testing.T) {
	const partitions = 60
	disk := disktest.New()
	var ends []kafka.Offset
	withNode(t, disk, func(tt *task.Task, n *node) {
		logs, err := n.openAll(tt, partitions, tiny())
		if err != nil {
			t.Fatal(err)
		}
		for round := range 20 {
			for i, l := range logs[:partitions/2+round] {
				if err := n.home.Journal.AwaitReady(tt, 4000, kafka.Never); err != nil {
					t.Fatal(err)
				}
				mustAppend(t, l, records(2, 900+i, kafka.Timestamp(round)), 0)
			}
		}
		if err := n.home.Journal.Await(tt, n.home.Journal.Appended(), kafka.Never); err != nil {
			t.Fatal(err)
		}
		for _, l := range logs {
			ends = append(ends, l.LogEndOffset())
		}
	})
	for _, crash := range []*disktest.Disk{
		disk.Kill(), disk.PowerLoss(func(int) int { return 0 }),
		disk.PowerLoss(func(n int) int { return n - 1 }),
	} {
		crash.Before = func(op disktest.Op) error {
			if op.Kind == "read" && strings.HasSuffix(op.Name, ".log") {
				t.Error(op, op.Position, op.Length)
			}
			return nil
		}
		withNode(t, crash, func(tt *task.Task, n *node) {
			logs, err := n.openAll(tt, partitions, tiny())
			if err != nil {
				t.Fatal(err)
			}
			for i, l := range logs {
				if l.LogEndOffset() != ends[i] || l.Failed() != nil {
					t.Fatalf("log %d ends at %d, want %d: %v", i, l.LogEndOffset(), ends[i], l.Failed())
				}
			}
		})
	}
}

// The journal may be from an earlier copy of the directory, so recovery keeps the valid batches
// that follow it. It truncates an incomplete one.
func TestRestartKeepsBatchesThatTheJournalLacks(t *testing.T) {
	disk := disktest.New()
	var killed *disktest.Disk
	committed := records(1, 900, 1)
	withLog(t, disk, tiny(), func(tt *task.Task, _ *node, l *log.Log) {
		mustAppend(t, l, committed, 0)
		if err := l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never); err != nil {
			t.Fatal(err)
		}
		mustAppend(t, l, records(1, 7000, 2), 0)
		if err := l.WriteBuffered(); err != nil {
			t.Fatal(err)
		}
		killed = disk.Kill()
	})
	const name = "orders-0/00000000000000000000.log"
	whole := suite.Must(killed.Bytes(name))
	torn := killed.Kill()
	file := suite.Must(torn.Open(name))
	suite.NoError(t, errors.Join(file.Truncate(int64(len(whole)-1)), file.Close()))
	expect := func(disk *disktest.Disk, bytes int, end kafka.Offset) {
		withLog(t, disk, tiny(), func(_ *task.Task, _ *node, l *log.Log) {
			after := suite.Must(disk.Bytes(name))
			if len(after) != bytes || l.LogEndOffset() != end {
				t.Errorf("%d bytes and end %d, want %d and %d", len(after), l.LogEndOffset(), bytes, end)
			}
		})
	}
	expect(killed, len(whole), 2)
	expect(torn, len(committed), 1)
}

// The number of shards may change between runs. Recovery finds a log's entries in any shard's
// journal.
func TestShardCountChanges(t *testing.T) {
	disk := disktest.New()
	want := map[int][]string{}
	for run, shards := range []int{3, 1, 2, 5, 1} {
		loop := task.NewLoop(0)
		drive(loop, 0, func(tt *task.Task) {
			recovered, err := log.Recover(tt, disk, 0)
			if err != nil {
				t.Fatal(err)
			}
			begun, err := recovered.Begin(tt, disk, uint64(run), shards)
			if err != nil {
				t.Fatal(err)
			}
			var homes []*log.Home
			for shard := range shards {
				options := smallJournal()
				options.Run = begun
				j, err := journal.Open(tt, disk, loop, shard, options)
				if err != nil {
					t.Fatal(err)
				}
				homes = append(homes, log.NewHome(&env.World{Disk: disk, Loop: loop,
					Clock: &clock{}, Random: &counterRandom{}, OnWorker: runInline}, j))
			}
			for i := range 7 {
				n := &node{recovered: recovered, home: homes[i%shards]}
				l, err := n.openOne(tt, i, tiny())
				if err != nil {
					t.Fatal(err)
				}
				checkContents(t, tt, l, want[i])
				b := records(1+i, 300, kafka.Timestamp(run))
				mustAppend(t, l, b, kafka.LeaderEpoch(run))
				want[i] = append(want[i], string(b))
				if err := l.AwaitFlushed(tt, l.LogEndOffset(), kafka.Never); err != nil {
					t.Fatal(err)
				}
			}
		})
		disk = disk.PowerLoss(func(int) int { return 0 })
		loop.Close()
		entries, err := disk.List("journal")
		if err != nil {
			t.Fatal(err)
		}
		if files := len(entries) - 1; files != 2*shards {
			t.Errorf("run %d with %d shards has %d journal files", run, shards, files)
		}
	}
}

// foreignWriteTest is a directory that another program has written to since a clean shutdown.
type foreignWriteTest struct {
	name string
	// change modifies the directory. journal has the files of the last run's journal.
	change func(t *testing.T, disk *disktest.Disk, journal map[string][]byte)
	// wantErr is expected in the error of Recover. It is empty if the startup succeeds.
	wantErr string
}

func foreignWriteTests() []foreignWriteTest {
	const marker = ".kafka_cleanshutdown"
	kafka := func(t *testing.T, disk *disktest.Disk, _ map[string][]byte) {
		put(t, disk, marker, []byte(`{"version":0,"brokerEpoch":99}`))
	}
	putBack := func(t *testing.T, disk *disktest.Disk, journal map[string][]byte) {
		if err := disk.MakeDir("journal"); err != nil {
			t.Fatal(err)
		}
		for name, bytes := range journal {
			put(t, disk, name, bytes)
		}
	}
	remove := func(name string) func(*testing.T, *disktest.Disk, map[string][]byte) {
		return func(t *testing.T, disk *disktest.Disk, _ map[string][]byte) {
			if err := disk.Remove(name); err != nil {
				t.Fatal(err)
			}
		}
	}
	putNote := func(t *testing.T, disk *disktest.Disk, _ map[string][]byte) {
		put(t, disk, "odradek.journal-needed", []byte("run=1 shards=1\n"))
	}
	all := func(steps ...func(*testing.T, *disktest.Disk, map[string][]byte),
	) func(*testing.T, *disktest.Disk, map[string][]byte) {
		return func(t *testing.T, disk *disktest.Disk, journal map[string][]byte) {
			for _, step := range steps {
				step(t, disk, journal)
			}
		}
	}
	return []foreignWriteTest{
		{"Kafka was stopped", kafka, ""},
		{"Kafka's marker is damaged", func(t *testing.T, disk *disktest.Disk, _ map[string][]byte) {
			put(t, disk, marker, make([]byte, 30))
		}, ""},
		{"Kafka was killed", remove(marker), ""},
		{"Kafka was stopped, and the journal put back", all(kafka, putBack), ""},
		{"Kafka was killed, and the journal put back", all(remove(marker), putBack), ""},
		// A shutdown of Odradek 0.1 leaves the journal, and no saved States.
		{"Kafka was stopped, and only the journal is left",
			all(kafka, remove("odradek.log-states"), putBack), "remove journal to recover"},
		{"it was neither Kafka nor this node", all(), "remove odradek.log-states to recover"},
		{"it was neither, and an earlier copy left its journal", all(putBack, putNote),
			"remove odradek.log-states, journal and odradek.journal-needed to recover"},
	}
}

// Recovery adopts records that Kafka has appended since a clean shutdown. If nothing shows that
// Kafka has used the directory, the records look like the leftovers of a crash. Recovery then fails
// instead of truncating them, and succeeds with all records once the saved States are removed.
func TestForeignWrite(t *testing.T) {
	for _, file := range []string{"orders-0/00000000000000000000.log",
		"orders-0/00000000000000000003.log"} {
		for _, test := range foreignWriteTests() {
			t.Run(test.name+" "+file, func(t *testing.T) { testForeignWrite(t, test, file) })
		}
	}
}

func testForeignWrite(t *testing.T, test foreignWriteTest, name string) {
	disk := disktest.New()
	journal := map[string][]byte{}
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		mustAppend(t, l, records(3, 300, 1000), 1)
		disk.Before = func(op disktest.Op) error {
			if op.Kind == "rename" && op.Name == "odradek.log-states.new" {
				saveFiles(t, disk.Kill(), "journal", journal)
			}
			return nil
		}
		if err := n.close(tt, l); err != nil {
			t.Fatal(err)
		}
		disk.Before = nil
		file, err := disk.Open(name)
		if errors.Is(err, env.ErrNotExist) {
			file, err = disk.Create(name)
		}
		if err != nil {
			t.Fatal(err)
		}
		b := batch.NewBuilder()
		b.Append(2000, nil, []byte("of Kafka"))
		err = errors.Join(file.WriteAt(b.At(3, 1).Build(), kafka.Position(file.Size())),
			file.Sync(tt), disk.SyncDir(tt, "orders-0"), file.Close())
		if err != nil {
			t.Fatal(err)
		}
	})
	disk = disk.Kill()
	test.change(t, disk, journal)
	if test.wantErr != "" {
		drive(task.NewLoop(0), 0, func(tt *task.Task) {
			_, err := log.Recover(tt, disk, 0)
			if !errors.Is(err, log.ErrForeign) || !strings.Contains(err.Error(), test.wantErr) {
				t.Errorf("recovered: %v", err)
			}
		})
		removeJournal(t, disk)
	}
	withLog(t, disk, log.DefaultConfig(), func(_ *task.Task, _ *node, l *log.Log) {
		if end := l.LogEndOffset(); end != 4 || l.Failed() != nil {
			t.Errorf("the log ends at %d, want 4: %v", end, l.Failed())
		}
	})
}

// A shutdown can end before any of its steps. Kafka's checkpoints may then be outdated, so recovery
// must take the start offset from the journal or from the saved States.
func TestInterruptedShutdownKeepsTheLogStartOffset(t *testing.T) {
	disk := disktest.New()
	var images []*disktest.Disk
	withLog(t, disk, log.DefaultConfig(), func(tt *task.Task, n *node, l *log.Log) {
		mustAppend(t, l, records(3, 300, 1000), 1)
		mustAppend(t, l, records(3, 300, 1000), 1)
		suite.NoError(t, l.DeleteRecordsAndWait(tt, 2))
		disk.Before = func(disktest.Op) error {
			images = append(images, disk.Kill())
			return nil
		}
		suite.NoError(t, n.close(tt, l))
	})
	for step, image := range images {
		withLog(t, image, log.DefaultConfig(), func(_ *task.Task, n *node, l *log.Log) {
			if l.LogStartOffset() != 2 || l.LogEndOffset() != 6 || n.recovered.FromKafka {
				t.Errorf("after step %d, the log has the offsets [%d, %d), and FromKafka is %v",
					step, l.LogStartOffset(), l.LogEndOffset(), n.recovered.FromKafka)
			}
		})
	}
}

// saveFiles copies the files of a directory into a map.
func saveFiles(t *testing.T, disk *disktest.Disk, dir string, files map[string][]byte) {
	entries, err := disk.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if files[dir+"/"+e.Name], err = disk.Bytes(dir + "/" + e.Name); err != nil {
			t.Fatal(err)
		}
	}
}

// Without the clean shutdown marker the logs are scanned. The files may have only a producer's last
// batch, but retries of its earlier batches must still be detected.
func TestScanKeepsCachedBatchesOfStaleState(t *testing.T) {
	disk := disktest.New()
	config := log.DefaultConfig()
	config.FileDeleteDelayMs = 0
	send := func(sequence kafka.Sequence) batch.Batch {
		b := batch.NewBuilder().Producer(7, 0, sequence)
		b.Append(1_700_000_000_000, nil, []byte("value"))
		return b.Build()
	}
	withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
		for sequence := range kafka.Sequence(3) {
			mustAppend(t, l, send(sequence), 1)
			if err := l.Roll(); err != nil {
				t.Fatal(err)
			}
		}
		if err := l.DeleteRecordsAndWait(tt, 2); err != nil {
			t.Fatal(err)
		}
		tt.Sleep(time.Minute)
		if err := n.close(tt, l); err != nil {
			t.Fatal(err)
		}
	})
	disk = disk.Kill()
	if err := disk.Remove(".kafka_cleanshutdown"); err != nil {
		t.Fatal(err)
	}
	withLog(t, disk, config, func(_ *task.Task, _ *node, l *log.Log) {
		for sequence := range kafka.Sequence(3) {
			again, code, err := l.Append(send(sequence), 1)
			if err != nil || code != kafka.None || !again.Duplicate {
				t.Errorf("sequence %d, sent again: %+v, %v, %v", sequence, again, code, err)
			}
		}
	})
}

// An offline log stays offline across restarts, and its files are not changed.
func TestOfflineLogStaysOffline(t *testing.T) {
	disk := foreign(t)
	if err := disk.Corrupt("orders-0/00000000000000000000.log", 700); err != nil {
		t.Fatal(err)
	}
	var before []byte
	for range 3 {
		withLog(t, disk, tiny(), func(tt *task.Task, n *node, l *log.Log) {
			if l.Failed() == nil {
				t.Fatal("a damaged log was opened")
			}
			bytes, err := disk.Bytes("orders-0/00000000000000000000.log")
			if err != nil || before != nil && string(bytes) != string(before) {
				t.Fatal("the file was touched: ", err)
			}
			before = bytes
			if err := n.close(tt, l); err != nil {
				t.Fatal(err)
			}
		})
		disk = disk.Kill()
	}
}

// The first segment's snapshot has an open transaction, and compaction has removed its marker.
func TestScanDoesNotReopenATransaction(t *testing.T) {
	const now = 1_700_000_000_000
	for _, ended := range []bool{false, true} {
		disk := disktest.New()
		config := log.DefaultConfig()
		config.FileDeleteDelayMs = 0
		keyed := func(b *batch.Builder) batch.Batch {
			b.Append(now, []byte("key"), []byte("value"))
			return b.Build()
		}
		withLog(t, disk, config, func(tt *task.Task, n *node, l *log.Log) {
			mustAppend(t, l, keyed(batch.NewBuilder().Producer(7, 0, 0).Transactional()), 1)
			suite.NoError(t, l.Roll())
			second := keyed(batch.NewBuilder())
			if ended {
				second = batch.BuildMarker(batch.Abort, batch.TransactionMarker{}, 7, 0, now)
			}
			mustAppend(t, l, second, 1)
			mustAppend(t, l, keyed(batch.NewBuilder()), 1)
			suite.NoError(t, l.Roll())
			suite.NoError(t, l.DeleteRecordsAndWait(tt, 1))
			tt.Sleep(time.Minute)
			suite.NoError(t, n.close(tt, l))
		})
		disk = disk.Kill()
		put(t, disk, "orders-0/00000000000000000001.log", keyed(batch.NewBuilder().At(2, 1)))
		suite.NoError(t, disk.Remove(".kafka_cleanshutdown"))
		withLog(t, disk, config, func(_ *task.Task, _ *node, l *log.Log) {
			suite.NoError(t, l.Failed())
			if l.InTransaction(7, 0) == ended {
				t.Errorf("ended: %t, but %d transactions are open", ended, l.OpenTransactions())
			}
		})
	}
}
