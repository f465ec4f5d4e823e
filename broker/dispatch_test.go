package broker

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

// Every API has a handler, except those that dispatch passes directly to a component.
func TestEveryAPIHasAHandler(t *testing.T) {
	table := newTestNode(t, 1).shard.handlers
	taskless := map[int16]bool{wire.KeyProduce: true, wire.KeyFetch: true,
		wire.KeyOffsetCommit: true, wire.KeyShareFetch: true, wire.KeyShareAcknowledge: true}
	for _, api := range slices.Concat(wire.Table(), wire.PeerTable()) {
		if (table[api.Key] == nil) != taskless[api.Key] {
			t.Errorf("%s (%d) has a handler: %v", api.Name, api.Key, table[api.Key] != nil)
		}
		delete(table, api.Key)
	}
	for key := range table {
		t.Errorf("%s has a handler and is not in the table of APIs", kmsg.NameForKey(key))
	}
}

// A handler's Caller is unaffected when a later request changes the client ID.
func TestCallerIsImmutable(t *testing.T) {
	n := newTestNode(t, 1)
	var callers []*kafka.Caller
	n.shard.handlers[wire.KeyListGroups] = func(_ *task.Task, q *session.Request) kmsg.Response {
		callers = append(callers, q.Caller)
		return kmsg.NewPtrListGroupsResponse()
	}
	c := n.connect()
	first := frameOf(kmsg.NewPtrListGroupsRequest(), wire.KeyListGroups)
	renamed := append([]byte(nil), first...)
	copy(renamed[len(renamed)-len("test"):], "TEST")
	for _, frame := range [][]byte{first, first, renamed} {
		c.receive(frame)
		n.runUntilIdle()
	}
	if len(callers) != 3 || callers[0] != callers[1] || callers[1] == callers[2] {
		t.Fatalf("callers %v", callers)
	}
	want := kafka.Caller{Principal: kafka.Anonymous(), Host: "127.0.0.1", ClientID: "test",
		Listener: "PLAINTEXT"}
	if *callers[0] != want {
		t.Errorf("the first caller is %+v", *callers[0])
	}
	if want.ClientID = "TEST"; *callers[2] != want {
		t.Errorf("the renamed caller is %+v", *callers[2])
	}
}
