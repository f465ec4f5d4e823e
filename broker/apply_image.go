package broker

import (
	"slices"

	"odradek/broker/internal/kraft"
	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// enqueueImage queues an image to be applied in order.
func (s *Shard) enqueueImage(update kraft.ImageUpdate) {
	s.updates = append(s.updates, update)
	if len(s.updates) == 1 {
		s.ctx.World.Loop.SpawnIn(task.Priority, "apply metadata", s.applyUpdates)
	}
}

// applyUpdates drains the queue of images. It merges all queued updates into one step, because
// opening many partitions at once costs little more than opening one.
func (s *Shard) applyUpdates(t *task.Task) {
	for len(s.updates) > 0 {
		step := s.updates
		if s.skipsRecoveredLog(step[0].Image, step[len(step)-1].Image) {
			step = step[:1]
		}
		changes := make([]image.Changes, len(step))
		for i := range step {
			changes[i] = step[i].Changes
		}
		last := step[len(step)-1]
		s.partitions.ImageIsAhead = s.partitions.ImageIsAhead || last.Partial
		s.applyImage(t, last.Image, image.Merge(changes))
		s.partitions.ImageIsAhead = last.Partial
		s.cluster.ReportApplied(last)
		s.updates = s.updates[len(step):]
	}
	s.updates = nil
}

// skipsRecoveredLog reports whether first is the image for which startup has kept the recovered
// logs, and last no longer assigns one of them to this node. If the two were merged, that log would
// never be opened, and so never be deleted.
func (s *Shard) skipsRecoveredLog(first, last *image.Image) bool {
	if first == last || s.ctx.Image.Provenance().LastOffset >= 0 {
		return false
	}
	assigned := func(p *image.Partition) bool {
		return p != nil && slices.Contains(p.Replicas, s.ctx.Node.NodeID)
	}
	for topic := range first.Topics() {
		for i, p := range topic.Partitions() {
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if assigned(p) && !assigned(last.Partition(id)) {
				return true
			}
		}
	}
	return false
}

// applyImage switches the shard to an image: it opens new partitions, removes deleted ones and
// applies config changes. A failure takes the partition offline, but the image is still applied.
func (s *Shard) applyImage(t *task.Task, next *image.Image, changes image.Changes) {
	s.partitions.BeginChange(t)
	defer s.partitions.EndChange()
	isFirst := s.ctx.Image.Provenance().LastOffset < 0
	movesChanged := isFirst || ledger.MovesChanged(changes.Configs)
	ledgerChanged := slices.ContainsFunc(changes.Configs, ledger.Has)
	if ledgerChanged { // it holds no settings, and must not make the shard reconfigure everything
		changes.Configs = slices.DeleteFunc(slices.Clone(changes.Configs), ledger.Has)
	}
	if isFirst || slices.ContainsFunc(changes.Configs, isBroker) {
		s.reconfigureNode(next)
	}
	if s.quotas.Apply(t, next) {
		s.sessions.ReviewThrottles()
	}
	if s.ctx.Counters != nil && s.ctx.Index() == 0 && s.ctx.Serving {
		s.ctx.Counters.Changes.Count(changes.Topics, s.ctx.Node.NodeID, s.cluster.IsActiveController())
	}

	s.partitions.DropDeleted(t, changes.Topics, kraft.IsFork(s.ctx.Image, next))
	for _, change := range changes.Topics {
		if change.New != nil {
			s.replication.ReplaceMissing(t, change)
			s.replication.ReplaceLost(t, next, change)
			s.partitions.OpenTopic(t, next, change)
		}
	}
	before := s.ctx.Image
	s.ctx.Image = next
	if kraft.IsFork(before, next) {
		s.replication.NoteFork()
	}
	s.replication.ThrottleMoves(movesChanged)
	s.sessions.RevalidateCredentials(before)
	s.clientState.Configure()
	s.tiering.ImageApplied()
	s.groups.TopicsChanged(changes.Topics)
	deleted := s.partitions.DropRoutes(changes.Topics)
	s.groups.BeginDeletion(deleted)
	for _, change := range changes.Topics {
		if change.New != nil {
			s.partitions.SetRoute(change)
		}
	}
	// The steps below may yield, letting requests run. The routes were updated first so that those
	// requests find them consistent with the new image.
	for _, change := range changes.Topics {
		if change.New != nil {
			s.partitions.SetRoles(t, change)
			s.partitions.DropReassigned(t, change)
			s.replication.DisqualifyCorrupt(change)
			s.replication.BeginUncleanRecovery(change)
		}
	}
	s.replication.UpdateFetchers()
	s.partitions.Reconfigure(t, changes.Configs)
	s.logDirs.ImageApplied(before, changes.Topics)
	if ledgerChanged {
		s.logDirs.FollowLedger()
	}
	s.telemetry.NoteChanges(changes.Configs)
	s.groups.TopicsDeleted(deleted)
	s.persister.TopicsDeleted(deleted)
	s.janitor.ImageApplied(before, changes)
}

func isBroker(r image.Resource) bool { return r.Type == record.BrokerResource }

// reconfigureNode applies the dynamic broker configs.
func (s *Shard) reconfigureNode(next *image.Image) {
	layers := controller.ViewOf(s.ctx).At(next).Layers()
	node, err := layers.Node()
	if err != nil {
		return
	}
	s.ctx.Node = &node
	s.clientState.Configure()
	if s.certificates != nil && s.ctx.Index() == 0 { //sim:unreached the simulator has no TLS
		s.certificates.Configure(layers)
	}
	s.replication.SetThrottles(next)
	s.scrubber.Configure(layers)
	s.quotas.SetAcceptRates(layers)
	s.sessions.OverrideConnectionLimits(layers)
	s.sessions.LimitConnections()
	s.partitions.ConfigureCleaner()
}

// finishApplying waits until all queued images are applied. It is called at shutdown, and returns
// without calling EndChange, so that no further partition change can start.
func (s *Shard) finishApplying(t *task.Task) {
	for s.partitions.BeginChange(t); len(s.updates) > 0; s.partitions.BeginChange(t) {
		s.partitions.EndChange()
		t.Yield()
	}
}
