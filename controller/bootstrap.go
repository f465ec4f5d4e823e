package controller

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// The features that are finalized here. Others tell clients to use protocols that this broker does
// not serve, and are not claimed. Source: KIP-584, KIP-778, KIP-1022.
const (
	// MetadataVersionFeature is what the metadata records may look like.
	MetadataVersionFeature = "metadata.version"
	// MetadataVersionMin and MetadataVersionMax are the levels that can be
	// worked with, 3.3-IV3 to 4.3-IV0.
	MetadataVersionMin = 7
	MetadataVersionMax = 30
	// GroupVersionFeature is at GroupVersionMax where there may be groups of the consumer
	// protocol (KIP-848). Apache Kafka refuses their members at level 0, also when it is given
	// a directory that has such groups.
	GroupVersionFeature = "group.version"
	GroupVersionMax     = 1
	// TransactionVersionFeature is at 2 where clients may leave it to the partitions to enter a
	// transaction, and each transaction has an epoch of its own (KIP-890). At 0 and 1 they do as
	// they always have.
	TransactionVersionFeature = "transaction.version"
	TransactionVersionMax     = 2
	// transactionVersionFrom is the metadata.version from which on that may be, 4.0-IV2.
	transactionVersionFrom = 24
)

// Features are the ranges that a broker registers and ApiVersions reports, by name.
func Features() []record.Feature {
	return []record.Feature{
		{Name: GroupVersionFeature, Min: 0, Max: GroupVersionMax},
		{Name: MetadataVersionFeature, Min: MetadataVersionMin, Max: MetadataVersionMax},
		{Name: ShareVersionFeature, Min: 0, Max: 1},
		{Name: StreamsVersionFeature, Min: 0, Max: 1},
		{Name: TransactionVersionFeature, Min: 0, Max: TransactionVersionMax},
	}
}

// Bootstrap returns the records that a metadata log has to begin with and does not have yet.
// An existing log gets group.version and transaction.version only if this node last ran an Odradek
// version without them. The levels of a cluster that Apache Kafka created are never raised.
// Only a new log gets the first users: one who was deleted must not come back. An existing log gets
// share.version and streams.version from completeUpgrade.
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
		othersHave(img, self, TransactionVersionFeature) {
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

// predates reports whether a feature is off because an older Odradek broker did not have it.
func predates(img *image.Image, id kafka.BrokerID, feature string) bool {
	_, on := img.Feature(feature)
	b := img.Broker(id)
	return !on && b != nil && rangeOf(b.Features, feature).Max == 0 && !comesFromKafka(img)
}

// othersHave reports whether all other brokers have a feature, those that may come back, too.
func othersHave(img *image.Image, self kafka.BrokerID, feature string) bool {
	for b := range img.Brokers() {
		if b.ID != self &&
			!slices.ContainsFunc(b.Features, func(f record.Feature) bool { return f.Name == feature }) {
			return false
		}
	}
	return true
}

// Registration is what a broker says of itself when it starts.
type Registration struct {
	BrokerID kafka.BrokerID
	// LogDir is the id of its log directory.
	LogDir record.UUID
	// LogDirs replaces LogDir on a broker with several log directories. It lists the online ones.
	LogDirs []record.UUID
	// Listeners are where it listens, with the ports that are really open.
	Listeners []config.Listener
	Rack      *string
	// Missing are partitions that should be in LogDir and are not.
	Missing []kafka.TopicPartition
}

// RegisterBroker returns the records that make a starting broker known and let
// it lead. The record will be written at offset next, which is the broker's
// epoch from then on. A node that is its own controller is never fenced: what it
// leads, it leads as long as it runs. Partitions that it led before, or that
// it may lead now, it leads under a new leader epoch, so that no batch of this
// incarnation can be taken for one of the last. Other brokers are in a directory
// that was Apache Kafka's. They are not there any more, and are fenced: nobody
// else would do so, and new partitions would be placed on them.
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
			change.Directories = registration.directories(topic.ID, kafka.Partition(p), partition)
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

// directories says where a partition is, if it is in the broker's log directory and the
// metadata say something else: it was moved or linked there. Without that, Kafka would take it
// for lost with the other directory. Metadata without directories stay so.
func (r *Registration) directories(topic kafka.TopicID, p kafka.Partition,
	partition *image.Partition) []record.UUID {
	if r.LogDirs != nil {
		return nil // the broker sends AssignReplicasToDirs
	}
	at := slices.Index(partition.Replicas, r.BrokerID)
	if at < 0 || at >= len(partition.Directories) || partition.Directories[at] == r.LogDir ||
		slices.Contains(r.Missing, kafka.TopicPartition{Topic: topic, Partition: p}) {
		return nil
	}
	next := slices.Clone(partition.Directories)
	next[at] = r.LogDir
	return next
}

// mayLead reports whether a partition whose leader is not there can be led by a broker without
// losing what was committed: it is in sync, or eligible, or the only one that was the last in sync.
// The last two are what Apache Kafka leaves of a partition with one replica when it stops,
// cleanly and otherwise. Source: KIP-966.
func mayLead(p *image.Partition, id kafka.BrokerID) bool {
	if len(p.ISR) > 0 || len(p.ELR) > 0 {
		return slices.Contains(p.ISR, id) || slices.Contains(p.ELR, id)
	}
	return len(p.LastKnownELR) == 1 && p.LastKnownELR[0] == id
}
