package healing

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/order"
	protocol "odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/sim/disk"
)

// audit compares the state of a calm cluster with the healer's status.
type audit struct {
	*checker
	img    *image.Image
	status *protocol.Status
}

// unrepaired describes a defect for which the status has no real obstacle, or returns "".
func (a audit) unrepaired() string {
	if isMassFailure(a.img) {
		if !a.reports(protocol.MassFailure, "") {
			return "a mass failure is not reported"
		}
		return ""
	}
	for _, n := range a.run.Cluster.All {
		if n.IsController() && !n.Up() && !a.reports(protocol.LostVoter, "") {
			return "the lost voter " + n.Name() + " is not reported"
		}
	}
	for p := range partitions(a.img) {
		if problem := a.defectOf(p); problem != "" {
			return fmt.Sprint(p, " ", problem)
		}
	}
	for b := range a.img.Brokers() {
		for _, dir := range b.LogDirs {
			if d := a.diskOf(b.ID, dir); d != nil && b.Active() && !a.excusesDisk(b.ID, d) {
				return fmt.Sprintf("a disk of broker %d stays above %d%%", b.ID, highPercent)
			}
		}
	}
	return ""
}

func (a audit) defectOf(p partition) string {
	for _, id := range order.Without(p.Replicas, slices.Concat(p.ISR, p.unavailable(a.img))...) {
		if p.Leader != kafka.NoBroker && !a.hasFullDisk(id) {
			return fmt.Sprintf("lacks the healthy broker %d in its ISR", id)
		}
	}
	if lost := order.Without(p.unavailable(a.img), p.AddingReplicas...); len(lost) > 0 {
		if !a.excusesLoss(p, lost) {
			return fmt.Sprintf("has lost its replicas on %v", lost)
		}
		return ""
	}
	if p.isReassigning() || excludes(a.img, healingconfig.ExcludedTopics, p.topic) {
		return ""
	}
	if !a.excusesRacks(p) {
		return "could be in more racks"
	}
	return a.unreturned(p)
}

// excusesLoss reports whether the status names an obstacle that really prevents a replacement.
func (a audit) excusesLoss(p partition, lost []kafka.BrokerID) bool {
	_, isOwned := runningMove(a.img, p.id)
	targets := a.targets(p)
	fits := slices.ContainsFunc(targets, func(id kafka.BrokerID) bool {
		if len(lost) == 1 && a.keepsRacks(p, lost[0], id) {
			return a.fits(p, id, highPercent)
		}
		return a.fits(p, id, lowPercent)
	})
	isReal := map[protocol.ObstacleKind]bool{
		protocol.NoLeader:     p.Leader == kafka.NoBroker,
		protocol.Excluded:     excludes(a.img, healingconfig.ExcludedTopics, p.topic),
		protocol.OperatorMove: p.isReassigning() && !isOwned,
		protocol.Pinned:       a.orders.mayKeep(p.id, lost),
		protocol.NoBroker:     len(targets) == 0,
		protocol.NoSpace:      len(targets) > 0 && !fits,
	}
	return slices.ContainsFunc(a.status.Obstacles, func(o protocol.Obstacle) bool {
		return isReal[o.Kind] && a.reports(o.Kind, p.name())
	})
}

// excusesRacks reports whether a partition is in as many racks as it can be.
func (a audit) excusesRacks(p partition) bool {
	racks := a.rackCount(p.Replicas)
	targets := slices.DeleteFunc(a.targets(p), func(id kafka.BrokerID) bool {
		isReported := a.hasFullDisk(id) && a.reports(protocol.DiskFull, "")
		return isReported || a.rackCount(append(p.goal(), id)) == racks
	})
	if racks == len(p.Replicas) || len(targets) == 0 {
		return true
	}
	if a.orders.mayPin(p.id) && a.reports(protocol.Pinned, p.name()) {
		return true
	}
	fits := func(id kafka.BrokerID) bool { return a.fits(p, id, highPercent) }
	return !slices.ContainsFunc(targets, fits) && a.reports(protocol.NoSpace, p.name())
}

