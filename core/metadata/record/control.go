package record

import (
	"encoding/binary"
	"fmt"

	"odradek/core/kafka"
	"odradek/core/wire/fields"
)

// Control records are stored in control batches and describe the log rather than the cluster. The
// key is two integers. The value is an unframed message that starts with its version:
//
//	key    +-------------+----------+
//	       | version = 0 | type     |   16 bits each
//	       +-------------+----------+
//	value  +-------------+----------------------------+
//	       | version     | fields (flexible encoding) |
//	       +-------------+----------------------------+
//
// Source: KIP-595, KIP-630, KIP-853.

// ControlType is the type of a control record. Types 0 and 1 are transaction markers, which never
// appear in the metadata log.
type ControlType int16

// The control records of the metadata log.
const (
	ControlLeaderChange   ControlType = 2
	ControlSnapshotHeader ControlType = 3
	ControlSnapshotFooter ControlType = 4
	ControlKRaftVersion   ControlType = 5
	ControlVoters         ControlType = 6
)

// Control is the value of a control record: a pointer to one of the structs
// below.
type Control interface {
	// Type returns the record's type.
	Type() ControlType
	// Version returns the version to write.
	Version() int16
	fields(c *fields.Coder, version int16)
}

// AppendControlKey appends the key of a control record to dst.
func AppendControlKey(dst []byte, control Control) []byte {
	dst = binary.BigEndian.AppendUint16(dst, 0)
	return binary.BigEndian.AppendUint16(dst, uint16(control.Type()))
}

// AppendControl appends the value of a control record to dst.
func AppendControl(dst []byte, control Control) []byte {
	c := fields.Writer(binary.BigEndian.AppendUint16(dst, uint16(control.Version())))
	c.Compact = true
	control.fields(&c, control.Version())
	return c.Bytes()
}

// ParseControl reads a control record of the metadata log. The errors are
// ErrMalformed and ErrUnknownRecord.
func ParseControl(key, value []byte) (Control, error) {
	if len(key) < 4 {
		return nil, fmt.Errorf("%w: control key has only %d bytes", ErrMalformed, len(key))
	}
	control, maxVersion := newControl(ControlType(binary.BigEndian.Uint16(key[2:])))
	if control == nil {
		return nil, fmt.Errorf("%w: control key %x", ErrUnknownRecord, key)
	}
	c := fields.Reader(value)
	c.Compact = true
	var version int16
	fields.Int16(&c, &version)
	if c.Err() == nil && (version < 0 || version > maxVersion) {
		return nil, fmt.Errorf("%w: control type %d, version %d",
			ErrUnknownRecord, control.Type(), version)
	}
	control.fields(&c, version)
	if c.Err() != nil {
		return nil, fmt.Errorf("%w: control type %d: %w", ErrMalformed, control.Type(), c.Err())
	}
	if len(c.Bytes()) != 0 {
		return nil, fmt.Errorf("%w: control type %d: %d trailing bytes",
			ErrMalformed, control.Type(), len(c.Bytes()))
	}
	return control, nil
}

func newControl(kind ControlType) (control Control, maxVersion int16) {
	switch kind {
	case ControlLeaderChange:
		return &LeaderChange{}, 1
	case ControlSnapshotHeader:
		return &SnapshotHeader{}, 0
	case ControlSnapshotFooter:
		return &SnapshotFooter{}, 0
	case ControlKRaftVersion:
		return &KRaftVersion{}, 0
	case ControlVoters:
		return &Voters{}, 0
	}
	return nil, 0
}

// LeaderChange is the first record that a newly elected quorum leader appends.
type LeaderChange struct {
	LeaderID kafka.BrokerID
	// Voters is the whole voter set, and GrantingVoters the voters that elected the leader.
	Voters         []Voter
	GrantingVoters []Voter
}

// Voter is a member of the quorum.
type Voter struct {
	ID kafka.BrokerID
	// DirectoryID is the ID of the voter's metadata directory, or zero in a static quorum.
	// LeaderChange encodes it from version 1 (KIP-853).
	DirectoryID UUID
}

