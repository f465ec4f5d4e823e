package janitor

import (
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/remote"
	"odradek/core/task"
)

// endedTopics returns the topics that were deleted or lost their tiering, and that may not be
// marked in the bucket yet. The controller lists them along with that change.
func endedTopics(img *image.Image) (ids []kafka.TopicID) {
	list, _ := img.Config(image.ClusterResource()).Get(config.RemoteStorageEndedTopics)
	for name := range strings.FieldsSeq(list) {
		if id, err := kafka.ParseTopicID(name); err == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// removeEnded removes the topics that need no proof of their end any more from the list. It returns
// when to retry.
func (m *term) removeEnded(t *task.Task) (due kafka.Instant) {
	img := m.image()
	if img == nil || !slices.ContainsFunc(endedTopics(img),
		func(id kafka.TopicID) bool { return !m.awaitsMark(img, id) }) {
		return kafka.Never
	}
	if m.cluster.SetClusterConfig(t, config.RemoteStorageEndedTopics, m.stillEnded) {
		return kafka.Never
	}
	return t.Now().Plus(retryPauseMin)
}

// stillEnded returns the list of the topics that await their mark, or nil if there are none.
func (m *term) stillEnded(img *image.Image) *string {
	var left []string
	for _, id := range endedTopics(img) {
		if m.awaitsMark(img, id) {
			left = append(left, id.String())
		}
	}
	if len(left) == 0 {
		return nil
	}
	return new(strings.Join(left, " "))
}

// awaitLateTopic keeps an empty directory until a delayed write can no longer create its ended
// topic.
func (m *term) awaitLateTopic(t *task.Task, d *directory) {
	if len(d.ended) > 0 && d.absentUntil == 0 {
		d.absentUntil = t.Now().Plus(m.quietPeriod())
		d.gone, d.read, d.due = false, false, d.absentUntil
	}
}

// awaitsMark reports whether an ended topic may still be Live or Restoring in this generation.
func (m *term) awaitsMark(img *image.Image, id kafka.TopicID) bool {
	i, found := m.find(remote.TopicPrefix(id))
	if !found || m.isStored(img, id) {
		return false
	}
	d := m.directories[i]
	if kafka.TopicID(d.topic.ID) != id && !slices.Contains(d.ended, id) {
		return true // it was restored and ended during this pass, so d.topic is outdated
	}
	return !d.read || kafka.TopicID(d.topic.ID) == id && d.topic.Generation == m.owner.Generation &&
		(d.topic.State == remote.Live || d.topic.State == remote.Restoring)
}
