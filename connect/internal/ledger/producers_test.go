package ledger

import (
	"testing"

	"odradek/client/gateway"
	"odradek/core/protocol/ancestry"
)

func TestAReusedProducerIDIsOwnOnlyInItsGeneration(t *testing.T) {
	lost := ancestry.Topic{ID: [16]byte{1}}
	restored := ancestry.Topic{ID: [16]byte{2},
		Ancestors: []ancestry.Ancestor{{ID: lost.ID, Ends: []int64{10}}}}
	l := &Ledger{generation: 2, topics: map[string]ancestry.Topic{"t": restored},
		identity: identity{Producers: []producer{{ID: 1}, {ID: 7, Generation: 2}}}}
	eras := []era{{TopicID: versionOf(lost).ID}}
	for _, test := range []struct {
		id, offset int64
		want       bool
	}{{1, 9, true}, {1, 10, false}, {7, 9, false}, {7, 10, true}, {3, 9, false}} {
		got := l.isOwn(test.id, gateway.TopicPartition{Topic: "t"}, test.offset, eras)
		if got != test.want {
			t.Errorf("producer %d at offset %d: got %t", test.id, test.offset, got)
		}
	}
}
