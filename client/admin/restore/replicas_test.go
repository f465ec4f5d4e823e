package restore_test

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/restore"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

func TestLaterRunDuringAReassignment(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	store, _ := lostCluster(t)
	s := start(t, store, nodetest.Nodes(3))
	same := restore.Options{Topics: []string{"events"}, ReplicationFactor: 1, SkipOffsets: true}
	s.restore(same)
	stopped := s.Leader("events", 0)%3 + 1
	s.Stop(stopped)
	s.reassign([]int32{stopped}, 2)
	_, err := s.plan(same)
	suite.NoError(t, err)
	higher := same
	higher.ReplicationFactor = 2
	s.expectRejected(higher, "replication factor of 1")

	s.intercept = func(q kmsg.Request) {
		if q.Key() == kmsg.ListPartitionReassignments.Int16() {
			s.reassign(nil, 1) // it ends after the restore has read the metadata
		}
	}
	_, err = s.plan(same)
	suite.NoError(t, err)
}

// reassign starts or cancels a reassignment of events-0, and waits until every running broker lists
// a number of replicas.
func (s *site) reassign(target []int32, listed int) {
	s.eventually(func() error {
		request := kadm.AlterPartitionAssignmentsReq{"events": {0: target}}
		if _, err := s.admin.AlterPartitionAssignments(s.Context(), request); err != nil {
			return err
		}
		brokers, err := s.admin.ListBrokers(s.Context())
		for _, id := range brokers.NodeIDs() {
			q := kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new("events")}}}
			m, err := q.RequestWith(s.Context(), s.client.Broker(int(id)))
			if err != nil {
				return err
			}
			if replicas := m.Topics[0].Partitions[0].Replicas; len(replicas) != listed {
				return fmt.Errorf("broker %d lists the replicas %v", id, replicas)
			}
		}
		return err
	})
}
