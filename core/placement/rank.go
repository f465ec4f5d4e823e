package placement

// rank packs criteria into a number, the most important first. A lower rank is better.
type rank uint64

// countBits holds any count of partitions, of which a cluster has at most 200,000.
const countBits = 21

func (r rank) then(count int) rank { return r<<countBits | rank(count) }

func (r rank) thenIf(worse bool) rank { return r<<1 | rank(oneIf(worse)) }

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}

// scramble maps consecutive numbers to unrelated ones, which break ties.
func scramble(n uint64) uint64 {
	const goldenRatio = 0x9e3779b97f4a7c15
	n *= goldenRatio
	n ^= n >> 32
	return n * goldenRatio >> 32
}
