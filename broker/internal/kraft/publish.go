package kraft

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// ImageUpdate carries an image to a shard, with the changes since the previous one.
type ImageUpdate struct {
	Image   *image.Image
	Changes image.Changes
	// Partial is set if Changes has only the deleted topics. The next update has the rest.
	Partial bool
	// upTo is the last metadata offset that the update applies.
	upTo kafka.Offset
	// number is the update's sequence number.
	number int
}

// publisher sends images to the shards in order. Shards apply them independently, so one may lag. A
// topic that is deleted and recreated has the same directory names as before, but its partitions
// may belong to different shards. The update that creates it therefore waits until every shard has
// removed the old topic.
type publisher struct {
	manager *Manager
	// waiting holds the unpublished updates.
	waiting []ImageUpdate
	// published is the number of the last update sent, and applied the last one applied by each shard.
	published int
	applied   []int
	// deleting lists the deleted topics that some shard has not removed yet, in order. taken holds
	// their names.
	deleting []deletingTopic
	taken    map[string]bool
}

// deletingTopic is the name of a topic and the number of the update that deletes it.
type deletingTopic struct {
	name     string
	deletion int
}

func newPublisher(m *Manager) *publisher {
	return &publisher{manager: m, applied: make([]int, m.World.Shards.Count()),
		taken: map[string]bool{}}
}

// publish queues an update and sends it as soon as possible.
func (p *publisher) publish(update ImageUpdate) {
	p.waiting = append(p.waiting, update)
	p.release()
}

// appliedBy records a shard's progress.
func (p *publisher) appliedBy(shard, number int) {
	p.applied[shard] = number
	everywhere := slices.Min(p.applied)
	for len(p.deleting) > 0 && p.deleting[0].deletion <= everywhere {
		delete(p.taken, p.deleting[0].name)
		p.deleting = p.deleting[1:]
	}
	p.release()
}

// release sends queued updates until one has to wait for a deletion.
func (p *publisher) release() {
	for len(p.waiting) > 0 && p.canPublish(&p.waiting[0]) {
		update := p.waiting[0]
		p.waiting[0] = ImageUpdate{} // release the image
		p.waiting = p.waiting[1:]
		p.published++
		update.number = p.published
		for _, change := range update.Changes.Topics {
			if change.New == nil {
				p.deleting = append(p.deleting, deletingTopic{change.Old.Name, p.published})
				p.taken[change.Old.Name] = true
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

// canPublish reports whether the names of all topics that an update creates are free on every
// shard.
func (p *publisher) canPublish(update *ImageUpdate) bool {
	return !slices.ContainsFunc(update.Changes.Topics, func(c image.TopicChange) bool {
		return c.Old == nil && p.taken[c.New.Name]
	})
}

// ReportApplied notifies shard 0 that this shard has applied all updates up to last.
func (m *Manager) ReportApplied(last ImageUpdate) {
	applied := imageApplied{m.Index(), last.upTo, last.number}
	if m.Index() == 0 {
		m.metadataLoader.appliedBy(applied)
	} else {
		m.World.Shards.Send(0, applied)
	}
}

// imageApplied notifies shard 0 that another shard has applied an image.
type imageApplied struct {
	shard int
	// upTo and number are copied from the ImageUpdate.
	upTo   kafka.Offset
	number int
}
