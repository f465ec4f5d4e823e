package ledger

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/offsets"
	"odradek/core/protocol/ancestry"
)

// Open compares a task's offsets with its outputs. It returns a *connect.HaltError if the task can
// neither continue nor go back.
func Open(c Config) (*Ledger, error) {
	l := &Ledger{Config: c, accounts: loadAccounts(c.Stored), topics: map[string]ancestry.Topic{},
		position: position{Offsets: map[string]offset{}, Outputs: map[string]output{}},
		due:      map[string][]byte{}, changedOffsets: map[string]bool{},
		changedTopics: map[string]bool{}}
	for _, r := range c.Stored.Records() {
		own := c.Task.Count == 1 || r.Writer == l.writer()
		l.position.Offsets[r.Key] = offset{Value: r.Value, Own: own}
	}
	if err := l.describe(append(l.knownTopics(), c.Stored.Topic())); err != nil {
		return nil, err
	}
	if l.offsetTopic().ID != c.Stored.TopicID() {
		return nil, fmt.Errorf("the ID of topic %s has changed while it was read", c.Stored.Topic())
	}
	l.opened = versionOf(l.offsetTopic())
	err := l.load()
	l.sum = l.position.sum()
	return l, err
}

func (l *Ledger) load() error {
	own := l.accounts[l.Task.Index]
	if !l.isValid(own) || own.Tasks != l.Task.Count {
		if err := l.checkUnrecorded(); err != nil {
			return err
		}
		return l.adopt()
	}
	l.identity = own.identity
	l.position.Outputs = maps.Clone(own.outputs)
	for _, name := range sortedKeys(own.checkpoints) {
		l.nextCheckpoint = max(l.nextCheckpoint, own.checkpoints[name].Number+1)
	}
	switch {
	case l.restoredTopic(own.Offsets, own.outputs) != "":
		return l.rewind(own)
	case l.position.sum() != own.commit.Sum:
		return l.adopt()
	}
	return nil
}

// isValid reports whether an account exists, and was not copied from another cluster.
func (l *Ledger) isValid(a *account) bool {
	return a != nil && a.Tasks > 0 && a.Offsets.isOf(l.offsetTopic())
}

