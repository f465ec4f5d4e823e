package fetch

import (
	"testing"
	"time"

	"odradek/core/kafka"
)

func TestRepeatedReadsAreVerifiedAtALimitedRate(t *testing.T) {
	const span = 2 * reverifyAfter
	for reader, want := range map[kafka.BrokerID]int{kafka.NoBroker: 2, 1: int(span / rereadAfter)} {
		p, verified := &partition{}, 0
		for now := kafka.Instant(0); now.Since(0) <= span; now = now.Plus(time.Millisecond) {
			if p.isRepeated(lastRead{reader: reader, verifyAt: now.Plus(rereadAfter)}, now) {
				verified++
			}
		}
		if verified != want {
			t.Errorf("reader %d: %d verifications, want %d", reader, verified, want)
		}
	}
}
