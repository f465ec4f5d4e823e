package janitor

import (
	"errors"
	"slices"
	"strings"
	"time"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/remote"
	"odradek/core/shard"
	"odradek/core/stats"
	"odradek/core/task"
)

const (
	// passPause is the minimum time between passes, which batches metadata changes.
	passPause = 50 * time.Millisecond
	// visitsMax limits the directories that are updated concurrently.
	visitsMax = 8
)

// Cluster is the part of cluster.Manager that this package uses.
type Cluster interface {
	LeadingImage() *image.Image
	ConfirmLeadership(t *task.Task) bool
	HasBatch(t *task.Task, p image.Provenance) (has, known bool)
	SetClusterConfig(t *task.Task, name string, value func(*image.Image) *string) bool
}

// Janitor maintains the bucket while its node is the active controller. It does nothing on shards
// other than 0, or without an object store.
type Janitor struct {
	*shard.Context
	shards  shard.Siblings[*Janitor]
	cluster Cluster
	// term is the latest one, which may have ended.
	term   *term
	purged int64
}

// New returns the Janitor of a shard.
func New(ctx *shard.Context, c Cluster) *Janitor {
	j := &Janitor{Context: ctx, cluster: c}
	j.shards = shard.Register(ctx, j)
	return j
}

// ImageApplied is called after the shard has switched from before to its current image.
func (j *Janitor) ImageApplied(before *image.Image, changes image.Changes) {
	if j.World.Objects == nil || j.Index() != 0 {
		return
	}
	img := j.cluster.LeadingImage()
	switch {
	case img == nil:
		j.term = nil
	case j.term == nil || j.term.epoch != img.Provenance().LeaderEpoch:
		j.term = newTerm(j, img.Provenance().LeaderEpoch)
		j.term.request()
	case j.term.isAffected(img, before, changes):
		j.term.request()
	}
}

// isAffected reports whether a metadata change needs a pass.
func (m *term) isAffected(img, before *image.Image, changes image.Changes) bool {
	// The registration of a dedicated controller can switch the backup of state topics.
	wasBackedUp := controller.UploadsOf(m.Context, before).BacksUpState()
	switched := wasBackedUp != controller.UploadsOf(m.Context, m.Image).BacksUpState()
	if !switched && !isRelevant(before, m.Image, changes) {
		return false
	}
	return m.isNeeded(img) || storeInUse(img) != ""
}

// isRelevant reports whether a change can affect the bucket. Elections and ISR changes cannot.
func isRelevant(before, after *image.Image, changes image.Changes) bool {
	for _, id := range changes.Brokers {
		if !isSameBroker(before.Broker(id), after.Broker(id)) {
			return true
		}
	}
	return len(changes.Configs) > 0 || !before.SharesAccess(after) ||
		before.NextProducerID() != after.NextProducerID() ||
		len(before.Quorum().Voters) != len(after.Quorum().Voters) ||
		slices.ContainsFunc(changes.Topics, func(c image.TopicChange) bool {
			return c.Old == nil || c.New == nil || c.Old.PartitionCount() != c.New.PartitionCount() ||
				replicationFactor(c.Old) != replicationFactor(c.New)
		})
}

// isSameBroker reports whether two registrations, which may be nil, are equal for the janitor. A
// broker's count of first writes can change with every heartbeat.
func isSameBroker(a, b *image.Broker) bool {
	if a == nil || b == nil {
		return false
	}
	return a.Epoch == b.Epoch && a.Fenced == b.Fenced && slices.Equal(a.LogDirs, b.LogDirs)
}

// Recheck makes this node, if it is the active controller, read the owner and a topic again. An
// idle controller does not notice that they are lost or claimed, but a leader on any shard does.
func (j *Janitor) Recheck(id kafka.TopicID) {
	j.World.Loop.Spawn("recheck a remote topic", func(t *task.Task) {
		j.shards.On(t, 0, "recheck a remote topic", func(_ *task.Task, first *Janitor) {
			if m := first.term; first.isActive() && m.owns && !slices.Contains(m.rechecks, id) {
				m.rechecks = append(m.rechecks, id)
				m.request()
			}
		})
	})
}

