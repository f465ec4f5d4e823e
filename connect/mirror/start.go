package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/rawfetch"
	"odradek/connect"
)

// targetCheckInterval is the age at which a check of a target log is repeated before more is
// written. Nothing else reveals in time that the worker's producer has reconnected.
const targetCheckInterval = 3 * time.Second

// starter checks a partition's position against both logs. It works on a copy of the position.
type starter struct {
	*source
	p *partition
	position
	sourceLog, targetLog   *partitionLog
	sourceStart, sourceEnd int64
	targetStart, targetEnd int64
}

// start begins consuming partitions. It stores their positions at once, without waiting for a
// record. After a crash, the next task can then detect that uncopied records were deleted, and keep
// the offset maps exact.
func (s *source) start(ctx context.Context, partitions []*partition) {
	starters := make([]*starter, len(partitions))
	for i, p := range partitions {
		t := &starter{source: s, p: p, position: p.position}
		t.sourceLog, t.targetLog = s.logs(p.TopicPartition)
		p.mapID, p.targetTopic = mapID{t.sourceLog.ID, t.targetLog.ID, p.Partition}, t.targetLog.Topic
		p.offsets = cmp.Or(p.offsets, s.progress.stored.maps[p.mapID], new(offsetMap))
		p.offsets.hasEchoes = s.names.identity
		starters[i] = t
	}
	offsets, connections := map[string]map[int32]kgo.Offset{}, s.connections()
	for i, err := range eachInParallel(starters, func(t *starter) error { return t.run(ctx) }) {
		p := partitions[i]
		if err != nil {
			s.pause(p, err)
			continue
		}
		p.position, p.consuming, p.fetched, p.err = starters[i].position, true, false, nil
		p.checkedConnections, p.checkedAt = connections, time.Now()
		s.established[p.Topic] = true
		s.storePosition(p, starters[i].targetEnd)
		if offsets[p.Topic] == nil {
			offsets[p.Topic] = map[int32]kgo.Offset{}
		}
		offsets[p.Topic][p.Partition] = kgo.NoResetOffset().At(p.next).WithEpoch(p.epoch)
	}
	s.consumer.Client.AddConsumePartitions(offsets)
}

func (t *starter) run(ctx context.Context) (err error) {
	// RefillEnd relies on this order.
	if t.sourceStart, t.sourceEnd, err = t.sourceLog.Bounds(ctx); err != nil {
		return readError("source", err)
	}
	if t.targetStart, t.targetEnd, err = t.targetLog.Bounds(ctx); err != nil {
		return readError("target", err)
	}
	if err := t.followRestores(ctx); err != nil {
		return err
	}
	if t.next == connect.NoOffset {
		if err := t.chooseOffset(); err != nil {
			return err
		}
	} else if t.next == 0 && !t.own {
		t.next = t.sourceStart
	}
	if err := t.checkSource(ctx); err != nil {
		return err
	}
	if err := t.checkTarget(ctx); err != nil {
		return err
	}
	t.prepareFilter()
	t.own, t.sourceID, t.targetID = true, idText(t.sourceLog.ID), idText(t.targetLog.ID)
	return nil
}

