package controller

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// The features that this controller finalizes. Other features would make clients use protocols that
// this broker does not support. Source: KIP-584, KIP-778, KIP-1022.
const (
	// MetadataVersionFeature determines the format of metadata records.
	MetadataVersionFeature = "metadata.version"
	// MetadataVersionMin and MetadataVersionLatest are the supported levels, 3.3-IV3 to 4.4-IV2.
	MetadataVersionMin    = 7
	MetadataVersionLatest = 33
	// MetadataVersionMax is the level of a new cluster, 4.3-IV0. Only an operator raises the level
	// above it, because that rules out Apache Kafka 4.3.
	MetadataVersionMax = 30
	// GroupVersionFeature enables the consumer group protocol (KIP-848) at GroupVersionMax. At level 0
	// Apache Kafka rejects members of such groups, even if its log directory already has the groups.
	GroupVersionFeature = "group.version"
	GroupVersionMax     = 1
	// TransactionVersionFeature at level 2 adds partitions to a transaction implicitly and bumps the
	// producer epoch for each transaction (KIP-890). Levels 0 and 1 use the original protocol.
	TransactionVersionFeature = "transaction.version"
	TransactionVersionMax     = 2
	// transactionVersionFrom is the first metadata.version that supports transaction.version 2,
	// 4.0-IV2.
	transactionVersionFrom = 24
)

// Features returns the version ranges that a broker registers and ApiVersions reports, by name.
func Features() []record.Feature {
	return []record.Feature{
		{Name: GroupVersionFeature, Min: 0, Max: GroupVersionMax},
		{Name: MetadataVersionFeature, Min: MetadataVersionMin, Max: MetadataVersionLatest},
		{Name: ShareVersionFeature, Min: 0, Max: ShareVersionMax},
		{Name: StreamsVersionFeature, Min: 0, Max: 1},
		{Name: TransactionVersionFeature, Min: 0, Max: TransactionVersionMax},
	}
}

// Bootstrap returns the bootstrap records that the metadata log still lacks.
//
// A new log gets firstUsers and the highest feature levels that Apache Kafka 4.3 supports. An
// existing log never gets firstUsers, so that a deleted user does not reappear. An existing log
// gets group.version and transaction.version only if this node last ran Odradek 0.1, which lacked
// those features. Its share.version and streams.version are added later, by completeUpgrade. The
// levels of a cluster that Apache Kafka created are never raised.
func Bootstrap(img *image.Image, self kafka.BrokerID,
	firstUsers ...*record.UserScramCredentialRecord) []record.Record {
	var missing []record.Record
	_, ok := img.Feature(MetadataVersionFeature)
	if !ok {
		missing = append(missing,
			&record.FeatureLevelRecord{Name: MetadataVersionFeature, Level: MetadataVersionMax},
			&record.FeatureLevelRecord{Name: ShareVersionFeature, Level: 1},
			&record.FeatureLevelRecord{Name: StreamsVersionFeature, Level: 1})
		for _, user := range firstUsers {
			missing = append(missing, user)
		}
	}
	if !ok || predates(img, self, GroupVersionFeature) {
		missing = append(missing,
			&record.FeatureLevelRecord{Name: GroupVersionFeature, Level: GroupVersionMax})
	}
	if (!ok || predates(img, self, TransactionVersionFeature)) &&
		othersSupport(img, self, TransactionVersionFeature) {
		missing = append(missing,
			&record.FeatureLevelRecord{Name: TransactionVersionFeature, Level: TransactionVersionMax})
	}
	if len(missing) == 0 {
		return nil
	}
	name := "Bootstrap records"
	records := append([]record.Record{&record.BeginTransactionRecord{Name: &name}}, missing...)
	return append(records, &record.EndTransactionRecord{})
}

// predates reports whether a feature is off only because the broker's last registration is from an
// Odradek release without that feature.
func predates(img *image.Image, id kafka.BrokerID, feature string) bool {
	_, on := img.Feature(feature)
	b := img.Broker(id)
	return !on && b != nil && rangeOf(b.Features, feature).Max == 0 && !comesFromKafka(img)
}

// othersSupport reports whether all other registered brokers, even fenced ones, support a feature.
func othersSupport(img *image.Image, self kafka.BrokerID, feature string) bool {
	for b := range img.Brokers() {
		if b.ID != self && hasBrokerRole(img, b.ID) &&
			!slices.ContainsFunc(b.Features, func(f record.Feature) bool { return f.Name == feature }) {
			return false
		}
	}
	return true
}

// Registration describes a starting broker.
type Registration struct {
	BrokerID kafka.BrokerID
	// LogDir is the ID of the broker's log directory.
	LogDir record.UUID
	// LogDirs replaces LogDir on a broker with several log directories. It lists the online ones.
	LogDirs []record.UUID
	// Listeners are the broker's listeners, with the ports that are actually bound.
	Listeners []config.Listener
	Rack      *string
	// Missing lists the partitions that should be in LogDir but are not.
	Missing []kafka.TopicPartition
}

