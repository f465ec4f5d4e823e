package streamstest_test

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"odradek/client/gateway"
	"odradek/client/manifest"
)

// These are the only causes for which an application may stop.
const (
	deletedInput  = "stop: input was deleted before it was processed"
	expiredRows   = "stop: a table must be built from a topic whose start is gone"
	keylessDelete = "stop: a delete needs a key that is computed from its value"
	mergedDelete  = "stop: a filter cannot judge a delete, which may be for another input's row"
	misplacedKeys = "stop: the inputs of a join have different partitioners"
)

// justify fails the test unless an error names a cause that the input really has. It returns that
// cause, and a function that does what the error advises.
func (r *run) justify(err error) (cause string, remedy func()) {
	contains := func(text string) bool { return strings.Contains(err.Error(), text) }
	a := r.application()
	if contains("another input of the Merge") && contains("DropDeletes") && a.mergesDeletes {
		return mergedDelete, r.mergeEventsAndReset
	}
	if contains("Nullable") && contains("DropDeletes") && a.hasKeylessDelete {
		return keylessDelete, func() { r.code.dropsDeletes = true }
	}
	if contains("Repartition") && contains("reset") &&
		slices.ContainsFunc(a.joined, r.placeDifferently) {
		return misplacedKeys, r.repartitionAndReset
	}
	for _, in := range r.inputs {
		if r.accepted || !contains(strconv.Quote(in.topic)) || !contains("--accept-loss") {
			continue
		}
		h := r.histories[in.topic]
		// An instance loads a global table from its topic whenever it has no copy.
		lacksRecords := h.read < h.expired || (in.role == globalRole && h.expired > 0)
		if lacksRecords && contains("before they were processed") {
			return deletedInput, r.acceptLoss
		}
		if lacksRecords && contains("a table must be built") && in.feedsTable {
			return expiredRows, r.acceptLoss
		}
	}
	r.t.Fatalf("nothing justifies this stop: %v", err)
	return "", nil
}

// placeDifferently reports whether the producers of some topics disagree about a key's partition.
func (r *run) placeDifferently(inputs []*input) bool {
	for number := range int64(r.keys) {
		key := r.keys.key(number)
		partition := func(in *input) int32 { return in.partitioner.partition(key, r.partitions) }
		differs := func(in *input) bool { return partition(in) != partition(inputs[0]) }
		if slices.ContainsFunc(inputs, differs) {
			return true
		}
	}
	return false
}

// mergeEventsAndReset resets because the batch computation applies the new code to all input.
func (r *run) mergeEventsAndReset() {
	r.code.mergesEvents = true
	r.reset()
}

func (r *run) repartitionAndReset() {
	r.code.repartitions = true
	r.reset()
}

// acceptLoss has the effect of `odradek streams reset --accept-loss`. The rows of a global table
// are produced again first, since only instances without a copy would lack them.
func (r *run) acceptLoss() {
	r.accepted = true
	for _, in := range r.inputs {
		switch h := r.histories[in.topic]; {
		case in.role != globalRole:
			h.skipExpired()
		case h.expired > 0:
			r.produceAgain(in)
		}
	}
	topics := r.listTopics()
	r.do("accept the loss", func(g gateway.Gateway) error {
		log := &manifest.Log{Gateway: g, Application: applicationID, Writer: "operator"}
		isLog := func(t gateway.Topic) bool { return t.Name == manifest.LogTopic(applicationID) }
		if err := log.Refresh(topics[slices.IndexFunc(topics, isLog)].ID); err != nil {
			return err
		}
		next := log.Latest.Clone()
		next.Gaps = nil
		for _, t := range topics {
			if h := r.histories[t.Name]; h != nil && h.expired > 0 {
				if err := addGaps(g, next, t); err != nil {
					return err
				}
			}
		}
		won, err := log.Append(next)
		if err == nil && !won {
			return errors.New("the manifest has changed meanwhile")
		}
		return err
	})
}

// addGaps accepts a gap at the application's position in each partition of a topic.
func addGaps(g gateway.Gateway, m *manifest.Manifest, t gateway.Topic) error {
	offsets, err := g.FetchOffsets(applicationID, t.All())
	for _, o := range offsets {
		if o.Offset == gateway.NoOffset {
			o.Offset, _ = m.Start(o.TopicPartition, t.ID)
		}
		m.Gaps = append(m.Gaps, manifest.Gap{Topic: t.ID, Partition: o.Partition, Offset: o.Offset})
	}
	return err
}

// produceAgain writes the current rows of a table to its topic, which keeps them from then on.
func (r *run) produceAgain(in *input) {
	h := r.histories[in.topic]
	batch := latest(h.records()).records()
	for i := range batch {
		batch[i].time = r.now()
	}
	r.produce(in, batch)
	h.isKept = true
}
