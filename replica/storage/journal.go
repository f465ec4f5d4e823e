package storage

import (
	"cmp"
	"math"

	"odradek/core/base/budget"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/shard"
	"odradek/core/stats"
	"odradek/core/task"
)

// Runs is the startup state that shard 0 passes to every shard's OpenJournals.
type Runs struct {
	dirs []Dir
	lost map[kafka.TopicPartition]error
}

// BeginRuns starts a new journal run in each directory. A run is the set of journals that one
// broker process writes. BeginRuns is called on shard 0. From then until Finalize, Apache Kafka
// cannot open the directories.
func (s *Store) BeginRuns(t *task.Task) (Runs, error) {
	if id, absent := s.absentDir(); absent && id.IsAssigned() && s.unreadDir() == nil {
		s.World.Log.Warn("a log directory was removed or replaced", "directory_id", kafka.TopicID(id),
			"remedy", "if its disk is only unmounted, stop the node and mount it")
	}
	salts := s.World.Random.Fork("journal run")
	next := make([]journal.Run, len(s.All))
	for d := range s.recovered() {
		next[d.Index] = journal.Run{Number: d.Recovered.Journal.NextNumber(), Salt: salts.Uint64()}
	}
	if err := s.stampRuns(t, next); err != nil {
		return Runs{}, err
	}
	err := s.eachOnline(t, "begin a journal run", func(t *task.Task, d *Dir) error {
		d.run = next[d.Index]
		_, err := d.Recovered.Begin(t, d.Disk, d.run.Salt, d.journalCount())
		return err
	})
	runs := Runs{lost: s.lost}
	for _, d := range s.All {
		d.Returned = d.hasReturned()
		runs.dirs = append(runs.dirs, *d)
	}
	return runs, err
}

// journalCount returns the number of shards that write to the directory.
func (d *Dir) journalCount() int {
	if !d.holdsPartitions() {
		return 1
	}
	return d.store.World.Shards.Count()
}

// journalOptions returns the configured options or, by default, those that suit the volume.
func (d *Dir) journalOptions() journal.Options {
	options := d.store.journalOptions
	if options.FileBytes != 0 || options.FilesMax != 0 {
		return options
	}
	journals := 0
	for _, other := range d.store.All {
		if other == d || onOneVolume(d.Disk, other.Disk) {
			journals += other.journalCount()
		}
	}
	_, total := d.Disk.Space()
	options.FileBytes, options.FilesMax = budget.JournalSize(total, journals)
	return options
}

func onOneVolume(a, b env.Disk) bool {
	type onDevice interface{ Device() uint64 }
	first, firstKnown := a.(onDevice)
	second, secondKnown := b.(onDevice)
	return firstKnown && secondKnown && first.Device() == second.Device()
}

// OpenJournals opens this shard's journal in each directory.
func (s *Store) OpenJournals(t *task.Task, runs Runs) error {
	s.lost = runs.lost
	for i, d := range s.All {
		first := &runs.dirs[i]
		d.ID, d.Recovered, d.failed = first.ID, first.Recovered, cmp.Or(d.failed, first.failed)
		d.Returned = first.Returned
	}
	memory := s.MemoryShare(shard.JournalMemoryDivisor*len(s.All), math.MaxInt)
	return s.eachOnline(t, "open a journal", func(t *task.Task, d *Dir) error {
		if s.Index() >= d.journalCount() {
			return nil
		}
		options := d.journalOptions().Within(memory)
		options.SpreadLogs = s.World.Limit("logs of a spread journal", 1, options.SpreadLogs)
		options.Run = runs.dirs[d.Index].run
		j, err := journal.Open(t, d.Disk, s.World.Loop, s.Index(), options)
		if err != nil {
			return err
		}
		d.Journal = j
		j.OnFailure(d.Fail)
		// Even an idle shard writes an entry, so that the next startup need not scan all journal files
		// and can detect a lost journal.
		j.Append(journal.Entry{Kind: journal.Nothing})
		world := *s.World
		world.Disk = d.Disk
		d.Logs = log.NewHome(&world, j)
		d.Logs.Recovered = d.Recovered
		d.Logs.OnFirstRecords = d.recordFirstRecords
		d.Logs.OnTooFewFiles = s.OnTooFewFiles
		d.Logs.LimitFiles(s.filesPerDir())
		d.Logs.LimitBuffer(s.MemoryShare(shard.WriteBufferMemoryDivisor*len(s.All), math.MaxInt))
		return nil
	})
}

// filesPerDir returns the number of files that a shard keeps open in each directory, or 0 for no
// limit.
func (s *Store) filesPerDir() int { return (s.segmentsOpen + len(s.Dirs) - 1) / len(s.Dirs) }

// AwaitJournals waits until everything that this shard has journaled is durable. It returns
// ErrBlocked for a blocked directory.
func (s *Store) AwaitJournals(t *task.Task) error {
	return s.eachOnline(t, "await a journal", func(t *task.Task, d *Dir) error {
		if d.Journal == nil {
			return nil
		}
		end := d.Journal.Appended()
		return d.Await(t, func(until kafka.Instant) error { return d.Journal.Await(t, end, until) })
	})
}

// RequireJournals records on disk that recovery needs the journals of all shards from now on.
// Startup calls it twice, the second time with serving set. A directory that Apache Kafka used last
// stays marked as Kafka's until that second call.
func (s *Store) RequireJournals(t *task.Task, serving bool) error {
	return s.eachOnline(t, "require the journals", func(t *task.Task, d *Dir) error {
		if serving && !d.Recovered.FromKafka {
			return nil
		}
		return journal.Need(t, d.Disk, journal.Note{Run: d.run, Shards: d.journalCount(),
			Begun: true, Serves: serving || !d.Recovered.FromKafka})
	})
}

// AddMetrics adds the metrics of the journals and directories to a snapshot.
func (s *Store) AddMetrics(into *stats.Snapshot) {
	var sum journal.Stats
	var offline int64
	for _, d := range s.All {
		if d.Journal != nil {
			j := d.Journal.Stats()
			sum.Commits += j.Commits
			sum.Bytes += j.Bytes
			sum.Writing += j.Writing
			sum.StagedBytes += j.StagedBytes * stats.One(d.failed == nil)
		}
		if s.Index() == 0 {
			offline += stats.One(d.failed != nil)
			into.Add(stats.One(d.failed != nil), "kafka_log_logmanager_logdirectoryoffline",
				"logdirectory", d.Path)
		}
	}
	into.Add(offline, "kafka_log_logmanager_offlinelogdirectorycount")
	into.Add(sum.Commits, "odradek_journal_commits_total")
	into.Add(sum.Bytes, "odradek_journal_written_bytes_total")
	into.Add(sum.Writing.Milliseconds(), "odradek_journal_commit_time_ms_total")
	into.Add(sum.StagedBytes, "odradek_journal_staged_bytes")
}

// HasJournals reports whether BeginRuns has been called.
func (s *Store) HasJournals() bool { return s.Metadata.run.Number > 0 }