// RegisterBroker returns the records that register a standalone node and make it the leader of its
// partitions. The first record will be written at offset next, which becomes the broker epoch. A
// standalone node is never fenced.
//
// Each partition that the node led before, or may lead now, gets a new leader epoch, so that the
// batches of this incarnation cannot be confused with those of the previous one.
//
// A log directory from Apache Kafka may list other brokers. Those brokers no longer exist, so the
// records fence them. Otherwise they would stay active, and new partitions would be placed on them.
func RegisterBroker(v View, registration Registration, next kafka.Offset,
	random Random) []record.Record {
	epoch := kafka.BrokerEpoch(next)
	broker := &record.RegisterBrokerRecord{
		BrokerID:      registration.BrokerID,
		IncarnationID: randomUUID(random),
		BrokerEpoch:   epoch,
		Features:      Features(),
		Rack:          registration.Rack,
		LogDirs:       []record.UUID{registration.LogDir},
	}
	if registration.LogDirs != nil {
		broker.LogDirs = registration.LogDirs
	}
	for _, listener := range registration.Listeners {
		broker.Endpoints = append(broker.Endpoints, record.Endpoint{Name: listener.Name,
			Host: listener.AdvertisedHost, Port: listener.AdvertisedPort,
			Protocol: record.SecurityProtocol(listener.Protocol)})
	}
	records := []record.Record{broker}
	if before := v.Image.Broker(broker.BrokerID); before != nil {
		records = append(records, v.completeUpgrade(before.Features, broker)...)
	}
	for other := range v.Image.Brokers() {
		if other.ID != registration.BrokerID && !other.Fenced {
			records = append(records, &record.BrokerRegistrationChangeRecord{BrokerID: other.ID,
				BrokerEpoch: other.Epoch, Fenced: record.Set})
		}
	}
	only := []kafka.BrokerID{registration.BrokerID}
	for topic := range v.Image.Topics() {
		for p, partition := range topic.Partitions() {
			change := record.NewPartitionChange(topic.ID, kafka.Partition(p))
			if partition.Leader != registration.BrokerID &&
				!mayLead(partition, registration.BrokerID) {
				if partition.Leader != kafka.NoBroker {
					change.Leader = kafka.NoBroker
					records = append(records, change)
				}
				continue
			}
			change.Leader = registration.BrokerID
			change.Directories = registration.directories(topic.ID, kafka.Partition(p), partition,
				broker.LogDirs)
			if !slices.Equal(partition.ISR, only) {
				change.ISR = only
			}
			if partition.ELR != nil || partition.LastKnownELR != nil {
				change.ELR, change.LastKnownELR = []kafka.BrokerID{}, []kafka.BrokerID{}
			}
			records = append(records, change)
		}
	}
	return records
}

// directories returns the partition's directory list with this broker's entry corrected, or nil if
// no correction is needed. An operator may have moved or linked the partition into LogDir from
// another directory. If the metadata still named the old directory, Apache Kafka would treat the
// replica as lost. A missing replica is marked as lost, unless its directory already shows that it
// is offline. Metadata without directories is left unchanged.
func (r *Registration) directories(topic kafka.TopicID, p kafka.Partition,
	partition *image.Partition, online []record.UUID) []record.UUID {
	at := slices.Index(partition.Replicas, r.BrokerID)
	if at < 0 || at >= len(partition.Directories) {
		return nil
	}
	old := partition.Directories[at]
	dir := old
	missing := slices.Contains(r.Missing, kafka.TopicPartition{Topic: topic, Partition: p})
	switch {
	case missing && (!old.IsAssigned() || slices.Contains(online, old)):
		dir = record.LostDirectory()
	case !missing && r.LogDirs == nil: // a broker with several directories uses AssignReplicasToDirs
		dir = r.LogDir
	}
	if dir == old {
		return nil
	}
	next := slices.Clone(partition.Directories)
	next[at] = dir
	return next
}

// mayLead reports whether a broker can replace a partition's absent leader without losing committed
// records: it is in the ISR or the ELR, or is the sole last known ELR member. Apache Kafka leaves a
// single replica in the ELR after a clean shutdown, and in the last known ELR after an unclean one.
// Source: KIP-966.
func mayLead(p *image.Partition, id kafka.BrokerID) bool {
	if len(p.ISR) > 0 || len(p.ELR) > 0 {
		return slices.Contains(p.ISR, id) || slices.Contains(p.ELR, id)
	}
	return len(p.LastKnownELR) == 1 && p.LastKnownELR[0] == id
}
