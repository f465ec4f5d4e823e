package recordjson

import (
	"errors"

	"odradek/core/base/units"
	"odradek/core/coordinator/sharestate/record"
)

// decodeShareState decodes a __share_group_state record, with the field names of kafka-dump-log. It
// returns nil for an unknown type.
func decodeShareState(key, value []byte) (*InternalRecord, error) {
	parsed, err := record.Parse(key, value)
	switch parsed := parsed.(type) {
	case *record.Update:
		return &InternalRecord{"ShareUpdate", shareKey(parsed.Key), shareProgress(&parsed.Value)}, nil
	case *record.Snapshot:
		shown := &InternalRecord{Type: "ShareSnapshot", Key: shareKey(parsed.Key)}
		if v := parsed.Value; v != nil {
			shown.Value = append(Object{{"stateEpoch", int64(v.StateEpoch)},
				{"createTimestamp", units.Timestamp(v.Created)},
				{"writeTimestamp", units.Timestamp(v.Written)}}, shareProgress(&v.Progress)...)
		}
		return shown, nil
	}
	if errors.Is(err, record.ErrUnknown) {
		return nil, nil
	}
	return nil, err
}

func shareKey(k record.Key) Object {
	return Object{{"groupId", k.Group}, {"topicId", k.Partition.Topic.String()},
		{"partition", int64(k.Partition.Partition)}}
}

func shareProgress(p *record.Progress) Object {
	batches := []any{}
	for _, r := range p.Ranges {
		batches = append(batches, Object{{"firstOffset", int64(r.First)}, {"lastOffset", int64(r.Last)},
			{"deliveryState", int64(r.State)}, {"deliveryCount", int64(r.DeliveryCount)}})
	}
	return Object{{"snapshotEpoch", int64(p.SnapshotEpoch)}, {"leaderEpoch", int64(p.LeaderEpoch)},
		{"startOffset", int64(p.StartOffset)},
		{"deliveryCompleteCount", int64(p.DeliveryCompleteCount)}, {"stateBatches", batches}}
}
