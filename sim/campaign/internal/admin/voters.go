package admin

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/coverage"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
)

// changeVoters adds or removes a random voter. A removed node rejoins automatically if that
// strengthens the quorum, so the voter set keeps changing under faults.
func (d *admin) changeVoters(t *task.Task, op *chance.Stream) {
	if !d.Run.Shape.DynamicQuorum && op.OneIn(3) {
		if other := op.Fork("another level"); other.OneIn(3) {
			d.requestOtherLevel(t, &other)
			return
		}
		d.raiseKRaftVersion(t, op)
		return
	}
	now := d.voters(t)
	if now == nil {
		return
	}
	now.Observers = slices.DeleteFunc(now.Observers,
		func(o kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool {
			n := d.Run.Cluster.Node(kafka.BrokerID(o.ReplicaID))
			return n == nil || !n.IsController()
		})
	add := len(now.Observers) > 0 && op.OneIn(2)
	candidates := now.CurrentVoters
	if add {
		candidates = now.Observers
	}
	one := candidates[op.Below(uint64(len(candidates)))]
	voter, directory := one.ReplicaID, one.ReplicaDirectoryID
	if add {
		request := kmsg.NewPtrAddRaftVoterRequest()
		request.SetVersion(rpc.DrawVersion(op, 0, 1))
		request.TimeoutMillis = rpc.AdminTimeoutMillis
		request.VoterID, request.VoterDirectoryID = voter, directory
		at := kmsg.NewAddRaftVoterRequestListener()
		at.Name, at.Host, at.Port = d.Run.Cluster.Node(kafka.BrokerID(voter)).Controllers()
		request.Listeners = append(request.Listeners, at)
		if _, response := d.Call(t, request); response != nil {
			d.checkVoterChange(voter, response.(*kmsg.AddRaftVoterResponse).ErrorCode)
		}
		return
	}
	request := kmsg.NewPtrRemoveRaftVoterRequest()
	request.VoterID, request.VoterDirectoryID = voter, directory
	if _, response := d.Call(t, request); response != nil {
		d.checkVoterChange(voter, response.(*kmsg.RemoveRaftVoterResponse).ErrorCode)
	}
}

// raiseKRaftVersion upgrades a static quorum to a dynamic one.
func (d *admin) raiseKRaftVersion(t *task.Task, op *chance.Stream) {
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.SetVersion(rpc.DrawVersion(op, 1, 2))
	request.TimeoutMillis = rpc.AdminTimeoutMillis
	request.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "kraft.version",
		MaxVersionLevel: 1, UpgradeType: 1}}
	d.Run.Cluster.KRaftUpgradeRequested = true
	// A node's directory ID is unknown until it has registered or fetched.
	known := d.Run.Healed && d.Run.Unregistered() == nil &&
		d.Run.QuorumBlocker() == harness.Blocker{} && d.Run.AllVotersFetched()
	_, response := d.Call(t, request)
	if response, ok := response.(*kmsg.UpdateFeaturesResponse); ok {
		code := kafka.ErrorCode(response.ErrorCode)
		d.operator.votersInLog = d.operator.votersInLog || code == kafka.None
		d.Run.Sometimes(coverage.KRaftVersionRaised, code == kafka.None)
		if rpc.RejectsChange(code) && (code != kafka.ErrInvalidUpdateVersion || known) &&
			!d.mayBeUnregistered(code) {
			d.Fail("kraft.version cannot be raised: %v, %s", code, *response.ErrorMessage)
		}
	}
}

// requestOtherLevel requests an unsupported kraft.version, or that of a static quorum.
func (d *admin) requestOtherLevel(t *task.Task, op *chance.Stream) {
	level := 2 * int16(op.Below(2))
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.SetVersion(rpc.DrawVersion(op, 1, 2))
	request.TimeoutMillis = rpc.AdminTimeoutMillis
	request.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "kraft.version",
		MaxVersionLevel: level, UpgradeType: 3}}
	mayBe, mustBe := level == 0 && !d.operator.votersInLog, level == 0 &&
		!d.Run.Cluster.KRaftUpgradeRequested
	_, response := d.Call(t, request)
	reply, ok := response.(*kmsg.UpdateFeaturesResponse)
	if !ok {
		return
	}
	switch code := kafka.ErrorCode(reply.ErrorCode); {
	case code == kafka.None && mayBe, code == kafka.ErrInvalidUpdateVersion && !mustBe:
	case code == kafka.None, rpc.RejectsChange(code) && !d.mayBeUnregistered(code):
		d.Fail("updating kraft.version to %d returned %v", level, code)
	}
}

// voters returns the voter set, or nil if it is unavailable.
func (d *admin) voters(t *task.Task) *kmsg.DescribeQuorumResponseTopicPartition {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.SetVersion(2) // the first version with directory IDs
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: kafka.MetadataTopic,
		Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
	_, response := d.Call(t, request)
	reply, ok := response.(*kmsg.DescribeQuorumResponse)
	if !ok || reply.ErrorCode != 0 {
		return nil
	}
	now := &reply.Topics[0].Partitions[0]
	if now.ErrorCode != 0 {
		return nil
	}
	if len(now.CurrentVoters) == 0 {
		d.Fail("node %d leads a quorum without voters", now.LeaderID)
		return nil
	}
	return now
}

// checkVoterChange checks the response to a voter change. It may be rejected because the quorum has
// changed since the query, or is static.
func (d *admin) checkVoterChange(node int32, response int16) {
	code := kafka.ErrorCode(response)
	d.Run.Sometimes(coverage.VotersChanged, code == kafka.None)
	switch {
	case !d.Run.Shape.DynamicQuorum:
		if code == kafka.None && !d.Run.Cluster.KRaftUpgradeRequested {
			d.Fail("node %d was added to or removed from a static quorum", node)
		}
	case code == kafka.ErrVoterNotFound, code == kafka.ErrDuplicateVoter:
	case rpc.RejectsChange(code) && !d.Run.Tolerates(code):
		d.Fail("adding or removing voter %d failed: %v", node, code)
	}
}
