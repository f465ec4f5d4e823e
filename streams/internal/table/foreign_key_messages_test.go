package table

import (
	"bytes"
	"testing"

	"odradek/streams/internal/store"
)

func FuzzForeignKeyMessagesRoundTrip(f *testing.F) {
	subscriber := foreignSubscriber{Partition: 3, Hash: valueHashOf([]byte("left"))}
	f.Add(foreignRequest{subscriber, actionSubscribe | actionRespond, []byte("key")}.Append(nil))
	f.Add(foreignResponse{subscriber, true, []byte("right"), true}.Append(nil))
	f.Add(bytes.Repeat([]byte{0xff}, headerBytes))
	f.Add([]byte{1})
	f.Fuzz(func(t *testing.T, data []byte) {
		if r, err := parseForeignRequest(data); err == nil && !bytes.Equal(r.Append(nil), data) {
			t.Errorf("request %x encodes as %x", data, r.Append(nil))
		}
		if r, err := parseForeignResponse(data); err == nil && !bytes.Equal(r.Append(nil), data) {
			t.Errorf("response %x encodes as %x", data, r.Append(nil))
		}
	})
}

// The first release may take over the left task at any time, and discards confirmations.
func TestForeignKeyJoinKeepsASubscriptionDuringItsConfirmation(t *testing.T) {
	subscriptions, want := subscriptionIndex{Store: store.NewMemory(store.Options{})},
		valueHashOf([]byte("row"))
	for _, hash := range []valueHash{want, confirmationOf([]byte("a"))} {
		subscriptions.Apply([]byte("a"), foreignRequest{
			foreignSubscriber: foreignSubscriber{Hash: hash}, Action: actionSubscribe}, 0)
	}
	var got valueHash
	err := subscriptions.Each([]byte("a"), func(_ []byte, s foreignSubscriber) { got = s.Hash })
	if err != nil || got != want {
		t.Errorf("the subscription has the hash %x, %v; want %x", got, err, want)
	}
}
