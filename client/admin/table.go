package admin

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// table has the last committed record of each key in the first partition of a compacted topic.
type table struct {
	topic   kadm.TopicDetail
	records map[string]*kgo.Record
	next    int64 // the next offset to read
}

// update reads to the last stable offset.
func (t *table) update(ctx context.Context, client *kgo.Client) error {
	name := t.topic.Topic
	if t.records == nil {
		starts, err := kadm.NewClient(client).ListStartOffsets(ctx, name)
		if err != nil {
			return wrap("read topic "+name, err)
		}
		t.records = map[string]*kgo.Record{}
		t.next = starts[name][0].Offset
	}
	for {
		peek := Peek{Leader: t.topic.Partitions[0].Leader, Topic: name, TopicID: t.topic.ID,
			Offset: t.next, BytesMax: 4 << 20, Committed: true}
		peeked, err := peek.Fetch(ctx, client)
		if err != nil {
			return wrap("read topic "+name, err)
		}
		for _, r := range peeked.Records {
			if r.Value == nil {
				delete(t.records, string(r.Key))
			} else {
				t.records[string(r.Key)] = r
			}
		}
		t.next = max(t.next, peeked.Next)
		if t.next == peek.Offset || t.next >= peeked.LastStableOffset {
			return nil
		}
	}
}
