package healer

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/controller/ledger"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/placement"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
)

// namesMax limits the partitions that a status names for one subject.
const namesMax = 20

// sample counts partitions, and names the first of them.
type sample struct {
	names []string
	count int
}

func (s *sample) add(topic string, p kafka.Partition) {
	s.count++
	if len(s.names) < namesMax {
		s.names = append(s.names, fmt.Sprintf("%s-%d", topic, p))
	}
}

// blockage is what prevents a goal.
type blockage struct {
	kind healing.ObstacleKind
	goal placement.Reason
}

// blocked has the partitions with one blockage.
type blocked struct {
	blockage
	sample
}

func (p *plan) block(why blockage, entry *placement.Partition) {
	at := slices.IndexFunc(p.blocked, func(b *blocked) bool { return b.blockage == why })
	if at < 0 {
		at = len(p.blocked)
		p.blocked = append(p.blocked, &blocked{blockage: why})
	}
	p.blocked[at].add(entry.Topic, kafka.Partition(entry.Number))
}

const (
	spaceRemedy   = "add a node or a disk, or reduce the retention"
	unpinRemedy   = "run `odradek cluster healing unpin TOPIC`, or reassign the partitions yourself"
	stalledRemedy = "check the logs, disks and network of the leader and the new replica, and any " +
		"replication throttle"
)

func (b *blocked) describe() healing.Obstacle {
	goal := "restore the replication factor"
	if b.goal == placement.ForRacks {
		goal = "repair the rack diversity"
	}
	cause, remedy := b.explain()
	summary := fmt.Sprintf("cannot %s of %s: %s", goal, units.Plural(int64(b.count), "partition"),
		cause)
	return healing.Obstacle{Kind: b.kind, Summary: summary, Remedy: remedy, Partitions: b.names,
		PartitionCount: b.count}
}

func (b blockage) explain() (cause, remedy string) {
	switch b.kind {
	case healing.NoLeader:
		return "there is no leader to replicate from",
			"restart a broker that has the records; if they are lost, see `odradek cluster recover --help`"
	case healing.NoSpace:
		return "the other brokers lack disk space or memory for metadata",
			spaceRemedy + "; the limits are " + healingconfig.DiskHigh + " and " + healingconfig.DiskLow
	case healing.Excluded:
		return "the topic is excluded",
			"run `odradek cluster healing include --topic TOPIC`, or `odradek cluster drain NODE --execute`"
	case healing.Pinned:
		return "an operator has chosen the replicas or cancelled the move", unpinRemedy
	case healing.OperatorMove:
		return "an operator's reassignment is in flight",
			"cancel or change the reassignment if it cannot complete; see `odradek reassignments --help`"
	case healing.StalledMove:
		return "the last attempt failed, and will be repeated", stalledRemedy
	}
	return "every broker that may receive a replica has one already",
		"add a node, restore the lost broker or disk, or end an exclusion or a cordon"
}

func (s *state) diskObstacle(o placement.Obstacle) healing.Obstacle {
	cause, remedy := "no move within the limits would relieve it", spaceRemedy
	if o.Cause == placement.IsPinned {
		cause = "its partitions are pinned, or their last move has failed"
		remedy = "a failed move is repeated; for pinned partitions, " + unpinRemedy
	} else if len(s.excludedTopics) > 0 {
		remedy += "; excluded topics do not move"
	}
	summary := fmt.Sprintf("directory %s of broker %d is more than %d%% full, and %s",
		s.reportOf(o.Broker).Dirs[o.Dir].Path, o.Broker, s.highPercent, cause)
	return healing.Obstacle{Kind: healing.DiskFull, Summary: summary, Remedy: remedy}
}

