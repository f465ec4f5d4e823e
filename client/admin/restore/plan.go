package restore

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/admin/tiered"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// Options select what to restore.
type Options struct {
	// Topics are names. If there are none, the whole cluster is restored.
	Topics []string
	// Skip names topics that the restore of the whole cluster finishes without.
	Skip []string
	// ID, unless zero, selects the directory of the only topic.
	ID kafka.TopicID
	// ReplicationFactor, unless 0, replaces the stored one.
	ReplicationFactor int16
	// Configs replace those of the tiered topics.
	Configs map[string]string
	// AcceptLoss restores what is readable of damaged partitions and committed offsets.
	AcceptLoss bool
	// SkipOffsets commits no offsets. A later restore of the same topic still can.
	SkipOffsets bool
	// BackupGeneration, unless 0, selects the metadata backup, even if that was restored before.
	BackupGeneration int64
	// Passphrase, unless empty, decrypts the backup's secrets.
	Passphrase string
	// Wait limits the time that partitions may take to serve. 0 is unlimited.
	Wait time.Duration
}

// Plan is a restore that has been checked, and after Apply its result.
type Plan struct {
	*Ownership
	// Topics are sorted by name.
	Topics []*Topic
	// Warnings are consequences, Risks need consent, and Objections suggest a mistake.
	Warnings, Risks, Objections []string

	options Options
	// aheadMs is how far the cluster's clock is ahead of the client's, or 0 if they agree.
	aheadMs int64
	// backup is nil unless metadata is restored.
	backup *backup
	// source is the whole of the selected backup, if there is one.
	source remote.Backup
	// suspects are the directories without a name that may have committed offsets; see findMirrors.
	suspects []tiered.Directory
	// restored and groups count what Apply has done.
	restored, groups int
}

// Plan checks a restore, and writes nothing. It fails if a named topic cannot be restored. For a
// whole cluster, it sets that topic's Err instead.
func (c *Client) Plan(t *task.Task, options Options) (*Plan, error) {
	o, err := c.Ownership(t)
	if err != nil {
		return nil, err
	}
	p := &Plan{Ownership: o, options: options}
	if err := p.checkAnnouncement(t); err != nil {
		return nil, err
	}
	p.compareClocks(t)
	if err := p.findMirrors(t); err != nil {
		return nil, err
	}
	if p.isWhole() {
		err = p.planWhole(t)
	} else {
		err = p.planNamed(t)
	}
	if err != nil {
		return nil, err
	}
	for _, topic := range uncreated(p.pending()) {
		p.reportEmpty(topic)
		p.reportQueues(topic)
	}
	p.reportPlaceholders()
	p.reportReplicas(t)
	p.reportPause()
	if !p.Owned && p.HasWork() && !p.announced.Rehearsal {
		p.Risks = slices.Insert(p.Risks, 0, p.Fencing())
	}
	return p, nil
}

func (p *Plan) planNamed(t *task.Task) error {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(p.options.Topics))) {
		topic := &Topic{Name: name}
		topic.directory, topic.Err = p.selectNamed(name)
		p.Topics = append(p.Topics, topic)
	}
	p.eachOf(t, p.pending(), "checking", p.inspect)
	if err := p.planOffsets(t); err != nil {
		return err
	}
	p.reportLeftBehind()
	return cmp.Or(p.Err(), p.reportACLs(t))
}

func (p *Plan) planWhole(t *task.Task) error {
	if err := p.planBackup(t); err != nil {
		return err
	}
	p.selectAll()
	p.eachOf(t, p.withoutSkipped(p.pending()), "checking", p.inspect)
	p.dropNamesakes()
	if p.backup != nil {
		for _, step := range []func(*task.Task) error{p.checkDirectories, p.checkBackupCovers,
			p.planUntiered} {
			if err := step(t); err != nil {
				return err
			}
		}
	}
	for _, name := range p.options.Skip {
		if !p.hasTopic(name) && p.untieredIn(name) == 0 {
			return fmt.Errorf("cannot skip topic %s: it is not part of the restore", name)
		}
		p.riskf("topic %s is NOT restored, and applications continue without it", name)
		p.reportSkippedSchemas(name)
		p.reportSealed(t, name)
	}
	p.Topics = p.withoutSkipped(p.Topics)
	if err := p.checkSchemaIDs(); err != nil {
		return err
	}
	return p.planOffsets(t)
}

