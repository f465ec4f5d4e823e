package ledger

import (
	"fmt"
	"slices"
	"strconv"

	"odradek/client/gateway"
	"odradek/connect/internal/offsets"
)

// unlistedOffsetsMax is how far a partition is searched for records whose commits were lost, if the
// ledger does not list its topic.
const unlistedOffsetsMax = 100_000

// Admit prepares the session's first write to a topic, between transactions. After ErrChanged, the
// caller commits before it opens the ledger again.
func (l *Ledger) Admit(t gateway.Topic) error {
	previous, listed := l.position.Outputs[t.Name]
	if listed && previous.topicID() == t.ID {
		return nil
	}
	// ListOffsets also waits until the brokers know a new topic.
	ends, err := l.Gateway.ListOffsets(gateway.HighWatermark, t.All())
	if err != nil {
		return retriable(err)
	}
	if err := l.describe([]string{t.Name}); err != nil {
		return err
	}
	topic := l.topics[t.Name]
	switch {
	case topic.ID != t.ID:
		return fmt.Errorf("the brokers disagree about the ID of topic %s", t.Name)
	case listed && previous.isOf(topic):
		return ErrChanged
	case listed: // going back would add the deleted topic's records to this one
		l.dropCheckpoints()
	}
	o := output{version: versionOf(topic), SinceMillis: l.Gateway.Now().UnixMilli()}
	for partition, end := range ends {
		o.Starts = o.Starts.with(int32(partition), end)
	}
	survived := false
	mayLackCommits := l.generation > 0 || len(l.offsetTopic().Ancestors) > 0
	if mayLackCommits && len(topic.Ancestors) > 0 && !l.isAccepted() {
		if survived, err = l.searchUnlisted(t, &o); err != nil {
			return err
		}
	} else if len(o.Starts) > 0 && l.isFirstUse(t.Name) && !l.isWrittenByPeers(t) {
		l.Task.Logger.Warn("a source without offsets writes to a topic that is not empty; if its "+
			"offsets were lost, as in a restore by version 0.4, it repeats records", "topic", t.Name)
	}
	l.setOutput(t.Name, o)
	l.put(topicPrefix+t.Name, o)
	if survived {
		return ErrChanged
	}
	return nil
}

// isFirstUse reports whether nothing shows that the connector has written to a topic.
func (l *Ledger) isFirstUse(topic string) bool {
	return !l.hasOffsets() && !l.isAccepted() && !slices.Contains(l.knownTopics(), topic)
}

// isWrittenByPeers reports whether other tasks may have written a topic's records since the ledger
// was opened. It assumes so without a store, and reports false if a request fails.
func (l *Ledger) isWrittenByPeers(t gateway.Topic) bool {
	if l.Task.Count == 1 {
		return false
	}
	if !l.hasStore || l.isListedByPeer(t.Name) {
		return true
	}
	// A task lists a topic in the transaction that first writes to it.
	stable, err := l.Gateway.ListOffsets(gateway.LastStableOffset, t.All())
	if err != nil {
		return false
	}
	if slices.Max(stable) == 0 {
		return true
	}
	stored, err := offsets.Read(l.Gateway, l.Stored.Topic(), l.Task.Connector, l.Interval)
	if err != nil {
		return false
	}
	l.peers = loadAccounts(stored)
	return l.isListedByPeer(t.Name)
}

func (l *Ledger) isListedByPeer(topic string) bool {
	return slices.ContainsFunc(sortedKeys(l.peers), func(index int) bool {
		_, listed := l.peers[index].outputs[topic]
		return listed
	})
}

func (l *Ledger) dropCheckpoints() {
	for slot := range checkpointLevels + 1 {
		l.obsolete = append(l.obsolete, l.noteName(checkpointPrefix+strconv.Itoa(slot)))
	}
	l.nextCheckpoint = 0
	l.checkpointAt = l.Gateway.Now()
}

// searchUnlisted looks for records of the task in a restored topic that the ledger does not list.
// If there are survivors, it dates o back to before them, so that the next session finds them.
func (l *Ledger) searchUnlisted(t gateway.Topic, o *output) (survived bool, _ error) {
	ancestors := l.topics[t.Name].Ancestors
	last := ancestors[len(ancestors)-1]
	var heads, tails []*window
	for _, p := range t.All() {
		end := last.End(p.Partition)
		if end > unlistedOffsetsMax { // a source without offsets would repeat the first records
			heads = append(heads, &window{TopicPartition: p, kept: end, to: 1})
		}
		if end > 0 {
			tails = append(tails, &window{TopicPartition: p, kept: end, to: end})
		}
	}
	for _, windows := range [][]*window{heads, tails} {
		if len(windows) == 0 {
			continue
		}
		if err := l.scan(windows, unlistedOffsetsMax, new(survivors)); err != nil {
			return false, err
		}
		for _, w := range windows {
			o.Suspects = addSuspects(o.Suspects, w.suspects)
			survived = survived || w.ownEnd > 0
		}
	}
	if l.identity.Blind && len(o.Suspects) > 0 {
		return false, l.halt("topic %s was not backed up, and topic %s has records that this source "+
			"may have written;", l.Stored.Topic(), t.Name)
	}
	if survived {
		o.Starts = nil
		o.Unsearched = true
	}
	return survived, nil
}
