package placement

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"odradek/core/kafka"
)

// The checker uses only the input and the result, and shares no code with the planner.

type ids = []kafka.BrokerID

type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

// brokerOf relies on the tests numbering their brokers from 1.
func brokerOf(c Cluster, id kafka.BrokerID) *Broker {
	if int(id) > len(c.Brokers) {
		return &Broker{ID: id, Role: Leaving}
	}
	return &c.Brokers[id-1]
}

func clone(c Cluster) Cluster {
	c = Cluster{slices.Clone(c.Brokers), slices.Clone(c.Partitions)}
	for i := range c.Brokers {
		c.Brokers[i].Dirs = slices.Clone(c.Brokers[i].Dirs)
	}
	for i := range c.Partitions {
		p := &c.Partitions[i]
		p.Replicas = slices.Clone(p.Replicas)
		p.Dirs = slices.Clone(p.Dirs)
		p.Lost = slices.Clone(p.Lost)
		p.Avoid = slices.Clone(p.Avoid)
	}
	return c
}

func minus(a, b ids) ids {
	return slices.DeleteFunc(slices.Clone(a), func(id kafka.BrokerID) bool {
		return slices.Contains(b, id)
	})
}

func dirOf(c Cluster, p Partition, id kafka.BrokerID) int {
	at := slices.Index(p.Replicas, id)
	switch {
	case at >= 0 && p.Dirs == nil && len(brokerOf(c, id).Dirs) == 1:
		return 0
	case at < 0 || p.Dirs == nil:
		return NoDir
	}
	return p.Dirs[at]
}

// charge adds a partition to the usage of its directories, or subtracts it.
func charge(c Cluster, p Partition, sign int64) {
	for _, id := range p.Replicas {
		if dir := dirOf(c, p, id); dir != NoDir {
			brokerOf(c, id).Dirs[dir].UsedBytes += sign * p.Bytes
		}
	}
}

// applied returns the cluster after the moves. A broker does not regain a replica that it lost.
func applied(c Cluster, moves []Move) Cluster {
	c = clone(c)
	for _, m := range moves {
		p := &c.Partitions[m.Partition]
		charge(c, *p, -1)
		dirs := slices.Clone(m.Dirs)
		for i, id := range m.To {
			if dirs[i] == NoDir {
				dirs[i] = dirOf(c, *p, id)
			}
		}
		p.Replicas, p.Dirs = m.To, dirs
		replaced := minus(p.Lost, m.To)
		p.Avoid = append(p.Avoid, replaced...)
		p.Lost = minus(p.Lost, replaced)
		charge(c, *p, 1)
	}
	return c
}

func healthy(c Cluster, p Partition) ids {
	return slices.DeleteFunc(minus(p.Replicas, p.Lost), func(id kafka.BrokerID) bool {
		return brokerOf(c, id).Role == Leaving
	})
}

func perRack(c Cluster, replicas ids) map[string]int {
	counts := map[string]int{}
	for _, id := range replicas {
		counts[cmp.Or(brokerOf(c, id).Rack, fmt.Sprint("#", id))]++
	}
	return counts
}

func copiedBytes(c Cluster, moves []Move) (bytes int64) {
	for _, m := range moves {
		p := c.Partitions[m.Partition]
		bytes += p.Bytes * int64(len(minus(m.To, p.Replicas)))
	}
	return bytes
}

func loadsOf(c Cluster) map[kafka.BrokerID]Load {
	loads := map[kafka.BrokerID]Load{}
	for _, p := range c.Partitions {
		for i, id := range p.Replicas {
			load := loads[id]
			load.Replicas++
			load.Bytes += p.Bytes
			if i == 0 {
				load.Leaders++
			}
			loads[id] = load
		}
	}
	return loads
}

func openBytes(c Cluster) (bytes []int64) {
	loads := loadsOf(c)
	for _, b := range c.Brokers {
		if b.Role == Open {
			bytes = append(bytes, loads[b.ID].Bytes)
		}
	}
	return bytes
}

func meanOf(values []int64) (mean float64) {
	for _, value := range values {
		mean += float64(value) / float64(len(values))
	}
	return mean
}

// deviationOf returns the largest deviation from the mean, as a fraction of it.
func deviationOf(values []int64) float64 {
	mean := meanOf(values)
	return max(float64(slices.Max(values))-mean, mean-float64(slices.Min(values))) / mean
}

