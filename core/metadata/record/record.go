package record

import (
	"encoding/binary"
	"errors"
	"fmt"

	"odradek/core/assert"
	"odradek/core/wire/fields"
)

// Key is a record's API key, which identifies its type.
type Key int16

// The keys of the supported records, numbered as in Kafka.
const (
	KeyRegisterBroker            Key = 0
	KeyUnregisterBroker          Key = 1
	KeyTopic                     Key = 2
	KeyPartition                 Key = 3
	KeyConfig                    Key = 4
	KeyPartitionChange           Key = 5
	KeyFenceBroker               Key = 7
	KeyUnfenceBroker             Key = 8
	KeyRemoveTopic               Key = 9
	KeyDelegationToken           Key = 10
	KeyUserScramCredential       Key = 11
	KeyFeatureLevel              Key = 12
	KeyClientQuota               Key = 14
	KeyProducerIDs               Key = 15
	KeyBrokerRegistrationChange  Key = 17
	KeyAccessControlEntry        Key = 18
	KeyRemoveAccessControlEntry  Key = 19
	KeyNoOp                      Key = 20
	KeyZkMigrationState          Key = 21
	KeyRemoveUserScramCredential Key = 22
	KeyBeginTransaction          Key = 23
	KeyEndTransaction            Key = 24
	KeyAbortTransaction          Key = 25
	KeyRemoveDelegationToken     Key = 26
	KeyRegisterController        Key = 27
	KeyClearELR                  Key = 28
	KeyUnregisterController      Key = 29
)

// Record is one record of the metadata log: a pointer to one of the structs of
// this package.
type Record interface {
	// Key returns the record's type.
	Key() Key
	// Version returns the version that a Kafka 4.4 controller would write for these contents.
	Version() int16
	// fields encodes or decodes the record's fields in order.
	fields(c *fields.Coder, version int16)
}

// Parse returns one of these errors, wrapped with details of the record.
var (
	// ErrMalformed means that the bytes are not a valid record.
	ErrMalformed = errors.New("malformed metadata record")
	// ErrUnknownRecord means that a record has an unsupported type or version. The reader must stop:
	// skipping the record would make its metadata diverge from the rest of the cluster.
	ErrUnknownRecord = errors.New("unknown metadata record type or version")
)

// frameVersion is the version of the frame around every record.
const frameVersion = 1

// Append appends the encoded record value to dst.
func Append(dst []byte, record Record) []byte {
	return AppendVersion(dst, record, record.Version())
}

// AppendVersion is like Append, for a given version. It omits the fields that the version lacks. It
// is used for an older metadata.version, and in tests.
func AppendVersion(dst []byte, record Record, version int16) []byte {
	assert.That(version >= 0 && version <= maxVersion(record.Key()),
		"the record version is supported")
	dst = binary.AppendUvarint(dst, frameVersion)
	dst = binary.AppendUvarint(dst, uint64(record.Key()))
	dst = binary.AppendUvarint(dst, uint64(version))
	c := fields.Writer(dst)
	c.Compact = true
	record.fields(&c, version)
	return c.Bytes()
}

// Parse decodes a record value. The result does not alias value. An error wraps ErrMalformed or
// ErrUnknownRecord.
func Parse(value []byte) (Record, error) {
	c := fields.Reader(value)
	c.Compact = true
	frame, key, version := c.Uvarint(), c.Uvarint(), c.Uvarint()
	if c.Err() != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, c.Err())
	}
	if frame != frameVersion {
		return nil, fmt.Errorf("%w: frame version %d, want %d", ErrMalformed, frame, frameVersion)
	}
	record := newRecord(key)
	if record == nil || int64(version) > int64(maxVersion(record.Key())) {
		return nil, fmt.Errorf("%w: key %d, version %d", ErrUnknownRecord, key, version)
	}
	record.fields(&c, int16(version))
	if c.Err() != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrMalformed, record.Key(), c.Err())
	}
	if len(c.Bytes()) != 0 {
		return nil, fmt.Errorf("%w: %s: %d trailing bytes", ErrMalformed, record.Key(), len(c.Bytes()))
	}
	return record, nil
}

// newRecord returns an empty record for a key, or nil if the key is unknown.
func newRecord(key uint64) Record {
	if key > uint64(KeyUnregisterController) {
		return nil
	}
	for _, kind := range kinds {
		if kind.key == Key(key) {
			return kind.make()
		}
	}
	return nil
}