// excusesDisk reports whether a disk is below the high watermark, or no moves can take it there.
func (a audit) excusesDisk(source kafka.BrokerID, d *disk.Disk) bool {
	excess := usedBytes(d) - deletedBytes(d) - share(d, highPercent)
	if excess <= usageNoise {
		return true
	}
	movable := int64(0)
	for _, p := range a.heldOn(source, d) {
		isFixed := a.orders.mayPin(p.id) || excludes(a.img, healingconfig.ExcludedTopics, p.topic)
		if isFixed || p.isReassigning() || len(p.unavailable(a.img)) > 0 {
			continue
		}
		size, _ := a.sizeOn(source, p)
		takes := func(id kafka.BrokerID) bool {
			return mayReceive(a.img, id) && a.keepsRacks(p, source, id) &&
				a.hasSpace(id, movable+size, lowPercent)
		}
		if slices.ContainsFunc(append(a.targets(p), source), takes) {
			movable += size
		}
	}
	return movable < excess+usageNoise && a.reports(protocol.DiskFull, "")
}

// deletedBytes returns the size of the deleted logs that await file.delete.delay.ms. The rule
// CL-Files checks that they go.
func deletedBytes(d *disk.Disk) (bytes int64) {
	for _, dir := range d.Names("") {
		if !strings.HasSuffix(dir, "-delete") {
			continue
		}
		for _, name := range d.Names(dir) {
			contents, _ := d.Contents(path.Join(dir, name))
			bytes += int64(len(contents))
		}
	}
	return bytes
}

// targets returns the brokers that could receive a replica if they had space.
func (a audit) targets(p partition) (ids []kafka.BrokerID) {
	for b := range a.img.Brokers() {
		if mayReceive(a.img, b.ID) && !slices.Contains(p.Replicas, b.ID) {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

func (a audit) hasFullDisk(id kafka.BrokerID) bool {
	return slices.ContainsFunc(a.run.Cluster.Node(id).Disks(), isNearlyFull)
}

func (a audit) keepsRacks(p partition, source, target kafka.BrokerID) bool {
	return a.rackCount(append(order.Without(p.Replicas, source), target)) >= a.rackCount(p.Replicas)
}

func (a audit) fits(p partition, id kafka.BrokerID, percent int64) bool {
	size, _ := a.sizeOn(p.Leader, p)
	return a.hasSpace(id, size, percent)
}

// hasSpace reports whether more bytes would clearly leave a broker's disk below a percentage.
func (a audit) hasSpace(id kafka.BrokerID, bytes, percent int64) bool {
	return slices.ContainsFunc(a.openDisks(a.img, id), func(d *disk.Disk) bool {
		return usedBytes(d)+bytes+usageNoise < share(d, percent)
	})
}

// reports reports whether the status has an obstacle, for the named partition if there is one.
func (a audit) reports(kind protocol.ObstacleKind, name string) bool {
	return slices.ContainsFunc(a.status.Obstacles, func(o protocol.Obstacle) bool {
		isPartial := o.PartitionCount > len(o.Partitions)
		return o.Kind == kind && (name == "" || isPartial || slices.Contains(o.Partitions, name))
	})
}

// unsettled describes work that the healer has not finished, or returns "".
func (a audit) unsettled() string {
	if isMassFailure(a.img) {
		return ""
	}
	leaderless := false
	for p := range partitions(a.img) {
		if _, isOwned := runningMove(a.img, p.id); !isOwned {
			continue
		}
		if p.Leader != kafka.NoBroker {
			return fmt.Sprint("the move of ", p, " does not end")
		}
		leaderless = true
	}
	if state := a.status.State; state != protocol.Idle && state != protocol.Blocked && !leaderless {
		return "the healer is not idle"
	}
	return ""
}

func (a audit) describeStatus() string {
	text := fmt.Sprintf("; the state is %s, with %d planned moves", a.status.State,
		a.status.PlannedCount)
	for _, o := range a.status.Obstacles {
		text += fmt.Sprintf("; %s %v", o.Kind, o.Partitions)
	}
	return text
}