// Failing reports whether this node is the active controller and cannot maintain the bucket. It is
// false in a cluster that is not known to use tiered storage.
func (j *Janitor) Failing() bool {
	return j.isActive() && j.term.isFailing()
}

func (j *Janitor) isActive() bool {
	if j.term == nil {
		return false
	}
	img := j.term.image()
	return img != nil && j.term.isNeeded(img)
}

// AddMetrics adds the active controller's metrics, once tiered storage is in use.
func (j *Janitor) AddMetrics(into *stats.Snapshot) {
	if !j.isActive() {
		return
	}
	deleted := int64(0)
	for _, d := range j.term.directories {
		deleted += stats.One(d.written && d.topic.State != remote.Live)
	}
	into.Add(stats.One(j.term.owns && j.term.owner.Generation != 0), "odradek_remote_owner")
	into.Add(stats.One(j.term.isFailing()), "odradek_remote_controller_failing")
	into.Add(deleted, "odradek_remote_deleted_topics")
	into.Add(j.purged, "odradek_remote_purged_topics_total")
}

// term is the janitor's state during one leadership of the quorum.
type term struct {
	*Janitor
	epoch  kafka.LeaderEpoch
	bucket *remote.Bucket
	// running is set while the task exists. changed is set if the metadata has changed since the
	// latest pass began.
	running, changed bool
	wake             task.Signal

	ownership
	// failure is the result of the latest check of the owner.
	failure failure
	// directories is sorted by prefix. listed is set once it includes those in the bucket.
	directories []*directory
	listed      bool
	// rechecks lists the topics that the next pass must read.
	rechecks []kafka.TopicID
	backup   backupState
	// uploads caches the stored topics of uploadsImage.
	uploads      controller.Uploads
	uploadsImage *image.Image
	// logged holds the failures that have been logged since everything last succeeded.
	logged map[string]bool
}

func newTerm(j *Janitor, epoch kafka.LeaderEpoch) *term {
	return &term{Janitor: j, epoch: epoch, logged: map[string]bool{},
		bucket: &remote.Bucket{Store: j.World.Objects, Random: j.World.Random.Fork("janitor")}}
}

// image returns the committed metadata, or nil if the term has ended.
func (m *term) image() *image.Image {
	img := m.cluster.LeadingImage()
	if img == nil || m.term != m || img.Provenance().LeaderEpoch != m.epoch {
		return nil
	}
	return img
}

// isNeeded reports whether the cluster is known to use the bucket.
func (m *term) isNeeded(img *image.Image) bool {
	return m.owns || m.hasStoredTopics(img)
}

func (m *term) hasStoredTopics(img *image.Image) bool {
	return !controller.UploadsOf(m.Context, img).IsEmpty()
}

// request schedules a pass.
func (m *term) request() {
	m.changed = true
	m.wake.Notify()
	if !m.running {
		m.running = true
		m.World.Loop.Spawn("maintain remote storage", m.run)
	}
}

func (m *term) run(t *task.Task) {
	for due := t.Now(); m.image() != nil && (m.changed || due != kafka.Never); {
		if !m.changed && t.Now() < due {
			_ = m.wake.Wait(t, due, "work on remote storage") // the loop checks the deadline
		} else if due = m.pass(t); m.changed || due != kafka.Never {
			t.Sleep(passPause)
		}
	}
	m.running = false
}

// pass brings the bucket up to date, and returns when the next pass is due.
func (m *term) pass(t *task.Task) (due kafka.Instant) {
	changed := m.changed
	m.changed, m.backup.stale = false, m.backup.stale || changed
	if err := m.releaseStore(t); err != nil {
		m.note(&m.failure, err)
		return m.failure.retryAt
	}
	if m.failure.blocks(t.Now(), changed) {
		return m.failure.retryAt
	}
	err := m.checkOwner(t)
	if err == nil && !m.listed {
		err = m.list(t)
	}
	if err == nil {
		err = m.recordStore(t)
	}
	if errors.Is(err, errUnused) {
		m.failure = failure{}
		return kafka.Never
	}
	if m.note(&m.failure, err); err != nil {
		return m.failure.retryAt
	}
	due = min(m.visitAll(t, changed), m.removeEnded(t), m.updateBackup(t), m.deleteOldBackups(t))
	if len(m.logged) > 0 && !m.isFailing() && m.image() != nil {
		clear(m.logged)
		m.World.Log.Info("the controller can maintain remote storage again")
	}
	return due
}

