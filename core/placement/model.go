package placement

import (
	"cmp"
	"iter"
	"math/bits"
	"slices"
	"sort"

	"odradek/core/kafka"
)

// planner is a model of the cluster, which the goals change one step at a time. The plan is the
// difference between its first and last state, so a replica moves once however many steps it takes.
type planner struct {
	Options
	cluster Cluster
	// brokers starts with Cluster.Brokers, and continues with those that only partitions name.
	brokers []*broker
	open    []*broker
	racks   rackNumbers
	// partitions is in ascending order of size, as is every list of partitions in this package.
	partitions []partition
	// topics is in ascending order of their largest partitions.
	topics []*topic
	band   band
	// sharePercent is the size of the replicas that spread gives to a broker that lacks bytes,
	// relative to their topic's mean.
	sharePercent int
	// steps counts the changes to the model.
	steps int
	// scratch is the result of countsOf for a small topic.
	scratch []int32
	// mates counts the other replicas in each rack while destination chooses a broker.
	mates []int
}

type broker struct {
	Broker
	// index is the position in planner.brokers.
	index int
	rack  int
	dirs  []directory
	// headroom is the size of the largest replica that fits below each watermark, or negative.
	headroom [2]int64
	// held has a bit for each of planner.partitions.
	held     []uint64
	replicas int
	bytes    int64
	// arrivals counts the replicas that the plan adds.
	arrivals int
	before   Load
	// strayed is set once the broker's bytes have been outside the tolerance.
	strayed bool
	// crossesRacks is set by findRackCrossings.
	crossesRacks bool
}

type partition struct {
	*Partition
	// index is the position in Cluster.Partitions, and rank that in planner.partitions.
	index, rank int
	bytes       int64
	topic       *topic
	before, now []replica
	// restricted is set unless the partition is Movable, with nothing lost or to avoid.
	restricted bool
	// arrivals counts the replicas on brokers that had none.
	arrivals int32
	// reason is empty while all replicas are where they were.
	reason Reason
}

type replica struct {
	*broker
	dir int
}

type topic struct {
	partitions []*partition
	// ranks has those of the partitions, so that a search of broker.held need not load them.
	ranks []int
	bytes int64
	// counts has the number of replicas on each broker. It is nil for a small topic.
	counts []int32
	// leaders is like counts, and weight is the topic's place in ascending order of bytes. Both are
	// set by orderReplicas.
	leaders []int32
	weight  int
	// crossesRacks is set by findRackCrossings.
	crossesRacks bool
}

// countedPartitionsMin is the size from which a topic keeps its counts. Smaller topics are counted
// on demand, because there can be too many of them for a table.
const countedPartitionsMin = 8

func newPlanner(c Cluster, o Options) *planner {
	p := &planner{Options: o, cluster: c}
	p.HighPercent = cmp.Or(o.HighPercent, 100)
	p.LowPercent = min(cmp.Or(o.LowPercent, 100), p.HighPercent)
	for _, b := range c.Brokers {
		p.addBroker(b)
	}
	p.addPartitions()
	p.addReplicas()
	p.addTopics()
	for i, load := range p.loads() {
		p.brokers[i].before = load
		p.brokers[i].updateHeadroom()
	}
	p.scratch = make([]int32, len(p.brokers))
	p.mates = make([]int, p.racks.count)
	p.band = p.newBand()
	return p
}

func (p *planner) addBroker(given Broker) *broker {
	b := &broker{Broker: given, index: len(p.brokers), rack: p.racks.number(given.Rack)}
	b.held = make([]uint64, len(p.cluster.Partitions)/64+1)
	for _, dir := range given.Dirs {
		b.dirs = append(b.dirs, newDirectory(dir, p.Options))
	}
	p.brokers = append(p.brokers, b)
	if b.Role == Open {
		p.open = append(p.open, b)
	}
	return b
}

func (p *planner) addPartitions() {
	type key struct {
		bytes int64
		index int
	}
	keys := make([]key, len(p.cluster.Partitions))
	for i := range keys {
		keys[i] = key{max(p.cluster.Partitions[i].Bytes, 0), i}
	}
	slices.SortFunc(keys, func(a, b key) int {
		if a.bytes != b.bytes {
			return cmp.Compare(a.bytes, b.bytes)
		}
		return b.index - a.index
	})
	p.partitions = make([]partition, len(keys))
	for rank, k := range keys {
		given := &p.cluster.Partitions[k.index]
		p.partitions[rank] = partition{Partition: given, index: k.index, rank: rank, bytes: k.bytes,
			restricted: given.Freedom != Movable || len(given.Lost)+len(given.Avoid) > 0}
	}
}

