package storage

import (
	"testing"

	"odradek/client/admin/recordjson"
	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
)

func TestDecodeShareState(t *testing.T) {
	decode := recordjson.InternalDecoderFor(kafka.ShareGroupStateTopic)
	key := record.Key{Group: "g", Partition: kafka.TopicPartition{Topic: shownTopic, Partition: 2}}
	progress := record.Progress{SnapshotEpoch: 1, LeaderEpoch: 3, StartOffset: 5,
		DeliveryCompleteCount: 2, Ranges: []record.Range{{First: 7, Last: 8, State: 4, DeliveryCount: 1}}}
	const shownKey = " groupId=g topicId=" + shownTopicID + " partition=2: "
	const shownProgress = "snapshotEpoch=1 leaderEpoch=3 startOffset=5 deliveryCompleteCount=2 " +
		"stateBatches=[{firstOffset=7 lastOffset=8 deliveryState=4 deliveryCount=1}]"
	for _, c := range []struct {
		record coordinator.Record
		want   string
	}{
		{&record.Update{Key: key, Value: progress}, "ShareUpdate" + shownKey + shownProgress},
		{&record.Snapshot{Key: key}, "ShareSnapshot" + shownKey + "tombstone"},
		{&record.Snapshot{Key: key, Value: &record.State{Progress: progress, StateEpoch: 9, Written: 1}},
			"ShareSnapshot" + shownKey + "stateEpoch=9 createTimestamp=1970-01-01T00:00:00.000Z " +
				"writeTimestamp=1970-01-01T00:00:00.001Z " + shownProgress},
	} {
		r := batch.Record{Key: c.record.AppendKey(nil), Value: c.record.AppendValue(nil)}
		if got, err := decode(r.Key, r.Value); err != nil || recordText(got) != c.want {
			t.Errorf("got  %v, %v\nwant %s", got, err, c.want)
		}
	}
	if got, err := decode([]byte{0, 9}, nil); got != nil || err != nil {
		t.Errorf("an unknown type: got %v, %v", got, err)
	}
	if _, err := decode([]byte{0, 1}, nil); err == nil {
		t.Error("a truncated key was decoded")
	}
}
