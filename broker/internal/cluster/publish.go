package cluster

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// ImageUpdate is an image on its way to a shard, and what it changes of the one before.
type ImageUpdate struct {
	Image   *image.Image
	Changes image.Changes
	// upTo is the offset up to which the metadata are applied with it.
	upTo kafka.Offset
	// number counts the updates that the shards are given.
	number int
}

// publisher gives images to the shards, in order. Each shard applies them by itself, so one may be
// far behind another. A topic that was deleted and made again has the same directories as before,
// and its partitions may belong to other shards: it waits until every shard has let go of the old
// one.
type publisher struct {
	manager *Manager
	// waiting are the updates that no shard has been given yet.
	waiting []ImageUpdate
	// published is the number of the last update that the shards were given, and applied has for each
	// of them the last that it has applied.
	published int
	applied   []int
	// deleting are the topics that were deleted, until every shard has let go of them.
	deleting []deletingTopic
}

// deletingTopic is the name of a topic and the number of the update that deletes it.
type deletingTopic struct {
	name     string
	deletion int
}

func newPublisher(s *Manager) *publisher {
	return &publisher{manager: s, applied: make([]int, s.World.Shards.Count())}
}

// publish gives an image to every shard, as soon as its turn has come.
func (p *publisher) publish(update ImageUpdate) {
	p.waiting = append(p.waiting, update)
	p.release()
}

// appliedBy takes note of how far a shard has come.
func (p *publisher) appliedBy(shard, number int) {
	p.applied[shard] = number
	everywhere := slices.Min(p.applied)
	p.deleting = slices.DeleteFunc(p.deleting, func(l deletingTopic) bool {
		return l.deletion <= everywhere
	})
	p.release()
}

// release gives the shards the updates whose topics find their names free.
func (p *publisher) release() {
	for len(p.waiting) > 0 && p.canPublish(&p.waiting[0]) {
		update := p.waiting[0]
		p.waiting = p.waiting[1:]
		p.published++
		update.number = p.published
		for _, change := range update.Changes.Topics {
			if change.New == nil {
				p.deleting = append(p.deleting, deletingTopic{change.Old.Name, p.published})
			}
		}
		for i := range p.applied {
			if i == p.manager.Index() {
				p.manager.host.EnqueueImage(update)
			} else {
				p.manager.World.Shards.Send(i, update)
			}
		}
	}
}

// canPublish reports whether no topic that an update makes has a name that one has which a shard may
// still hold.
func (p *publisher) canPublish(update *ImageUpdate) bool {
	return !slices.ContainsFunc(update.Changes.Topics, func(c image.TopicChange) bool {
		return c.Old == nil && slices.ContainsFunc(p.deleting, func(l deletingTopic) bool {
			return l.name == c.New.Name
		})
	})
}

// ReportApplied notifies shard 0 that this shard has applied all updates up to last.
func (s *Manager) ReportApplied(last ImageUpdate) {
	applied := imageApplied{s.Index(), last.upTo, last.number}
	if s.Index() == 0 {
		s.metadataLoader.appliedBy(applied)
	} else {
		s.World.Shards.Send(0, applied)
	}
}

// imageApplied tells shard 0 that another shard has applied an image.
type imageApplied struct {
	shard int
	// upTo and number are the update's.
	upTo   kafka.Offset
	number int
}
