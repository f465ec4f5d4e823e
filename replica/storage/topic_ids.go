package storage

import (
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// correctTopicIDs checks the topic IDs of the recovered logs against the metadata image and
// corrects corrupt ones. Otherwise a log with a corrupt partition.metadata would be set aside as
// belonging to an unknown topic.
func (s *Store) correctTopicIDs(t *task.Task, img *image.Image) error {
	idOf := func(name string) kafka.TopicID {
		if topic := img.Topic(name); topic != nil {
			return topic.ID
		}
		return kafka.TopicID{}
	}
	for d := range s.recovered() {
		if d.failed != nil {
			continue
		}
		if err := d.Tolerate(d.Recovered.CorrectTopicIDs(t, d.Disk, idOf)); err != nil {
			return err
		}
	}
	return nil
}
