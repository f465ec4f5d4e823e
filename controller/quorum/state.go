package quorum

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"

	"odradek/controller/raft"
	"odradek/core/assert"
	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/nodefile"
	"odradek/core/task"
)

// StateName is the file in the log's directory that stores the election state, in Kafka's format:
//
//	{"clusterId":"","leaderId":1,"leaderEpoch":2,"votedId":-1,"appliedOffset":0,
//	 "currentVoters":[{"voterId":1}],"data_version":0}
//
// If the log contains the voter set, the file has version 1, with votedDirectoryId and no voters.
// Kafka ignores the field odradekChecksum.
const StateName = "quorum-state"

// stateBytesMax limits the size of the file.
const stateBytesMax = 64 << 10

type stateFile struct {
	LeaderID    int32 `json:"leaderId"`
	LeaderEpoch int32 `json:"leaderEpoch"`
	VotedID     int32 `json:"votedId"`
	// Version 1 only.
	VotedDirectoryID *string `json:"votedDirectoryId,omitempty"`
	// Version 0 only.
	ClusterID     *string      `json:"clusterId,omitempty"`
	AppliedOffset *int64       `json:"appliedOffset,omitempty"`
	CurrentVoters []stateVoter `json:"currentVoters,omitempty"`
	DataVersion   int16        `json:"data_version"`
	Checksum      string       `json:"odradekChecksum"`
}

type stateVoter struct {
	VoterID int32 `json:"voterId"`
}

// ErrState means that quorum-state is unreadable. If the node continued without the file, it could
// vote twice in one epoch.
var ErrState = errors.New("cannot read the quorum state")

// ErrStateCorrupt means that quorum-state is corrupt. Errors that wrap it also wrap ErrState. A
// file with a newer format version causes only ErrState.
var ErrStateCorrupt = errors.New("corrupt file")

func corruptState(name string, cause any) error {
	return fmt.Errorf("%w: %w %s: %v", ErrState, ErrStateCorrupt, name, cause)
}

func (q *Quorum) loadState(t *task.Task) (raft.State, error) {
	name := q.Log.Dir() + "/" + StateName
	q.stateFile = nodefile.New(q.World.Disk, name, ".tmp")
	// The previous process may have exited between renaming the file and syncing its directory. Other
	// nodes must not see a vote that a power failure could undo.
	if err := q.World.Disk.SyncDir(t, q.Log.Dir()); err != nil {
		return raft.State{}, fmt.Errorf("sync the directory of %s: %w", name, err)
	}
	saved, err := ReadSaved(t, q.World.Disk, q.Log.Dir())
	if err != nil {
		return raft.State{}, err
	}
	if saved.Text != nil {
		q.stateFile.Expect(saved.Text, q.encodeState(saved.State))
	} else if lost := q.Loss.Log; lost.End < math.MaxInt64 {
		saved.State.Epoch = lost.Epoch
	}
	return saved.State, q.checkBootstrap(saved.State, saved.Voters)
}

// Saved is the content of quorum-state.
type Saved struct {
	State raft.State
	// Voters is the value of controller.quorum.voters when the file was written.
	Voters []kafka.BrokerID
	// Ours is set if Odradek wrote the file. It is detected only in version 0 files, from the field
	// order: Apache Kafka puts clusterId first, and Odradek does not.
	Ours bool
	// Text is the file as it was read, or nil if it is missing.
	Text []byte
}

// ReadSaved reads quorum-state in the directory of a metadata log. Without the file it returns the
// state of a new node.
func ReadSaved(t *task.Task, disk env.Disk, dir string) (Saved, error) {
	name := dir + "/" + StateName
	found, err := nodefile.Read(t, disk, name, stateBytesMax)
	if errors.Is(err, env.ErrNotExist) {
		return Saved{State: raft.StateOfNew()}, nil
	}
	if err != nil {
		return Saved{}, err
	}
	text, status := textsum.Verify(found)
	const absent = math.MinInt32
	s := stateFile{LeaderID: absent, LeaderEpoch: absent, VotedID: absent}
	switch err := json.Unmarshal(text, &s); {
	case err != nil:
		return Saved{}, corruptState(name, err)
	case status == textsum.Mismatch:
		return Saved{}, corruptState(name, "checksum mismatch")
	case s.DataVersion > 1:
		return Saved{}, fmt.Errorf("%w: %s has version %d; run the release that wrote it, or remove it "+
			"to recover the epoch from the other voters", ErrState, name, s.DataVersion)
	case min(s.LeaderID, s.LeaderEpoch, s.VotedID) < -1:
		return Saved{}, corruptState(name, "a field is missing")
	}
	state := raft.State{Epoch: kafka.LeaderEpoch(s.LeaderEpoch), Leader: kafka.BrokerID(s.LeaderID),
		Voted: raft.NoVoter()}
	if s.VotedID >= 0 {
		state.Voted = raft.Voter{ID: kafka.BrokerID(s.VotedID)}
		if s.VotedDirectoryID != nil {
			if state.Voted.Directory, err = kafka.ParseTopicID(*s.VotedDirectoryID); err != nil {
				return Saved{}, corruptState(name, err)
			}
		}
	}
	saved := Saved{State: state, Text: found,
		Ours: s.DataVersion == 0 && bytes.Contains(text, []byte(`,"clusterId"`))}
	for _, v := range s.CurrentVoters {
		saved.Voters = append(saved.Voters, kafka.BrokerID(v.VoterID))
	}
	return saved, nil
}

// ErrOthers means that a member of a multi-node cluster is about to bootstrap its own cluster.
var ErrOthers = errors.New("this node belongs to a cluster but has no cluster settings")

// checkBootstrap fails if the node would bootstrap a new cluster although its saved state names
// other voters or another leader.
func (q *Quorum) checkBootstrap(state raft.State, before []kafka.BrokerID) error {
	alone := q.Founds && !q.WithoutLost
	switch {
	case alone && len(before) > 1:
		return fmt.Errorf("%w: restore the setting %s", ErrOthers, config.QuorumVoters)
	case alone && state.Leader != kafka.NoBroker && state.Leader != q.Self.ID:
		return fmt.Errorf("%w: restore the setting %s", ErrOthers, config.QuorumBootstrap)
	}
	return nil
}

func (q *Quorum) saveState(t *task.Task, s raft.State) error {
	return q.stateFile.Write(t, q.encodeState(s))
}

// ScrubState verifies quorum-state, and rewrites it from memory if necessary.
func (q *Quorum) ScrubState(t *task.Task) (corrupt bool, err error) { return q.stateFile.Scrub(t) }

func (q *Quorum) encodeState(s raft.State) []byte {
	file := stateFile{LeaderID: int32(s.Leader), LeaderEpoch: int32(s.Epoch),
		VotedID: int32(s.Voted.ID), Checksum: textsum.Placeholder}
	if q.Dynamic() {
		directory := s.Voted.Directory.String()
		file.DataVersion, file.VotedDirectoryID = 1, &directory
	} else {
		file.ClusterID, file.AppliedOffset = new(string), new(int64)
	}
	for _, v := range q.Cluster.Voters {
		file.CurrentVoters = append(file.CurrentVoters, stateVoter{int32(v.ID)})
	}
	text, err := json.Marshal(&file)
	assert.That(err == nil, "the quorum state has only plain fields")
	return textsum.Seal(text)
}
