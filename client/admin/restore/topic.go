package restore

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/tiered"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
)

// Topic is a topic in a Plan.
type Topic struct {
	Name string
	// Partitions are provisional until Restored is set, because a surviving cluster may still upload.
	Partitions []Partition
	// Restored is set once the partitions serve and the offsets are committed.
	Restored bool
	// Err is the reason why the topic is not restored.
	Err error

	directory tiered.Directory
	// created is set if the topic exists in the cluster, and native if no restore has created it.
	created, native bool
	// previous is the journal that was found, and journal the one that Apply writes.
	previous, journal journal
	configs           map[string]string
	replicas          int16
	compacted         bool
	// hasLoss is set if records below the restored end are lost.
	hasLoss bool
	// untiered is set if the topic has no directory; see untiered.go.
	untiered bool
	// replaces, unless zero, is the ID of its placeholder.
	replaces kafka.TopicID
}

// ID returns the ID of the restored topic.
func (topic *Topic) ID() kafka.TopicID { return kafka.TopicID(topic.journal.ID) }

// Partition describes the restored records [Start, End) of a partition.
type Partition struct {
	Start kafka.Offset `json:"start"`
	End   kafka.Offset `json:"end"`
	// LogEnd follows the markers that end the transactions which were open at End.
	LogEnd kafka.Offset `json:"log_end"`
	Bytes  int64        `json:"bytes"`
	// MaxTimestamp is that of the newest record, and Uploaded the time of the last upload. Both may be
	// kafka.NoTimestamp.
	MaxTimestamp kafka.Timestamp `json:"max_timestamp"`
	Uploaded     kafka.Timestamp `json:"uploaded"`
	// Rebuilt is set if the manifest was derived from the segments.
	Rebuilt bool `json:"rebuilt,omitempty"`
}

func partitionOf(m *remote.Manifest) Partition {
	p := Partition{Start: m.Start, End: m.End, LogEnd: m.End, Bytes: m.Total().Bytes,
		MaxTimestamp: kafka.NoTimestamp, Uploaded: kafka.NoTimestamp}
	for _, e := range m.Entries {
		// The markers that a claim appends are not records of the lost cluster.
		if !e.IsMarkers || e.End < m.End {
			p.MaxTimestamp, p.Uploaded = max(p.MaxTimestamp, e.MaxTimestamp), max(p.Uploaded, e.Uploaded)
		} else {
			p.End = max(e.Base, m.Start)
		}
	}
	return p
}

// journal is the state of the latest restore of a directory, and is stored there. It is written
// before the topic object, which then no longer shows where the topic came from.
type journal struct {
	// From is the ID that the topic object had, and ID the one that it gets.
	From       remote.ID       `json:"from"`
	ID         remote.ID       `json:"id"`
	Generation int64           `json:"generation"`
	At         kafka.Timestamp `json:"at"`
	// Partitions and LeaderEpoch are set, and the groups clamped, before the topic is created.
	Partitions  []Partition       `json:"partitions"`
	LeaderEpoch kafka.LeaderEpoch `json:"leader_epoch"`
	Offsets     []offset          `json:"offsets"`
	Queues      []queue           `json:"queues,omitempty"`
	// Ancestors have provisional ends until Partitions is set.
	Ancestors []ancestry.Ancestor `json:"ancestors,omitempty"`
	// Finished is set once the partitions have served and the offsets are committed.
	Finished bool `json:"finished"`

	version env.ObjectVersion
}

func journalKey(d tiered.Directory) string { return d.Prefix + "restore" }

func (p *Plan) writeJournal(t *task.Task, topic *Topic) (err error) {
	j := &topic.journal
	j.At = p.client.Now()
	j.version, err = p.client.Bucket.Swap(t, journalKey(topic.directory), j.version, j)
	if errors.Is(err, env.ErrConflict) {
		err = fmt.Errorf("%w; if no other restore is running, run the command again", err)
	}
	return err
}

