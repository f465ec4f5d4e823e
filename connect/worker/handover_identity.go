package worker

import (
	"fmt"
	"slices"
	"strings"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/offsets"
	"odradek/connect/internal/pipeline"
)

// RecordDestination stores a source's destination beside its offsets, where it outlives a deleted
// connector. Take includes this step.
func (c *claim) RecordDestination() error {
	if !c.Source || c.Spec == nil {
		return nil
	}
	if found, err := topicsExist(c.Gateway, c.Own.OffsetTopic); !found {
		return err // the task reports a missing topic
	}
	producer, err := c.Gateway.NewProducer(gateway.ProducerConfig{Timeout: offsetReadTimeout})
	if err != nil {
		return err
	}
	defer producer.Close()
	w := c.destinationIn(c.Own)
	producer.Send(w.Partition, w.Record)
	return producer.Commit(gateway.Generation{}, nil).Err
}

func (c *claim) destinationIn(l herder.Layout) (w herder.Write) {
	w.Partition, w.Record = offsets.EncodeDestination(l.OffsetTopic, c.Name, c.Spec.Destination())
	w.Record.Timestamp = c.Gateway.Now().UnixMilli()
	return w
}

// destination returns the destination of the claiming source, or "" if it is unknown.
func (c *claim) destination(own *offsets.Snapshot) string {
	if c.Spec != nil {
		return c.Spec.Destination()
	}
	return own.Destination()
}

// redirected reports whether the last source of this name in Own wrote to other topics.
func (c *claim) redirected(own *offsets.Snapshot) bool {
	return own.Destination() != "" && own.Destination() != c.destination(own)
}

// isOtherSource reports whether the peer's source writes to other topics. Continuing from its
// offsets would omit records from ours.
func (c *claim) isOtherSource(p place, own, theirs *offsets.Snapshot) bool {
	if ours := c.destination(own); ours != "" && theirs.Destination() != "" {
		return ours != theirs.Destination()
	}
	return c.usesNoneOf(p.connector.Topics) // version 0.3 recorded only the active topics
}

// isOtherSink reports whether the peer's sink has another consumer group or reads other topics.
// Such sinks share no offsets.
func (c *claim) isOtherSink(p place) bool {
	config := p.connector.Config
	group := pipeline.SinkGroup(c.Name, config[pipeline.GroupSetting])
	if c.Spec == nil || strings.Contains(group+config["topics"], "${") {
		return false
	}
	topics := strings.Fields(strings.ReplaceAll(config["topics"], ",", " "))
	return group != c.Spec.Group(c.Name) || c.usesNoneOf(append(topics, p.connector.Topics...))
}

func (c *claim) usesNoneOf(topics []string) bool {
	return c.Spec != nil && len(topics) > 0 && !slices.ContainsFunc(topics, c.Spec.MayUse)
}

// checkConflict halts if the corresponding workers or runs also have offsets for this source, and
// its own are older or were stored for other topics.
func (c *claim) checkConflict(own *offsets.Snapshot) error {
	if c.Altering {
		return nil
	}
	for _, l := range c.Peers {
		if l.Group != c.Own.Group+runSuffix && l.Group+runSuffix != c.Own.Group {
			continue
		}
		err := visitPlace(c.Gateway, l, c.Name, func(p place) error { return c.compareWith(p, own) })
		if err := unlessDenied(err); err != nil {
			return err
		}
	}
	return nil
}

func (c *claim) compareWith(p place, own *offsets.Snapshot) error {
	theirs, err := offsets.Peek(c.Gateway, p.OffsetTopic, c.Name, offsetReadTimeout)
	if err != nil || len(theirs.All()) == 0 || c.isOtherSource(p, own, theirs) {
		return err
	}
	better := "more recent ones"
	if c.redirected(own) {
		better = "those for its current topics"
	} else if !theirs.Supersedes(own) {
		return nil
	}
	from, to := c.Name+" --run", c.Name
	if c.Own.Foreground {
		from, to = to, c.RunSelector
	}
	return connect.Halt(fmt.Errorf("connector %q has offsets in topic %s, and %s in topic %s; "+
		"stop it on the workers (or create it with --stopped), then continue from the latter with "+
		"`odradek connect offsets show %s --json | odradek connect offsets alter %s -`, or alter "+
		"them to any other position", c.Name, c.Own.OffsetTopic, better, p.OffsetTopic, from, to))
}
