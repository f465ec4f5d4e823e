package record

import (
	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// SecurityProtocol is a listener's security protocol, numbered as in Kafka.
type SecurityProtocol int16

// The security protocols.
const (
	Plaintext     SecurityProtocol = 0
	SSL           SecurityProtocol = 1
	SASLPlaintext SecurityProtocol = 2
	SASLSSL       SecurityProtocol = 3
)

// Endpoint is one advertised listener of a node.
type Endpoint struct {
	// Name is the listener name.
	Name     string
	Host     string
	Port     uint16
	Protocol SecurityProtocol
}

func (e *Endpoint) fields(c *fields.Coder) {
	c.Text(&e.Name)
	c.Text(&e.Host)
	fields.Int16(c, &e.Port)
	fields.Int16(c, &e.Protocol)
	c.Tags()
}

// endpointBytesMin is the encoded size of an endpoint with an empty name and host.
const endpointBytesMin = 1 + 1 + 2 + 2 + 1

func endpoints(c *fields.Coder, values *[]Endpoint) {
	fields.Array(c, values, endpointBytesMin, func(c *fields.Coder, e *Endpoint) { e.fields(c) })
}

// Feature is the range of a feature's levels that a node supports.
type Feature struct {
	Name string
	Min  int16
	Max  int16
}

func (f *Feature) fields(c *fields.Coder) {
	c.Text(&f.Name)
	fields.Int16(c, &f.Min)
	fields.Int16(c, &f.Max)
	c.Tags()
}

// featureBytesMin is the encoded size of a feature with an empty name.
const featureBytesMin = 1 + 2 + 2 + 1

func features(c *fields.Coder, values *[]Feature) {
	fields.Array(c, values, featureBytesMin, func(c *fields.Coder, f *Feature) { f.fields(c) })
}

// RegisterBrokerRecord registers a broker, and replaces any earlier registration of its ID. The
// broker epoch is the record's offset. Source: KIP-631.
type RegisterBrokerRecord struct {
	BrokerID kafka.BrokerID
	// IsMigratingZkBroker was added in record version 2. It is obsolete, and kept so that old logs can
	// be read.
	IsMigratingZkBroker bool
	// IncarnationID changes each time the broker starts.
	IncarnationID UUID
	BrokerEpoch   kafka.BrokerEpoch
	Endpoints     []Endpoint
	Features      []Feature
	// Rack is nil when the broker has none.
	Rack *string
	// Fenced is set while the broker may not lead or join an ISR.
	Fenced               bool
	InControlledShutdown bool
	// LogDirs are the IDs of the broker's log directories (added in record version 3).
	LogDirs []UUID
	// CordonedLogDirs are the log directories that accept no new partitions. Nil means that the broker
	// has not reported them. The field was added in record version 4 (KIP-1066).
	CordonedLogDirs []UUID
}

// Key is KeyRegisterBroker.
func (r *RegisterBrokerRecord) Key() Key { return KeyRegisterBroker }

// Version returns 4, the record version for metadata.version 4.3-IV0.
func (r *RegisterBrokerRecord) Version() int16 { return 4 }

func (r *RegisterBrokerRecord) fields(c *fields.Coder, version int16) {
	fields.Int32(c, &r.BrokerID)
	if version >= 2 {
		c.Bool(&r.IsMigratingZkBroker)
	}
	fields.UUID(c, &r.IncarnationID)
	fields.Int64(c, &r.BrokerEpoch)
	endpoints(c, &r.Endpoints)
	features(c, &r.Features)
	c.NullableText(&r.Rack)
	c.Bool(&r.Fenced)
	if version >= 1 {
		c.Bool(&r.InControlledShutdown)
	}
	var optional []fields.Tagged
	if version >= 3 {
		optional = append(optional, fields.Tag(0, len(r.LogDirs) > 0, &r.LogDirs, directories))
	}
	if version >= 4 {
		optional = append(optional, fields.Tag(1, r.CordonedLogDirs != nil,
			&r.CordonedLogDirs, directoriesOrNull))
	}
	c.Tags(optional...)
}

// UnregisterBrokerRecord removes a broker's registration.
type UnregisterBrokerRecord struct {
	BrokerID    kafka.BrokerID
	BrokerEpoch kafka.BrokerEpoch
}

// Key is KeyUnregisterBroker.
func (r *UnregisterBrokerRecord) Key() Key { return KeyUnregisterBroker }

// Version is 0.
func (r *UnregisterBrokerRecord) Version() int16 { return 0 }

func (r *UnregisterBrokerRecord) fields(c *fields.Coder, _ int16) {
	brokerAndEpoch(c, &r.BrokerID, &r.BrokerEpoch)
}

// FenceBrokerRecord is the legacy record that fences a broker. It is read but never written; see
// BrokerRegistrationChangeRecord.
type FenceBrokerRecord struct {
	BrokerID    kafka.BrokerID
	BrokerEpoch kafka.BrokerEpoch
}

// Key is KeyFenceBroker.
func (r *FenceBrokerRecord) Key() Key { return KeyFenceBroker }

// Version is 0.
func (r *FenceBrokerRecord) Version() int16 { return 0 }

func (r *FenceBrokerRecord) fields(c *fields.Coder, _ int16) {
	brokerAndEpoch(c, &r.BrokerID, &r.BrokerEpoch)
}

// UnfenceBrokerRecord is the legacy record that unfences a broker. It is read but never written;
// see BrokerRegistrationChangeRecord.
type UnfenceBrokerRecord struct {
	BrokerID    kafka.BrokerID
	BrokerEpoch kafka.BrokerEpoch
}

// Key is KeyUnfenceBroker.
func (r *UnfenceBrokerRecord) Key() Key { return KeyUnfenceBroker }

// Version is 0.
func (r *UnfenceBrokerRecord) Version() int16 { return 0 }

func (r *UnfenceBrokerRecord) fields(c *fields.Coder, _ int16) {
	brokerAndEpoch(c, &r.BrokerID, &r.BrokerEpoch)
}

func brokerAndEpoch(c *fields.Coder, id *kafka.BrokerID, epoch *kafka.BrokerEpoch) {
	fields.Int32(c, id)
	fields.Int64(c, epoch)
	c.Tags()
}

// Change is an update to a boolean in a BrokerRegistrationChangeRecord.
type Change int8

// The changes, numbered as in Kafka's records.
const (
	Clear     Change = -1
	Unchanged Change = 0
	Set       Change = 1
)

// BrokerRegistrationChangeRecord changes a registered broker.
type BrokerRegistrationChangeRecord struct {
	BrokerID    kafka.BrokerID
	BrokerEpoch kafka.BrokerEpoch
	Fenced      Change
	// InControlledShutdown is Set or Unchanged: only a new registration clears the flag. It was added
	// in record version 1.
	InControlledShutdown Change
	// LogDirs replaces the log directories when it is not empty (added in record version 2).
	LogDirs []UUID
	// CordonedLogDirs replaces the cordoned log directories when it is not nil (added in record
	// version 3).
	CordonedLogDirs []UUID
}

// Key is KeyBrokerRegistrationChange.
func (r *BrokerRegistrationChangeRecord) Key() Key { return KeyBrokerRegistrationChange }

// Version returns the lowest version that has all the changed fields.
func (r *BrokerRegistrationChangeRecord) Version() int16 {
	switch {
	case r.CordonedLogDirs != nil:
		return 3
	case len(r.LogDirs) > 0:
		return 2
	case r.InControlledShutdown != Unchanged:
		return 1
	}
	return 0
}

func (r *BrokerRegistrationChangeRecord) fields(c *fields.Coder, version int16) {
	fields.Int32(c, &r.BrokerID)
	fields.Int64(c, &r.BrokerEpoch)
	optional := []fields.Tagged{
		fields.Tag(0, r.Fenced != Unchanged, &r.Fenced, fields.Int8),
	}
	if version >= 1 {
		optional = append(optional, fields.Tag(1, r.InControlledShutdown != Unchanged,
			&r.InControlledShutdown, fields.Int8))
	}
	if version >= 2 {
		optional = append(optional, fields.Tag(2, len(r.LogDirs) > 0, &r.LogDirs, directories))
	}
	if version >= 3 {
		optional = append(optional, fields.Tag(3, r.CordonedLogDirs != nil,
			&r.CordonedLogDirs, directoriesOrNull))
	}
	c.Tags(optional...)
}

// RegisterControllerRecord registers a controller. Source: KIP-919.
type RegisterControllerRecord struct {
	ControllerID  kafka.BrokerID
	IncarnationID UUID
	// ZkMigrationReady is obsolete.
	ZkMigrationReady bool
	Endpoints        []Endpoint
	Features         []Feature
}

// Key is KeyRegisterController.
func (r *RegisterControllerRecord) Key() Key { return KeyRegisterController }

// Version is 0.
func (r *RegisterControllerRecord) Version() int16 { return 0 }

func (r *RegisterControllerRecord) fields(c *fields.Coder, _ int16) {
	fields.Int32(c, &r.ControllerID)
	fields.UUID(c, &r.IncarnationID)
	c.Bool(&r.ZkMigrationReady)
	endpoints(c, &r.Endpoints)
	features(c, &r.Features)
	c.Tags()
}

// UnregisterControllerRecord removes a controller's registration. It requires metadata.version
// 4.4-IV2.
type UnregisterControllerRecord struct {
	ControllerID kafka.BrokerID
}

// Key is KeyUnregisterController.
func (r *UnregisterControllerRecord) Key() Key { return KeyUnregisterController }

// Version is 0.
func (r *UnregisterControllerRecord) Version() int16 { return 0 }

func (r *UnregisterControllerRecord) fields(c *fields.Coder, _ int16) {
	fields.Int32(c, &r.ControllerID)
	c.Tags()
}