// obstacles returns all current obstacles.
func (h *Healer) obstacles() []healing.Obstacle {
	if h.Mode == healingconfig.Off {
		return nil
	}
	all := h.nodeObstacles()
	if h.plan != nil {
		for _, b := range h.plan.blocked {
			all = append(all, b.describe())
		}
		all = append(all, h.plan.fullDirs...)
	}
	if stalled := h.stalledPartitions(); stalled.count > 0 {
		summary := "the new replica does not catch up for " +
			units.Plural(int64(stalled.count), "partition")
		all = append(all, healing.Obstacle{Kind: healing.StalledMove, Summary: summary,
			Remedy: stalledRemedy, Partitions: stalled.names, PartitionCount: stalled.count})
	}
	return all
}

// stalledPartitions returns those whose move does not gain on the leader, or follows a failed one.
func (h *Healer) stalledPartitions() (stalled sample) {
	for _, m := range h.moves {
		isRetry := slices.ContainsFunc(h.backoffs,
			func(b backoff) bool { return b.partition == m.Partition })
		if h.Now.Since(m.gainedAt) >= h.stallTime()/2 || (isRetry && m.copied == 0) {
			stalled.add(m.topic, m.Partition.Partition)
		}
	}
	return stalled
}

func (h *Healer) nodeObstacles() (all []healing.Obstacle) {
	add := func(kind healing.ObstacleKind, ids []kafka.BrokerID, summary, remedy string) {
		if len(ids) == 0 {
			return
		}
		noun := "nodes"
		if len(ids) == 1 {
			noun = "node"
			remedy = strings.ReplaceAll(remedy, "NODE", joinIDs(ids, ""))
		}
		summary = fmt.Sprintf("%s (%s %s)", summary, noun, joinIDs(ids, ", "))
		all = append(all, healing.Obstacle{Kind: kind, Summary: summary, Remedy: remedy})
	}
	if h.Mode != h.effectiveMode() {
		add(healing.MixedVersions, h.unsupported,
			"nothing moves while a node runs Apache Kafka or an earlier release",
			"upgrade each node; if it is permanently lost, run `odradek cluster drain NODE --execute`, "+
				"and then `odradek cluster remove NODE --yes`")
	}
	add(healing.MassFailure, h.massFailure, "nothing moves while too many brokers are down",
		"restart them or repair the network; if they are permanently lost, set "+
			healingconfig.FailedMax+"=100 for all brokers until their replicas are replaced")
	add(healing.NoReport, h.silentBrokers(), "rack repairs and balancing wait for a report of sizes",
		"check the broker's log and disks, and that all nodes have the same cluster.healing settings")
	if h.plan != nil {
		add(healing.NoSpace, h.plan.unfilled,
			fmt.Sprintf("balancing cannot fill a broker whose disks are more than %d%% full", h.lowPercent),
			"free space there, or raise "+healingconfig.DiskLow)
	}
	add(healing.LostVoter, h.lostVoters(), "the quorum has lost a voter", h.lostVoterRemedy())
	return all
}

// lostVoterRemedy leaves the broker registered, because it may still have replicas.
func (h *Healer) lostVoterRemedy() string {
	commands := "`odradek cluster remove NODE --voter-only --yes`"
	if h.Image.Quorum().KRaftVersion == 0 {
		commands = "`odradek features upgrade kraft.version=1 --yes`, and then " + commands
	}
	return "restart it; if it is permanently lost, run " + commands + ", and add another voter"
}

func (h *Healer) silentBrokers() (ids []kafka.BrokerID) {
	for _, b := range h.brokers {
		if b.isOverdue && !slices.Contains(h.unsupported, b.ID) {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

func (h *Healer) lostVoters() (ids []kafka.BrokerID) {
	for _, voter := range h.voters {
		silence := h.Now.Since(max(voter.Heard, h.began))
		wasLost := h.lost[ledger.Place{Broker: voter.ID}] && silence >= h.reportAgeMax()
		if silence >= h.delay || wasLost {
			ids = append(ids, voter.ID)
		}
	}
	return ids
}

func joinIDs(ids []kafka.BrokerID, separator string) string {
	texts := make([]string, len(ids))
	for i, id := range ids {
		texts[i] = strconv.Itoa(int(id))
	}
	return strings.Join(texts, separator)
}