func limitOf(dir Dir, percent int) int64 {
	if dir.TotalBytes == 0 {
		return math.MaxInt64
	}
	factor := int64(cmp.Or(percent, 100))
	return dir.TotalBytes/100*factor + dir.TotalBytes%100*factor/100
}

type checker struct {
	failer
	Options
	Result
	before, after Cluster
	// peak has the directories and replicasAtPeak the counts, if all arrive before any leaves.
	peak           Cluster
	replicasAtPeak map[kafka.BrokerID]int
}

// checkPlan checks the guarantees that hold for any input, and returns the cluster after the plan.
func checkPlan(t failer, c Cluster, o Options, r Result) Cluster {
	k := checker{t, o, r, c, applied(c, r.Moves), clone(c), map[kafka.BrokerID]int{}}
	for id, load := range loadsOf(c) {
		k.replicasAtPeak[id] = load.Replicas
	}
	seen := map[int]bool{}
	priority := 0
	for _, m := range r.Moves {
		k.require(!seen[m.Partition], "a partition moves once", m)
		seen[m.Partition] = true
		k.require(slices.Index(Reasons(), m.Reason) >= priority, "moves are in order", m)
		priority = slices.Index(Reasons(), m.Reason)
		k.checkMove(m)
		k.checkCapacity(m)
	}
	k.checkObstacles()
	k.checkLoads()
	if o.Scope == Balance {
		k.checkSpread()
		k.checkLeaders()
		k.checkTopicLeaders()
	}
	return k.after
}

func (k *checker) require(holds bool, rule string, subject ...any) {
	if !holds {
		k.Helper()
		k.Fatalf("violated: %s: %+v", rule, subject)
	}
}

func (k *checker) checkMove(m Move) {
	old, now := k.before.Partitions[m.Partition], k.after.Partitions[m.Partition]
	require := func(holds bool, rule string) { k.require(holds, rule, old, m) }
	wasHealthy, isHealthy := healthy(k.before, old), healthy(k.after, now)
	added := minus(m.To, old.Replicas)
	require(len(m.To) >= len(old.Replicas), "the replication factor does not fall")
	require(len(m.To) <= max(len(old.Replicas), k.ReplicasMin), "no replica is superfluous")
	require(len(slices.Compact(slices.Sorted(slices.Values(m.To)))) == len(m.To), "no duplicates")
	require(old.Freedom != Fixed, "a fixed partition stays")
	require(old.Freedom == Movable || len(minus(wasHealthy, m.To)) == 0, "pinned replicas stay")
	require(old.Freedom == Movable || m.Reason == ForReplication, "pins yield only to replication")
	gainedRacks := len(perRack(k.after, isHealthy)) - len(perRack(k.before, wasHealthy))
	require(gainedRacks >= 0, "rack diversity does not fall")
	require(m.Reason != ForRacks || gainedRacks > 0, "a rack repair gains a rack")
	require((m.Reason == ForReplication) == (len(isHealthy) > len(wasHealthy)), "the reason is true")
	copies := len(added) > 0 || slices.Max(m.Dirs) != NoDir
	require(copies == (m.Reason != ForLeaders), "only leader moves copy nothing")
	require(copies || !slices.Equal(m.To, old.Replicas), "a move changes something")
	require(m.Reason != ForDisk || old.Bytes > 0, "relief moves no empty partition")
	inScope := []Reason{ForReplication, ForDisk, ForRacks, m.Reason}[:k.Scope+1]
	require(slices.Contains(inScope, m.Reason), "the reason is within the scope")
	for _, id := range added {
		require(brokerOf(k.before, id).Role == Open, "only open brokers receive replicas")
		require(!slices.Contains(old.Avoid, id), "avoided brokers receive nothing")
	}
	for _, id := range minus(wasHealthy, m.To) {
		isRepair := slices.Contains(Reasons()[:3], m.Reason)
		require(isRepair || brokerOf(k.before, id).Role == Open, "closed brokers are not balanced")
	}
	if leader := m.To[0]; leader != old.Replicas[0] {
		require(brokerOf(k.before, leader).Role == Open, "a new leader is open")
		require(slices.Contains(isHealthy, leader), "a new leader is not lost")
	}
}

