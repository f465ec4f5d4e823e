package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
)

// A topic that is missing after a restore was deleted, unless the task first used it less than
// youngTopicAge before its last commit. The backup may not have listed such a topic yet.
const youngTopicAge = 10 * time.Minute

// rewind moves the ledger to the latest position that the restored topics cover, and finds the
// survivors after it.
func (l *Ledger) rewind(own *account) error {
	latest := l.position
	intact := latest.sum() == own.commit.Sum
	cause := l.missing(own, latest)
	if intact && latest.lacksOffsets() {
		if cause != "" {
			l.Task.ReportLoss("restore", errors.New(cause+", and the source has no offsets to go back to"))
		}
		return l.adopt()
	}
	if !intact {
		cause = cmp.Or(cause, "the offsets do not match the task's last recorded commit")
	}
	base := latest
	if cause != "" {
		var err error
		if base, err = l.findCheckpoint(own, cause); err != nil {
			return err
		}
	}
	l.replay = &Replay{cause: cause, committed: map[string]int64{}, last: map[string]Digest{},
		advanced: map[string]bool{}, namesakes: map[string][]Digest{}}
	l.position = position{Offsets: base.Offsets, Outputs: map[string]output{}}
	l.revertOffsets(latest)
	if err := l.revertOutputs(own, base); err != nil {
		return err
	}
	l.put(taskNote, l.identity)
	switch {
	case l.replay.cause == "":
		l.Task.Logger.Info("the restored topics agree with the source's offsets")
		l.replay = nil
	case own.Acknowledges:
		return l.halt("%s, and the source cannot repeat what it has acknowledged;", l.replay.cause)
	}
	return nil
}

// lacksOffsets reports whether the source writes records without ever returning an offset.
func (p position) lacksOffsets() bool {
	written := func(topic string) bool { return p.Outputs[topic].Records > 0 }
	return len(p.Offsets) == 0 && slices.ContainsFunc(sortedKeys(p.Outputs), written)
}

// missing describes the first partition that lacks records from before p, or returns "".
func (l *Ledger) missing(own *account, p position) string {
	for _, name := range sortedKeys(p.Outputs) {
		o, topic := p.Outputs[name], l.topics[name]
		if !o.isOf(topic) {
			if len(o.Ends) > 0 && (l.isLost(own, name) || o.Records != own.outputs[name].Records) {
				return fmt.Sprintf("topic %s was not restored", name)
			}
			continue
		}
		for partition, end := range o.Ends {
			kept := o.kept(topic, int32(partition))
			if end > kept && slices.ContainsFunc(o.restores(topic), isNotBackedUp) {
				return fmt.Sprintf("topic %s was not backed up, and has lost the source's records", name)
			} else if end > kept {
				return fmt.Sprintf("%s-%d has lost offsets %d to %d", name, partition, kept, end-1)
			}
		}
	}
	return ""
}

// isLost reports whether a topic that is gone was lost with the cluster, and not deleted before.
func (l *Ledger) isLost(own *account, topic string) bool {
	age := time.Duration(own.commit.Millis-own.outputs[topic].SinceMillis) * time.Millisecond
	return own.Offsets.isRestored(l.offsetTopic()) && age < youngTopicAge
}

// findCheckpoint returns the latest covered checkpoint, and marks the later ones as obsolete.
func (l *Ledger) findCheckpoint(own *account, cause string) (position, error) {
	if own.Acknowledges {
		return position{}, l.halt("%s, and the source cannot repeat what it has acknowledged;", cause)
	}
	names := sortedKeys(own.checkpoints)
	slices.SortStableFunc(names, func(a, b string) int {
		return cmp.Compare(own.checkpoints[b].Number, own.checkpoints[a].Number)
	})
	for _, name := range names {
		c := own.checkpoints[name]
		p, valid := c.position()
		if valid && own.hasProducer(c.Producer) && l.missing(own, p) == "" {
			l.Task.Logger.Info("going back to a checkpoint after a restore", "cause", cause,
				"checkpoint", time.UnixMilli(c.Millis).UTC())
			return p, nil
		}
		l.obsolete = append(l.obsolete, name)
	}
	return position{}, l.halt("%s, and the task has no checkpoint from before that;", cause)
}

