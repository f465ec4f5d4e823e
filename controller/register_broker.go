package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// RegisterRequest handles a BrokerRegistration request, versions 0 to 4, which a broker in a
// cluster sends at startup. The broker stays fenced until its heartbeats show that it has caught up
// with the metadata. live is set if its previous incarnation may still be running. The errors are:
//   - INCONSISTENT_CLUSTER_ID;
//   - DUPLICATE_BROKER_REGISTRATION: another process with the same ID has a live session. This does
//     not apply if both have a log directory in common: only one process can open a directory, so
//     the earlier one must have exited;
//   - INVALID_REGISTRATION: the log directories are invalid or belong to another broker;
//   - UNSUPPORTED_VERSION: the broker does not support a finalized feature level;
//   - INVALID_CONFIG, POLICY_VIOLATION: the broker cannot serve the tiered topics; see
//     TieringRejection.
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
		response.BrokerEpoch = int64(before.Epoch) // a retry after a lost response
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
	features := featuresOf(request)
	if v.unsupportedLevel(features) != "" {
		return kafka.ErrUnsupportedVersion
	}
	return v.admitToTiered(features)
}

// moveDirectories returns the changes for a broker that registers with a new log directory because
// its disk was replaced. Its replicas are empty, and leave the ISR until they catch up. If a
// replica is the last ISR member and the ELR is empty, it stays in the ISR but keeps the lost
// directory's ID, so it cannot lead.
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