func (k *checker) checkCapacity(m Move) {
	old := k.before.Partitions[m.Partition]
	for i, id := range m.To {
		b := brokerOf(k.peak, id)
		if slices.Contains(old.Replicas, id) {
			k.require(k.LocalMoves || m.Dirs[i] == NoDir, "local moves need permission", old, m)
		} else {
			k.replicasAtPeak[id]++
			k.require(b.ReplicasMax == 0 || k.replicasAtPeak[id] <= b.ReplicasMax, "ReplicasMax", b)
			k.require((m.Dirs[i] == NoDir) == (len(b.Dirs) == 0), "a new replica has a directory", m)
		}
		if m.Dirs[i] == NoDir {
			continue
		}
		dir := &b.Dirs[m.Dirs[i]]
		dir.UsedBytes += old.Bytes
		k.require(!dir.Closed, "closed directories receive nothing", m)
		k.require(dir.UsedBytes <= limitOf(*dir, k.HighPercent), "the high watermark holds", m, b)
		if m.Reason != ForReplication && m.Reason != ForRacks {
			alone := brokerOf(k.before, id).Dirs[m.Dirs[i]].UsedBytes + old.Bytes
			k.require(alone <= limitOf(*dir, k.LowPercent), "the low watermark holds", m, b)
		}
	}
}

// couldTake reports whether the plan could also have put a replica of a partition on a broker.
func (k *checker) couldTake(b *Broker, index, percent int) bool {
	p := k.after.Partitions[index]
	barred := slices.Concat(p.Replicas, p.Avoid)
	if len(b.Dirs) > 0 {
		barred = append(barred, k.before.Partitions[index].Replicas...)
	}
	isFull := b.ReplicasMax > 0 && k.replicasAtPeak[b.ID] >= b.ReplicasMax
	if b.Role != Open || isFull || slices.Contains(barred, b.ID) {
		return false
	}
	return len(b.Dirs) == 0 || slices.ContainsFunc(b.Dirs, func(dir Dir) bool {
		return !dir.Closed && dir.UsedBytes+p.Bytes <= limitOf(dir, percent)
	})
}

func (k *checker) checkObstacles() {
	reported := map[Obstacle]bool{}
	for _, o := range k.Obstacles {
		o.Cause = 0
		reported[o] = true
	}
	for i, p := range k.after.Partitions {
		if p.Freedom != Fixed {
			k.checkReplication(i, reported[Obstacle{Goal: ForReplication, Partition: i}])
			k.checkRacks(i, reported[Obstacle{Goal: ForRacks, Partition: i}])
		}
	}
	for _, b := range k.after.Brokers {
		for i, dir := range b.Dirs {
			isFull := k.Scope >= Relieve && dir.UsedBytes-dir.DepartingBytes > limitOf(dir, k.HighPercent)
			obstacle := Obstacle{Goal: ForDisk, Partition: -1, Broker: b.ID, Dir: i}
			k.require(isFull == reported[obstacle], "exactly the full directories are reported", b)
		}
	}
}

func (k *checker) checkReplication(index int, reported bool) {
	p := k.after.Partitions[index]
	hasLost := len(healthy(k.after, p)) < len(p.Replicas)
	k.require(reported || !hasLost, "a lost replica is replaced or reported", p)
	if !hasLost && len(p.Replicas) >= k.ReplicasMin {
		k.require(!reported, "a complete partition is not reported", p)
		return
	}
	for _, b := range k.peak.Brokers {
		k.require(!k.couldTake(&b, index, k.LowPercent), "a possible replica is added", p, b)
	}
}

func (k *checker) checkRacks(index int, reported bool) {
	p := k.after.Partitions[index]
	live := healthy(k.after, p)
	unmet := false
	if k.Scope >= Repair && len(perRack(k.after, live)) < len(live) {
		racks := perRack(k.after, p.Replicas)
		for _, b := range k.peak.Brokers {
			if b.Role == Open && racks[b.Rack] == 0 && !slices.Contains(p.Replicas, b.ID) {
				unmet = true
				possible := p.Freedom == Movable && k.couldTake(&b, index, k.HighPercent)
				k.require(!possible, "a possible rack repair is made", p, b)
			}
		}
	}
	k.require(unmet == reported, "exactly the missing racks are reported", p)
}

