package storage

import (
	"cmp"
	"errors"
	"iter"
	"slices"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/record"
	"odradek/core/shard"
	"odradek/core/task"
)

// Store is a shard's view of the log directories.
type Store struct {
	*shard.Context
	shards shard.Siblings[*Store]
	// Dirs are the entries of log.dirs. Metadata is the directory of the metadata log. All is Dirs,
	// with Metadata appended if it is not already among them.
	Dirs, All []*Dir
	Metadata  *Dir
	// Prefer, if set, returns the directory that an operator has requested for a new replica, or nil.
	Prefer func(topic string, partition kafka.Partition) *Dir
	// OnTooFewFiles is passed to each log.Home.
	OnTooFewFiles func(busyLogs, limit int)

	journalOptions journal.Options
	segmentsOpen   int
	// opened counts the calls of OpenLog.
	opened int
	// placed has the directory of each replica that this shard has opened.
	placed map[kafka.TopicPartition]*Dir
	// lost maps each replica whose records may be in an unavailable directory to an error that
	// explains this. Shard 0 fills the map before any partition is opened, and all shards share it.
	lost map[kafka.TopicPartition]error
	// dropped are the partitions whose recovered log was deleted, by a reassignment or a repair.
	dropped     map[kafka.TopicPartition]bool
	onPlaced    []func(kafka.TopicPartition, *Dir)
	onDirFailed []func(*Dir)
	stalls      stalls
	// changesCounted is notified when Dir.changes is updated.
	changesCounted task.Signal
	// Adopt is called when a log creation finishes in the background, after OpenLog has returned
	// ErrDetached for it. l is nil if the creation failed.
	Adopt func(t *task.Task, topic string, id kafka.TopicPartition, l *log.Log, d *Dir)
	// Owns reports whether a partition belongs to this shard.
	Owns func(kafka.TopicPartition) bool
	// HostedLog returns the log of the shard's ith partition, or nil after the last one.
	HostedLog func(i int) *log.Log
	// edits are the uncommitted changes of the catalogue. sendEdits runs while there are any.
	edits []edit

	// The remaining fields are used only on shard 0. catalog is nil unless the node is a broker.
	catalog       *catalogFile
	catalogClosed bool
	// firstWrites is the result of FirstWrites.
	firstWrites uint64
	// startedEmpty names the sole replicas for which the last Reconcile has found no log or records.
	startedEmpty []string
	// unassigned has the strays of removed replicas, from Reconcile until TakeUnassigned.
	unassigned []Stray
	// removed has the topics whose deletion startup has seen, until TakeUnassigned.
	removed []kafka.TopicID
	// missed has the replicas that markMissing has added to a directory's missing logs.
	missed      map[kafka.TopicPartition]bool
	metadataLog *log.Log
	inventory   inventory
	files       nodeFiles
	// setups counts the running calls of Setup.
	setups    int
	setupDone task.Signal
}

// New returns the Store of a shard.
func New(ctx *shard.Context, options journal.Options, segmentsOpen int) *Store {
	s := &Store{Context: ctx, journalOptions: options, segmentsOpen: segmentsOpen,
		placed: map[kafka.TopicPartition]*Dir{}, lost: map[kafka.TopicPartition]error{},
		dropped: map[kafka.TopicPartition]bool{}, missed: map[kafka.TopicPartition]bool{}}
	s.shards = shard.Register(ctx, s)
	for i, entry := range ctx.World.LogDirs {
		d := &Dir{Index: i, Path: entry.Path, Disk: entry.Disk, store: s}
		if s.Dirs = append(s.Dirs, d); entry.Disk == ctx.World.Disk {
			s.Metadata = d
		}
	}
	if s.All = slices.Clone(s.Dirs); s.Metadata == nil {
		s.Metadata = &Dir{Index: len(s.Dirs), Path: ctx.Node.LogDir, Disk: ctx.World.Disk, store: s}
		s.All = append(s.All, s.Metadata)
	}
	if s.Dirs == nil {
		s.Dirs = s.All
	}
	return s
}

// OpenMetadataLog opens or creates the metadata log. CloseLogs closes it.
func (s *Store) OpenMetadataLog(t *task.Task, settings log.Config) (_ *log.Log, err error) {
	s.opened++
	d, id := s.Metadata, kafka.TopicPartition{Topic: kafka.MetadataTopicID()}
	if known, ok := d.Recovered.Find(id); ok {
		s.metadataLog, err = d.openRecovered(t, known, settings)
	} else if err = d.Recovered.WhyMissing(id); err == nil {
		s.metadataLog, err = log.Create(t, d.Logs, kafka.MetadataTopic, id, settings)
	}
	return s.metadataLog, err
}

// OpenLog opens a partition's recovered log, or creates a new one. assigned is the replica's
// directory in the metadata. OpenLog passes disk errors to Dir.Fail before it returns them.
func (s *Store) OpenLog(t *task.Task, topic string, id kafka.TopicPartition, assigned record.UUID,
	settings log.Config) (l *log.Log, d *Dir, err error) {
	s.opened++
	d, known := s.find(id)
	if at := cmp.Or(s.placed[id], d); at != nil && at.failed != nil {
		s.placed[id] = at
		return nil, nil, at.failed
	}
	if known != nil {
		l, err = d.openRecovered(t, known, settings)
	} else if err = s.RecoveryError(id); err != nil {
		return nil, nil, err
	}
	for retry := known == nil; retry; {
		d = s.choose(topic, id, assigned)
		if l, err = d.tryCreate(t, topic, id, settings); errors.Is(err, ErrDetached) {
			s.Place(id, d) // the controller then elects a leader whose directory responds
			return nil, nil, err
		}
		retry = d.failed != nil || errors.Is(err, env.ErrHung) && s.AcceptsLogs()
	}
	if (err == nil || known != nil) && !s.IsLost(id) {
		s.Place(id, d)
	}
	return l, d, cmp.Or(d.failed, err)
}

