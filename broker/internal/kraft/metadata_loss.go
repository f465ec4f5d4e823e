package kraft

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"

	"odradek/controller/raft"
	"odradek/core/assert"
	"odradek/core/base/textsum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/nodefile"
	"odradek/core/task"
)

// The loss file is written before a corrupt metadata log or quorum-state is moved aside, and
// removed once the node has recovered. Without it, a node restarted in between would vote with an
// incomplete log.
const (
	lossFileName     = "odradek.metadata-recovery"
	lossFileBytesMax = 64 << 10
)

// metadataLoss is the content of the loss file.
type metadataLoss struct {
	raft.Loss
	// voters lists the nodes to fetch from until the log has a voter set. It is nil if the voters are
	// configured statically.
	voters []record.VoterNode
}

type lossJSON struct {
	Epoch  kafka.LeaderEpoch `json:"logEpoch"`
	End    kafka.Offset      `json:"logEndOffset"`
	Vote   bool              `json:"voteLost"`
	Voters []byte            `json:"voters,omitempty"`
	Sum    string            `json:"checksum"`
}

// unknownEnd returns an upper bound for a lost log whose last epoch is at most epoch.
func unknownEnd(epoch kafka.LeaderEpoch) raft.Position {
	return raft.Position{Epoch: epoch, End: math.MaxInt64}
}

// unknownEpoch is the upper bound for a lost epoch.
const unknownEpoch = kafka.LeaderEpoch(math.MaxInt32)

// later returns the later of two log ends.
func later(a, b raft.Position) raft.Position {
	if a.Epoch > b.Epoch || a.Epoch == b.Epoch && a.End > b.End {
		return a
	}
	return b
}

func (l metadataLoss) encode() []byte {
	file := lossJSON{Epoch: l.Log.Epoch, End: l.Log.End, Vote: l.Vote, Sum: textsum.Placeholder}
	if len(l.voters) > 0 {
		file.Voters = record.AppendControl(nil, &record.Voters{Voters: l.voters})
	}
	text, err := json.Marshal(file)
	assert.That(err == nil, "the loss file has only plain fields")
	return textsum.Seal(text)
}

// decodeLoss parses the loss file. A corrupt file counts as a loss of both log and vote.
func decodeLoss(text []byte) metadataLoss {
	var file lossJSON
	text, status := textsum.Verify(text)
	if status == textsum.Mismatch || status == textsum.Absent || json.Unmarshal(text, &file) != nil {
		return metadataLoss{Loss: raft.Loss{Log: unknownEnd(unknownEpoch), Vote: true}}
	}
	l := metadataLoss{Loss: raft.Loss{Log: raft.Position{Epoch: file.Epoch, End: file.End},
		Vote: file.Vote}}
	control, err := record.ParseControl(record.AppendControlKey(nil, &record.Voters{}), file.Voters)
	if set, ok := control.(*record.Voters); ok && err == nil {
		l.voters = set.Voters
	}
	return l
}

// withVoters returns the image that determines the node's membership at startup. That is newest,
// plus the loss file's voters if newest has no voter set. A log that is being fetched again has no
// voter set at first, and a node that knows no voters could bootstrap a new quorum.
func (l metadataLoss) withVoters(newest *image.Image) *image.Image {
	if len(l.voters) == 0 || len(newest.Quorum().Voters) > 0 {
		return newest
	}
	delta := newest.Begin()
	delta.ApplyControl(&record.Voters{Voters: l.voters})
	with, _, err := delta.Finish(newest.Provenance())
	assert.That(err == nil, "a voter set is consistent with any image")
	return with
}

func (m *Manager) loadLoss(t *task.Task) error {
	m.recovery.file = m.store.Metadata.NodeFile(lossFileName, ".new")
	text, err := nodefile.Read(t, m.World.Disk, lossFileName, lossFileBytesMax)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	m.recovery.loss = decodeLoss(text)
	m.recovery.file.Expect(nil, m.recovery.loss.encode())
	return m.World.Disk.SyncDir(t, "") // the previous process may have been killed before syncing
}

// storeLoss makes a loss durable, or removes the file if nothing is lost.
func (m *Manager) storeLoss(t *task.Task, l metadataLoss) (err error) {
	if l.Loss == (raft.Loss{}) {
		err = m.recovery.file.Remove(t)
	} else {
		err = m.recovery.file.Write(t, l.encode())
	}
	if err != nil {
		return fmt.Errorf("update %s: %w", lossFileName, err)
	}
	m.recovery.loss = l
	return nil
}