// list adds the bucket's directories.
func (m *term) list(t *task.Task) error {
	err := m.eachDirectory(t, func(prefix string) error {
		m.directory(prefix)
		return nil
	})
	m.listed = err == nil
	return err
}

// eachDirectory calls visit for the directories in the bucket that are named after a topic ID.
func (m *term) eachDirectory(t *task.Task, visit func(prefix string) error) error {
	return m.bucket.List(t, remote.TopicsPrefix, true, func(e env.ObjectEntry) (bool, error) {
		if _, ok := anyID(e.Key); !ok {
			return true, nil
		}
		return true, visit(e.Key)
	})
}

// anyID returns a topic ID that has a directory.
func anyID(prefix string) (id kafka.TopicID, ok bool) {
	name := strings.TrimSuffix(strings.TrimPrefix(prefix, remote.TopicsPrefix), "/")
	id, err := kafka.ParseTopicID(name + "AAAAAA")
	return id, err == nil && remote.TopicPrefix(id) == prefix
}

// directory returns the state of a directory, which it adds if necessary.
func (m *term) directory(prefix string) *directory {
	i, found := m.find(prefix)
	if !found {
		m.directories = slices.Insert(m.directories, i, &directory{prefix: prefix})
	}
	return m.directories[i]
}

func (m *term) find(prefix string) (int, bool) {
	return slices.BinarySearchFunc(m.directories, prefix,
		func(d *directory, prefix string) int { return strings.Compare(d.prefix, prefix) })
}

// assign gives each directory its topics in the metadata.
func (m *term) assign(img *image.Image) {
	for _, d := range m.directories {
		d.tiered, d.ended = nil, nil
	}
	if uploads := controller.UploadsOf(m.Context, img); !uploads.IsOff() {
		for topic := range img.TopicsByID() {
			if uploads.Includes(topic.Name) {
				d := m.directory(remote.TopicPrefix(topic.ID))
				d.tiered = append(d.tiered, topic.ID)
			}
		}
	}
	for _, id := range m.rechecks {
		m.directory(remote.TopicPrefix(id)).read = false
	}
	m.rechecks = nil
	for _, id := range endedTopics(img) {
		d := m.directory(remote.TopicPrefix(id))
		d.ended = append(d.ended, id)
	}
}

// isStored reports whether a topic's leaders upload its records.
func (m *term) isStored(img *image.Image, id kafka.TopicID) bool {
	if img != m.uploadsImage {
		m.uploads, m.uploadsImage = controller.UploadsOf(m.Context, img), img
	}
	return m.uploads.IncludesID(id)
}

// visitAll updates the directories, and returns when the next one is due.
func (m *term) visitAll(t *task.Task, changed bool) (due kafka.Instant) {
	img := m.image()
	if img == nil {
		return kafka.Never
	}
	m.assign(img)
	round := round{sweepsLeft: visitsMax}
	task.Each(t, "update a remote topic", len(m.directories), visitsMax, func(t *task.Task, i int) {
		switch d := m.directories[i]; {
		case d.failure.blocks(t.Now(), changed):
			d.due = d.failure.retryAt
		case round.interrupted:
			d.due = t.Now().Plus(retryPauseMin)
		default:
			m.visit(t, d, &round)
		}
	})
	if round.kept > 0 {
		m.World.Log.Warn("remote storage has topics that this cluster does not know, and keeps them",
			"topics", round.kept, "example", round.example, "remedy", "restore each with `odradek "+
				"remote restore TOPIC`, or delete it with `odradek remote purge TOPIC`")
	}
	m.directories = slices.DeleteFunc(m.directories, func(d *directory) bool { return d.gone })
	due = kafka.Never
	for _, d := range m.directories {
		due = min(due, d.due)
	}
	if round.again {
		return t.Now()
	}
	return due
}

// round is the state that the visits of one pass share.
type round struct {
	// sweepsLeft limits the work on purges, so that they do not delay a new topic.
	sweepsLeft int
	// interrupted skips the remaining directories. again requests another pass.
	interrupted, again bool
	// kept counts the unknown topics that were found, and example names one.
	kept    int
	example string
}
