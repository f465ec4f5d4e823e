package partitions

import (
	"slices"

	"odradek/core/base/opaque"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/order"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/storage"
)

// Observer is notified of events of the hosted partitions.
type Observer interface {
	// BecameLeader and LostLeadership are called when the node gains and loses leadership.
	BecameLeader(p *Hosted)
	LostLeadership(p *Hosted)
	// MayLead is called before a replica takes its role. If it returns false, the replica goes offline
	// until Table.AssignRole is called or the metadata changes again.
	MayLead(p *Hosted, metadata *image.Partition) bool
	// AssignmentChanged is called after a replica is given its leader and ISR, or is retired.
	AssignmentChanged(p *Hosted)
	// Removed is called when a partition has left the table, after its last AssignmentChanged.
	Removed(p *Hosted)
	// Reassigned is called when a reassignment has removed this broker's replica, whose log may still
	// be needed. handedOver is set if the replica was in the ISR, and the same change has made another
	// member the leader.
	Reassigned(p *Hosted, stray storage.Stray, handedOver bool)
	// UpdateFetchers is called when partitions were opened outside a metadata update.
	UpdateFetchers()
	// ReportReadError is called when reading a log has failed.
	ReportReadError(p *Hosted, err error)
}

// Table holds the partitions that a shard hosts, and the routes to those of all shards.
type Table struct {
	*shard.Context
	shards   shard.Siblings[*Table]
	store    *storage.Store
	observer Observer

	routes routes
	// lastTopic caches the route that CountTraffic used last.
	lastTopic *TopicRoute
	// behindUntil is when IsBehindProducers becomes false.
	behindUntil kafka.Instant
	// visitedAt is the latest wall time at which a sweep has set a deadline.
	visitedAt kafka.Timestamp
	byID      map[kafka.TopicPartition]*Hosted
	sorted    sortedList
	slots     slots
	memory    map[kafka.TopicID]*topicMemory
	// expirationMs is the producer.id.expiration.ms of the logs. expirationLowered is set, and
	// retentionDue notified, when it decreases.
	expirationMs      int64
	expirationLowered bool
	retentionDue      task.Signal
	// schedules order the partitions by the time of each sweep's next visit.
	schedules [sweepCount]opaque.Map[visit, struct{}]
	// cleaner is nil before the node serves, or if log.cleaner.enable is false.
	cleaner    *log.Cleaner
	watermarks watermarks
	// codecs is working memory for decompressing batches.
	codecs *batch.Codecs

	// offline are the errors of partitions that failed to open. offlineReported is set once the
	// startup report has consumed them.
	offline         []error
	offlineReported bool
	// unopened are the partitions that failed on a full disk, and that retryUnopened retries.
	// retrying is set while it does.
	unopened []kafka.TopicPartition
	retrying bool
	// detached has the partitions whose creation or removal waits for a directory. reopening is set
	// while reopenLater waits.
	detached  map[kafka.TopicPartition]bool
	reopening bool
	// deleting are the topics that are being deleted while the image still has them.
	deleting map[kafka.TopicID]bool
	// ImageIsAhead is set while the image may have replicas that the shard has not tried to open.
	ImageIsAhead bool
	// changing is held while a task opens or removes partitions.
	changing task.Lock
	// updatedInTurn counts the partitions that the lock holder has updated since it last yielded.
	updatedInTurn int
}

// New returns the Table of a shard.
func New(ctx *shard.Context, store *storage.Store, observer Observer) *Table {
	tbl := &Table{Context: ctx, store: store, observer: observer, codecs: new(batch.Codecs),
		byID: map[kafka.TopicPartition]*Hosted{}, detached: map[kafka.TopicPartition]bool{}}
	tbl.memory = map[kafka.TopicID]*topicMemory{}
	store.Adopt = tbl.adopt
	store.Owns = tbl.Owns
	store.HostedLog = tbl.logAt
	tbl.shards = shard.Register(ctx, tbl)
	store.OnDirFailed(tbl.dirFailed)
	tbl.routes = routes{map[string]*TopicRoute{}, map[kafka.TopicID]*TopicRoute{}}
	for k := range sweepCount {
		tbl.schedules[k] = newSchedule()
	}
	return tbl
}

