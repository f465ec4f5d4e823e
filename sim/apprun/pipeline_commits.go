package apprun

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// Committed offsets show when an application has finished, and must reach the end of the input.
// Three ordinary kinds of application fall short of that without being wrong:
//
//   - One that has no group for a topic, or stores its offsets elsewhere, needs no commits.
//   - One that commits every so many records leaves some partitions behind. It gets a warning.
//   - One that creates a group for each process leaves the earlier groups behind.

// backlog is the end of an input partition that the application has not committed.
type backlog struct {
	// first is its first record.
	first *input
	// group is nil for a queue, and if no group has looked up the partition.
	group *group
	// offset is the committed offset, or -1.
	offset int64
}

// end returns the offset after the last record, which must have been fed.
func (p *inputPartition) end() int64 { return p.inputs[len(p.inputs)-1].offset + 1 }

// usesCommits reports whether the application depends on committed offsets in a topic.
func (t *pipelineTest) usesCommits(topic string) bool {
	u := t.tracker.usage(topic)
	return !t.plan.IgnoreCommits && (u.commits || (u.grouped && !u.resumes))
}

// backlogs returns the backlog of each input partition that has one.
func (t *pipelineTest) backlogs() (all []backlog) {
	groups := t.tracker.currentGroups()
	for _, p := range t.partitions {
		if !t.usesCommits(p.topic) {
			continue
		}
		b := slowest(groups, p.topicPartition)
		for _, in := range p.inputs[p.before(b.offset):] {
			// The response to an acknowledgement can be lost, and a queue archives a record that is
			// released too often.
			released := in.deliveries > 0 && in.releasedIn == in.deliveries
			if !in.aborted && !in.acknowledged && !released {
				b.first = in
				all = append(all, b)
				break
			}
		}
	}
	return all
}

// slowest returns the group with the lowest offset in a partition. It prefers durable groups.
func slowest(groups []*group, p topicPartition) backlog {
	b := backlog{offset: -1}
	for _, g := range groups {
		offset, consumes := g.offsets[p]
		switch {
		case !consumes:
		case b.group == nil, g.durable() && (!b.group.durable() || offset.committed < b.offset):
			b.group = g
			b.offset = offset.committed
		}
	}
	return b
}

// currentGroups returns the groups in the order of their names, except for those that one process
// has left behind for a newer group.
func (k *tracker) currentGroups() []*group {
	all := slices.SortedFunc(maps.Values(k.groups), func(a, b *group) int {
		return cmp.Compare(a.name, b.name)
	})
	return slices.DeleteFunc(slices.Clone(all), func(g *group) bool {
		newer := func(other *group) bool { return other.firstSeen > g.lastSeen }
		return !g.shared && !g.creator.Alive() && slices.ContainsFunc(all, newer)
	})
}

// lag describes a partition in which any group is behind, or returns "". Besides the input, it
// covers the topics between the application's own stages, such as a repartition topic.
func (t *pipelineTest) lag() string {
	var behind []string
	for _, g := range t.tracker.currentGroups() {
		for p, offset := range g.offsets {
			end := t.tracker.written[p]
			if in := t.tracker.byName[p]; in != nil && len(in.inputs) > 0 {
				end = max(end, in.end())
			}
			if t.usesCommits(p.topic) && max(offset.committed, 0) < end {
				behind = append(behind, fmt.Sprintf("group %.80q to commit the end of %v", g.name, p))
			}
		}
	}
	if behind == nil {
		return ""
	}
	return slices.Min(behind)
}

// wrongBacklog returns a backlog that no correct application would leave, or nil. All partitions of
// a topic must show the same mistake, because an application that commits every so many records
// can leave any backlog in some of them.
func (t *pipelineTest) wrongBacklog(all []backlog) *backlog {
	oneTooLow := map[string]int{}
	farBehind := map[string]int{}
	for _, b := range all {
		p := b.first.partition
		switch tail := p.end() - max(b.offset, 0); {
		case b.offset == p.end()-1:
			oneTooLow[p.topic]++
		case b.group == nil || tail > 2*b.group.stepMax:
			farBehind[p.topic]++
		}
	}
	for _, b := range all {
		topic := b.first.partition.topic
		usage := t.tracker.usage(topic)
		var wrong bool
		switch {
		case b.first.deliveries > 0:
			wrong = b.first.releasedIn == 0 // otherwise a crash may have used up its last delivery
		case !usage.commits:
			wrong = usage.repeats // otherwise it may store its offsets itself
		default:
			wrong = max(oneTooLow[topic], farBehind[topic]) == t.countFed(topic)
		}
		if wrong {
			return &b
		}
	}
	return nil
}

// countFed counts the partitions of a topic that have records.
func (t *pipelineTest) countFed(topic string) (count int) {
	for _, p := range t.partitions {
		if p.topic == topic && len(p.inputs) > 0 {
			count++
		}
	}
	return count
}

// checkCommits returns a violation if the committed offsets have not reached the end of the input,
// or only a warning if a correct application could have left them there.
func (t *pipelineTest) checkCommits() (warning string, _ error) {
	all := t.backlogs()
	if all == nil {
		return "", nil
	}
	b := t.wrongBacklog(all)
	if b == nil {
		return all[0].String(), nil
	}
	v := &Violation{
		Rule:     ruleCommits,
		Expected: "The committed offsets reach the end of the input.",
		Observed: b.String(),
		Detail: "No other check has failed. If the application is meant to leave records uncommitted, " +
			"use --ignore-commits, or IgnoreCommits in a Go test.",
	}
	if b.offset == b.first.partition.end()-1 {
		v.Observed += ", which each restart repeats; commit the offset plus 1"
	}
	t.narrate(v, b.first, fmt.Sprintf("finds no commit beyond it, %v after the last progress",
		t.plan.Timeout))
	return "", v
}

// String says how far the commits are from the end.
func (b backlog) String() string {
	p := b.first.partition
	switch {
	case b.first.deliveries > 0:
		return fmt.Sprintf("record %.80q of the queue %v was never acknowledged", b.first.id, p)
	case b.group == nil:
		return fmt.Sprintf("no group has committed an offset of %v", p)
	case b.offset < 0:
		return fmt.Sprintf("group %.80q has committed no offset of %v", b.group.name, p)
	}
	return fmt.Sprintf("group %.80q has committed offset %d of %v, and the last record has offset %d",
		b.group.name, b.offset, p, p.end()-1)
}
