package console

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"odradek/client/admin/lag"
	"odradek/cmd/odradek/internal/console/web"
)

const (
	// rankChunk is the number of groups that are measured at a time.
	rankChunk = 500
	// rankTimeDivisor sets the time after which an update starts no further chunk, as a fraction of
	// the request's timeout: by default 2 s. The next update continues.
	rankTimeDivisor = 5
	// ranksPerUpdate limits the average load of a list, which is updated every 3 s: a measurement is
	// reused for rankReusePerGroup times the length of the list.
	ranksPerUpdate    = 1000
	rankReusePerGroup = 3 * time.Second / ranksPerUpdate
	// rankGrace is how long a measurement is kept after its last use.
	rankGrace = time.Minute
)

// ranking holds a session's recent measurements for sorting lists by lag.
type ranking struct {
	mutex   sync.Mutex
	samples map[rankKey]rankSample
}

// rankKey identifies a group's lag in one topic or, if topic is empty, in all.
type rankKey struct{ topic, group string }

type rankSample struct {
	lag            int64
	taken, expires time.Time
}

// lags returns the lag of groups by name. It first measures those that are due, the least recently
// measured first, until the budget is spent. A group that it has not reached yet is omitted.
func (k *ranking) lags(ctx context.Context, topic string, names []string, budget time.Duration,
	clock func() time.Time, measure func(names []string) []int64) map[string]int64 {
	begin, reuse := clock(), time.Duration(len(names))*rankReusePerGroup
	samples := k.load(topic, names, begin)
	due := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return begin.Sub(samples[name].taken) < reuse
	})
	slices.SortStableFunc(due, func(a, b string) int {
		return samples[a].taken.Compare(samples[b].taken)
	})
	for chunk := range slices.Chunk(due, rankChunk) {
		measured := measure(chunk)
		if ctx.Err() != nil {
			break // the failures are not those of the groups
		}
		now := clock()
		k.mutex.Lock()
		for i, name := range chunk {
			samples[name] = rankSample{measured[i], now, now.Add(rankGrace)}
			k.samples[rankKey{topic, name}] = samples[name]
		}
		k.mutex.Unlock()
		if now.Sub(begin) >= budget {
			break
		}
	}
	lags := make(map[string]int64, len(samples))
	for name, sample := range samples {
		lags[name] = sample.lag
	}
	return lags
}

// load deletes all expired samples, and renews and returns those of the named groups.
func (k *ranking) load(topic string, names []string, now time.Time) map[string]rankSample {
	k.mutex.Lock()
	defer k.mutex.Unlock()
	if k.samples == nil {
		k.samples = map[rankKey]rankSample{}
	}
	samples := map[string]rankSample{}
	maps.DeleteFunc(k.samples, func(_ rankKey, s rankSample) bool { return now.After(s.expires) })
	for _, name := range names {
		if sample, ok := k.samples[rankKey{topic, name}]; ok {
			sample.expires = now.Add(rankGrace)
			samples[name], k.samples[rankKey{topic, name}] = sample, sample
		}
	}
	return samples
}

// Values of rankOf for a lag that is displayed as unknown.
const (
	noOffsets      = -1
	unmeasuredRank = -2
)

// rankOf returns the number by which a lag is sorted. A positive lower bound counts as its value.
func rankOf(total lag.Total) int64 {
	if total.Err != nil && total.Lag <= 0 {
		return unmeasuredRank
	}
	return max(total.Lag, noOffsets)
}

// byLag reports whether the URL selects the order by lag.
func byLag(r *web.Request) bool { return r.Field("sort") == "lag" || r.Field("sort") == "-lag" }

// sortByLag sorts stably if the URL selects the order by lag. A negative lag is unknown, and comes
// last in both directions.
func sortByLag[T any](r *web.Request, items []T, lagOf func(T) int64) {
	if !byLag(r) {
		return
	}
	descending := r.Field("sort") == "-lag"
	slices.SortStableFunc(items, func(x, y T) int {
		a, b := lagOf(x), lagOf(y)
		if descending || a < 0 || b < 0 {
			return cmp.Compare(b, a)
		}
		return cmp.Compare(a, b)
	})
}
