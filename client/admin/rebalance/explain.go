package rebalance

import (
	"fmt"
	"slices"

	"odradek/client/admin"
	"odradek/core/base/units"
	"odradek/core/placement"
	"odradek/core/protocol/healing/healingconfig"
)

func (p *planner) notef(format string, args ...any) {
	p.plan.Notes = append(p.plan.Notes, fmt.Sprintf(format, args...))
}

func (p *planner) obstaclef(remedy, format string, args ...any) {
	p.plan.Obstacles = append(p.plan.Obstacles,
		admin.Problem{Summary: fmt.Sprintf(format, args...), Remedy: remedy, Node: -1})
}

// noteRestrictions explains each cordon and exclusion that limits the plan.
func (p *planner) noteRestrictions() {
	for _, id := range admin.Without(p.cordoned, []int32{int32(p.Drained)}) {
		effect := ""
		if p.isRejected(id) && p.isDrain() {
			effect = ", and a partition that moves also leaves it"
		} else if p.isRejected(id) {
			effect = ", and its partitions are not balanced"
		}
		p.notef("broker %d is cordoned: it gets no replicas%s", id, effect)
	}
	if p.Healing == nil {
		return
	}
	for _, b := range p.input.Brokers {
		if b.ID != p.Drained && p.IsExcluded(b.ID) {
			p.notef("broker %d is excluded and gets no replicas; to undo that, run "+
				"`odradek cluster healing include --broker %[1]d`", b.ID)
		}
	}
	if p.isDrain() {
		return
	}
	for _, item := range p.Healing.ExcludedTopics {
		p.notef("topic %s is excluded and does not move; to undo that, run "+
			"`odradek cluster healing include --topic '%[1]s'`", item)
	}
}

// explain describes the goals that the plan misses.
func (p *planner) explain(result placement.Result) {
	var exposed, lost []string
	lacksSpace := len(p.plan.Unplaced) > 0
	for _, o := range result.Obstacles {
		lacksSpace = lacksSpace || o.Cause == placement.NoSpace
		if o.Goal == placement.ForDisk {
			dir := p.dirs.DescribedAllLogDirs[int32(o.Broker)].Sorted()[o.Dir]
			p.obstaclef("add capacity, or reduce retention", "directory %s of broker %d stays above %d%%",
				dir.Dir, o.Broker, p.Limits.High)
			continue
		}
		one := p.input.Partitions[o.Partition]
		if name := nameOf(idOf(one.Topic, one.Number)); o.Goal == placement.ForRacks {
			exposed = append(exposed, name)
		} else if len(one.Lost) > 0 {
			lost = append(lost, name)
		}
	}
	if len(lost) > 0 {
		p.obstaclef("replace the failed disk, or add a broker",
			"no broker can take over the offline replicas of %s", list(lost))
	}
	if len(exposed) > 0 {
		p.obstaclef("add capacity in the other racks, or retry when no move is in flight",
			"rack diversity cannot be repaired for %s", list(exposed))
	}
	if p.ReplicasMin > len(p.open) {
		p.obstaclef("add a broker, and run the command again",
			"only %s can receive replicas, which is too few for a replication factor of %d",
			units.Plural(int64(len(p.open)), "broker"), p.ReplicasMin)
	}
	if lacksSpace || p.wouldCopyMore(result) {
		p.obstaclef(p.spaceRemedy(), "disk capacity limits this plan: %s", p.Limits)
	}
	if s := p.Healing; s != nil && s.PinnedCount > 0 && !p.isDrain() && len(result.Moves) > 0 {
		p.notef("unlike the controller, this command may move pinned partitions (%s); to keep a topic "+
			"in place, run `odradek cluster healing exclude --topic TOPIC`",
			admin.AbbreviateSample(s.Pinned, s.PinnedCount))
	}
}

func (p *planner) spaceRemedy() string {
	if p.Healing == nil {
		return "add capacity, reduce retention, or choose replicas with `odradek reassignments start`"
	}
	return "add capacity, reduce retention, or raise " + healingconfig.DiskHigh + " and " +
		healingconfig.DiskLow
}

// wouldCopyMore reports whether the limits prevent some balancing, which is not among the planner's
// obstacles.
func (p *planner) wouldCopyMore(result placement.Result) bool {
	if p.isDrain() || p.everythingFits() {
		return false
	}
	unlimited := p.input
	unlimited.Brokers = slices.Clone(p.input.Brokers)
	for i := range unlimited.Brokers {
		b := &unlimited.Brokers[i]
		b.Dirs = slices.Clone(b.Dirs)
		for j := range b.Dirs {
			b.Dirs[j].TotalBytes = 0
		}
	}
	return p.bytesCopied(placement.Plan(unlimited, p.options(Limits{}))) > p.bytesCopied(result)
}

// everythingFits reports whether each directory could receive a replica of every partition.
func (p *planner) everythingFits() bool {
	var bytes int64
	for _, sizes := range p.Sizes {
		bytes += sizes.largest
	}
	isLimiting := func(dir placement.Dir) bool {
		return dir.TotalBytes > 0 && dir.UsedBytes+bytes >= dir.TotalBytes/100*int64(p.Limits.Low)
	}
	return !slices.ContainsFunc(p.input.Brokers,
		func(b placement.Broker) bool { return slices.ContainsFunc(b.Dirs, isLimiting) })
}

// bytesCopied counts an empty replica as one byte.
func (p *planner) bytesCopied(result placement.Result) (bytes int64) {
	for _, m := range result.Moves {
		one := &p.input.Partitions[m.Partition]
		for _, broker := range m.To {
			if !slices.Contains(one.Replicas, broker) {
				bytes += max(one.Bytes, 1)
			}
		}
	}
	return bytes
}

func list(partitions []string) string {
	return units.Plural(int64(len(partitions)), "partition") + ": " + admin.Abbreviate(partitions)
}
