package restore

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/client/admin/tiered"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/remote"
)

// selectNamed returns the only directory that a name and Options.ID can mean.
func (p *Plan) selectNamed(name string) (none tiered.Directory, _ error) {
	if isMirror(name) {
		return none, errors.New("committed offsets are restored with the topics that they refer to")
	}
	id := p.options.ID
	existing, exists := p.existing(name)
	var found []tiered.Directory
	for _, d := range p.directories {
		if id.IsZero() && d.Topic.Name == name && d.Topic.State != remote.Purging ||
			!id.IsZero() && remote.SharesDirectory(id, d.ID()) {
			found = append(found, d)
		}
	}
	if id.IsZero() && exists {
		found = p.selectForExisting(name, existing, found)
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

// selectForExisting selects among the directories of a name that the cluster has: those of lost
// topics, for which it may have a placeholder, or else its own.
func (p *Plan) selectForExisting(name string, existing kafka.TopicID,
	all []tiered.Directory) []tiered.Directory {
	var own, lost []tiered.Directory
	for _, d := range all {
		switch {
		case remote.SharesDirectory(existing, d.ID()):
			own = append(own, d)
		case p.isInterrupted(d), !p.isCurrent(d) && d.Topic.State != remote.Deleted:
			lost = append(lost, d)
		}
	}
	if len(lost) == 0 || p.isRestored(name) {
		return own
	}
	return lost
}

func (p *Plan) isInterrupted(d tiered.Directory) bool {
	return p.isCurrent(d) && d.Topic.State == remote.Restoring
}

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
		} else if name != "" && !isMirror(name) {
			p.selectLatest(name, rest[:count])
		}
		rest = rest[count:]
	}
}

func (p *Plan) selectLatest(name string, all []tiered.Directory) {
	existing, exists := p.existing(name)
	isLocal := func(d tiered.Directory) bool { return p.isCurrent(d) && !p.isInterrupted(d) }
	latest := p.untieredIn(name)
	for _, d := range all {
		// A namesake that a client has created since the backup must not hide the lost topic.
		source := p.source.Metadata.Generation
		isNew := source > 0 && d.Topic.Generation > source && len(d.Topic.Ancestors) == 0
		if !isNew && (!isLocal(d) || d.ID() != existing) {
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
