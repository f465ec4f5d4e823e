package placement

const (
	// tolerancePercent is the deviation from the mean beyond which a broker is rebalanced.
	tolerancePercent = 10
	// aimPercent is the deviation at which that ends, so that slight growth does not restart it.
	aimPercent = 8
	// tinyDivisor defines a tiny replica as a fraction of the mean size. All tiny replicas together
	// are therefore at most 3% of the bytes.
	tinyDivisor = 32
)

// band is the load that an Open broker should have. Steps between Open brokers do not change it.
type band struct {
	mean int64
	// tolerance and aim are distances from the mean.
	tolerance, aim int64
	// tinyBytes is a gain that is not worth a move.
	tinyBytes int64
	// cheapBytes is the size up to which a replica moves just to even out the replica counts.
	cheapBytes int64
	// countGapMax is the accepted difference between the replica counts of two brokers.
	countGapMax int
}

func (p *planner) newBand() band {
	var bytes int64
	replicas := 0
	for _, b := range p.open {
		bytes += b.bytes
		replicas += b.replicas
	}
	brokers := max(len(p.open), 1)
	replicasEach := max(replicas/brokers, 1)
	b := band{mean: bytes / int64(brokers)}
	b.tolerance = max(percentOf(b.mean, tolerancePercent), p.NegligibleBytes)
	b.aim = scale(b.tolerance, aimPercent, tolerancePercent)
	b.tinyBytes = bytes / int64(max(replicas, brokers)) / tinyDivisor
	b.cheapBytes = max(b.tinyBytes, p.NegligibleBytes/int64(replicasEach))
	b.countGapMax = max(replicasEach*tolerancePercent/100, 1)
	return b
}

func (b *band) deviation(bytes int64) int64 { return max(bytes-b.mean, b.mean-bytes) }

func (b *band) tolerates(bytes int64) bool { return b.deviation(bytes) <= b.tolerance }

// surplus returns the bytes that a broker has above the aim, which may be negative.
func (b *band) surplus(of *broker) int64 { return max(of.bytes-b.mean, 0) - b.aim }

// deficit returns the bytes that a broker lacks to reach the aim, which may be negative.
func (b *band) deficit(of *broker) int64 { return max(b.mean-of.bytes, 0) - b.aim }

// slack returns the most bytes that can go from one broker to another without harm: they either
// come closer to each other, or neither passes the aim.
func (b *band) slack(from, to *broker) int64 {
	aim := min(b.aim, 1<<62)
	withinAim := min(from.bytes-b.mean, b.mean-to.bytes) + aim
	return max(0, from.bytes-to.bytes, withinAim)
}
