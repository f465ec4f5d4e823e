package clients

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// changeVoters adds or removes a random voter. A removed node rejoins automatically if that
// strengthens the quorum, so the voter set keeps changing under faults.
func (a *admin) changeVoters(t *task.Task, op *chance.Stream) {
	if !a.Run.Shape.DynamicQuorum && op.OneIn(3) {
		if other := op.Fork("another level"); other.OneIn(3) {
			a.requestOtherLevel(t, &other)
			return
		}
		a.raiseKRaftVersion(t, op)
		return
	}
	quorum := a.voters(t)
	if quorum == nil {
		return
	}
	quorum.Observers = slices.DeleteFunc(quorum.Observers,
		func(o kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool {
			n := a.Run.Cluster.Node(kafka.BrokerID(o.ReplicaID))
			return n == nil || !n.IsController()
		})
	add := len(quorum.Observers) > 0 && op.OneIn(2)
	candidates := quorum.CurrentVoters
	if add {
		candidates = quorum.Observers
	}
	one := candidates[op.Below(uint64(len(candidates)))]
	voter, directory := one.ReplicaID, one.ReplicaDirectoryID
	if add {
		request := kmsg.NewPtrAddRaftVoterRequest()
		request.SetVersion(harness.DrawVersion(op, 0, 1))
		request.TimeoutMillis = harness.AdminTimeoutMillis
		request.VoterID, request.VoterDirectoryID = voter, directory
		at := kmsg.NewAddRaftVoterRequestListener()
		at.Name, at.Host, at.Port = a.Run.Cluster.Node(kafka.BrokerID(voter)).Controllers()
		request.Listeners = append(request.Listeners, at)
		if _, response := a.Call(t, request); response != nil {
			a.checkVoterChange(voter, response.(*kmsg.AddRaftVoterResponse).ErrorCode)
		}
		return
	}
	request := kmsg.NewPtrRemoveRaftVoterRequest()
	request.VoterID, request.VoterDirectoryID = voter, directory
	if _, response := a.Call(t, request); response != nil {
		a.checkVoterChange(voter, response.(*kmsg.RemoveRaftVoterResponse).ErrorCode)
	}
}

// raiseKRaftVersion upgrades a static quorum to a dynamic one.
func (a *admin) raiseKRaftVersion(t *task.Task, op *chance.Stream) {
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.SetVersion(harness.DrawVersion(op, 1, 2))
	request.TimeoutMillis = harness.AdminTimeoutMillis
	request.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "kraft.version",
		MaxVersionLevel: 1, UpgradeType: 1}}
	a.Run.Cluster.KRaftUpgradeRequested = true
	// The controller may reject the upgrade until it knows every node's directory ID. It learns a
	// node's directory ID when that node registers or fetches.
	known := a.Run.Healed && a.Run.Unregistered() == nil &&
		a.Run.QuorumBlocker() == harness.Blocker{} && a.Run.AllVotersFetched()
	if response, ok := harness.Request(t, a.Client.Any(t), request); ok {
		code := kafka.ErrorCode(response.ErrorCode)
		a.operator.votersInLog = a.operator.votersInLog || code == kafka.None
		a.Run.Sometimes(harness.KRaftVersionRaised, code == kafka.None)
		if harness.RejectsChange(code) && (code != kafka.ErrInvalidUpdateVersion || known) &&
			!a.mayBeUnregistered(code) {
			a.Fail("kraft.version cannot be raised: %v, %s", code, *response.ErrorMessage)
		}
	}
}

// requestOtherLevel requests kraft.version 2, which is unsupported, or 0, the level of a static
// quorum.
func (a *admin) requestOtherLevel(t *task.Task, op *chance.Stream) {
	level := 2 * int16(op.Below(2))
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.SetVersion(harness.DrawVersion(op, 1, 2))
	request.TimeoutMillis = harness.AdminTimeoutMillis
	request.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "kraft.version",
		MaxVersionLevel: level, UpgradeType: 3}}
	mayBe, mustBe := level == 0 && !a.operator.votersInLog, level == 0 &&
		!a.Run.Cluster.KRaftUpgradeRequested
	reply, ok := harness.Request(t, a.Client.Any(t), request)
	if !ok {
		return
	}
	switch code := kafka.ErrorCode(reply.ErrorCode); {
	case code == kafka.None && mayBe, code == kafka.ErrInvalidUpdateVersion && !mustBe:
	case code == kafka.None, harness.RejectsChange(code) && !a.mayBeUnregistered(code):
		a.Fail("updating kraft.version to %d returned %v", level, code)
	}
}

// voters returns the voter set, or nil if it is unavailable.
func (a *admin) voters(t *task.Task) *kmsg.DescribeQuorumResponseTopicPartition {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.SetVersion(2) // the first version with directory IDs
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: kafka.MetadataTopic,
		Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
	reply, ok := harness.Request(t, a.Client.Any(t), request)
	if !ok || reply.ErrorCode != 0 {
		return nil
	}
	quorum := &reply.Topics[0].Partitions[0]
	if quorum.ErrorCode != 0 {
		return nil
	}
	if len(quorum.CurrentVoters) == 0 {
		a.Fail("node %d leads a quorum without voters", quorum.LeaderID)
		return nil
	}
	return quorum
}

// checkVoterChange checks the response to a voter change. The controller may reject the change if
// the quorum is static or has changed since DescribeQuorum.
func (a *admin) checkVoterChange(node int32, response int16) {
	code := kafka.ErrorCode(response)
	a.Run.Sometimes(harness.VotersChanged, code == kafka.None)
	switch {
	case !a.Run.Shape.DynamicQuorum:
		if code == kafka.None && !a.Run.Cluster.KRaftUpgradeRequested {
			a.Fail("node %d was added to or removed from a static quorum", node)
		}
	case code == kafka.ErrVoterNotFound, code == kafka.ErrDuplicateVoter:
	case harness.RejectsChange(code) && !a.Run.Tolerates(code):
		a.Fail("adding or removing voter %d failed: %v", node, code)
	}
}