// Type is ControlLeaderChange.
func (r *LeaderChange) Type() ControlType { return ControlLeaderChange }

// Version is 1 if a voter has a directory ID, as with kraft.version 1, and otherwise 0.
func (r *LeaderChange) Version() int16 {
	for _, voter := range r.Voters {
		if voter.DirectoryID != (UUID{}) {
			return 1
		}
	}
	return 0
}

func (r *LeaderChange) fields(c *fields.Coder, version int16) {
	voter := func(c *fields.Coder, v *Voter) {
		fields.Int32(c, &v.ID)
		if version >= 1 {
			fields.UUID(c, &v.DirectoryID)
		}
		c.Tags()
	}
	fields.Int32(c, &r.LeaderID)
	fields.Array(c, &r.Voters, 4+1, voter)
	fields.Array(c, &r.GrantingVoters, 4+1, voter)
	c.Tags()
}

// SnapshotHeader is the first record of a snapshot.
type SnapshotHeader struct {
	// LastContainedLogTimestamp is the append time of the last log record in the snapshot.
	LastContainedLogTimestamp kafka.Timestamp
}

// Type is ControlSnapshotHeader.
func (r *SnapshotHeader) Type() ControlType { return ControlSnapshotHeader }

// Version is 0.
func (r *SnapshotHeader) Version() int16 { return 0 }

func (r *SnapshotHeader) fields(c *fields.Coder, _ int16) {
	fields.Int64(c, &r.LastContainedLogTimestamp)
	c.Tags()
}

// SnapshotFooter is the last record of a snapshot. A snapshot without it is incomplete.
type SnapshotFooter struct{}

// Type is ControlSnapshotFooter.
func (r *SnapshotFooter) Type() ControlType { return ControlSnapshotFooter }

// Version is 0.
func (r *SnapshotFooter) Version() int16 { return 0 }

func (r *SnapshotFooter) fields(c *fields.Coder, _ int16) { c.Tags() }

// KRaftVersion is the finalized level of kraft.version.
type KRaftVersion struct {
	Level int16
}

// Type is ControlKRaftVersion.
func (r *KRaftVersion) Type() ControlType { return ControlKRaftVersion }

// Version is 0.
func (r *KRaftVersion) Version() int16 { return 0 }

func (r *KRaftVersion) fields(c *fields.Coder, _ int16) {
	fields.Int16(c, &r.Level)
	c.Tags()
}

// Voters is the whole membership of a dynamic quorum. Source: KIP-853.
type Voters struct {
	Voters []VoterNode
}

// VoterNode is a member of a dynamic quorum, with its endpoints.
type VoterNode struct {
	Voter
	// Endpoints has one entry per listener. The Protocol field of an Endpoint is not encoded here.
	Endpoints []Endpoint
	// KRaftMin and KRaftMax are the supported range of kraft.version.
	KRaftMin int16
	KRaftMax int16
}

// Type is ControlVoters.
func (r *Voters) Type() ControlType { return ControlVoters }

// Version is 0.
func (r *Voters) Version() int16 { return 0 }

func (r *Voters) fields(c *fields.Coder, _ int16) {
	const endpointBytesMin = 1 + 1 + 2 + 1
	const voterBytesMin = 4 + 16 + 1 + 2 + 2 + 1 + 1
	fields.Array(c, &r.Voters, voterBytesMin, func(c *fields.Coder, v *VoterNode) {
		fields.Int32(c, &v.ID)
		fields.UUID(c, &v.DirectoryID)
		fields.Array(c, &v.Endpoints, endpointBytesMin, func(c *fields.Coder, e *Endpoint) {
			c.Text(&e.Name)
			c.Text(&e.Host)
			fields.Int16(c, &e.Port)
			c.Tags()
		})
		fields.Int16(c, &v.KRaftMin)
		fields.Int16(c, &v.KRaftMax)
		c.Tags()
		c.Tags()
	})
	c.Tags()
}
