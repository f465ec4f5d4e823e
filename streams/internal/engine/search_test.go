package engine

import (
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/task"
)

// After two records of one origin have been rejected, a third fails only if it has their fault.
func TestVerdictsSpareValidRecordsOfTheSameOrigin(t *testing.T) {
	const hour = 3_600_000
	now := time.UnixMilli(100 * hour)
	sized := func(n int) gateway.Record { return gateway.Record{Value: make([]byte, n)} }
	at := func(ahead int64) gateway.Record { return gateway.Record{Timestamp: 100*hour + ahead} }
	keyed := gateway.Record{Key: []byte("k")}
	for name, c := range map[string]struct {
		cause                         gateway.RejectionCause
		first, second, valid, invalid gateway.Record
	}{
		"size":     {gateway.TooLarge, sized(2010), sized(2011), sized(1990), sized(9000)},
		"future":   {gateway.InvalidTimestamp, at(2 * hour), at(3 * hour), at(0), at(4 * hour)},
		"past":     {gateway.InvalidTimestamp, at(-2 * hour), at(1 - 2*hour), at(0), at(2 - 2*hour)},
		"null key": {gateway.InvalidRecord, sized(1), sized(2), keyed, sized(3)},
	} {
		for _, offset := range []int64{7, gateway.NoOffset} {
			origin := task.Origin{Input: gateway.Offset{Offset: offset}}
			s, clock := search{until: searchCommits}, &searchClock{producers: 1}
			for _, r := range []gateway.Record{c.first, c.second} {
				s.check(&r, origin, clock)
				s.add(&task.Verdict{Cause: c.cause}, &r, now, clock)
				clock.producers++
			}
			valid, invalid := s.check(&c.valid, origin, clock), s.check(&c.invalid, origin, clock)
			if valid != nil || invalid == nil {
				t.Errorf("%s at offset %d: the valid record has the verdict %v, and the invalid one %v",
					name, offset, valid, invalid)
			}
		}
	}
}
