package controller

import (
	"reflect"
	"testing"
	"time"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestMalformedPeerRequestsWriteNothing(t *testing.T) {
	c := newThreeBrokers(t)
	decisions := map[int16]Decision{}
	now := func() kafka.Instant { return 0 }
	for _, d := range NewSessions(0, time.Second, c.view.Image).Decisions(now) {
		decisions[d.Key] = d
	}
	for name, q := range map[string]kmsg.Request{
		"negative broker ID":     &kmsg.BrokerRegistrationRequest{BrokerID: -1, LogDirs: [][16]byte{{9}}},
		"negative controller ID": &kmsg.ControllerRegistrationRequest{ControllerID: -1},
		"huge registration": &kmsg.ControllerRegistrationRequest{
			Listeners: make([]kmsg.ControllerRegistrationRequestListener, 200_000)},
		"a partition twice": &kmsg.AlterPartitionRequest{Version: 2, BrokerID: 1, BrokerEpoch: 1,
			Topics: []kmsg.AlterPartitionRequestTopic{{TopicID: kafka.TopicID{1},
				Partitions: []kmsg.AlterPartitionRequestTopicPartition{
					{NewISR: []int32{2}}, {NewISR: []int32{1}}}}}},
	} {
		records, response := decisions[q.Key()].Decide(c.view, nil, q)
		if len(records) > 0 || !reflect.DeepEqual(response, Reject(q, kafka.ErrInvalidRequest)) {
			t.Errorf("%s: %d records, response %+v", name, len(records), response)
		}
	}
}
