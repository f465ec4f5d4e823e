package broker

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/metadata/config"
	"odradek/core/wire"
)

func withAuthorizer() []config.Entry {
	return []config.Entry{{Name: config.AuthorizerClass, Value: config.StandardAuthorizer},
		{Name: config.AllowIfNoACL, Value: "true"}}
}

// setACL creates an ACL on the test topic for all users.
func (n *testNode) setACL(permission kmsg.ACLPermissionType, operation kmsg.ACLOperation) {
	n.connect().roundTrip(&kmsg.CreateACLsRequest{Version: 3,
		Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: testTopic, Principal: "User:*", Host: "*",
			ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, Operation: operation,
			PermissionType: permission}}}, wire.KeyCreateACLs)
}

func TestAuthorizationAllocatesNothing(t *testing.T) {
	steady := func(round func()) float64 {
		for range 20 {
			round()
		}
		return testing.AllocsPerRun(10, round)
	}
	l := newLoad(t, 9, config.FlushBackground, withAuthorizer()...)
	l.setACL(kmsg.ACLPermissionTypeAllow, kmsg.ACLOperationAll)
	steady(l.produceRound) // warm up: the indexes of new logs allocate often as they grow
	if got := steady(l.wakeRound); got > 0 || l.conns[0].spliced == 0 {
		t.Errorf("%v allocations, %d bytes fetched", got, l.conns[0].spliced)
	}
	with := steady(newCommitters(t, "1", 16, withAuthorizer()...).round)
	if without := steady(newCommitters(t, "1", 16).round); with != without {
		t.Errorf("commits: %v allocations with an authorizer, %v without", with, without)
	}
}

func TestWaitingFetchIsDeniedAfterRevocation(t *testing.T) {
	n := newTestNode(t, 1, withAuthorizer()...)
	n.setACL(kmsg.ACLPermissionTypeAllow, kmsg.ACLOperationAll)
	reader := n.connect()
	reader.receive(n.fetch(0, 0))
	n.setACL(kmsg.ACLPermissionTypeDeny, kmsg.ACLOperationRead)
	n.connect().receive(n.produce(13, 0))
	n.runUntilIdle()
	if reader.responses != 1 || reader.spliced > 0 || n.shard.access.Denied() != 1 {
		t.Errorf("%d responses, %d bytes of records, %d denials", reader.responses, reader.spliced,
			n.shard.access.Denied())
	}
}

// BenchmarkAuthorizedProduce is BenchmarkProduce/v13/background for a client that an ACL allows.
func BenchmarkAuthorizedProduce(b *testing.B) {
	l := newLoad(b, 13, config.FlushBackground, withAuthorizer()...)
	l.setACL(kmsg.ACLPermissionTypeAllow, kmsg.ACLOperationWrite)
	for range 100 {
		l.produceRound()
	}
	b.ReportAllocs()
	b.ResetTimer()
	for n := 0; n < b.N; n += loadConnections * loadInFlight {
		l.produceRound()
	}
}
