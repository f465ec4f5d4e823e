package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/mirror/internal/offsetmap"
	"odradek/internal/base/wait"
)

// retryDelayMax bounds the backoff for partitions that cannot be started yet.
const retryDelayMax = 5 * time.Second

// discovery decides when a source refreshes its partitions.
type discovery struct {
	schedule schedule
	// retryAt, unless zero, is the time of a refresh outside the schedule.
	retryAt time.Time
	retries int
	// missing holds the topics whose absence from the source has been logged.
	missing map[string]bool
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

func (d *discovery) delay() time.Duration {
	return wait.Backoff(d.retries, pollTimeout, retryDelayMax)
}

// refresh checks the known partitions, creates missing target partitions, and starts the new ones.
func (s *source) refresh(ctx context.Context) error {
	ctx, cancel := withAdminTimeout(ctx, s.task)
	defer cancel()
	sources, targets, err := s.listTopics(ctx)
	if err != nil {
		return err
	}
	if err := s.checkKnown(sources, targets); err != nil {
		return err
	}
	var ready kadm.TopicsSet
	for name, topic := range sources {
		if !s.names.selects(name) {
			continue
		}
		waiting, target := s.waitingPartitions(topic), targets[s.names.target(name)]
		switch err := cmp.Or(topic.Err, target.Err); {
		case err != nil:
			s.postpone(name, err)
		case len(waiting) == 0:
		case len(target.Partitions) >= len(topic.Partitions):
			ready.Add(name, waiting...)
		default:
			if err := s.growTarget(ctx, topic, len(target.Partitions)); err != nil {
				return err
			}
			s.postpone(name, errors.New("the target partitions do not exist yet"))
		}
	}
	if len(ready) == 0 {
		return nil
	}
	return s.start(ctx, ready, sources, targets)
}

func (s *source) postpone(topic string, cause error) {
	if s.discovery.retry(); s.discovery.delay() == retryDelayMax {
		s.task.Logger.Warn("cannot start mirroring a topic, retrying; check its leaders and ACLs in "+
			"both clusters", "topic", topic, "error", cause)
	}
}

// checkKnown detects deleted and recreated topics.
func (s *source) checkKnown(sources, targets kadm.TopicDetails) error {
	missing := map[string]bool{}
	for _, p := range s.partitions {
		if !s.names.selects(p.Topic) {
			continue
		}
		if !sources.Has(p.Topic) {
			missing[p.Topic], p.consuming = true, false
			continue
		}
		if err := p.checkIDs(sources[p.Topic].ID, targets[s.names.target(p.Topic)].ID); err != nil {
			return err
		}
	}
	for topic := range missing {
		if !s.discovery.missing[topic] {
			s.source.client.PurgeTopicsFromConsuming(topic)
			s.task.Logger.Warn("a source topic was deleted or is no longer authorized; its mirror is "+
				"kept, and may lack the last records", "topic", topic)
		}
		if !s.discovery.schedule.enabled {
			s.discovery.retry()
		}
	}
	s.discovery.missing = missing
	return nil
}

// waitingPartitions returns the task's partitions of a topic that it does not consume yet.
func (s *source) waitingPartitions(topic kadm.TopicDetail) (waiting []int32) {
	for index := range topic.Partitions {
		p := s.partitions[connect.TopicPartition{Topic: topic.Topic, Partition: index}]
		if owns(s.task, topic.Topic, index) && (p == nil || !p.consuming) {
			waiting = append(waiting, index)
		}
	}
	return waiting
}

// growTarget creates a topic's mirror or adds partitions to it. Other tasks may do the same.
func (s *source) growTarget(ctx context.Context, topic kadm.TopicDetail, existing int) error {
	if existing == 0 {
		return s.settings.createTarget(ctx, topic)
	}
	name := s.names.target(topic.Topic)
	grown, err := s.target.admin.UpdatePartitions(ctx, len(topic.Partitions), name)
	if err = cmp.Or(err, grown.Error()); err != nil && !errors.Is(err, kerr.InvalidPartitions) {
		return fmt.Errorf("add partitions to topic %s: %w", name, err)
	}
	return nil
}

// start begins consuming partitions. It stores their positions at once, without waiting for a
// record. After a crash, the next task can then detect that uncopied records were deleted, and keep
// the offset maps exact.
func (s *source) start(
	ctx context.Context, ready kadm.TopicsSet, sources, targets kadm.TopicDetails,
) error {
	var targetNames []string
	for name := range ready {
		targetNames = append(targetNames, s.names.target(name))
	}
	starts, startErr := s.source.admin.ListStartOffsets(ctx, ready.Topics()...)
	ends, endErr := s.source.admin.ListEndOffsets(ctx, ready.Topics()...)
	targetEnds, targetErr := s.target.admin.ListEndOffsets(ctx, targetNames...)
	cause := cmp.Or(startErr, endErr, targetErr, starts.Error(), ends.Error(), targetEnds.Error())
	positions := map[string]map[int32]kgo.Offset{}
	for name, indexes := range ready {
		target := targets[s.names.target(name)]
		for index := range indexes {
			start, hasStart := listedOffset(starts, name, index)
			end, hasEnd := listedOffset(ends, name, index)
			targetEnd, hasTarget := listedOffset(targetEnds, target.Topic, index)
			if !hasStart || !hasEnd || !hasTarget {
				s.postpone(name, cause)
				continue
			}
			key := connect.TopicPartition{Topic: name, Partition: index}
			p := cmp.Or(s.partitions[key], &partition{TopicPartition: key, next: start, epoch: -1})
			if err := p.checkRange(start, end); err != nil {
				return err
			}
			p.consuming, p.fetched, p.targetTopic = true, false, target.Topic
			p.mapID = mapID{sources[name].ID, target.ID, index}
			p.sourceID, p.targetID = idText(p.mapID.Source), idText(p.mapID.Target)
			p.offsets = cmp.Or(p.offsets, s.progress.stored.maps[p.mapID], new(offsetmap.Map))
			s.partitions[key] = p
			s.storePosition(p, targetEnd)
			if positions[name] == nil {
				positions[name] = map[int32]kgo.Offset{}
			}
			positions[name][index] = kgo.NoResetOffset().At(p.next).WithEpoch(p.epoch)
		}
	}
	s.source.client.AddConsumePartitions(positions)
	return nil
}
