package janitor

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"odradek/controller"
	"odradek/controller/lineage"
	"odradek/controller/quorum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/remote"
	"odradek/core/task"
)

// witnessesMax limits the witnesses of each kind.
const witnessesMax = 16

const replacedMessage = "replaced a lost or corrupt object in remote storage"

// ownership is what a term knows about the bucket's owner.
type ownership struct {
	// owner is the object that the term last wrote. Its Version is empty if a write may be pending.
	owner remote.Owner
	// owns is set if the latest answer was that this cluster is the owner.
	owns bool
	// highest is the highest generation that this cluster is known to have used. Leaders may have
	// written it to their manifests, which would fence them in any lower one.
	highest int64
	// rewound is a generation with an object that the metadata does not follow, or 0.
	rewound int64
	// unproven is set if the metadata log no longer reaches back to the owner that the term found.
	unproven bool
	// replaces is set until a lost owner has been written again.
	replaces bool
}

// checkOwner returns nil if this cluster owns the bucket, and updates or creates the owner.
func (m *term) checkOwner(t *task.Task) error {
	o, err := m.bucket.Owner(t)
	err = m.confirm(t, remote.OwnerKey, err)
	img := m.image()
	switch lost := isLost(err); {
	case img == nil:
		return errOutdated
	case (lost || errors.Is(err, remote.ErrFormat)) && !m.isNeeded(img):
		return errUnused
	case lost:
		o, err = m.newOwner(t, o.Version)
	case err == nil && (o.Version != m.owner.Version || o.Generation == m.rewound ||
		o.Generation < m.highest):
		err = m.adopt(t, &o, img)
	}
	if img = m.image(); err != nil {
		return err
	} else if img == nil {
		return errOutdated
	}
	m.owns = true
	current := witnesses(controller.ViewOf(m.Context).At(img))
	if o.Version != "" && o.Version == m.owner.Version && o.Generation == m.owner.Generation &&
		slices.Equal(o.Witnesses, current) {
		return nil
	}
	if err := m.bucket.Probe(t, fmt.Sprintf("controller-%d", m.Node.NodeID)); err != nil {
		return err
	}
	o.Witnesses, o.Metadata, m.owner.Version = current, positionOf(img, o.Generation), ""
	err = m.bucket.SwapOwner(t, &o)
	if errors.Is(err, env.ErrNoSpace) && o.Generation == m.owner.Generation && !m.replaces {
		return nil // the term's earlier witnesses must do until a purge has freed space
	} else if err != nil {
		return err
	}
	if m.replaces {
		m.replaces = false
		m.World.Log.Warn(replacedMessage, "key", remote.OwnerKey)
	}
	if o.Generation != m.owner.Generation {
		m.directories, m.listed, m.backup = nil, false, backupState{stale: true}
		m.logGeneration(o.Generation)
	}
	m.owner, m.highest = o, o.Generation
	return nil
}

func (m *term) logGeneration(generation int64) {
	if m.rewound == 0 || m.rewound+1 != generation {
		m.World.Log.Info("this cluster owns remote storage", "generation", generation)
		return
	}
	m.World.Log.Warn("the metadata may have lost changes, so remote storage starts a new generation",
		"generation", generation, "remedy", "none; topics that the metadata lacks are kept and reported")
}