// inspect reads a topic's objects, and checks that the cluster would create it.
func (p *Plan) inspect(t *task.Task, topic *Topic) error {
	d, previous := &topic.directory, &topic.previous
	version, err := p.client.Bucket.Read(t, journalKey(*d), previous)
	found := *previous // a lost topic object has no ID to compare yet
	if err != nil && !isLost(err) {
		return err
	} else if err != nil || previous.ID != d.Topic.ID && previous.From != d.Topic.ID {
		*previous = journal{}
	}
	previous.version = version
	if id, exists := p.existing(topic.Name); exists && id != d.ID() {
		if err := p.planReplacement(t, topic); err != nil {
			return err
		}
	} else if exists {
		if previous.ID != d.Topic.ID {
			topic.native = true
			return errExists
		}
		topic.journal, topic.Partitions = *previous, previous.Partitions
		topic.created = true
		err := p.checkConfigsApplied(topic)
		if len(p.options.Topics) > 0 || !previous.Finished { // otherwise see reportReplicas
			err = cmp.Or(err, p.checkReplicasApplied(t, topic.Name))
		}
		topic.Restored = previous.Finished && err == nil
		return err
	}
	switch {
	case d.Topic.State == remote.Purging:
		return errPurging
	case d.Err != nil && !isLost(d.Err):
		return d.Err
	case d.Topic.Name == "":
		p.Risks = append(p.Risks, fmt.Sprintf("the settings of topic %s are lost, so it gets the "+
			"cluster's defaults, and lacks any last partitions that uploaded nothing", topic.Name))
	}
	manifests, err := p.readManifests(t, topic)
	if err != nil {
		return err
	}
	err = each(t, len(manifests),
		func(t *task.Task, i int) error { return p.checkObjects(t, topic, manifests[i]) })
	if err != nil {
		return err
	}
	topic.journal = journal{From: d.Topic.ID, Generation: p.Generation, version: version,
		ID: remote.ID(remote.RestoredID(d.ID(), p.client.Bucket.Random.Uint64()))}
	if p.mayReuseID(topic, manifests) {
		topic.journal.From, topic.journal.ID = previous.From, previous.ID
	}
	topic.journal.Ancestors = topic.ancestors(&found)
	topic.updateAncestor()
	return p.configure(t, topic, manifests)
}

// overrides returns the configs in the options. Of those for a whole cluster, a state topic gets
// only an unlimited retention.
func (p *Plan) overrides(topic *Topic) map[string]string {
	if !p.isWhole() || !topic.isImplicit() {
		return p.options.Configs
	}
	configs := map[string]string{}
	for _, name := range []string{retentionMs, retentionBytes} {
		if value := p.options.Configs[name]; value == "-1" {
			configs[name] = value
		}
	}
	return configs
}

// checkConfigsApplied returns an error unless a topic that exists has the configs in the options.
func (p *Plan) checkConfigsApplied(topic *Topic) error {
	configs := topic.directory.Topic.Configs
	wanted := withoutThrottles(configs)
	if maps.Copy(wanted, p.overrides(topic)); maps.Equal(wanted, withoutThrottles(configs)) {
		return nil
	}
	return errors.New("an earlier run has created it with other configs; change them with " +
		"`odradek topics alter`, and run this command without -c")
}

var errPurging = errors.New("its grace period has ended, and its objects are being deleted")

