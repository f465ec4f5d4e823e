package generate

import (
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// clusterRequests generates cluster-wide requests, such as those for features, ACLs, quotas and
// membership.
func (a *Generator) clusterRequests(key int16) kmsg.Request {
	switch key {
	case wire.KeyAPIVersions:
		return a.apiVersions()
	case wire.KeyUpdateFeatures:
		return a.updateFeatures()
	case wire.KeyUnregisterBroker:
		q := kmsg.NewPtrUnregisterBrokerRequest()
		q.BrokerID = int32(a.state.Broker.ID) + int32(a.draw.Below(3))
		return q
	case wire.KeyUnregisterController:
		q := kmsg.NewPtrUnregisterControllerRequest()
		q.ControllerID = int32(a.state.Broker.ID) + int32(a.draw.Below(3))
		return q
	case wire.KeyAddRaftVoter:
		q := kmsg.NewPtrAddRaftVoterRequest()
		q.ClusterID, q.VoterID, q.VoterDirectoryID = a.clusterID(), int32(a.draw.Below(3)), [16]byte{1}
		q.TimeoutMillis = enoughMillis
		return q
	case wire.KeyRemoveRaftVoter:
		q := kmsg.NewPtrRemoveRaftVoterRequest()
		q.ClusterID, q.VoterID, q.VoterDirectoryID = a.clusterID(), int32(a.draw.Below(3)), [16]byte{1}
		return q
	case wire.KeyWriteTxnMarkers:
		return a.writeTxnMarkers()
	case wire.KeyListTransactions:
		return a.listTransactions()
	case wire.KeyDescribeTransactions:
		q := kmsg.NewPtrDescribeTransactionsRequest()
		for range 1 + a.draw.Below(2) {
			q.TransactionalIDs = append(q.TransactionalIDs, a.transactionalID())
		}
		return q
	}
	return a.access(key)
}

// clusterID returns the cluster ID half of the time if it is known, and otherwise nil.
func (a *Generator) clusterID() *string {
	if a.state.Broker.ClusterID == "" || a.draw.OneIn(2) {
		return nil
	}
	return &a.state.Broker.ClusterID
}

func (a *Generator) apiVersions() kmsg.Request {
	q := kmsg.NewPtrApiVersionsRequest()
	q.ClientSoftwareName, q.ClientSoftwareVersion = "model-client", "1.0"
	q.ClusterID = a.clusterID()
	if half := a.draw.Fork("half an identity"); (q.ClusterID == nil) == half.OneIn(8) {
		q.NodeID = int32(a.state.Broker.ID)
	}
	return q
}

func (a *Generator) updateFeatures() kmsg.Request {
	q := kmsg.NewPtrUpdateFeaturesRequest()
	q.TimeoutMillis, q.ValidateOnly = enoughMillis, a.draw.OneIn(4)
	for range 1 + a.draw.Below(2) {
		one := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
		one.Feature = oneOf(a.draw, []string{"metadata.version", "group.version", "kraft.version"})
		one.MaxVersionLevel = oneOf(a.draw, []int16{-1, 0, 1, 2, 7, 29, 30, 30, 30})
		one.UpgradeType = int8(1 + a.draw.Below(3))
		one.AllowDowngrade = a.draw.OneIn(2)
		q.FeatureUpdates = append(q.FeatureUpdates, one)
	}
	return q
}

// transactionalID returns one of the client's transactional IDs, which need not exist.
func (a *Generator) transactionalID() string {
	return a.state.Prefix + oneOf(a.draw, []string{"transaction-0", "transaction-1"})
}

// writeTxnMarkers generates markers with producer ID -1, which the broker rejects. A valid ID could
// belong to another client's producer, which the model does not track.
func (a *Generator) writeTxnMarkers() kmsg.Request {
	q := kmsg.NewPtrWriteTxnMarkersRequest()
	for range 1 + a.draw.Below(2) {
		one, topic := kmsg.NewWriteTxnMarkersRequestMarker(), kmsg.NewWriteTxnMarkersRequestMarkerTopic()
		one.ProducerID, one.Committed = -1, a.draw.OneIn(2)
		topic.Topic, topic.Partitions = a.topicName(), a.partitions()
		one.Topics = append(one.Topics, topic)
		q.Markers = append(q.Markers, one)
	}
	return q
}

func (a *Generator) listTransactions() kmsg.Request {
	q := kmsg.NewPtrListTransactionsRequest()
	if a.draw.OneIn(2) {
		q.StateFilters = []string{oneOf(a.draw, []string{"Ongoing", "Dead", "PrepareEpochFence",
			"Idle", "ongoing"})}
	}
	if a.draw.OneIn(2) {
		pattern := oneOf(a.draw, []string{"", ".*", a.state.Prefix + "transaction-[01]", "(", "a**"})
		q.TransactionalIDPattern = &pattern
	}
	return q
}