func (p *planner) addReplicas() {
	byID := map[kafka.BrokerID]*broker{}
	for _, b := range p.brokers {
		byID[b.ID] = b
	}
	for part := range p.largestFirst() {
		count := len(part.Replicas)
		both := make([]replica, 2*count)
		part.before, part.now = both[:count], both[count:]
		for i, id := range part.Replicas {
			b := byID[id]
			if b == nil {
				b = p.addBroker(Broker{ID: id, Role: Leaving})
				byID[id] = b
			}
			part.before[i] = replica{b, part.givenDir(i, b)}
			b.count(part, 1)
		}
		copy(part.now, part.before)
	}
}

func (part *partition) givenDir(position int, b *broker) int {
	if len(b.dirs) == 1 && part.Dirs == nil {
		return 0
	}
	if position < len(part.Dirs) && part.Dirs[position] < len(b.dirs) {
		return max(part.Dirs[position], NoDir)
	}
	return NoDir
}

func (p *planner) addTopics() {
	byName := map[string]*topic{}
	for part := range p.largestFirst() {
		t := byName[part.Topic]
		if t == nil {
			t = &topic{}
			byName[part.Topic] = t
			p.topics = append(p.topics, t)
		}
		t.partitions = append(t.partitions, part)
		t.ranks = append(t.ranks, part.rank)
		t.bytes += part.bytes
		part.topic = t
	}
	slices.Reverse(p.topics)
	for _, t := range p.topics {
		slices.Reverse(t.partitions)
		slices.Reverse(t.ranks)
		if len(t.partitions) >= countedPartitionsMin {
			t.counts = make([]int32, len(p.brokers))
			t.countInto(t.counts)
		}
	}
}

func (p *planner) largestFirst() iter.Seq[*partition] {
	return func(yield func(*partition) bool) {
		for i := len(p.partitions) - 1; i >= 0; i-- {
			if !yield(&p.partitions[i]) {
				return
			}
		}
	}
}

// heldBy yields the partitions of a broker that have at least the given size, smallest first.
func (p *planner) heldBy(b *broker, bytesMin int64) iter.Seq[*partition] {
	return func(yield func(*partition) bool) {
		first := sort.Search(len(p.partitions), func(i int) bool {
			return p.partitions[i].bytes >= bytesMin
		})
		for i := first / 64; i < len(b.held); i++ {
			word := b.held[i]
			if i == first/64 {
				word &^= 1<<(first%64) - 1
			}
			for ; word != 0; word &= word - 1 {
				if !yield(&p.partitions[64*i+bits.TrailingZeros64(word)]) {
					return
				}
			}
		}
	}
}

func (b *broker) holds(part *partition) bool { return b.holdsRank(part.rank) }

func (b *broker) holdsRank(rank int) bool { return b.held[rank>>6]&(1<<(rank&63)) != 0 }

// count adds a replica to the broker's load if sign is 1, and subtracts it if sign is -1.
func (b *broker) count(part *partition, sign int) {
	b.held[part.rank>>6] ^= 1 << (part.rank & 63)
	b.replicas += sign
	b.bytes += int64(sign) * part.bytes
}

// countsOf returns a topic's replicas on each broker. It is valid until the next call or step.
func (p *planner) countsOf(t *topic) []int32 {
	if t.counts != nil {
		return t.counts
	}
	clear(p.scratch)
	t.countInto(p.scratch)
	return p.scratch
}

func (t *topic) countInto(counts []int32) {
	for _, part := range t.partitions {
		for _, r := range part.now {
			counts[r.index]++
		}
	}
}

func (t *topic) hasMoves() bool {
	return slices.ContainsFunc(t.partitions, func(part *partition) bool { return part.reason != "" })
}

// countOn returns the number of the topic's replicas on a broker.
func (t *topic) countOn(b *broker) int {
	if t.counts != nil {
		return int(t.counts[b.index])
	}
	count := 0
	for _, rank := range t.ranks {
		if b.holdsRank(rank) {
			count++
		}
	}
	return count
}

// position returns the index of a broker's replica, or -1.
func position(replicas []replica, b *broker) int {
	for i, r := range replicas {
		if r.broker == b {
			return i
		}
	}
	return -1
}

// firstOfSize returns the index of the first partition that has at least the given size.
func firstOfSize(list []*partition, bytes int64) int {
	return sort.Search(len(list), func(i int) bool { return list[i].bytes >= bytes })
}
