package server_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/metadata/config"
)

// A change of the ACLs makes a fetch that has waited on another shard read twice. The fetch must
// still deliver a new log start offset at once, because DeleteRecords waits for the followers.
func TestDeleteRecordsIsPromptAfterAChangeOfACLs(t *testing.T) {
	s := newAdminScript(t,
		config.Entry{Name: config.AuthorizerClass, Value: config.StandardAuthorizer},
		config.Entry{Name: config.SuperUsers, Value: "User:ANONYMOUS"})
	leader := s.nodes[0]
	for i := range 6 {
		topic := fmt.Sprint("topic-", i)
		s.create(leader, topic, 1, 2, 3)
		s.world.RunFor(time.Second)
		b := batch.NewBuilder()
		b.Append(leader.Wall(), nil, []byte("value"))
		s.call(leader, &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 1000,
			Topics: []kmsg.ProduceRequestTopic{{Topic: topic,
				Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}})
		s.call(leader, &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: kmsg.ACLResourceTypeGroup, ResourceName: topic, Principal: "User:*", Host: "*",
			ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationRead,
			PermissionType: kmsg.ACLPermissionTypeAllow}}})
		response := s.call(leader, &kmsg.DeleteRecordsRequest{TimeoutMillis: 100,
			Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: topic,
				Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}}}})
		if p := response.(*kmsg.DeleteRecordsResponse).Topics[0].Partitions[0]; p.LowWatermark != 1 {
			t.Errorf("%s: %+v", topic, p)
		}
	}
}