// maxVersion returns the latest schema version for a key.
func maxVersion(key Key) int16 {
	for _, kind := range kinds {
		if kind.key == key {
			return kind.maxVersion
		}
	}
	return -1
}

// String returns the record type's name, as Kafka's dump tool prints it.
func (k Key) String() string {
	for _, kind := range kinds {
		if kind.key == k {
			return kind.name
		}
	}
	return fmt.Sprintf("RECORD_%d", int16(k))
}

// kind describes one record type.
type kind struct {
	key        Key
	maxVersion int16
	name       string
	make       func() Record
}

//tidy:allow package-variable a read-only table
var kinds = [...]kind{
	{KeyRegisterBroker, 4, "REGISTER_BROKER_RECORD", func() Record { return &RegisterBrokerRecord{} }},
	{KeyUnregisterBroker, 0, "UNREGISTER_BROKER_RECORD",
		func() Record { return &UnregisterBrokerRecord{} }},
	{KeyTopic, 0, "TOPIC_RECORD", func() Record { return &TopicRecord{} }},
	{KeyPartition, 2, "PARTITION_RECORD", func() Record { return &PartitionRecord{} }},
	{KeyConfig, 0, "CONFIG_RECORD", func() Record { return &ConfigRecord{} }},
	{KeyPartitionChange, 2, "PARTITION_CHANGE_RECORD",
		func() Record { return &PartitionChangeRecord{} }},
	{KeyFenceBroker, 0, "FENCE_BROKER_RECORD", func() Record { return &FenceBrokerRecord{} }},
	{KeyUnfenceBroker, 0, "UNFENCE_BROKER_RECORD", func() Record { return &UnfenceBrokerRecord{} }},
	{KeyRemoveTopic, 0, "REMOVE_TOPIC_RECORD", func() Record { return &RemoveTopicRecord{} }},
	{KeyFeatureLevel, 0, "FEATURE_LEVEL_RECORD", func() Record { return &FeatureLevelRecord{} }},
	{KeyProducerIDs, 0, "PRODUCER_IDS_RECORD", func() Record { return &ProducerIDsRecord{} }},
	{KeyBrokerRegistrationChange, 3, "BROKER_REGISTRATION_CHANGE_RECORD",
		func() Record { return &BrokerRegistrationChangeRecord{} }},
	{KeyNoOp, 0, "NO_OP_RECORD", func() Record { return &NoOpRecord{} }},
	{KeyZkMigrationState, 0, "ZK_MIGRATION_STATE_RECORD",
		func() Record { return &ZkMigrationStateRecord{} }},
	{KeyBeginTransaction, 0, "BEGIN_TRANSACTION_RECORD",
		func() Record { return &BeginTransactionRecord{} }},
	{KeyEndTransaction, 0, "END_TRANSACTION_RECORD", func() Record { return &EndTransactionRecord{} }},
	{KeyAbortTransaction, 0, "ABORT_TRANSACTION_RECORD",
		func() Record { return &AbortTransactionRecord{} }},
	{KeyRegisterController, 0, "REGISTER_CONTROLLER_RECORD",
		func() Record { return &RegisterControllerRecord{} }},
	{KeyUnregisterController, 0, "UNREGISTER_CONTROLLER_RECORD",
		func() Record { return &UnregisterControllerRecord{} }},
	{KeyClearELR, 0, "CLEAR_ELR_RECORD", func() Record { return &ClearELRRecord{} }},
	{KeyClientQuota, 0, "CLIENT_QUOTA_RECORD", func() Record { return &ClientQuotaRecord{} }},
	{KeyAccessControlEntry, 0, "ACCESS_CONTROL_ENTRY_RECORD",
		func() Record { return &AccessControlEntryRecord{} }},
	{KeyRemoveAccessControlEntry, 0, "REMOVE_ACCESS_CONTROL_ENTRY_RECORD",
		func() Record { return &RemoveAccessControlEntryRecord{} }},
	{KeyUserScramCredential, 0, "USER_SCRAM_CREDENTIAL_RECORD",
		func() Record { return &UserScramCredentialRecord{} }},
	{KeyRemoveUserScramCredential, 0, "REMOVE_USER_SCRAM_CREDENTIAL_RECORD",
		func() Record { return &RemoveUserScramCredentialRecord{} }},
	{KeyDelegationToken, 0, "DELEGATION_TOKEN_RECORD",
		func() Record { return &DelegationTokenRecord{} }},
	{KeyRemoveDelegationToken, 0, "REMOVE_DELEGATION_TOKEN_RECORD",
		func() Record { return &RemoveDelegationTokenRecord{} }},
}