func (d *Dir) openRecovered(t *task.Task, known *log.RecoveredLog, settings log.Config) (*log.Log,
	error) {
	l, err := log.Open(t, d.Logs, known, settings)
	if err != nil {
		d.openFailed(err)
		return nil, err
	}
	known.Release()
	return l, nil
}

// eagerLogsMax is the number of logs that a shard opens before it defers creating the directories
// of new logs. With fewer logs, creating each directory at once is fast enough, and the first
// append then need not do it.
const eagerLogsMax = 256

func (d *Dir) create(t *task.Task, topic string, id kafka.TopicPartition, settings log.Config) (
	*log.Log, error) {
	w, create := d.store.World, log.Create
	deferred := d.store.opened > w.Limit("logs created with a directory", 1, eagerLogsMax)
	w.Trace.Sometimes("a log is created without a directory", deferred)
	if deferred {
		create = log.CreateDeferred
	}
	l, err := create(t, d.Logs, topic, id, settings)
	if err != nil {
		d.openFailed(err)
	} else {
		d.recordCreation(id)
	}
	if name := log.DirName(topic, id.Partition); slices.Contains(d.Recovered.Strays, name) {
		w.Log.Warn("a directory without a topic ID is renamed to make way for a new log",
			"directory", d.PathOf(name+".*"+straySuffix), "remedy", StrayRemedy)
		d.straysChanged(t)
	}
	return l, err
}

func (d *Dir) openFailed(err error) {
	if !errors.Is(err, log.ErrCorrupt) {
		d.Fail(err)
	}
}

// Place records that a replica of this shard is in a directory.
func (s *Store) Place(id kafka.TopicPartition, d *Dir) {
	s.placed[id] = d
	for _, fn := range s.onPlaced {
		fn(id, d)
	}
}

// OnPlaced registers a function that Place calls. It must not wait.
func (s *Store) OnPlaced(fn func(kafka.TopicPartition, *Dir)) {
	s.onPlaced = append(s.onPlaced, fn)
}

// DirOf returns the directory of a replica of this shard, even a failed one, or nil.
func (s *Store) DirOf(id kafka.TopicPartition) *Dir { return s.placed[id] }

// Unplace undoes Place for a deleted replica, and removes it from the catalogue.
func (s *Store) Unplace(id kafka.TopicPartition) {
	delete(s.placed, id)
	s.recordRemoval(id)
}

// Discard makes later calls of OpenLog ignore the partition's previous log.
func (s *Store) Discard(id kafka.TopicPartition) {
	if s.HasLog(id) || s.RecoveryError(id) != nil {
		s.dropped[id] = true
	}
	s.Unplace(id)
}

// find returns a partition's recovered log and its directory, or nil.
func (s *Store) find(id kafka.TopicPartition) (*Dir, *log.RecoveredLog) {
	for d := range s.recovered() {
		if known, ok := d.Recovered.Find(id); ok && !s.dropped[id] {
			return d, known
		}
	}
	return nil, nil
}

// recovered iterates over the directories that were recovered, even if they have failed since.
func (s *Store) recovered() iter.Seq[*Dir] {
	return func(yield func(*Dir) bool) {
		for _, d := range s.All {
			if d.Recovered != nil && !yield(d) {
				return
			}
		}
	}
}

// HasLog reports whether startup has found a log of the partition, even one that stays offline.
func (s *Store) HasLog(id kafka.TopicPartition) bool {
	_, known := s.find(id)
	return known != nil
}

// RecoveredEpoch returns the last leader epoch of an intact log that is not open yet, or
// kafka.NoLeaderEpoch.
func (s *Store) RecoveredEpoch(id kafka.TopicPartition) kafka.LeaderEpoch {
	_, known := s.find(id)
	if known == nil || known.Err != nil {
		return kafka.NoLeaderEpoch
	}
	return known.LastLeaderEpoch()
}

// IsLost reports whether a replica's records may be in a directory that startup could not read.
func (s *Store) IsLost(id kafka.TopicPartition) bool { return s.lost[id] != nil && !s.dropped[id] }

// RecoveryError returns the reason why startup could not recover a partition's log, or nil.
func (s *Store) RecoveryError(id kafka.TopicPartition) error {
	if s.dropped[id] {
		return nil
	}
	if _, known := s.find(id); known != nil {
		return known.Err
	}
	if err := s.lost[id]; err != nil {
		return err
	}
	for d := range s.recovered() {
		if err := d.Recovered.WhyMissing(id); err != nil {
			return err
		}
	}
	return nil
}

// IsUnavailable reports whether a replica is offline because of a failed or absent directory.
func (s *Store) IsUnavailable(id kafka.TopicPartition) bool {
	d := s.placed[id]
	return d != nil && d.failed != nil || s.IsLost(id)
}
