package ledger

import (
	"encoding/hex"
	"errors"
	"slices"

	"odradek/client/gateway"
	"odradek/core/protocol/ancestry"
)

// ErrChanged means that a topic has been restored since the ledger was opened. Open it again.
var ErrChanged = errors.New("a topic of the source was restored")

var errUnfinished = errors.New("a restore of the cluster is unfinished")

// version identifies the history of a topic. It changes whenever partitions lose their ends.
type version struct {
	ID string `json:"id"`
	// Recovered has the offset at which each partition continued after its latest lost tail.
	Recovered perPartition `json:"recovered,omitempty"`
}

func versionOf(t ancestry.Topic) version {
	v := version{ID: hex.EncodeToString(t.ID[:])}
	for _, loss := range t.Losses {
		if loss.Tail && loss.End > v.Recovered.at(loss.Partition) {
			v.Recovered = v.Recovered.with(loss.Partition, loss.End)
		}
	}
	return v
}

func (v version) topicID() (id [16]byte) {
	decoded, _ := hex.DecodeString(v.ID) // a malformed ID matches no topic
	copy(id[:], decoded)
	return id
}

// isOf reports whether t has or continues this version.
func (v version) isOf(t ancestry.Topic) bool {
	return v.topicID() == t.ID || t.Continues(v.topicID())
}

// isCurrent reports whether t has lost nothing since this version.
func (v version) isCurrent(t ancestry.Topic) bool {
	return v.topicID() == t.ID && !slices.ContainsFunc(t.Losses, v.precedes)
}

func (v version) isRestored(t ancestry.Topic) bool { return v.isOf(t) && !v.isCurrent(t) }

func (v version) precedes(loss ancestry.Loss) bool {
	return loss.Tail && loss.End > v.Recovered.at(loss.Partition)
}

// kept returns the offset below which a partition of t has the records of this version.
func (v version) kept(t ancestry.Topic, partition int32) int64 {
	end, _ := t.Shared(v.topicID(), partition)
	for _, loss := range t.Losses {
		if loss.Partition == partition && v.precedes(loss) {
			end = min(end, loss.Start)
		}
	}
	return end
}

// restores returns the ancestors of t from this version on.
func (v version) restores(t ancestry.Topic) []ancestry.Ancestor {
	for i, a := range t.Ancestors {
		if a.ID == v.topicID() {
			return t.Ancestors[i:]
		}
	}
	return nil
}

func isNotBackedUp(a ancestry.Ancestor) bool { return a.NotBackedUp }
func hasLoss(a ancestry.Ancestor) bool       { return a.HasLoss }

// describe updates l.topics. It omits the topics that the task may no longer describe.
func (l *Ledger) describe(names []string) error {
	report, err := l.Gateway.DescribeAncestry(names)
	switch denied := errors.Is(err, gateway.ErrAuthorization); {
	case denied && len(names) > 1:
		half := len(names) / 2
		return errors.Join(l.describe(names[:half]), l.describe(names[half:]))
	case denied:
		return nil
	case err != nil:
		return err
	case report.Unfinished:
		return errUnfinished
	}
	l.generation = report.Generation
	l.hasStore = report.HasStore
	for i, name := range names {
		l.topics[name] = report.Topics[i]
	}
	return nil
}

func (l *Ledger) offsetTopic() ancestry.Topic { return l.topics[l.Stored.Topic()] }

// restoredTopic returns a topic that has been restored since the given versions, or "".
func (l *Ledger) restoredTopic(offsets version, outputs map[string]output) string {
	for _, name := range sortedKeys(outputs) {
		if o := outputs[name]; o.Unsearched || o.isRestored(l.topics[name]) {
			return name
		}
	}
	if offsets.isRestored(l.offsetTopic()) {
		return l.Stored.Topic()
	}
	return ""
}

// Check returns ErrChanged if a topic has been restored since Open.
func (l *Ledger) Check() error {
	if err := l.describe(append(sortedKeys(l.position.Outputs), l.Stored.Topic())); err != nil {
		return err
	}
	if l.restoredTopic(l.opened, l.position.Outputs) != "" {
		return ErrChanged
	}
	return nil
}
