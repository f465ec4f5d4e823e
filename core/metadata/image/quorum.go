package image

import "odradek/core/metadata/record"

// Quorum is the voter set recorded in the metadata log. It is the zero value for a static quorum,
// whose voters are listed in each node's configuration. Source: KIP-853.
type Quorum struct {
	// KRaftVersion is the finalized level of kraft.version: 1 for a dynamic quorum.
	KRaftVersion int16
	Voters       []record.VoterNode
}

// Quorum returns the voter set recorded in the log. The caller must not modify it.
func (i *Image) Quorum() Quorum { return i.quorum }

// ApplyControl applies a control record. Control records are not part of metadata transactions, so
// an abort does not undo them.
func (d *Delta) ApplyControl(control record.Control) {
	switch r := control.(type) {
	case *record.KRaftVersion:
		d.next.quorum.KRaftVersion = r.Level
	case *record.Voters:
		d.next.quorum.Voters = r.Voters
	}
}

// ControlRecords returns the control records that follow the header in a snapshot of the image.
// They give the voter set to a node that loads the snapshot instead of the log.
func (i *Image) ControlRecords() []record.Control {
	if i.quorum.KRaftVersion == 0 {
		return nil
	}
	return []record.Control{&record.KRaftVersion{Level: i.quorum.KRaftVersion},
		&record.Voters{Voters: i.quorum.Voters}}
}
