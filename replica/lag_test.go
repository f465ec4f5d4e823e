package replica

import (
	"testing"
	"time"

	"odradek/core/kafka"
)

// A follower fetches once a second from a leader whose log grows by 100 records a second.
func TestFollowerLagDetection(t *testing.T) {
	for _, c := range []struct {
		name string
		sent int64
		// appended is how many records the follower appends per fetch.
		appended  kafka.Offset
		lagsAfter int
	}{
		{"stays 55 s behind", 1, 100, 100},
		{"falls behind", 1, 1, 60},
		{"waits for its turn", 0, 0, 60},
		{"appends nothing that it is sent", 1, 0, 10},
	} {
		r := &Replica{followers: []follower{{id: 2, end: kafka.NoOffset}}}
		f, second := &r.followers[0], 0
		for ; second < 100; second++ {
			now := kafka.Instant(second) * kafka.Instant(time.Second)
			offset := kafka.Offset(second) * c.appended
			f.trackProgress(now, offset, kafka.Offset(5500+100*second))
			f.end = offset
			if r.SentTo(f.id, c.sent); f.lags(now, 10*time.Second) {
				break
			}
		}
		if second != c.lagsAfter {
			t.Errorf("a follower that %s lags after %d s, want %d", c.name, second, c.lagsAfter)
		}
	}
}
