package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/rawfetch"
	"odradek/connect"
	"odradek/netio/wait"
)

// retryDelayMax bounds the backoff for partitions that cannot be started yet.
const retryDelayMax = 5 * time.Second

var errTargetPending = fmt.Errorf("the change to the target topic has not taken effect yet: %w",
	kerr.LeaderNotAvailable)

// discovery decides when a source refreshes its partitions.
type discovery struct {
	schedule schedule
	// retryAt, unless zero, is the time of a refresh outside the schedule.
	retryAt time.Time
	retries int
	// absent holds the logged reason why each topic is not copied.
	absent map[string]string
	failed failedParts
}

func (d *discovery) due() bool {
	if !d.schedule.due() && (d.retryAt.IsZero() || time.Now().Before(d.retryAt)) {
		return false
	}
	if d.retryAt.IsZero() {
		d.retries = 0
	}
	d.retryAt = time.Time{}
	return true
}

func (d *discovery) retry() {
	if d.retryAt.IsZero() {
		d.retries++
		d.retryAt = time.Now().Add(d.delay())
	}
}

// hasten schedules an early refresh, whatever the backoff for other topics.
func (d *discovery) hasten() {
	d.retries, d.retryAt = 0, time.Time{}
	d.retry()
}

func (d *discovery) delay() time.Duration {
	return wait.Backoff(d.retries, pollTimeout, retryDelayMax)
}

