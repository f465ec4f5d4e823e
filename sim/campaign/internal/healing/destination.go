package healing

import (
	"math"
	"slices"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/placement"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/storage"
	"odradek/sim/disk"
	"odradek/sim/internal/disturbance"
)

const (
	// reportIntervals bounds the age of the report behind a move, in the healer's intervals.
	reportIntervals = 4
	// fullPercent is a usage from which a broker may report the smallest disk as full before the next
	// sample.
	fullPercent = 92
	// usageNoise is how far a disk's usage can dip between two samples.
	usageNoise = 48 << 10
)

// sample is the usage of all disks at one time.
type sample struct {
	at   kafka.Instant
	used map[*disk.Disk]int64
}

func (c *checker) sampleUsage() {
	s := sample{c.run.World.Now(), map[*disk.Disk]int64{}}
	for _, n := range c.run.Cluster.Brokers {
		for _, d := range n.Disks() {
			s.used[d] = usedBytes(d)
			if isNearlyFull(d) { // clients can fill what other programs have left
				c.run.World.Trace().Disturbances.Add(disturbance.Node(n.Index()), disturbance.DiskFull,
					tickInterval)
			}
		}
	}
	c.samples = append(c.samples, s)
}

// leastUsed returns a disk's lowest usage since an instant.
func (c *checker) leastUsed(d *disk.Disk, since kafka.Instant) int64 {
	least := int64(math.MaxInt64)
	for _, s := range slices.Backward(c.samples) {
		least = min(least, s.used[d])
		if s.at < since {
			break
		}
	}
	return least
}

func usedBytes(d *disk.Disk) int64 {
	free, total := d.Space()
	return total - free
}

func isNearlyFull(d *disk.Disk) bool { return usedBytes(d) > share(d, fullPercent) }

// share returns a percentage of a disk's capacity.
func share(d *disk.Disk, percent int64) int64 {
	_, total := d.Space()
	return total * percent / 100
}

func logDirs(n *harness.Node) []sim.LogDir {
	if len(n.LogDirs) == 0 {
		return []sim.LogDir{{Disk: n.Disk()}}
	}
	return n.LogDirs
}

// diskOf returns the disk of a broker's directory, or nil.
func (c *checker) diskOf(id kafka.BrokerID, dir record.UUID) *disk.Disk {
	for _, one := range logDirs(c.run.Cluster.Node(id)) {
		if storage.HasID(one, dir) {
			return one.Disk
		}
	}
	return nil
}

// openDisks returns the disks of a broker's directories that are online and not cordoned.
func (c *checker) openDisks(img *image.Image, id kafka.BrokerID) (open []*disk.Disk) {
	b := img.Broker(id)
	for _, dir := range b.LogDirs {
		if d := c.diskOf(id, dir); d != nil && !slices.Contains(b.CordonedLogDirs, dir) {
			open = append(open, d)
		}
	}
	return open
}

// heldOn returns the partitions that the metadata assigns to a broker's disk.
func (c *checker) heldOn(id kafka.BrokerID, d *disk.Disk) (held []partition) {
	for p := range partitions(c.log.Image) {
		if slices.Contains(p.Replicas, id) && c.diskOf(id, p.Directory(id)) == d {
			held = append(held, p)
		}
	}
	return held
}

func (c *checker) heldBytes(id kafka.BrokerID, d *disk.Disk) (bytes int64) {
	for _, p := range c.heldOn(id, d) {
		size, _ := c.sizeOn(id, p)
		bytes += size
	}
	return bytes
}

// sizeOn returns the size of a broker's replica. ok is false unless the broker has it open.
func (c *checker) sizeOn(id kafka.BrokerID, p partition) (bytes int64, ok bool) {
	if n := c.run.Cluster.Node(id); n != nil {
		if r := n.Replica(p.topic, p.id.Partition); r != nil {
			return r.Log.SizeBytes(), true
		}
	}
	return 0, false
}

func (c change) checkDestination(m ledger.Move) {
	losesRack := c.rackCount(c.now.goal()) < c.rackCount(c.was.origin())
	replaces := m.Reason == placement.ForReplication
	b := c.Before.Broker(m.Target)
	switch {
	case !isActive(c.Before, m.Target), !m.IsLocal() && !mayReceive(c.Before, m.Target):
		c.fail(destinationRule, "%v moves to broker %d, which is down, excluded or cordoned", c.was,
			m.Target)
	case !b.HasOnlineDir(m.Dir), slices.Contains(b.CordonedLogDirs, m.Dir):
		c.fail(destinationRule, "%v moves to an offline or cordoned directory of broker %d", c.was,
			m.Target)
	case losesRack && !replaces:
		c.fail(destinationRule, "%v moves to %v, in fewer racks, for %s", c.was, c.now.goal(), m.Reason)
	case m.Reason == placement.ForRacks, replaces && !losesRack:
		c.checkSpace(m, highPercent)
	default:
		c.checkSpace(m, lowPercent)
	}
}

// checkSpace checks that the target had space at some time that a report can describe.
func (c change) checkSpace(m ledger.Move, percent int64) {
	since := c.At.Plus(-reportIntervals * c.settings.Interval)
	candidates := c.openDisks(c.Before, m.Target)
	if d := c.diskOf(m.Target, m.Dir); d != nil {
		candidates = []*disk.Disk{d}
	}
	incoming := c.incomingBallast(m, since)
	for _, d := range candidates {
		if c.leastUsed(d, since)+incoming <= share(d, percent)+usageNoise {
			return
		}
	}
	c.fail(destinationRule, "%v moves for %s to broker %d, which %d more bytes leave above %d%%",
		c.was, m.Reason, m.Target, incoming, percent)
}

// mayLackReport reports whether a fault may have delayed a broker's reports since an instant.
func (c change) mayLackReport(id kafka.BrokerID, since kafka.Instant) bool {
	n := c.run.Cluster.Node(id)
	own := c.run.World.Trace().Disturbances.During(since, c.At, disturbance.All,
		disturbance.Node(n.Index()))
	return len(own) > 0 || len(c.controlPlane.During(since, c.At, n)) > 0
}

// incomingBallast returns what the healer's moves have yet to copy into the directory of m. Only
// the ballast counts, because the sizes of other partitions change between reports.
func (c change) incomingBallast(m ledger.Move, since kafka.Instant) (bytes int64) {
	if c.loadedAt > since {
		return 0
	}
	for p := range partitions(c.After) {
		other, isOwned := runningMove(c.After, p.id)
		sameDir := other.Target == m.Target && other.Dir == m.Dir
		if p.topic != ballastTopic || !isOwned || !sameDir {
			continue
		}
		if size, ok := c.sizeOn(p.Leader, p); ok && !c.mayLackReport(p.Leader, since) {
			copied, _ := c.sizeOn(m.Target, p)
			bytes += size - copied
		}
	}
	return bytes
}
