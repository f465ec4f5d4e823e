package simulation

import (
	"maps"
	"slices"

	"odradek/client/gateway"
	"odradek/sim/testbed"
	"odradek/streams/internal/store"
)

// contents are the entries of a store, by key.
type contents map[string]gateway.Record

func contentsOf(s store.Committed) contents {
	c := contents{}
	_ = s.Range(nil, nil, func(key, value []byte, timestamp int64) bool { // a memory store cannot fail
		c[string(key)] = gateway.Record{Key: append([]byte{}, key...),
			Value: append([]byte{}, value...), Timestamp: timestamp}
		return true
	})
	return c
}

// apply applies changelog records and returns c.
func (c contents) apply(records []gateway.Record) contents {
	for _, r := range records {
		switch {
		case r.Key == nil:
		case r.Value == nil:
			delete(c, string(r.Key))
		default:
			r.Headers = nil
			c[string(r.Key)] = r
		}
	}
	return c
}

// compare returns the two stores' entries for the lowest key at which they differ, or nil if they
// are equal. It ignores entries older than horizon, since the time at which expired entries are
// deleted may vary.
func (c contents) compare(want contents, horizon int64) *difference {
	if maps.EqualFunc(c, want, testbed.Equal) {
		return nil
	}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(c)), maps.Keys(want))
	slices.Sort(keys)
	for _, key := range keys {
		if d := compare(c.live(key, horizon), want.live(key, horizon)); d != nil {
			return d
		}
	}
	return nil
}

func (c contents) live(key string, horizon int64) []gateway.Record {
	if r, found := c[key]; found && r.Timestamp >= horizon {
		return []gateway.Record{r}
	}
	return nil
}