func (k *checker) checkLoads() {
	before, after := loadsOf(k.before), loadsOf(k.after)
	k.require(len(k.Brokers) == len(k.before.Brokers), "every broker is listed")
	for _, b := range k.Brokers {
		b.Before.DiskPercent, b.After.DiskPercent = 0, 0
		k.require(b.Before == before[b.ID] && b.After == after[b.ID], "the loads are true", b)
	}
}

func topicCounts(c Cluster) map[string][]int {
	counts := map[string][]int{}
	for _, p := range c.Partitions {
		if counts[p.Topic] == nil {
			counts[p.Topic] = make([]int, len(c.Brokers)+2)
		}
		for _, id := range p.Replicas {
			counts[p.Topic][id]++
		}
	}
	return counts
}

func (k *checker) checkSpread() {
	all := topicCounts(k.after)
	for i, p := range k.after.Partitions {
		counts := all[p.Topic]
		live := healthy(k.after, p)
		for _, id := range live {
			from := brokerOf(k.after, id)
			if p.Freedom != Movable || from.Role != Open {
				continue
			}
			others := perRack(k.after, minus(live, ids{id}))
			for _, to := range k.peak.Brokers {
				if counts[id] >= counts[to.ID]+2 && others[to.Rack] <= others[from.Rack] {
					k.require(!k.couldTake(&to, i, k.LowPercent), "topics are spread", p, id, to)
				}
			}
		}
	}
}

func (k *checker) checkLeaders() {
	// counts has a broker's leaderships under leader 0, and otherwise what it inherits.
	type key struct{ leader, id kafka.BrokerID }
	counts := map[key]int{}
	for _, p := range k.after.Partitions {
		counts[key{0, p.Replicas[0]}]++
		if len(p.Replicas) > 1 {
			counts[key{p.Replicas[0], p.Replicas[1]}]++
		}
	}
	for _, p := range k.after.Partitions {
		if p.Freedom != Movable || k.LocalMoves {
			continue
		}
		eligible := func(id kafka.BrokerID) bool {
			return brokerOf(k.after, id).Role == Open && !slices.Contains(p.Lost, id)
		}
		leader := kafka.BrokerID(0)
		for seat, holder := range p.Replicas[:min(2, len(p.Replicas))] {
			for _, id := range p.Replicas[seat+1:] {
				gap := counts[key{leader, holder}] - counts[key{leader, id}]
				k.require(gap < 2 || !eligible(holder) || !eligible(id), "leaders and heirs are even", p)
			}
			leader = holder
		}
	}
}

// handovers returns the topics in which one broker could pass a leadership to another.
func (k *checker) handovers() map[[2]kafka.BrokerID][]string {
	topics := map[[2]kafka.BrokerID][]string{}
	for _, p := range k.after.Partitions {
		eligible := slices.DeleteFunc(minus(p.Replicas, p.Lost), func(id kafka.BrokerID) bool {
			return brokerOf(k.after, id).Role != Open
		})
		if p.Freedom != Movable || k.LocalMoves || !slices.Contains(eligible, p.Replicas[0]) {
			continue
		}
		for _, id := range eligible[1:] {
			pair := [2]kafka.BrokerID{p.Replicas[0], id}
			topics[pair] = append(topics[pair], p.Topic)
		}
	}
	return topics
}

// checkTopicLeaders looks for a handover that evens out a topic, and either keeps the totals even
// or can be returned in a topic that is less than half its size or does not suffer.
func (k *checker) checkTopicLeaders() {
	type key struct {
		topic string
		id    kafka.BrokerID
	}
	leaders, bytes := map[key]int{}, map[string]int64{}
	for _, p := range k.after.Partitions {
		leaders[key{p.Topic, p.Replicas[0]}]++
		bytes[p.Topic] += p.Bytes
	}
	loads, handovers := loadsOf(k.after), k.handovers()
	for pair, topics := range handovers {
		from, to := pair[0], pair[1]
		gap := func(topic string) int { return leaders[key{topic, from}] - leaders[key{topic, to}] }
		for _, topic := range topics {
			if gap(topic) < 2 {
				continue
			}
			k.require(loads[from].Leaders <= loads[to].Leaders, "a topic's leaders are even", topic, pair)
			for _, other := range handovers[[2]kafka.BrokerID{to, from}] {
				suffers := bytes[other] >= bytes[topic]/2 && gap(other) >= 0
				k.require(suffers, "larger topics have even leaders first", topic, other, pair)
			}
		}
	}
}