// readManifests sets the provisional partitions, and returns the manifests that are readable.
func (p *Plan) readManifests(t *task.Task, topic *Topic) (readable []*remote.Manifest, _ error) {
	partitions, err := tiered.Partitions(t, p.client.Bucket, topic.directory)
	if err != nil {
		return nil, err
	} else if len(partitions) == 0 {
		return nil, errors.New("the store has none of its partitions")
	}
	count := int(partitions[len(partitions)-1].ID.Partition) + 1
	if count > len(partitions)+partitionGapsMax {
		return nil, fmt.Errorf("%s is not one of its partitions; remove it from the store",
			remote.PartitionPrefix(partitions[len(partitions)-1].ID))
	}
	topic.Partitions = slices.Repeat([]Partition{partitionOf(&remote.Manifest{})}, count)
	for _, partition := range partitions {
		switch i, m := partition.ID.Partition, partition.Manifest; {
		case partition.Err == nil && m.Writer.Generation > p.Generation:
			return nil, fmt.Errorf("partition %d was written in generation %d, but the store is in %d; "+
				"run `odradek remote claim --new-generation` until it has caught up", i, m.Writer.Generation,
				p.Generation)
		case partition.Err == nil && !m.IsStored() && int(i) < topic.manifests():
			if !p.options.AcceptLoss {
				return nil, fmt.Errorf("partition %d: all objects in %s are lost; recover them, or pass "+
					"--accept-loss to restore it empty", i, remote.PartitionPrefix(partition.ID))
			}
			p.Risks = append(p.Risks, fmt.Sprintf("partition %d of topic %s LOSES all its records, "+
				"because its objects are lost", i, topic.Name))
		case partition.Err == nil:
			topic.Partitions[i], readable = partitionOf(m), append(readable, m)
			if d := &topic.directory; d.Err != nil && m.Writer.Generation > d.Topic.Generation {
				d.Topic.ID, d.Topic.Generation = m.Topic, m.Writer.Generation // they select the offsets
			}
		case !p.options.AcceptLoss || !isLost(partition.Err):
			return nil, errCorrupt(i, partition.Err)
		default:
			topic.Partitions[i].Rebuilt = true
			p.Risks = append(p.Risks, fmt.Sprintf("the manifest of partition %d of topic %s is rebuilt "+
				"by reading all its segments. Deleted records may reappear", i, topic.Name))
		}
	}
	return readable, nil
}

// manifests returns how many of the first partitions are known to have had a manifest. A restore
// leaves one in each.
func (topic *Topic) manifests() int {
	return max(len(topic.previous.Partitions), int(topic.directory.Topic.Manifests))
}

// reportEmpty reports the partitions that get no records. It omits those of a state topic that have
// a manifest, because they are often empty and their records are uploaded promptly.
func (p *Plan) reportEmpty(topic *Topic) {
	var empty []kafka.Partition
	for i, partition := range topic.Partitions {
		expected := topic.kind().IsBackedUp() && i < int(topic.directory.Topic.Manifests)
		if partition.End == 0 && !partition.Rebuilt && !expected {
			empty = append(empty, kafka.Partition(i))
		}
	}
	if len(empty) == 0 {
		return
	}
	text := tiered.DescribeEmpty(topic.Name, empty)
	for _, o := range topic.journal.Offsets {
		if _, found := slices.BinarySearch(empty, o.Partition); found && o.Offset > 0 {
			p.Risks = append(p.Risks, fmt.Sprintf("%s. Partition %d is restored EMPTY, although group %s "+
				"had read it up to offset %d", text, o.Partition, o.Group, o.Offset))
			return
		}
	}
	p.Warnings = append(p.Warnings, text+". The restore leaves such a partition EMPTY")
}

func needsLastSegment(m *remote.Manifest) bool {
	return !m.Mirror && m.End > max(m.Start, m.RestoredEnd)
}

// checkLastSegment reads the segment that a claim needs in order to end the open transactions.
func (p *Plan) checkLastSegment(t *task.Task, topic *Topic, m *remote.Manifest) error {
	if !needsLastSegment(m) {
		return nil
	}
	last := m.Entries[len(m.Entries)-1]
	_, err := p.client.Bucket.Download(t, m, last, nil)
	if err == nil {
		return nil
	} else if !p.options.AcceptLoss || !isLost(err) {
		return errCorrupt(m.Partition, err)
	}
	p.Risks = append(p.Risks, fmt.Sprintf("partition %d of topic %s LOSES at least the offsets %d to "+
		"%d: %v", m.Partition, topic.Name, last.Base, last.End-1, err))
	return nil
}

// partitionGapsMax bounds the partitions that neither the topic object nor a listing shows.
const partitionGapsMax = 10_000

