package restore

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/base/units"
	"odradek/internal/protocol/ancestry"
	"odradek/internal/tiered"
	"odradek/internal/tiered/remote"
)

// Options select what to restore.
type Options struct {
	// Topics are names. If there are none, the whole cluster is restored.
	Topics []string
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
	// backup is nil unless metadata is restored.
	backup *backup
	// source is the whole of the selected backup, if there is one.
	source remote.Backup
	// suspects are the directories without a name that may have committed offsets; see findMirrors.
	suspects []tiered.Directory
	// announced is the ancestry that the cluster has.
	announced ancestry.Cluster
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
	if err := p.planAnnouncement(t); err != nil {
		return nil, err
	}
	if err := p.findMirrors(t); err != nil {
		return nil, err
	}
	if len(options.Topics) == 0 {
		if err := p.planBackup(t); err != nil {
			return nil, err
		}
		p.selectAll()
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(options.Topics))) {
		topic := &Topic{Name: name}
		topic.directory, topic.Err = p.selectNamed(name)
		p.Topics = append(p.Topics, topic)
	}
	p.eachTopic(t, "checking", p.inspect)
	if len(options.Topics) == 0 {
		p.dropNamesakes()
	}
	if p.backup != nil {
		if err := p.checkDirectories(t); err != nil {
			return nil, err
		}
	}
	if err := p.planOffsets(t); err != nil {
		return nil, err
	}
	if len(options.Topics) > 0 {
		if err := cmp.Or(p.Err(), p.reportACLs(t)); err != nil {
			return nil, err
		}
	}
	for _, topic := range p.pending() {
		p.reportEmpty(topic)
	}
	p.reportReplicas()
	if p.backup != nil {
		if err := p.checkBackupCovers(t); err != nil {
			return nil, err
		}
		if err := p.planUntiered(t); err != nil {
			return nil, err
		}
	}
	if !p.Owned && p.HasWork() {
		p.Risks = slices.Insert(p.Risks, 0, p.Fencing())
	}
	return p, nil
}

func (p *Plan) warnf(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

func (p *Plan) objectf(format string, args ...any) {
	p.Objections = append(p.Objections, fmt.Sprintf(format, args...))
}

// pending returns the topics that have neither failed nor been restored.
func (p *Plan) pending() (topics []*Topic) {
	for _, topic := range p.Topics {
		if topic.Err == nil && !topic.Restored {
			topics = append(topics, topic)
		}
	}
	return topics
}

// HasWork reports whether Apply would change anything.
func (p *Plan) HasWork() bool { return len(p.pending()) > 0 || p.backup != nil || p.mayRelease() }

// Restored counts the topics that Apply has restored, without those of earlier runs.
func (p *Plan) Restored() int { return p.restored }

// Groups counts the groups for which Apply has committed offsets.
func (p *Plan) Groups() int { return p.groups }

// eachTopic takes a step for each pending topic. An error stops only that topic.
func (p *Plan) eachTopic(t *task.Task, doing string, step func(*task.Task, *Topic) error) {
	topics := p.pending()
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
		all = append(all, p.backup.failures...)
	}
	return errors.Join(all...)
}

// selectNamed returns the only directory that a name and Options.ID can mean.
func (p *Plan) selectNamed(name string) (none tiered.Directory, _ error) {
	if name == kafka.ConsumerOffsetsTopic {
		return none, errors.New("committed offsets are restored with the topics that they refer to")
	}
	id := p.options.ID
	existing, exists := p.existing(name)
	if id.IsZero() && exists {
		id = existing
	}
	var found []tiered.Directory
	for _, d := range p.directories {
		if id.IsZero() && d.Topic.Name == name && d.Topic.State != remote.Purging ||
			!id.IsZero() && remote.SharesDirectory(id, d.ID()) {
			found = append(found, d)
		}
	}
	if i := slices.IndexFunc(found, p.isInterrupted); i >= 0 && len(found) > 1 &&
		!slices.ContainsFunc(found[i+1:], p.isInterrupted) {
		found = found[i : i+1]
	}
	switch {
	case len(found) > 1:
		return none, errAmbiguous(found)
	case len(found) == 0 && exists && p.options.ID.IsZero():
		return none, errExists
	case len(found) == 0:
		return none, errors.New("the store has no such topic, or is purging it; " +
			"see `odradek remote list`")
	case found[0].Topic.Name != name && found[0].Topic.Name != "":
		return none, fmt.Errorf("the ID %v belongs to topic %s", id, found[0].Topic.Name)
	}
	return found[0], nil
}

