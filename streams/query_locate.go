package streams

import (
	"errors"
	"slices"
	"time"

	"odradek/client/manifest"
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
	"store's keys do not all follow one known partitioner; scan every instance, or add a " +
	"Repartition step before the store")

// keySample shows how the keys of a store are partitioned. It is read-only.
type keySample struct {
	flow.Locator
	local   []int32
	taken   time.Time
	commits int64 // of all threads, when the sample was taken
	partial bool  // a local partition was unreadable, or the assignment may change
	logID   manifest.ID
}

// lookup finds the partition of one key.
type lookup struct {
	queryTarget
	key    []byte     // encoded
	placed []byte     // the part that selects the partition
	sample *keySample // nil for a global store
}

func newLookup[K any](q queryTarget, codec flow.Codec[K], key K) (l lookup, err error) {
	l.queryTarget = q
	if l.key, err = encodeQueryKey(codec, key); err != nil || q.spec.Global {
		return l, err
	}
	l.placed = flow.PartitionKey(codec, l.key)
	l.sample, err = q.currentSample(codec)
	return l, err
}

// guess returns the likeliest partition, going by the local keys.
func (l *lookup) guess() (partition int32, certain bool) {
	if l.sample == nil {
		return 0, true
	}
	partition, _ = l.sample.Partition(l.placed)
	return partition, l.sample.Established()
}

// location is where a key belongs.
type location struct {
	partition  int32
	scattered  bool          // any other partition may have the key instead
	inferredBy *flow.Locator // set if the partition follows from some of the other keys
}

func (l *lookup) home() (location, error) {
	partition, certain := l.guess()
	switch {
	case l.sample == nil || l.sample.hasAll():
		return location{partition: partition}, nil
	case certain:
		return location{partition: partition, inferredBy: &l.sample.Locator}, nil
	}
	return l.app.surveyor.locate(l.sample, l.placed)
}

// search passes partitions to visit until it has found the key. It fails rather than miss a key
// that another instance may have.
func (l *lookup) search(visit func(partition int32) (found bool, err error)) error {
	first, certain := l.guess()
	if certain || slices.Contains(l.sample.local, first) {
		exact := certain && (l.sample == nil || l.sample.Repartitioned)
		if found, err := visit(first); found || exact || err != nil {
			return err
		}
	}
	home, err := l.home()
	if err != nil {
		return err
	}
	// A local copy of a key whose home is remote may be stale, so the home comes first.
	partitions := []int32{home.partition}
	if home.inferredBy == nil || !certain {
		partitions = append(partitions, l.sample.local...)
	}
	for _, partition := range partitions {
		if found, err := visit(partition); found || err != nil {
			return err
		}
	}
	if home.scattered {
		return errScattered
	}
	if home.inferredBy == nil {
		return nil
	}
	return l.searchStrays(home.inferredBy, visit)
}

// searchStrays visits the partitions whose tasks have keys that contradict the locator.
func (l *lookup) searchStrays(by *flow.Locator, visit func(int32) (bool, error)) (missing error) {
	sightings, err := l.app.strays.sightings(l.sample.logID)
	if err != nil {
		return err
	}
	partitions := by.Elsewhere(l.placed, sightings)
	partition, possible := by.Unsighted(l.placed, sightings)
	if possible && !slices.Contains(l.sample.local, partition) {
		possible, missing = l.app.surveyor.mayHave(l.sample, l.placed, partition)
	}
	if possible {
		partitions = append(partitions, partition)
	}
	for _, partition := range partitions {
		if !slices.Contains(l.sample.local, partition) {
			missing = errScattered
		} else if found, err := visit(partition); found || err != nil {
			return err
		}
	}
	return missing
}

func (s *keySample) hasAll() bool { return len(s.local) == int(s.Count) }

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
		if own := v.Locator(q.spec); own.Count > s.Count {
			s.Locator = own
			s.logID = v.LogID
		}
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
	if (s.Established() && s.Conclusive()) || !s.partial {
		q.app.samples.Store(q.spec, s)
	}
	return s, nil
}
