package record

import (
	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// FeatureLevelRecord finalizes a feature at a level; level 0 removes it.
// Source: KIP-584, KIP-778.
type FeatureLevelRecord struct {
	Name  string
	Level int16
}

// Key is KeyFeatureLevel.
func (r *FeatureLevelRecord) Key() Key { return KeyFeatureLevel }

// Version is 0.
func (r *FeatureLevelRecord) Version() int16 { return 0 }

func (r *FeatureLevelRecord) fields(c *fields.Coder, _ int16) {
	c.Text(&r.Name)
	fields.Int16(c, &r.Level)
	c.Tags()
}

// ResourceType is the type of a configuration resource, numbered as in Kafka.
type ResourceType int8

// The resources that can have a configuration.
const (
	TopicResource         ResourceType = 2
	BrokerResource        ResourceType = 4
	BrokerLoggerResource  ResourceType = 8
	ClientMetricsResource ResourceType = 16
	GroupResource         ResourceType = 32
)

// ConfigRecord sets one key of a resource's configuration, or removes it.
type ConfigRecord struct {
	ResourceType ResourceType
	// ResourceName is the topic name or the decimal broker ID. For brokers, "" is the cluster default.
	ResourceName string
	Name         string
	// Value is nil to remove the key.
	Value *string
}

// Key is KeyConfig.
func (r *ConfigRecord) Key() Key { return KeyConfig }

// Version is 0.
func (r *ConfigRecord) Version() int16 { return 0 }

func (r *ConfigRecord) fields(c *fields.Coder, _ int16) {
	fields.Int8(c, &r.ResourceType)
	c.Text(&r.ResourceName)
	c.Text(&r.Name)
	c.NullableText(&r.Value)
	c.Tags()
}

// ProducerIDsRecord allocates to a broker the block of producer IDs that ends before
// NextProducerID. Source: KIP-730.
type ProducerIDsRecord struct {
	BrokerID    kafka.BrokerID
	BrokerEpoch kafka.BrokerEpoch
	// NextProducerID is the first unallocated ID.
	NextProducerID kafka.ProducerID
}

// Key is KeyProducerIDs.
func (r *ProducerIDsRecord) Key() Key { return KeyProducerIDs }

// Version is 0.
func (r *ProducerIDsRecord) Version() int16 { return 0 }

func (r *ProducerIDsRecord) fields(c *fields.Coder, _ int16) {
	fields.Int32(c, &r.BrokerID)
	fields.Int64(c, &r.BrokerEpoch)
	fields.Int64(c, &r.NextProducerID)
	c.Tags()
}

// NoOpRecord changes nothing. An idle controller appends it to show liveness. Source: KIP-835.
type NoOpRecord struct{}

// Key is KeyNoOp.
func (r *NoOpRecord) Key() Key { return KeyNoOp }

// Version is 0.
func (r *NoOpRecord) Version() int16 { return 0 }

func (r *NoOpRecord) fields(c *fields.Coder, _ int16) { c.Tags() }

// ZkMigrationStateRecord is obsolete. Clusters created before Kafka 4.0 have one at the start of
// their logs. It is read but never written.
type ZkMigrationStateRecord struct {
	State int8
}

// Key is KeyZkMigrationState.
func (r *ZkMigrationStateRecord) Key() Key { return KeyZkMigrationState }

// Version is 0.
func (r *ZkMigrationStateRecord) Version() int16 { return 0 }

func (r *ZkMigrationStateRecord) fields(c *fields.Coder, _ int16) {
	fields.Int8(c, &r.State)
	c.Tags()
}

// BeginTransactionRecord starts a sequence of records that take effect atomically at the
// EndTransactionRecord. Source: KIP-868.
type BeginTransactionRecord struct {
	// Name is an optional description.
	Name *string
}

// Key is KeyBeginTransaction.
func (r *BeginTransactionRecord) Key() Key { return KeyBeginTransaction }

// Version is 0.
func (r *BeginTransactionRecord) Version() int16 { return 0 }

func (r *BeginTransactionRecord) fields(c *fields.Coder, _ int16) {
	c.Tags(fields.Tag(0, r.Name != nil, &r.Name, (*fields.Coder).NullableText))
}

// EndTransactionRecord commits a transaction.
type EndTransactionRecord struct{}

// Key is KeyEndTransaction.
func (r *EndTransactionRecord) Key() Key { return KeyEndTransaction }

// Version is 0.
func (r *EndTransactionRecord) Version() int16 { return 0 }

func (r *EndTransactionRecord) fields(c *fields.Coder, _ int16) { c.Tags() }

// AbortTransactionRecord discards a transaction's records.
type AbortTransactionRecord struct {
	// Reason is an optional description.
	Reason *string
}

// Key is KeyAbortTransaction.
func (r *AbortTransactionRecord) Key() Key { return KeyAbortTransaction }

// Version is 0.
func (r *AbortTransactionRecord) Version() int16 { return 0 }

func (r *AbortTransactionRecord) fields(c *fields.Coder, _ int16) {
	c.Tags(fields.Tag(0, r.Reason != nil, &r.Reason, (*fields.Coder).NullableText))
}