// adopt checks an owner that another term or a restore wrote. It advances the generation if the
// metadata has lost changes, or if the owner is an outdated copy.
func (m *term) adopt(t *task.Task, o *remote.Owner, img *image.Image) error {
	known := append(voterDirectories(img), brokerDirectories(img)...)
	if !o.Is(m.ClusterID, func(id remote.ID) bool {
		return img.TopicByID(kafka.TopicID(id)) != nil || slices.Contains(known, id) ||
			slices.Contains(endedTopics(img), kafka.TopicID(id))
	}) {
		return m.notOwner(img, o, "another cluster")
	}
	if o.Generation < m.highest {
		if !m.cluster.ConfirmLeadership(t) {
			return errOutdated
		}
		o.Generation, m.replaces = m.highest+1, true
		return nil
	}
	if o.Generation != m.rewound {
		if o.Metadata.Generation != o.Generation {
			return nil // a restore has claimed the bucket for this cluster
		}
		if m.highest == 0 {
			if err := m.checkMoved(t, img); err != nil {
				return err
			}
		}
		if order := m.compare(t, o.Metadata); order != contradicted {
			m.unproven = m.unproven || order == unknown
			return nil
		}
	}
	if o.Metadata.Generation == o.Generation && (o.Metadata.Epoch-m.epoch >= quorum.GenerationGap ||
		m.owner.Generation != 0 && o.Generation > m.owner.Generation) {
		return m.notOwner(img, o, "a copy or fork of this cluster")
	}
	if !m.cluster.ConfirmLeadership(t) || m.image() == nil {
		return errOutdated // the writer was a later controller
	}
	m.rewound = o.Generation
	o.Generation++
	return nil
}

func (m *term) notOwner(img *image.Image, o *remote.Owner, who string) error {
	if m.owns = false; !m.isNeeded(img) {
		return errUnused
	}
	return &rejection{"this cluster does not own remote storage, so nothing is uploaded",
		fmt.Sprintf("the owner is %s, with cluster ID %s, in generation %d", who, o.ClusterID,
			o.Generation),
		"if that cluster is still in use, set " + config.RemoteStorageURL + " to another prefix; " +
			"otherwise take over with `odradek remote restore --all` or `odradek remote claim`"}
}

// newOwner returns an owner to replace one that is missing, or corrupt with a version. Its
// generation is above all others, unless this metadata provably wrote the latest one.
func (m *term) newOwner(t *task.Task, corrupt env.ObjectVersion) (remote.Owner, error) {
	// latest is the highest generation. ours is set if the metadata knows one of its topics, and
	// proven if it follows all of them. used is set if it knows a topic of any generation.
	latest, ours, proven, used := int64(0), false, false, false
	add := func(generation int64, known, follows bool) {
		used = used || known
		if generation > latest {
			latest, ours, proven = generation, known, follows
		} else if generation == latest {
			ours, proven = ours || known, proven && follows
		}
	}
	err := m.eachDirectory(t, func(prefix string) error {
		topic, err := m.bucket.Topic(t, prefix)
		if err = m.confirm(t, remote.TopicKey(prefix), err); isLost(err) {
			topic, err = m.reconstruct(t, prefix)
		}
		img := m.image()
		if err != nil || img == nil {
			return cmp.Or(err, errOutdated)
		}
		follows := hasPosition(&topic) && m.compare(t, topic.Metadata) == followed
		add(topic.Generation, follows || img.TopicByID(kafka.TopicID(topic.ID)) != nil, follows)
		return nil
	})
	img := m.image()
	if err != nil || img == nil {
		return remote.Owner{}, cmp.Or(err, errOutdated)
	}
	if corrupt == "" && !used && storeInUse(img) != "" {
		return remote.Owner{}, m.wrongStore(img)
	}
	if corrupt != "" && latest > 0 && !ours {
		m.owns = false
		return remote.Owner{}, &rejection{
			"the owner of remote storage is unknown, so nothing is uploaded",
			"the object `" + remote.OwnerKey + "` is corrupt, and the latest topics are not this cluster's",
			"if no other cluster uses the prefix, take over with `odradek remote claim`"}
	}
	if latest > 0 && !ours && !controller.ViewOf(m.Context).At(img).HasTieredTopics() {
		// The backup of state topics is on by default, so it is no decision to take a store over.
		m.owns = false
		return remote.Owner{}, &rejection{
			"the owner of remote storage is unknown, so nothing is uploaded",
			"the object `" + remote.OwnerKey + "` is missing, and the latest topics are not this cluster's",
			"take over with `odradek remote restore --all` or `odradek remote claim`, or use another " +
				"prefix"}
	}
	backups, err := m.bucket.Backups(t)
	if n := len(backups); n > 0 && backups[n-1] > latest {
		add(backups[n-1], false, false)
	}
	if !proven || latest < m.highest || latest == m.rewound {
		latest = max(latest, m.highest) + 1
	}
	m.owner.Version, m.replaces = "", corrupt != "" || latest > 1 || proven
	return remote.Owner{ClusterID: m.ClusterID, Generation: latest, Version: corrupt}, err
}

