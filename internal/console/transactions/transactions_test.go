package transactions

import (
	"context"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// stateLeader is a broker that reports this leader for the transaction log.
type stateLeader int32

func (l stateLeader) Request(context.Context, kmsg.Request) (kmsg.Response, error) {
	topic := kmsg.MetadataResponseTopic{Topic: new("__transaction_state"),
		Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: int32(l)}}}
	return &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{topic}}, nil
}

func TestOfflineCoordinatorIsReported(t *testing.T) {
	for _, leader := range []stateLeader{-1, 0} {
		if err := checkCoordinators(t.Context(), leader); (err != nil) != (leader < 0) {
			t.Errorf("leader %d: got error %v", leader, err)
		}
	}
}