func errCorrupt(partition kafka.Partition, err error) error {
	if !isLost(err) {
		return wrap(err, "partition %d", partition)
	}
	return fmt.Errorf("partition %d: %w; recover the object, or pass --accept-loss to restore the "+
		"segments that remain", partition, err)
}

// mayReuseID reports whether this cluster has chosen an ID under which no leader has written.
func (p *Plan) mayReuseID(topic *Topic, manifests []*remote.Manifest) bool {
	j, d := &topic.previous, &topic.directory.Topic
	return p.Owned && j.Generation == p.Generation && !j.Finished &&
		(d.ID == j.From || d.State == remote.Restoring) &&
		!slices.ContainsFunc(manifests, func(m *remote.Manifest) bool {
			return m.Topic == j.ID && j.Partitions != nil && m.Writer.Epoch >= j.LeaderEpoch
		})
}

func errMayNotCreate() error {
	return fmt.Errorf("%w: a restore requires CREATE on the topic and ALTER on the cluster, and "+
		"DELETE on a topic that it replaces", kafka.ErrTopicAuthorizationFailed)
}

func errHidden() error {
	return fmt.Errorf("%w: it exists, but is hidden from you or has just been created",
		kafka.ErrTopicAuthorizationFailed)
}

// configure chooses the topic's settings, and validates them at the controller.
func (p *Plan) configure(t *task.Task, topic *Topic, manifests []*remote.Manifest) error {
	stored := &topic.directory.Topic
	topic.replicas = cmp.Or(p.options.ReplicationFactor, stored.ReplicationFactor, -1)
	topic.configs = withoutThrottles(stored.Configs)
	maps.Copy(topic.configs, p.overrides(topic))
	if !topic.isImplicit() {
		topic.configs[config.RemoteStorageEnable] = "true"
	}
	result, err := p.client.createTopic(t, topic.creation(1, 0), true)
	if errors.Is(err, kafka.ErrInvalidConfig) { // the local retention may exceed the default
		p.keepRetention(topic, map[string]string{})
		result, err = p.client.createTopic(t, topic.creation(1, 0), true)
	}
	switch {
	case errors.Is(err, kafka.ErrTopicAuthorizationFailed):
		return errMayNotCreate()
	case errors.Is(err, kafka.ErrTopicAlreadyExists):
		return errHidden()
	case err != nil:
		return err
	case result.TopicID != topic.ID():
		return errUnsupported("active controller")
	}
	effective := p.effectiveConfigs(topic, result.Configs)
	p.keepRetention(topic, effective)
	p.checkCleanup(topic, effective, manifests)
	return nil
}

// withoutThrottles copies configs, except those that name the replicas of the lost cluster.
func withoutThrottles(configs map[string]string) map[string]string {
	copied := map[string]string{}
	maps.Copy(copied, configs)
	delete(copied, "leader.replication.throttled.replicas")
	delete(copied, "follower.replication.throttled.replicas")
	return copied
}

func (topic *Topic) creation(epoch kafka.LeaderEpoch,
	floor kafka.ProducerID) kmsg.CreateTopicsRequestTopic {
	q := newCreation(topic.Name, int32(len(topic.Partitions)), topic.replicas, topic.configs)
	if !topic.untiered {
		remote.Adoption{ID: topic.ID(), LeaderEpoch: epoch, ProducerIDFloor: floor}.Write(&q)
	}
	remote.Succession{ID: topic.ID(), Replaces: topic.replaces,
		Ancestors: topic.journal.Ancestors}.Write(&q)
	return q
}

func newCreation(name string, partitions int32, replicas int16,
	configs map[string]string) kmsg.CreateTopicsRequestTopic {
	q := kmsg.NewCreateTopicsRequestTopic()
	q.Topic, q.NumPartitions, q.ReplicationFactor = name, partitions, replicas
	//tidy:allow map-keys the keys are sorted
	for _, key := range slices.Sorted(maps.Keys(configs)) {
		q.Configs = append(q.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: kmsg.StringPtr(configs[key])})
	}
	return q
}
