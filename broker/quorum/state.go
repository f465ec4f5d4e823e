package quorum

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"odradek/controller/raft"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// stateName is the file that has what a node must not forget, beside its log, in Kafka's format:
//
//	{"clusterId":"","leaderId":1,"leaderEpoch":2,"votedId":-1,"appliedOffset":0,
//	 "currentVoters":[{"voterId":1}],"data_version":0}
//
// Where the log says who votes it is of version 1, which has votedDirectoryId and no voters.
const stateName = "quorum-state"

// stateBytesMax bounds what is read of it.
const stateBytesMax = 64 << 10

type stateFile struct {
	LeaderID    int32 `json:"leaderId"`
	LeaderEpoch int32 `json:"leaderEpoch"`
	VotedID     int32 `json:"votedId"`
	// These are of version 1.
	VotedDirectoryID *string `json:"votedDirectoryId,omitempty"`
	// These are of version 0.
	ClusterID     *string      `json:"clusterId,omitempty"`
	AppliedOffset *int64       `json:"appliedOffset,omitempty"`
	CurrentVoters []stateVoter `json:"currentVoters,omitempty"`
	DataVersion   int16        `json:"data_version"`
}

type stateVoter struct {
	VoterID int32 `json:"voterId"`
}

// ErrState: quorum-state can't be read. The node must not start: it might vote twice in an epoch.
var ErrState = errors.New("cannot read the quorum state")

func (q *Quorum) loadState(t *task.Task) (raft.State, error) {
	name := q.Log.Dir() + "/" + stateName
	// The process before may have ended between the file's new name and the sync of its directory.
	// Others must not hear of a vote that a loss of power would take back.
	if err := q.World.Disk.SyncDir(t, q.Log.Dir()); err != nil {
		return raft.State{}, fmt.Errorf("sync the directory of %s: %w", name, err)
	}
	saved, err := ReadSaved(t, q.World.Disk, q.Log.Dir())
	if err != nil {
		return raft.State{}, err
	}
	return saved.State, q.mayBegin(saved.State, saved.Voters)
}

// Saved is the content of quorum-state.
type Saved struct {
	State raft.State
	// Voters are those of controller.quorum.voters when the file was written.
	Voters []kafka.BrokerID
	// Ours is set if Apache Kafka cannot have written it: in version 0 it puts clusterId first.
	Ours bool
}

// ReadSaved reads quorum-state in the directory of a metadata log. Without the file it returns the
// state of a new node.
func ReadSaved(t *task.Task, disk env.Disk, dir string) (Saved, error) {
	name := dir + "/" + stateName
	file, err := disk.Open(name)
	if errors.Is(err, env.ErrNotExist) {
		return Saved{State: raft.StateOfNew()}, nil
	}
	if err != nil {
		return Saved{}, fmt.Errorf("open %s: %w", name, err)
	}
	defer file.Close()
	text := make([]byte, min(file.Size(), stateBytesMax))
	n, err := file.ReadAt(t, text, 0)
	if err != nil {
		return Saved{}, fmt.Errorf("read %s: %w", name, err)
	}
	var s stateFile
	if err := json.Unmarshal(text[:n], &s); err != nil || s.DataVersion > 1 {
		return Saved{}, fmt.Errorf("%w: %s has version %d: %w", ErrState, name, s.DataVersion, err)
	}
	state := raft.State{Epoch: kafka.LeaderEpoch(s.LeaderEpoch), Leader: kafka.BrokerID(s.LeaderID),
		Voted: raft.NoVoter()}
	if s.VotedID >= 0 {
		state.Voted = raft.Voter{ID: kafka.BrokerID(s.VotedID)}
		if s.VotedDirectoryID != nil {
			if state.Voted.Directory, err = kafka.ParseTopicID(*s.VotedDirectoryID); err != nil {
				return Saved{}, fmt.Errorf("%w: votedDirectoryId in %s: %w", ErrState, name, err)
			}
		}
	}
	saved := Saved{State: state,
		Ours: s.DataVersion == 0 && bytes.Contains(text, []byte(`,"clusterId"`))}
	for _, v := range s.CurrentVoters {
		saved.Voters = append(saved.Voters, kafka.BrokerID(v.VoterID))
	}
	return saved, nil
}

// ErrOthers: a node that has been one of several is about to begin a cluster of its own.
var ErrOthers = errors.New("this node belongs to a cluster but has no cluster settings")

// mayBegin refuses a node that would be the only voter of a new cluster, as nothing says otherwise,
// and has had other voters, or a leader.
func (q *Quorum) mayBegin(state raft.State, before []kafka.BrokerID) error {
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
	file := stateFile{LeaderID: int32(s.Leader), LeaderEpoch: int32(s.Epoch),
		VotedID: int32(s.Voted.ID)}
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
	if err != nil {
		return err
	}
	dir := q.Log.Dir()
	if err := env.ReplaceFile(t, q.World.Disk, dir+"/"+stateName, dir+"/"+stateName+".tmp",
		text); err != nil {
		return err
	}
	return q.World.Disk.SyncDir(t, dir)
}
