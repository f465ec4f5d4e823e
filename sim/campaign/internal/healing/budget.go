package healing

import (
	"slices"
	"strconv"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/order"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/sim/exempt"
	"odradek/sim/internal/disturbance"
)

// burstTime is the time's worth of bytes that may arrive at once: the throttle's burst of a second,
// and a delayed response.
const burstTime = 1500 * time.Millisecond

// traffic measures the healer's moves of the ballast.
type traffic struct {
	// at is the time of the last measurement.
	at kafka.Instant
	// sizes has the size of each new replica then.
	sizes map[transfer]int64
	// excess has the bytes by which each flow is ahead of the rate.
	excess map[flow]int64
}

// transfer is a move under one leader.
type transfer struct {
	id     kafka.TopicPartition
	epoch  kafka.LeaderEpoch
	target kafka.BrokerID
}

// flow is what a broker sends, or what it receives.
type flow struct {
	broker kafka.BrokerID
	verb   string
}

// surplusTime is how long the moves may exceed their limit: a step of the healer, and the commits
// before and after it.
const surplusTime = 300 * time.Millisecond

// checkConcurrency counts the moves after one has started.
func (c change) checkConcurrency() {
	if count, limit := c.countCopying(c.After, c.At), c.movesMax(c.After); count > limit {
		c.fail(budgetRule, "the move of %v is one of %d, with a limit of %d", c.was, count, limit)
	}
}

// Exemption from H-Budget: After a move resumes or the limit falls, a surplus may last 300 ms, or
// longer while a fault delays the controller. A move without a log to copy from does not count.
var briefSurplus = exempt.New("brief-surplus")

// checkSurplus checks that the healer restores the limit after a move has resumed, or the operator
// has lowered the limit. A healer that has just started may first wait for reports.
func (c *checker) checkSurplus(img *image.Image) {
	now := c.run.World.Now()
	isOff := c.mode(img) == healingconfig.Off
	if isOff {
		c.offAt = now
	}
	count, limit := c.countCopying(img, now), c.movesMax(img)
	if count <= limit {
		c.withinLimitAt = now
		return
	}
	c.run.Sometimes(siteSurplus, true)
	since := now.Plus(-surplusTime)
	if briefSurplus.Excuses(c.run,
		c.withinLimitAt >= since || len(c.controlPlane.During(since, now)) > 0) {
		return
	}
	start := since.Plus(-reportIntervals * c.settings.Interval)
	isStarting := c.offAt >= start || c.controlPlane.During(start, now).Has(disturbance.Down)
	if isOff || !isStarting {
		c.fail(budgetRule, "%d moves have exceeded the limit of %d for %v", count, limit,
			now.Since(c.withinLimitAt))
	}
}

// countCopying counts the moves that have a log to copy from.
func (c *checker) countCopying(img *image.Image, at kafka.Instant) (count int) {
	isHealthy := func(id kafka.BrokerID) bool { return !c.mayBeStalled(id, at) }
	for _, m := range runningMoves(img) {
		p := partition{Partition: img.Partition(m.Partition)}
		sources := slices.Clone(p.ISR) // the last member stays in it while it is unavailable
		if m.IsLocal() {
			sources = append(sources, m.Source)
		}
		if slices.ContainsFunc(order.Without(sources, p.unavailable(img)...), isHealthy) {
			count++
		}
	}
	return count
}

func (c *checker) movesMax(img *image.Image) int {
	if limit, err := strconv.Atoi(clusterSetting(img, healingconfig.MovesMax)); err == nil {
		return limit
	}
	return c.settings.MovesMax
}

// measure charges the growth of the ballast's new replicas to both ends of their moves.
//
// Limit of H-Budget: The rate is measured between brokers, on one topic that receives no new
// records. It allows a burst of 1.5 s and a batch for each move.
func (c *checker) measure(img *image.Image) {
	t := &c.traffic
	now := c.run.World.Now()
	for f, excess := range t.excess {
		t.excess[f] = max(0, excess-c.bytesIn(now.Since(t.at)))
	}
	t.at = now
	before := t.sizes
	t.sizes = map[transfer]int64{}
	for p := range partitions(img) {
		if p.topic != ballastTopic || !p.isReassigning() || c.loadedAt > now {
			continue
		}
		m, isOwned := runningMove(img, p.id)
		if !isOwned || slices.Contains(p.ISR, m.Target) {
			continue
		}
		size, isOpen := c.sizeOn(m.Target, p)
		if !isOpen && c.run.Cluster.Node(m.Target).DiskOf(p.name()).Names(p.name()) != nil {
			continue // what the target will recover from its disk is not traffic
		}
		key := transfer{p.id, p.LeaderEpoch, m.Target}
		size = max(0, size-ballastBatchBytes) // each move may overdraw by a batch
		t.sizes[key] = size
		if old, ok := before[key]; ok && size > old {
			c.charge(flow{m.Target, "receives"}, size-old)
			c.charge(flow{p.Leader, "sends"}, size-old)
		}
	}
}

// charge adds bytes to a flow. A new leader does not know what each move has overdrawn.
func (c *checker) charge(f flow, bytes int64) {
	c.traffic.excess[f] += bytes
	allowed := c.bytesIn(burstTime) + int64(len(c.traffic.sizes))*ballastBatchBytes
	if excess := c.traffic.excess[f]; excess > allowed {
		c.fail(budgetRule, "broker %d %s %d bytes more than a rate of %d bytes/s allows", f.broker,
			f.verb, excess, c.settings.BytesPerSecond)
	}
}

func (c *checker) bytesIn(d time.Duration) int64 {
	return c.settings.BytesPerSecond * int64(d) / int64(time.Second)
}