// knownTopics returns the topics that any task of the connector has used.
func (l *Ledger) knownTopics() (names []string) {
	for _, t := range l.Active {
		names = append(names, t.Name)
	}
	for _, index := range sortedKeys(l.accounts) {
		names = append(names, sortedKeys(l.accounts[index].outputs)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// checkUnrecorded halts if a task without a ledger has offsets from before a restore.
func (l *Ledger) checkUnrecorded() error {
	checked := l.isAccepted() || len(l.position.Offsets) == 0
	for _, index := range sortedKeys(l.accounts) {
		a := l.accounts[index]
		if !l.isValid(a) {
			continue
		}
		resized := a.Tasks != l.Task.Count
		if topic := l.restoredTopic(a.Offsets, a.outputs); resized && topic != "" {
			return l.halt("topic %s was restored, and the number of tasks has changed since; run the "+
				"connector once with tasks.max=%d, or else", topic, a.Tasks)
		}
		checked = checked || resized || a.First.isCurrent(l.offsetTopic())
	}
	if topic := l.unrecordedRestore(); topic != "" && !checked {
		return l.halt("topic %s was restored, and the offsets were stored without the ends of the "+
			"source's partitions, as by version 0.4, so records could be lost or repeated;", topic)
	}
	return nil
}

// unrecordedRestore returns a topic that was restored after the connector last wrote to it, or "".
func (l *Ledger) unrecordedRestore() string {
	if restored := l.RestoredTopics(); len(restored) > 0 {
		return restored[0].Name
	}
	topic := l.offsetTopic()
	for _, r := range l.Stored.Records() {
		if topic.Origin(r.Partition, r.Offset) != topic.ID ||
			r.Offset < l.opened.Recovered.at(r.Partition) {
			return l.Stored.Topic()
		}
	}
	return ""
}

// RestoredTopics returns the current IDs of those active topics that have been restored.
func (l *Ledger) RestoredTopics() (restored []gateway.Topic) {
	for _, t := range l.Active {
		if now := l.topics[t.Name]; now.ID != t.ID && now.Continues(t.ID) {
			restored = append(restored, gateway.Topic{Name: t.Name, ID: now.ID})
		}
	}
	return restored
}

// adopt begins a ledger at the stored offsets.
func (l *Ledger) adopt() error {
	for _, index := range sortedKeys(l.accounts) {
		if index == l.Task.Index || (l.Task.Index == 0 && index >= l.Task.Count) {
			l.obsolete = append(l.obsolete, l.accounts[index].notes...)
		}
	}
	inherits := l.hasOffsets()
	emptied := slices.ContainsFunc(l.offsetTopic().Ancestors, isNotBackedUp)
	l.identity = identity{Tasks: l.Task.Count, First: l.opened, Offsets: l.opened,
		Blind: emptied && !inherits && !l.isAccepted()}
	l.put(taskNote, l.identity)
	l.nextCheckpoint = 0
	clear(l.position.Outputs)
	if !inherits {
		return nil
	}
	// Any record of the connector's topics may belong to the offsets.
	topics, err := l.existing(l.knownTopics())
	if err != nil {
		return err
	}
	for _, t := range topics {
		ends, err := l.Gateway.ListOffsets(gateway.HighWatermark, t.All())
		if err != nil {
			return retriable(err)
		}
		l.setOutput(t.Name, output{version: versionOf(l.topics[t.Name]), Ends: ends})
	}
	return nil
}

// hasOffsets reports whether any stored offset may belong to this task.
func (l *Ledger) hasOffsets() bool {
	return slices.ContainsFunc(l.Stored.Records(), func(r offsets.Stored) bool {
		return r.Writer == l.writer() || !strings.HasSuffix(r.Writer, "/"+strconv.Itoa(l.Task.Count))
	})
}

// existing describes those of the topics that had an ID when the ledger was opened.
func (l *Ledger) existing(names []string) ([]gateway.Topic, error) {
	names = slices.DeleteFunc(names, func(name string) bool { return l.topics[name].ID == [16]byte{} })
	if len(names) == 0 {
		return nil, nil
	}
	topics, err := l.Gateway.DescribeTopics(names)
	if err != nil {
		return nil, err
	}
	for _, t := range topics {
		if t.ID != l.topics[t.Name].ID {
			return nil, fmt.Errorf("the ID of topic %s has just changed", t.Name)
		}
	}
	return topics, nil
}

// halt returns the error for a cause, which must end with the words that lead to a remedy.
func (l *Ledger) halt(cause string, args ...any) error {
	remedy := fmt.Sprintf("stop the connector, run `odradek connect offsets reset %s` to write "+
		"everything that its source still has again", l.Task.Connector)
	if l.identity.Acknowledges || len(l.Stored.Records()) == 0 {
		remedy += fmt.Sprintf(" or `odradek connect offsets alter %s FILE` to choose a position",
			l.Task.Connector)
	} else {
		remedy += fmt.Sprintf(" or `odradek connect offsets show %s --json | odradek connect offsets "+
			"alter %[1]s -` to accept the difference", l.Task.Connector)
	}
	return connect.Halt(fmt.Errorf("cannot continue after a restore: %s %s (for `connect run`, add "+
		"--run to each command), and resume it", fmt.Sprintf(cause, args...), remedy))
}

func (l *Ledger) isAccepted() bool {
	accepted, valid := decode[version](l.Stored.Ledger()[acceptedNote])
	return valid && accepted.isCurrent(l.offsetTopic())
}

// Discard returns the records that delete the ledgers of a source whose offsets are being replaced.
func Discard(stored *offsets.Snapshot) (writes []offsets.Write) {
	for _, name := range sortedKeys(stored.Ledger()) {
		writes = append(writes, stored.EncodeLedger(name, nil))
	}
	return writes
}

// Accept returns the record which states that an operator has set the offsets, so that earlier
// restores no longer halt the source. It must follow the records of Discard.
func Accept(g gateway.Gateway, stored *offsets.Snapshot) (offsets.Write, error) {
	report, err := g.DescribeAncestry([]string{stored.Topic()})
	if err != nil {
		return offsets.Write{}, err
	}
	w := stored.EncodeLedger(acceptedNote, encode(versionOf(report.Topics[0])))
	w.Record.Timestamp = g.Now().UnixMilli()
	return w, nil
}
