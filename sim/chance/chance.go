package chance

import (
	"math/bits"
	"time"
)

// golden is 2^64 divided by the golden ratio. Repeatedly adding it visits every 64-bit value.
const golden = 0x9E3779B97F4A7C15

// Mix scrambles x with the SplitMix64 finaliser (Steele, Lea, Flood, 2014). It is a bijection.
func Mix(x uint64) uint64 {
	x ^= x >> 30
	x *= 0xBF58476D1CE4E5B9
	x ^= x >> 27
	x *= 0x94D049BB133111EB
	return x ^ x>>31
}

// Combine returns a hash of key and part. When several parts are combined in turn, their order
// matters.
func Combine(key, part uint64) uint64 {
	return Mix(key*golden + Mix(part+golden))
}

// Text returns a hash of name that is the same in every process.
func Text(name string) uint64 {
	h := uint64(len(name)) * golden
	for i := 0; i < len(name); i++ {
		h = (h ^ uint64(name[i])) * 0x100000001B3
	}
	return Mix(h)
}

// Stream is a source of random numbers. The zero value is the stream of key zero.
type Stream struct {
	key   uint64
	drawn uint64
}

// New returns the stream for a seed and a purpose.
func New(seed uint64, purpose string) Stream {
	return Stream{key: Combine(seed, Text(purpose))}
}

// Fork returns an independent stream without advancing s.
func (s *Stream) Fork(purpose string) Stream {
	return Stream{key: Combine(s.key, Text(purpose))}
}

// ForkNumber is like Fork for one of a numbered series of streams.
func (s *Stream) ForkNumber(purpose string, number uint64) Stream {
	return Stream{key: Combine(Combine(s.key, Text(purpose)), number)}
}

// Uint64 returns the next number.
func (s *Stream) Uint64() uint64 {
	s.drawn++
	return Mix(s.key + s.drawn*golden)
}

// Below returns a number in [0, n), or 0 if n is 0.
func (s *Stream) Below(n uint64) uint64 { return Scale(s.Uint64(), n) }

// OneIn returns true with probability 1/n, and false if n is 0.
func (s *Stream) OneIn(n uint64) bool { return n > 0 && s.Below(n) == 0 }

// Between returns a duration in [low, high].
func (s *Stream) Between(low, high time.Duration) time.Duration {
	return low + time.Duration(s.Below(uint64(high-low)+1))
}

// tailMax bounds the number of doublings in Tail, which keeps the mean finite.
const tailMax = 6

// Tail returns a long-tailed duration, suitable for latencies. It picks k with probability
// 2^-(k+1), capped at tailMax, and returns a uniform value in [0, base*2^k).
func (s *Stream) Tail(base time.Duration) time.Duration {
	r := s.Uint64()
	doublings := min(bits.TrailingZeros64(r|1<<63), tailMax)
	return time.Duration(Scale(Mix(r), uint64(base)<<doublings))
}

// Scale maps a random 64-bit number to [0, n) without a division.
func Scale(random, n uint64) uint64 {
	high, _ := bits.Mul64(random, n)
	return high
}
