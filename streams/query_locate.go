package streams

import (
	"errors"
	"slices"
	"time"

	"odradek/streams/internal/flow"
	"odradek/streams/internal/store"
)

const (
	// sampledKeysMax is the number of keys that a sample takes from each local partition.
	sampledKeysMax = 64
	// sampleAgeMax is how long a sample is used. An inconclusive one also ends with a commit.
	sampleAgeMax = time.Second
)

var errScattered = errors.New("this instance lacks the key, but another may have it, because the " +
	"store's keys follow no known partitioner; scan every instance, or add a Repartition step " +
	"before the store")

// keySample shows how the keys of a store are partitioned. It is read-only.
type keySample struct {
	flow.Locator
	local   []int32
	taken   time.Time
	commits int64 // of all threads, when the sample was taken
	partial bool  // a local partition was unreadable, or the assignment may change
}

// location is where to look for a key.
type location struct {
	key        []byte  // encoded
	partitions []int32 // the likeliest first
	ifMissing  error   // set if the key may be in a partition of another instance
}

// locate encodes a key and finds its partition.
func locate[K any](q queryTarget, codec flow.Codec[K], key K) (location, error) {
	encoded, err := encodeQueryKey(codec, key)
	if err != nil || q.spec.Global {
		return location{key: encoded, partitions: []int32{0}}, err
	}
	sample, err := q.currentSample(codec)
	if err != nil {
		return location{}, err
	}
	partition, scattered := sample.Partition(flow.PartitionKey(codec, encoded))
	at := location{key: encoded, partitions: []int32{partition}}
	if sample.Established() || (sample.partial && !scattered) {
		return at, nil
	}
	for _, other := range sample.local {
		if other != partition {
			at.partitions = append(at.partitions, other)
		}
	}
	if scattered && len(at.partitions) < int(sample.Count) {
		at.ifMissing = errScattered
	}
	return at, nil
}

func (q queryTarget) commits() (n int64) {
	for v := range q.app.views {
		n += v.Commits
	}
	return n
}

func (q queryTarget) currentSample(codec any) (*keySample, error) {
	cached, _ := q.app.samples.Load(q.spec)
	if s, ok := cached.(*keySample); ok && time.Since(s.taken) < sampleAgeMax {
		if s.Conclusive() || s.commits == q.commits() {
			return s, nil
		}
	}
	s := &keySample{taken: time.Now(), commits: q.commits()}
	for v := range q.app.views {
		s.Count = max(s.Count, v.KeyPartitions(q.spec))
		s.local = append(s.local, q.owned(v)...)
		s.partial = s.partial || !v.Settled
	}
	if s.Count == 0 {
		return nil, ErrUnavailable
	}
	slices.Sort(s.local)
	s.local = slices.DeleteFunc(slices.Compact(s.local), func(p int32) bool { return p >= s.Count })
	for _, partition := range s.local {
		var keys [][]byte
		err := q.read(partition, func(c store.Committed) (err error) {
			keys, err = q.firstKeys(c)
			return err
		})
		if err != nil && !errors.Is(err, ErrUnavailable) && !errors.Is(err, ErrNotLocal) {
			return nil, err
		}
		s.partial = s.partial || err != nil
		for _, key := range keys {
			s.Add(flow.PartitionKey(codec, key), partition)
		}
	}
	if s.Established() || !s.partial {
		q.app.samples.Store(q.spec, s)
	}
	return s, nil
}