// revertOffsets marks the task's offsets that differ from the stored ones in latest.
func (l *Ledger) revertOffsets(latest position) {
	for _, key := range append(sortedKeys(latest.Offsets), sortedKeys(l.position.Offsets)...) {
		stored := latest.Offsets[key]
		earlier, existed := l.position.Offsets[key]
		if stored == earlier || (!stored.Own && !earlier.Own) {
			continue
		}
		l.changedOffsets[key] = true
		if existed {
			l.position.Offsets[key] = offset{Value: earlier.Value, Own: true}
		}
		if stored.Own && stored.Value != earlier.Value && l.Stored.Partitions() == 1 {
			l.replay.advanced[key] = true // in another partition, stored could be the earlier one
		}
	}
}

// revertOutputs sets the outputs to those of base and the survivors.
func (l *Ledger) revertOutputs(own *account, base position) error {
	var related []string
	for _, name := range sortedKeys(own.outputs) {
		latest := own.outputs[name]
		if count := latest.Records - base.Outputs[name].Records; count > 0 {
			l.replay.committed[name] = count
			l.replay.last[name] = latest.Last
		}
		if latest.isOf(l.topics[name]) {
			related = append(related, name)
		} else if len(base.Outputs[name].Ends) > 0 {
			l.position.Outputs[name] = latest
		} else {
			l.obsolete = append(l.obsolete, l.noteName(topicPrefix+name))
		}
	}
	if err := l.searchNamesakes(own); err != nil {
		return err
	}
	topics, err := l.existing(related)
	if err != nil {
		return err
	}
	// Only lost offsets and going back leave records after the position.
	search := l.replay.cause != "" || own.Offsets.isRestored(l.offsetTopic())
	for _, t := range topics {
		if err := l.revertOutput(t, base.Outputs[t.Name], own.outputs[t.Name], search); err != nil {
			return err
		}
	}
	return nil
}

// searchNamesakes reads the start of each topic that has replaced a lost one. The source may have
// filled it in the empty cluster, with offsets that the restore has replaced.
func (l *Ledger) searchNamesakes(own *account) error {
	related := func(name string) bool { return own.outputs[name].isOf(l.topics[name]) }
	topics, err := l.existing(slices.DeleteFunc(sortedKeys(l.replay.committed), related))
	if err != nil {
		return err
	}
	for _, t := range topics {
		var heads []*window
		for _, p := range t.All() {
			heads = append(heads,
				&window{TopicPartition: p, kept: unlistedOffsetsMax, to: unlistedOffsetsMax})
		}
		if err := l.scan(heads, unlistedOffsetsMax, new(survivors)); err != nil {
			return err
		}
		for _, w := range heads {
			l.replay.namesakes[t.Name] = addSuspects(l.replay.namesakes[t.Name], w.suspects)
		}
	}
	return nil
}

func (l *Ledger) revertOutput(t gateway.Topic, base, latest output, search bool) error {
	topic := l.topics[t.Name]
	if slices.ContainsFunc(latest.restores(topic), hasLoss) {
		l.Task.ReportLoss("topic "+t.Name, errors.New("it was restored from a damaged store; to write "+
			"its records again, reset the connector's offsets"))
	}
	o := latest
	o.version = versionOf(topic)
	o.Ends = base.Ends
	o.Written = base.Written
	var windows []*window
	for _, p := range t.All() {
		kept := latest.kept(topic, p.Partition)
		start := min(latest.Starts.at(p.Partition), kept)
		o.Starts = o.Starts.with(p.Partition, start)
		windows = append(windows, &window{TopicPartition: p, kept: kept, eras: latest.Eras,
			from:     max(start, base.Ends.at(p.Partition)),
			recorded: min(latest.Ends.at(p.Partition), kept)})
	}
	o.Unsearched = false
	if search || latest.Unsearched {
		if err := l.findSurvivors(windows, &o); err != nil {
			return err
		}
	}
	l.setOutput(t.Name, o)
	return nil
}

// findSurvivors adds the survivors in the windows of one topic to the replay and to o.
func (l *Ledger) findSurvivors(windows []*window, o *output) error {
	if err := l.scan(windows, survivorsMax, &l.replay.survivors); err != nil {
		return err
	}
	for _, w := range windows {
		o.Suspects = addSuspects(o.Suspects, w.suspects)
		if w.ownEnd > 0 {
			o.Ends = o.Ends.with(w.Partition, w.ownEnd)
			l.replay.cause = cmp.Or(l.replay.cause,
				fmt.Sprintf("%s has records that are newer than the source's offsets", w.TopicPartition))
		}
		if w.incomplete && max(w.ownEnd, w.recorded) > w.from {
			return l.halt("%s, and the records of %s from offset %d cannot be compared with the source, "+
				"because they are too many, compacted or expired;", l.replay.cause, w.TopicPartition, w.from)
		}
	}
	return nil
}