func (p *Plan) hasTopic(name string) bool {
	return slices.ContainsFunc(p.Topics, func(topic *Topic) bool { return topic.Name == name })
}

func (p *Plan) withoutSkipped(topics []*Topic) []*Topic {
	return slices.DeleteFunc(topics,
		func(topic *Topic) bool { return slices.Contains(p.options.Skip, topic.Name) })
}

func (p *Plan) riskf(format string, args ...any) {
	p.Risks = append(p.Risks, fmt.Sprintf(format, args...))
}

func (p *Plan) warnf(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

func (p *Plan) objectf(format string, args ...any) {
	p.Objections = append(p.Objections, fmt.Sprintf(format, args...))
}

// pending returns the topics that have neither failed nor been restored.
func (p *Plan) pending() []*Topic { return pendingOf(p.Topics) }

func pendingOf(all []*Topic) (topics []*Topic) {
	for _, topic := range all {
		if topic.Err == nil && !topic.Restored {
			topics = append(topics, topic)
		}
	}
	return topics
}

// uncreated removes the topics that the cluster already has.
func uncreated(topics []*Topic) []*Topic {
	return slices.DeleteFunc(topics, func(topic *Topic) bool { return topic.created })
}

// HasWork reports whether Apply would change anything.
func (p *Plan) HasWork() bool { return len(p.pending()) > 0 || p.backup != nil || p.mayRelease() }

// Restored counts the topics that Apply has restored, without those of earlier runs.
func (p *Plan) Restored() int { return p.restored }

// Groups counts the groups for which Apply has committed offsets.
func (p *Plan) Groups() int { return p.groups }

// eachOf takes a step for each of some topics. An error stops only that topic.
func (p *Plan) eachOf(t *task.Task, topics []*Topic, doing string,
	step func(*task.Task, *Topic) error) {
	task.Each(t, "restore a topic", len(topics), topicsMax, func(t *task.Task, i int) {
		p.client.progressf("%s topic %s (%d of %d)", doing, topics[i].Name, i+1, len(topics))
		topics[i].Err = step(t, topics[i])
	})
}

// Err joins the errors of all topics.
func (p *Plan) Err() error {
	var all []error
	for _, topic := range p.Topics {
		all = append(all, wrap(topic.Err, "restore topic %s", topic.Name))
	}
	if p.backup != nil {
		for _, topic := range p.backup.topics {
			all = append(all, wrap(topic.Err, "create the untiered topic %s", topic.Name))
		}
	}
	return errors.Join(all...)
}

// Effects describes what Apply will do. Each entry completes "this will".
func (p *Plan) Effects() (effects []string) {
	for _, topic := range p.pending() {
		verb, source := "restore", ""
		if topic.created {
			verb = "finish restoring"
		} else if topic.directory.Err == nil {
			source = fmt.Sprintf("; ID %v, %s", topic.directory.ID(),
				describeState(&topic.directory.Topic))
		}
		bytes, uploaded, groups := int64(0), kafka.NoTimestamp, ""
		for _, partition := range topic.Partitions {
			bytes, uploaded = bytes+partition.Bytes, max(uploaded, partition.Uploaded)
		}
		size := "no records"
		if slices.ContainsFunc(topic.Partitions, func(p Partition) bool { return p.Rebuilt }) {
			size = "size unknown"
		} else if uploaded >= 0 {
			size = fmt.Sprintf("%v, last upload at %v", units.ByteSize(bytes), units.Timestamp(uploaded))
		} else if bytes > 0 {
			size = units.ByteSize(bytes).String()
		}
		if n := len(p.groupsOf([]*Topic{topic})); n > 0 {
			groups = " and the offsets of " + units.Plural(int64(n), "group")
		}
		effects = append(effects, fmt.Sprintf("%s topic %s (%s, %s%s)%s", verb, topic.Name,
			units.Plural(int64(len(topic.Partitions)), "partition"), size, source, groups))
	}
	if p.backup != nil {
		effects = append(effects, p.backup.effects()...)
	}
	if p.mayRelease() {
		effects = append(effects, "let the waiting applications continue")
	}
	return effects
}