// witnesses returns IDs by which the cluster will recognize the bucket. Clients can see all but the
// brokers' directories.
func witnesses(view controller.View) []remote.ID {
	img := view.Image
	var tiered, others []remote.ID
	for topic := range img.TopicsByID() {
		if topic.Name == kafka.ConsumerOffsetsTopic {
			others = slices.Insert(others, 0, remote.ID(topic.ID))
		} else if view.IsTiered(topic.Name) {
			tiered = append(tiered, remote.ID(topic.ID))
		} else {
			others = append(others, remote.ID(topic.ID))
		}
	}
	var all []remote.ID
	for _, ids := range [][]remote.ID{voterDirectories(img), tiered, others, brokerDirectories(img)} {
		for _, id := range ids[:min(len(ids), witnessesMax)] {
			if !slices.Contains(all, id) {
				all = append(all, id)
			}
		}
	}
	return all
}

func voterDirectories(img *image.Image) (ids []remote.ID) {
	for _, v := range img.Quorum().Voters {
		ids = appendDirectory(ids, v.DirectoryID)
	}
	return ids
}

func brokerDirectories(img *image.Image) (ids []remote.ID) {
	for b := range img.Brokers() {
		for _, id := range b.LogDirs {
			ids = appendDirectory(ids, id)
		}
	}
	return ids
}

func appendDirectory(ids []remote.ID, id record.UUID) []remote.ID {
	if !id.IsAssigned() { // all clusters share the reserved IDs
		return ids
	}
	return append(ids, remote.ID(id))
}

func positionOf(img *image.Image, generation int64) remote.Position {
	p := img.Provenance()
	return remote.Position{Generation: generation, Offset: p.LastOffset, Epoch: p.LeaderEpoch,
		Timestamp: p.Timestamp}
}

func provenanceOf(p remote.Position) image.Provenance {
	return image.Provenance{LastOffset: p.Offset, LeaderEpoch: p.Epoch, Timestamp: p.Timestamp}
}

// hasPosition reports whether a controller was the last to write a topic.
func hasPosition(topic *remote.Topic) bool {
	return topic.Generation != 0 && topic.Metadata.Generation == topic.Generation &&
		topic.State != remote.Restoring
}

// order is the relation of the metadata to the position in an object.
type order int

const (
	unknown order = iota
	// followed means that the position is in the metadata's history.
	followed
	// contradicted means that the metadata was rewound or forked, or that its controller is deposed.
	contradicted
)

// compare relates the metadata to a position. Offsets and epochs alone prove nothing, because a
// restored backup reuses them.
func (m *term) compare(t *task.Task, p remote.Position) order {
	if m.contradicts(p) {
		return contradicted
	}
	switch has, known := m.cluster.HasBatch(t, provenanceOf(p)); {
	case !known:
		return unknown
	case has:
		return followed
	}
	return contradicted
}

// contradicts is the part of compare that does not read the metadata log.
func (m *term) contradicts(p remote.Position) bool {
	img := m.image()
	if img == nil {
		return true
	}
	then, now := provenanceOf(p), img.Provenance()
	return lineage.Follows(then, now) || lineage.Contradict(then, now) ||
		now.LeaderEpoch-then.LeaderEpoch >= quorum.GenerationGap
}

// rewind makes the next pass start a new generation, unless the term turns out to have ended.
func (m *term) rewind() error {
	m.rewound = m.owner.Generation
	return errOutdated
}
