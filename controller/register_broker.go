package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// RegisterRequest decides a BrokerRegistration request, versions 0 to 4, by which a broker of a
// cluster of several nodes begins each of its processes. It is fenced until its heartbeats say that
// it has the metadata. live tells whether the process before it may still be there.
//
//   - INCONSISTENT_CLUSTER_ID;
//   - DUPLICATE_BROKER_REGISTRATION: another process has the same id and has been heard of. One
//     that shares a log directory is its successor: nobody else can have opened that;
//   - INVALID_REGISTRATION: log directories that cannot be, or are another broker's;
//   - UNSUPPORTED_VERSION: a feature is finalized at a level that the broker does not know.
//
// Source: KIP-631, KIP-858, KIP-966; Kafka's ClusterControlManager.
func (v View) RegisterRequest(request *kmsg.BrokerRegistrationRequest, live bool) (
	[]record.Record, *kmsg.BrokerRegistrationResponse) {
	response := request.ResponseKind().(*kmsg.BrokerRegistrationResponse)
	response.BrokerEpoch = -1
	id := kafka.BrokerID(request.BrokerID)
	before := v.Image.Broker(id)
	dirs := directoryIDs(request.LogDirs)
	if before != nil && before.IncarnationID == record.UUID(request.IncarnationID) {
		response.BrokerEpoch = int64(before.Epoch) // the answer was lost
		return nil, response
	}
	if code := v.checkRegistration(request, before, dirs, live); code != kafka.None {
		response.ErrorCode = int16(code)
		return nil, response
	}
	var records []record.Record
	if before != nil && !before.Fenced {
		records = v.leaveAll(id)
	}
	if v.RestartsUncleanly(request) {
		records = append(records, v.with(records).excludeUnclean(id, dirs)...)
	}
	broker := &record.RegisterBrokerRecord{BrokerID: id, IncarnationID: request.IncarnationID,
		BrokerEpoch: kafka.BrokerEpoch(v.Next), Rack: request.Rack, Fenced: true, LogDirs: dirs}
	for _, listener := range request.Listeners {
		broker.Endpoints = append(broker.Endpoints, record.Endpoint{Name: listener.Name,
			Host: listener.Host, Port: listener.Port,
			Protocol: record.SecurityProtocol(listener.SecurityProtocol)})
	}
	broker.Features = featuresOf(request)
	records = append(records, v.with(records).registerDirs(broker)...)
	response.BrokerEpoch = int64(broker.BrokerEpoch)
	records = append(records, broker)
	if before != nil {
		records = append(records, v.completeUpgrade(before.Features, broker)...)
	}
	return records, response
}

func (v View) checkRegistration(request *kmsg.BrokerRegistrationRequest, before *image.Broker,
	dirs []record.UUID, live bool) kafka.ErrorCode {
	if request.ClusterID != v.ClusterID {
		return kafka.ErrInconsistentClusterID
	}
	if len(dirs) == 0 {
		return kafka.ErrInvalidRegistration
	}
	if live && before != nil && !hasAnyDir(before, dirs) {
		return kafka.ErrDuplicateBrokerRegistration
	}
	for i, dir := range dirs {
		if !dir.IsAssigned() || slices.Contains(dirs[:i], dir) {
			return kafka.ErrInvalidRegistration
		}
		for other := range v.Image.Brokers() {
			if other.ID != kafka.BrokerID(request.BrokerID) && slices.Contains(other.LogDirs, dir) {
				return kafka.ErrInvalidRegistration
			}
		}
	}
	// Metadata that were Apache Kafka's may have other features, which no node here acts on.
	for _, feature := range ClusterFeatures() {
		level, finalized := v.Image.Feature(feature.Name)
		known := slices.ContainsFunc(request.Features,
			func(f kmsg.BrokerRegistrationRequestFeature) bool {
				return f.Name == feature.Name && f.MinSupportedVersion <= level &&
					level <= f.MaxSupportedVersion
			})
		// A broker without share and streams groups preserves their records. Admitting it allows a
		// downgrade, and a restart during the upgrade of a cluster in which Kafka enabled them.
		if finalized && !known && !isGroupFeature(feature.Name) {
			return kafka.ErrUnsupportedVersion
		}
	}
	return kafka.None
}

// moveDirectories are the changes when a broker comes with another log directory than it had: its
// disk was replaced. Its replicas are empty, and out of sync until they have caught up. Where it
// was the last in sync and nobody is eligible, it stays so, in the directory that is gone: it can't
// lead without that.
func (v View) moveDirectories(id kafka.BrokerID, dirs []record.UUID) (records []record.Record) {
	for topic := range v.Image.Topics() {
		for p, old := range topic.Partitions() {
			at := slices.Index(old.Replicas, id)
			if at < 0 || at >= len(old.Directories) || !old.Directories[at].IsAssigned() ||
				slices.Contains(dirs, old.Directories[at]) {
				continue
			}
			c := v.changeOf(topic.ID, kafka.Partition(p), old)
			if !c.disqualify(id) {
				continue
			}
			c.gone = id
			c.directories = slices.Clone(old.Directories)
			c.directories[at] = dirs[0]
			if change := c.record(); change != nil {
				records = append(records, change)
			}
		}
	}
	return records
}