func (p *Plan) isInterrupted(d tiered.Directory) bool {
	return p.isCurrent(d) && d.Topic.State == remote.Restoring
}

var errExists = errors.New("the cluster has a topic with this name. Delete it only if you do not " +
	"need its records, and stop any client that would create it again")

func errAmbiguous(found []tiered.Directory) error {
	var text strings.Builder
	for _, d := range found {
		fmt.Fprintf(&text, "\n  --id %v  %s", d.ID(), describeState(&d.Topic))
	}
	return fmt.Errorf("the store has %d topics with this name; choose one:%s", len(found), &text)
}

func describeState(topic *remote.Topic) string {
	state := string(topic.State)
	if topic.State == remote.Deleted {
		state = fmt.Sprintf("deleted or disabled at %v", units.Timestamp(topic.DeletedAt))
	}
	return fmt.Sprintf("%s, generation %d", state, topic.Generation)
}

// selectAll selects, for each name, the topic that was live in the latest generation with the name.
func (p *Plan) selectAll() {
	for rest := p.directories; len(rest) > 0; {
		name, count := rest[0].Topic.Name, 1
		for name != "" && count < len(rest) && rest[count].Topic.Name == name {
			count++
		}
		if d := rest[0]; name == "" && d.Topic.State != remote.Purging {
			p.Topics = append(p.Topics, &Topic{Name: d.Prefix, Err: fmt.Errorf("%w; if you know its "+
				"name, run `odradek remote restore NAME --id %v`",
				cmp.Or(d.Err, errors.New("its name is lost")), d.ID())})
		} else if name != "" && name != kafka.ConsumerOffsetsTopic {
			p.selectLatest(name, rest[:count])
		}
		rest = rest[count:]
	}
}

func (p *Plan) selectLatest(name string, all []tiered.Directory) {
	existing, exists := p.existing(name)
	// A namesake that a client has created in this cluster must not hide the lost topic.
	isLocal := func(d tiered.Directory) bool { return p.isCurrent(d) && !p.isInterrupted(d) }
	latest := p.untieredIn(name)
	for _, d := range all {
		if !isLocal(d) || d.ID() != existing {
			latest = max(latest, d.Topic.Generation)
		}
	}
	var live, skipped []tiered.Directory
	for _, d := range all {
		switch state := d.Topic.State; {
		case d.ID() == existing:
			p.Topics = append(p.Topics, &Topic{Name: name, directory: d})
		case state == remote.Purging || isLocal(d):
		case state == remote.Deleted || d.Topic.Generation < latest:
			skipped = append(skipped, d)
		default:
			live = append(live, d)
		}
	}
	for _, d := range skipped {
		first := ""
		if exists || len(live) > 0 {
			first = "delete the other topic with its name and "
		} else if p.untieredIn(name) > 0 {
			first = "delete the EMPTY untiered topic that gets its name, and "
		}
		p.warnf("%v is not restored (%s); to get its uploaded records, %srun `odradek remote restore %s "+
			"--id %v`", d, describeState(&d.Topic), first, name, d.ID())
	}
	if len(live) > 1 {
		p.Topics = append(p.Topics, &Topic{Name: name, Err: errAmbiguous(live)})
	} else if len(live) == 1 {
		p.Topics = append(p.Topics, &Topic{Name: name, directory: live[0]})
	}
}

// dropNamesakes removes the cluster's own topics, and those whose name an earlier run has given to
// another.
func (p *Plan) dropNamesakes() {
	restored := map[string]bool{}
	for _, topic := range p.Topics {
		restored[topic.Name] = restored[topic.Name] || topic.created
	}
	p.Topics = slices.DeleteFunc(p.Topics, func(topic *Topic) bool {
		return topic.native || restored[topic.Name] && !topic.created
	})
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
	return effects
}