// chooseOffset positions a partition that has no stored offset.
func (t *starter) chooseOffset() error {
	mirrored := t.progress.stored.targets[mapID{Target: t.targetLog.ID, Partition: t.p.Partition}]
	if !mirrored && (t.targetEnd > 0 || t.task.Reroutes) {
		inherited, err := t.javaOffsets()
		if err != nil {
			return err
		}
		if next, found := inherited[t.p.TopicPartition]; found {
			t.next, t.p.next = next, next
			t.task.Logger.Info("continuing from the offset of a Java MirrorMaker, which must stay stopped",
				"partition", t.p.TopicPartition, "offset", next)
			return nil
		}
	}
	if t.p.skipsBacklog {
		t.next = t.sourceEnd
		return nil
	}
	t.next = t.sourceStart
	// Every mirror of a source copies its heartbeats, whichever topics it has.
	if t.targetEnd == t.targetStart || t.names.isHeartbeats(t.p.Topic) {
		return nil
	}
	if last, _ := t.p.offsets.last(); last.End > t.sourceStart {
		copied := partition{TopicPartition: t.p.TopicPartition, position: position{next: last.End}}
		return t.discontinuity(&copied, "a mirror has copied the earlier records, but this connector "+
			"has no offset (if it was renamed, restore its name)",
			fmt.Sprintf(afterCopies, last.End-1, t.p.targetTopic))
	}
	// The target of a failback or of an active-active pair is expected to have records.
	opposite := !mirrored && t.mayBeBidirectional()
	if !opposite && t.sourceEnd > t.sourceStart {
		t.task.Logger.Warn("copying from the earliest record into a partition that is not empty; "+
			"records that an earlier mirror has copied there are repeated",
			"partition", t.p.TopicPartition, "target", t.p.targetTopic)
	}
	return nil
}

func (t *starter) checkSource(ctx context.Context) error {
	if t.next > t.sourceEnd {
		return sourceTruncation(t.sourceEnd)
	} else if t.next < t.sourceStart {
		return t.discontinuity(t.p, fmt.Sprintf("offsets %d to %d were deleted before they were copied",
			t.next, t.sourceStart-1), fromEarliest)
	} else if t.witness.Next > 0 {
		return t.checkHistory(ctx, t.p, &t.position)
	}
	// Adopt the log as it is. The lookup also verifies the permission to read.
	r, err := t.sourceLog.Lookup(ctx, max(t.next-1, 0))
	if r != nil && t.next > 0 {
		t.witness = witnessOf(r)
	} else if errors.Is(err, errPastEnd) || rawfetch.IsMalformed(err) {
		return nil
	}
	return readError("source", err)
}

func (t *starter) checkTarget(ctx context.Context) error {
	offsets := t.p.offsets
	err := offsets.checkTarget(ctx, t.targetLog, t.targetEnd)
	if _, diverged := errors.AsType[divergence](err); diverged && !t.own {
		offsets.clear() // an operator has accepted the loss, and it is unknown which segments are valid
		offsets.Target, err = targetWitness{}, nil
	}
	if err == nil && offsets.Target.contradicts(t.targetEnd) {
		offsets.Target = targetWitness{} // the log has skipped offsets, but has lost no copy
	}
	return err
}

func (t *starter) prepareFilter() {
	if !t.names.identity {
		return
	}
	f := &t.filter
	f.From, f.To = logTagOf(t.link.source.ID, t.sourceLog), logTagOf(t.target.ID, t.targetLog)
	f.TargetCluster, f.Rerouted = t.target.ID, t.task.Reroutes
	f.Signature = signatureOf(t.task.Connector)
	f.Verbatim = t.task.Verbatim
	f.Unidentified = routePolicy(t.task.Config.String(unidentifiedSetting))
	if last, _ := t.p.offsets.last(); f.ID == 0 || last.End > t.next {
		f.ID = rand.Uint32() | 1
	}
	if !t.own && !f.Rerouted && t.targetStart == t.targetEnd {
		f.RefillEnd = t.sourceEnd
	}
}

// connections changes whenever a broker of either cluster may have been restored.
func (s *source) connections() int64 { return s.consumer.Connections() + s.target.Connections() }

// recheck verifies that the logs of a running partition have not been replaced. connections must be
// from before any records that the caller has polled: those may precede a later reconnection.
func (s *source) recheck(ctx context.Context, p *partition, connections int64) error {
	reconnected := p.checkedConnections != s.connections()
	if !reconnected && time.Since(p.checkedAt) < targetCheckInterval {
		return nil
	}
	_, target := s.logs(p.TopicPartition)
	if reconnected {
		if err := s.checkHistory(ctx, p, &p.position); err != nil {
			return err
		}
	}
	p.checkedConnections, p.checkedAt = connections, time.Now()
	return p.offsets.Target.check(ctx, target)
}
