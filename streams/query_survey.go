package streams

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/client/manifest"
	"odradek/streams/internal/flow"
)

const (
	// surveyedKeysMax bounds the keys that a survey keeps.
	surveyedKeysMax = 4096
	// surveyTimeMax bounds the reading for one query. The next one continues.
	surveyTimeMax = 2 * time.Second
)

// surveyor reads the keys of changelogs, since a few local keys do not show where the others are.
type surveyor struct {
	lock    sync.Mutex
	connect func() (*franz.Gateway, error) // nil unless the instance is running
	cluster *franz.Gateway
	surveys map[string]*survey // by changelog
}

// survey has the keys of a changelog up to some offsets, including deleted keys.
type survey struct {
	flow.Locator
	next   []int64
	homes  map[string][]int32 // the partitions of each key
	readAt time.Time          // when the last read began
	err    error              // of the last read
}

// start allows surveys until the result is called.
func (s *surveyor) start(connect func() (*franz.Gateway, error)) (stop func()) {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.connect = connect
	s.surveys = map[string]*survey{}
	return func() {
		s.lock.Lock()
		defer s.lock.Unlock()
		s.connect = nil
		if s.cluster != nil {
			s.cluster.Close()
		}
	}
}

// use passes the survey of a store to f. Unless it is sufficient, it is first brought up to date.
func (s *surveyor) use(sample *keySample, sufficient func(*survey) bool, f func(*survey)) error {
	requested := time.Now()
	s.lock.Lock()
	defer s.lock.Unlock()
	if s.connect == nil {
		return ErrUnavailable
	}
	v := s.surveys[sample.Store.Changelog]
	if v == nil || v.ChangelogID != sample.ChangelogID || v.Count != sample.Count {
		v = &survey{Locator: sample.Empty(), next: make([]int64, sample.Count),
			homes: map[string][]int32{}}
		s.surveys[sample.Store.Changelog] = v
	}
	if !sufficient(v) {
		if v.readAt.Before(requested) { // otherwise a concurrent query has read for this one too
			v.readAt = time.Now()
			v.err = s.read(v)
		}
		if v.err != nil {
			return fmt.Errorf("%w: find the key's partition: %w", ErrUnavailable, v.err)
		}
	}
	f(v)
	return nil
}

func (s *surveyor) locate(sample *keySample, key []byte) (home location, err error) {
	sufficient := func(v *survey) bool { return v.homes[string(key)] != nil || v.isFinal() }
	err = s.use(sample, sufficient, func(v *survey) { home = v.locate(key) })
	return home, err
}

// mayHave reports whether a partition has had a key, or the store is too large to tell.
func (s *surveyor) mayHave(sample *keySample, key []byte, partition int32) (may bool, err error) {
	possible := func(v *survey) bool {
		return v.isFull() || slices.Contains(v.homes[string(key)], partition)
	}
	err = s.use(sample, possible, func(v *survey) { may = possible(v) })
	return may, err
}

func (v *survey) locate(key []byte) (home location) {
	partition, scattered := v.Partition(key)
	homes := v.homes[string(key)]
	if homes != nil && !slices.Contains(homes, partition) {
		partition = homes[0]
	}
	home = location{partition: partition, scattered: scattered && homes == nil && v.isFull()}
	if v.isFinal() && !scattered {
		home.inferredBy = new(v.Locator)
	}
	return home
}

func (v *survey) isFull() bool { return len(v.homes) >= surveyedKeysMax }

func (v *survey) isFinal() bool { return v.err == nil && (v.isFull() || v.Established()) }

// read adds the records that have been committed since the last call.
func (s *surveyor) read(v *survey) (err error) {
	if s.cluster == nil {
		if s.cluster, err = s.connect(); err != nil {
			return err
		}
	}
	partitions := gateway.Topic{Name: v.Store.Changelog, Partitions: v.Count}.All()
	ends, err := s.cluster.ListOffsets(gateway.LastStableOffset, partitions)
	if err != nil || slices.Equal(ends, v.next) {
		return err
	}
	starts, err := s.cluster.ListOffsets(gateway.LogStartOffset, partitions)
	if err != nil {
		return err
	}
	var ranges []gateway.Range
	for i, p := range partitions {
		start := max(starts[i], v.next[i])
		ranges = append(ranges, gateway.Range{TopicPartition: p, Start: start, End: ends[i]})
	}
	late := false
	err = manifest.ScanPartitions(s.cluster, ranges, func(partition int32, r gateway.Record) bool {
		v.add(v.PlacedKey(r.Key), partition)
		v.next[partition] = r.Offset + 1
		late = time.Since(v.readAt) > surveyTimeMax
		return !late && !v.isFull()
	})
	if late {
		return errors.New("the changelog is still being read")
	}
	if err == nil {
		v.next = ends
	}
	return err
}

func (v *survey) add(key []byte, partition int32) {
	if homes := v.homes[string(key)]; key != nil && !slices.Contains(homes, partition) {
		v.homes[string(key)] = append(homes, partition)
		v.Add(key, partition)
	}
}