// sortedList holds a shard's partitions in order. A task may wait while it iterates, so the list is
// never modified: All builds a new one after a change.
type sortedList struct {
	list []*Hosted
	// added and removed record the changes since list was built.
	added   []*Hosted
	removed bool
	// version counts changes of partitions and their roles.
	version int
}

// add inserts a partition into the table.
func (tbl *Table) add(id kafka.TopicPartition, hosted *Hosted) {
	tbl.byID[id] = hosted
	hosted.beginCounting()
	hosted.beginSweeps()
	tbl.sorted.added = append(tbl.sorted.added, hosted)
	tbl.sorted.version++
}

// remove deletes a partition from the table.
func (tbl *Table) remove(id kafka.TopicPartition) {
	tbl.byID[id].endSweeps()
	tbl.byID[id].endCounting()
	delete(tbl.byID, id)
	tbl.sorted.removed = true
	tbl.sorted.version++
	o := &tbl.sorted
	if listed := len(o.list) + len(o.added); listed > len(tbl.byID)+len(tbl.byID)/8 {
		// The lists must not keep removed partitions in memory until the next call of All.
		isRetired := func(h *Hosted) bool { return h.memory == nil }
		o.list = slices.DeleteFunc(slices.Clone(o.list), isRetired)
		o.added = slices.DeleteFunc(slices.Clone(o.added), isRetired)
	}
}

// logAt implements storage.Store.HostedLog.
func (tbl *Table) logAt(i int) *log.Log {
	if all := tbl.All(); i < len(all) {
		return all[i].Log
	}
	return nil
}

// All returns the shard's partitions in order. A caller that waits while iterating must check
// Retired.
func (tbl *Table) All() []*Hosted {
	o := &tbl.sorted
	if len(o.added) == 0 && !o.removed {
		return o.list
	}
	order.Sort(o.added, func(a, b *Hosted) int { return a.Partition.Compare(b.Partition) })
	merged := make([]*Hosted, 0, len(tbl.byID))
	add := func(hosted *Hosted) {
		if tbl.byID[hosted.Partition] == hosted {
			merged = append(merged, hosted)
		}
	}
	for _, hosted := range o.list {
		for len(o.added) > 0 && o.added[0].Partition.Compare(hosted.Partition) < 0 {
			add(o.added[0])
			o.added = o.added[1:]
		}
		if !o.removed {
			merged = append(merged, hosted)
		} else {
			add(hosted)
		}
	}
	for _, hosted := range o.added {
		add(hosted)
	}
	o.list, o.added, o.removed = merged, nil, false
	return merged
}

// RetireAll retires all partitions at shutdown, and returns their logs by directory.
func (tbl *Table) RetireAll() [][]*log.Log {
	logs := make([][]*log.Log, len(tbl.store.All))
	for _, hosted := range tbl.All() {
		tbl.endLeadership(hosted)
	}
	for _, hosted := range tbl.All() {
		hosted.Retired = true
		logs[hosted.Dir.Index] = append(logs[hosted.Dir.Index], hosted.Log)
	}
	tbl.sorted.version++
	return logs
}

// Get returns a partition, or nil if it is not open on this shard.
func (tbl *Table) Get(id kafka.TopicPartition) *Hosted { return tbl.byID[id] }

// Version changes whenever a partition is added, removed or assigned a role.
func (tbl *Table) Version() int { return tbl.sorted.version }

// Unsorted returns the partitions without the cost of sorting: older is the list that All last
// built, and newer has those added since. Both may include retired partitions.
func (tbl *Table) Unsorted() (older, newer []*Hosted) { return tbl.sorted.list, tbl.sorted.added }

// HostsAll reports whether every partition assigned to the shard is open, ignoring those with
// missing directories. It checks the current state, so a partition that failed on a full disk but
// was opened later counts as open.
func (tbl *Table) HostsAll() bool {
	for topic := range tbl.Image.Topics() {
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if tbl.HasReplica(id, p) && tbl.byID[id] == nil && !tbl.store.IsUnavailable(id) &&
				tbl.store.RecoveryError(id) == nil {
				return false
			}
		}
	}
	return true
}
