package record

import (
	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// AccessControlEntryRecord creates an ACL. Its numeric fields use Kafka's ResourceType,
// PatternType, AclOperation and AclPermissionType. Source: KIP-801.
type AccessControlEntryRecord struct {
	ID             UUID
	ResourceType   int8
	ResourceName   string
	PatternType    int8
	Principal      string
	Host           string
	Operation      int8
	PermissionType int8
}

// Key is KeyAccessControlEntry.
func (r *AccessControlEntryRecord) Key() Key { return KeyAccessControlEntry }

// Version is 0.
func (r *AccessControlEntryRecord) Version() int16 { return 0 }

func (r *AccessControlEntryRecord) fields(c *fields.Coder, _ int16) {
	fields.UUID(c, &r.ID)
	fields.Int8(c, &r.ResourceType)
	c.Text(&r.ResourceName)
	fields.Int8(c, &r.PatternType)
	c.Text(&r.Principal)
	c.Text(&r.Host)
	fields.Int8(c, &r.Operation)
	fields.Int8(c, &r.PermissionType)
	c.Tags()
}

// RemoveAccessControlEntryRecord removes the ACL with an ID.
type RemoveAccessControlEntryRecord struct {
	ID UUID
}

// Key is KeyRemoveAccessControlEntry.
func (r *RemoveAccessControlEntryRecord) Key() Key { return KeyRemoveAccessControlEntry }

// Version is 0.
func (r *RemoveAccessControlEntryRecord) Version() int16 { return 0 }

func (r *RemoveAccessControlEntryRecord) fields(c *fields.Coder, _ int16) {
	fields.UUID(c, &r.ID)
	c.Tags()
}

// UserScramCredentialRecord stores a user's SCRAM credential. Source: KIP-900.
type UserScramCredentialRecord struct {
	Name string
	// Mechanism is 1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512.
	Mechanism  int8
	Salt       []byte
	StoredKey  []byte
	ServerKey  []byte
	Iterations int32
}

// Key is KeyUserScramCredential.
func (r *UserScramCredentialRecord) Key() Key { return KeyUserScramCredential }

// Version is 0.
func (r *UserScramCredentialRecord) Version() int16 { return 0 }

func (r *UserScramCredentialRecord) fields(c *fields.Coder, _ int16) {
	c.Text(&r.Name)
	fields.Int8(c, &r.Mechanism)
	c.Blob(&r.Salt)
	c.Blob(&r.StoredKey)
	c.Blob(&r.ServerKey)
	fields.Int32(c, &r.Iterations)
	c.Tags()
}

// RemoveUserScramCredentialRecord removes a user's credential for a mechanism.
type RemoveUserScramCredentialRecord struct {
	Name      string
	Mechanism int8
}

// Key is KeyRemoveUserScramCredential.
func (r *RemoveUserScramCredentialRecord) Key() Key { return KeyRemoveUserScramCredential }

// Version is 0.
func (r *RemoveUserScramCredentialRecord) Version() int16 { return 0 }

func (r *RemoveUserScramCredentialRecord) fields(c *fields.Coder, _ int16) {
	c.Text(&r.Name)
	fields.Int8(c, &r.Mechanism)
	c.Tags()
}

// DelegationTokenRecord creates or renews a delegation token. Source: KIP-48, KIP-900.
type DelegationTokenRecord struct {
	Owner               string
	Requester           string
	Renewers            []string
	IssueTimestamp      kafka.Timestamp
	MaxTimestamp        kafka.Timestamp
	ExpirationTimestamp kafka.Timestamp
	TokenID             string
}

// Key is KeyDelegationToken.
func (r *DelegationTokenRecord) Key() Key { return KeyDelegationToken }

// Version is 0.
func (r *DelegationTokenRecord) Version() int16 { return 0 }

func (r *DelegationTokenRecord) fields(c *fields.Coder, _ int16) {
	c.Text(&r.Owner)
	c.Text(&r.Requester)
	c.Texts(&r.Renewers)
	fields.Int64(c, &r.IssueTimestamp)
	fields.Int64(c, &r.MaxTimestamp)
	fields.Int64(c, &r.ExpirationTimestamp)
	c.Text(&r.TokenID)
	c.Tags()
}

// RemoveDelegationTokenRecord removes a token.
type RemoveDelegationTokenRecord struct {
	TokenID string
}

// Key is KeyRemoveDelegationToken.
func (r *RemoveDelegationTokenRecord) Key() Key { return KeyRemoveDelegationToken }

// Version is 0.
func (r *RemoveDelegationTokenRecord) Version() int16 { return 0 }

func (r *RemoveDelegationTokenRecord) fields(c *fields.Coder, _ int16) {
	c.Text(&r.TokenID)
	c.Tags()
}

// ClientQuotaRecord sets or removes a client quota. Source: KIP-546.
type ClientQuotaRecord struct {
	// Entity selects the clients, for example by user and client-id.
	Entity []QuotaEntity
	// Name is the quota key, such as producer_byte_rate.
	Name string
	// Value holds the IEEE 754 bits of a float64, so that no floating-point arithmetic is needed.
	Value  int64
	Remove bool
}

// QuotaEntity is an entity type and a name.
type QuotaEntity struct {
	Type string
	// Name is nil for the default entity.
	Name *string
}

// Key is KeyClientQuota.
func (r *ClientQuotaRecord) Key() Key { return KeyClientQuota }

// Version is 0.
func (r *ClientQuotaRecord) Version() int16 { return 0 }

func (r *ClientQuotaRecord) fields(c *fields.Coder, _ int16) {
	fields.Array(c, &r.Entity, 3, func(c *fields.Coder, e *QuotaEntity) {
		c.Text(&e.Type)
		c.NullableText(&e.Name)
		c.Tags()
	})
	c.Text(&r.Name)
	fields.Int64(c, &r.Value)
	c.Bool(&r.Remove)
	c.Tags()
}