// refresh checks the known partitions, creates missing target partitions, starts the new ones, and
// reports those that cannot be copied.
func (s *source) refresh(ctx context.Context) error {
	ctx, cancel := withAdminTimeout(ctx, s.task)
	defer cancel()
	if err := cmp.Or(s.listTopics(ctx), s.checkJavaStopped(ctx)); err != nil {
		return err
	}
	if err := s.checkRunning(); err != nil {
		return err
	}
	s.javaOffsets = sync.OnceValues(func() (nextOffsets, error) { return s.readJavaOffsets(ctx) })
	s.origins.expire()
	s.addPartitions()
	problems := map[string]error{}
	if err := s.reportAbsent(ctx, problems); err != nil {
		return err
	}
	topics, connections := s.prepareTopics(ctx), s.connections()
	var active, waiting, reconnected []*partition
	for _, p := range s.partitions {
		err, selected := topics[p.Topic]
		switch {
		case !selected:
			s.stopConsuming(p)
			continue
		case err != nil:
			problems[topicPart(p.Topic)] = err
			s.stopConsuming(p)
			continue
		case p.stopped != "":
		case !p.consuming && time.Now().After(p.retryAt):
			waiting = append(waiting, p)
		case p.consuming && p.checkedConnections != connections:
			reconnected = append(reconnected, p)
		}
		active = append(active, p)
	}
	s.start(ctx, waiting)
	for i, err := range eachInParallel(reconnected,
		func(p *partition) error { return s.recheck(ctx, p, connections) }) {
		if err != nil {
			s.pause(reconnected[i], err)
		}
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	s.report(active, problems)
	return nil
}

// report adds the partitions' errors to problems, and reports them all.
func (s *source) report(partitions []*partition, problems map[string]error) {
	for _, p := range partitions {
		err := cmp.Or(p.err, p.blocked)
		if p.stopped == missedTombstones {
			err = s.discontinuity(p, string(p.stopped), fmt.Sprintf(afterTombstones,
				s.names.target(p.Topic), p.next-1))
		} else if p.stopped != "" {
			err = s.discontinuity(p, string(p.stopped), fromChosen)
		} else if bad, ok := errors.AsType[rawfetch.BatchError](err); ok && bad.Malformed {
			err = s.discontinuity(p, bad.Error(), fmt.Sprintf(pastBatch, bad.Last))
		}
		if err != nil {
			problems[partitionPart(p.TopicPartition)] = err
		}
	}
	if s.discovery.failed.replace(s.task, problems); len(problems) > 0 {
		s.discovery.retry()
	}
}

// addPartitions adds the task's new source partitions.
func (s *source) addPartitions() {
	for name, topic := range s.source.Topics {
		if !s.names.selects(name) {
			continue
		}
		for index := range topic.Partitions {
			key := connect.TopicPartition{Topic: name, Partition: index}
			if s.partitions[key] == nil && owns(s.task, name, index) {
				s.partitions[key] = &partition{TopicPartition: key,
					position: position{next: connect.NoOffset, epoch: -1}}
				s.discovery.retries = 0
			}
		}
	}
}

// replacedTopics returns an error for each topic whose offsets belong to other topic IDs.
func (s *source) replacedTopics() map[string]error {
	replaced, first := map[string]error{}, map[string]int32{}
	for _, p := range s.partitions {
		err := s.checkIDs(p)
		if err != nil && (replaced[p.Topic] == nil || p.Partition < first[p.Topic]) {
			replaced[p.Topic], first[p.Topic] = err, p.Partition
		}
	}
	return replaced
}

// prepareTopics creates and adjusts the mirrors of the task's topics. The result has an entry for
// each topic, which is nil if it can be copied.
func (s *source) prepareTopics(ctx context.Context) map[string]error {
	topics, replaced := map[string]error{}, s.replacedTopics()
	var existing []string
	for _, p := range s.partitions {
		name := p.Topic
		if _, done := topics[name]; done || !s.source.Topics.Has(name) || !s.names.selects(name) ||
			slices.Contains(s.task.Suspended, topicPart(name)) {
			continue
		}
		source, target := s.source.Topics[name], s.target.Topics[s.names.target(name)]
		switch topics[name] = cmp.Or(replaced[name], source.Err, target.Err); {
		case topics[name] != nil:
		case len(target.Partitions) < len(source.Partitions):
			topics[name] = cmp.Or(s.growTarget(ctx, source, len(target.Partitions)), errTargetPending)
		default:
			existing = append(existing, name)
		}
	}
	sources := s.source.Describe(ctx, existing, append(retentionSettings(), timestampAfter)...)
	s.updateCompaction(sources)
	maps.Copy(topics, s.settings.admitTimestamps(ctx, existing, sources))
	maps.Copy(topics, s.settings.admitRetention(ctx, existing, sources))
	return topics
}

// growTarget creates a topic's mirror or adds partitions to it. Other tasks may do the same.
func (s *source) growTarget(ctx context.Context, topic kadm.TopicDetail, existing int) error {
	if existing == 0 {
		err := s.settings.createTarget(ctx, topic)
		if err == nil {
			s.established[topic.Topic] = true
		}
		return err
	}
	name := s.names.target(topic.Topic)
	grown, err := s.target.Admin.UpdatePartitions(ctx, len(topic.Partitions), name)
	if err = cmp.Or(err, grown.Error()); err != nil && !errors.Is(err, kerr.InvalidPartitions) {
		return fmt.Errorf("add partitions to topic %s: %w; give it %d partitions", name, err,
			len(topic.Partitions))
	}
	return nil
}

// pause stops a partition. A refresh reports the error, and restarts the partition unless the error
// is a divergence.
func (s *source) pause(p *partition, err error) {
	if p.consuming {
		s.discovery.hasten()
	}
	s.stopConsuming(p)
	if p.err = err; !kerr.IsRetriable(err) {
		p.retryAt = time.Now().Add(retryDelayMax)
	}
	if cause, diverged := errors.AsType[divergence](err); diverged && s.checkIDs(p) == nil {
		p.stopped = cause
		s.batch.Offsets = append(s.batch.Offsets, p.stored(s.names.sourceAlias, s.source.ID))
	}
}

func (s *source) stopConsuming(p *partition) {
	if p.consuming {
		p.consuming = false
		s.consumer.Client.RemoveConsumePartitions(map[string][]int32{p.Topic: {p.Partition}})
	}
}
