package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/persister"
	"odradek/core/coordinator/group/share"
	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// restoredState is the delivery state that a restore gives a share partition after its reset.
type restoredState struct {
	key    persister.Key
	update persister.Update
}

// restoredStates returns the states in a request; see remote.WriteDeliveries.
func (o *shareOperation) restoredStates(topics []kmsg.AlterShareGroupOffsetsRequestTopic) (
	states []restoredState, _ *share.Rejection) {
	for _, topic := range topics {
		topicID, _ := o.topics().TopicID(topic.Topic)
		for _, p := range topic.Partitions {
			deliveries, valid := remote.ReadDeliveries(&p)
			if !valid {
				return nil, &share.Rejection{Code: kafka.ErrInvalidRequest}
			}
			id := kafka.TopicPartition{Topic: topicID, Partition: kafka.Partition(p.Partition)}
			if len(deliveries) > 0 && o.Image.Partition(id) != nil {
				key := persister.Key{Group: o.groupID, Partition: id}
				states = append(states, restoredState{key, updateOf(deliveries)})
			}
		}
	}
	return states, nil
}

func updateOf(deliveries []remote.Delivery) persister.Update {
	update := persister.Update{StartOffset: kafka.NoOffset}
	for _, d := range deliveries {
		update.Ranges = append(update.Ranges, persister.Range(d))
		if d.State == record.Acknowledged || d.State == record.Archived {
			update.DeliveryCompleteCount += int32(d.Last - d.First + 1)
		}
	}
	return update
}

// restore writes states in the epoch of their reset. No member can join in between.
func (o *shareOperation) restore(t *task.Task, states []restoredState,
	epoch kafka.MemberEpoch) *share.Rejection {
	for _, s := range states {
		s.update.StateEpoch = int32(epoch)
		switch code := o.persister.Write(t, s.key, s.update); code {
		case kafka.None:
		case kafka.ErrInvalidRequest, kafka.ErrMessageTooLarge:
			return &share.Rejection{Code: code}
		default:
			return rejection(kafka.ErrCoordinatorNotAvailable)
		}
	}
	return nil
}
