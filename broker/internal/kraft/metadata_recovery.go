package kraft

import (
	"errors"
	"fmt"
	"time"

	"odradek/controller/quorum"
	"odradek/controller/raft"
	"odradek/controller/snapshot"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/nodefile"
	"odradek/core/task"
)

// A starting node recovers a corrupt metadata log or quorum-state from the quorum:
//
//	find other voters -> store the loss -> set the files aside -> catch up -> clear the loss
//
// Until the last step, raft.Loss restricts the node's votes. The node's partitions are not
// affected. If there are no other voters to recover from, the node leaves its files unchanged and
// refuses to start.
//
// The log is replaced as a whole, so stopped voters that are corrupt in different batches cannot
// repair each other.

// metadataRecovery is the state of a recovery of the metadata log or quorum-state.
type metadataRecovery struct {
	file *nodefile.File
	loss metadataLoss
	// saved is the content of quorum-state. stateErr is set if that file is unusable.
	saved    quorum.Saved
	stateErr error
	// logErr is set if the metadata log must be replaced.
	logErr error
	// movedAside counts the files and logs that this process has set aside.
	movedAside int64
	// proposal is set if the newest snapshot is the one from kafka-storage.
	proposal snapshot.Proposal
}

// recoveryWarnInterval is the interval between warnings about a recovery that does not finish.
const recoveryWarnInterval = 30 * time.Second

func metadataLogID() kafka.TopicPartition {
	return kafka.TopicPartition{Topic: kafka.MetadataTopicID()}
}

func metadataLogDir() string { return log.DirName(kafka.MetadataTopic, 0) }

// CheckMetadata handles a metadata log that log recovery has found offline or missing. It must run
// before the journals are reopened for writing, because reopening discards the journals' records
// for an offline or missing log.
func (m *Manager) CheckMetadata(t *task.Task) error {
	r, found := &m.recovery, m.store.Metadata.Recovered
	if err := m.loadLoss(t); err != nil {
		return err
	}
	r.saved, r.stateErr = quorum.ReadSaved(t, m.World.Disk, metadataLogDir())
	if r.stateErr != nil && !errors.Is(r.stateErr, quorum.ErrStateCorrupt) {
		return r.stateErr
	}
	if known, ok := found.Find(metadataLogID()); ok {
		if known.Err == nil {
			return nil
		}
		return m.markLogLost(t, known.Err, m.lostEnd(known.KnownEnd()))
	}
	missing := m.store.CheckMetadataLog()
	journaled := found.WhyMissing(metadataLogID())
	switch {
	case missing == nil && journaled == nil:
		return nil
	case missing != nil && !m.member.HasBeenMember():
		return fmt.Errorf("%w: %w", snapshot.ErrMetadataLog, missing)
	}
	end := r.loss.Log // set if a crash interrupted an earlier replacement of the log
	if journaled != nil || end == (raft.Position{}) {
		end = m.lostEnd(kafka.NoOffset, kafka.NoLeaderEpoch)
	}
	return m.markLogLost(t, log.Missing("%s is missing", metadataLogDir()), end)
}

// lostEnd returns an upper bound for the records that the node has acknowledged, given its log's
// end offset and last epoch. Either is negative if unknown.
func (m *Manager) lostEnd(end kafka.Offset, epoch kafka.LeaderEpoch) raft.Position {
	r := &m.recovery
	// Ignore the error: without the list of snapshots, the bound is looser but still safe.
	all, _ := snapshot.List(m.World.Disk, metadataLogDir())
	switch {
	case end == 0:
		return raft.Position{}
	case end > 0 && epoch >= 0:
		return raft.Position{Epoch: epoch, End: end}
	case len(all) > 0 && all[0].End == end:
		return raft.Position{Epoch: all[0].Epoch, End: end}
	case r.saved.Text == nil || r.loss.Vote:
		return unknownEnd(unknownEpoch)
	}
	return unknownEnd(r.saved.State.Epoch)
}

// markLogLost durably records that the log up to end is lost. It fails if no other voter can supply
// the log.
func (m *Manager) markLogLost(t *task.Task, cause error, end raft.Position) (err error) {
	loss := m.recovery.loss
	if len(loss.voters) == 0 && m.Node.Cluster != nil {
		if loss.voters, err = salvageVoters(t, m.World, metadataLogDir()); err != nil {
			return err
		}
	}
	if len(loss.voters) == 0 {
		if err := m.member.CheckSavedVoters(m.recovery.saved.Voters); err != nil {
			return err
		}
	}
	if loss.voters, err = m.member.RecoverySources(t, loss.voters); err != nil {
		return fmt.Errorf("%w: %w; %w", snapshot.ErrMetadataLog, m.store.Metadata.Describe(cause), err)
	}
	loss.Log, m.recovery.logErr = later(loss.Log, end), cause
	return m.storeLoss(t, loss)
}

// openMetadataFiles opens the metadata log and loads its snapshot. It replaces both if either is
// corrupt.
func (m *Manager) openMetadataFiles(t *task.Task) (l *log.Log, newest *image.Image, err error) {
	r := &m.recovery
	// The metadata log is durable regardless of flush.policy. Only snapshots trim it, never retention.
	settings := log.DefaultConfig()
	settings.RetentionMs = -1
	settings.FileDeleteDelayMs = 0 // a startup without a State would read a deleted, corrupt segment
	if r.logErr == nil {
		if l, err = m.store.OpenMetadataLog(t, settings); err != nil {
			return nil, nil, fmt.Errorf("open the metadata log: %w", err)
		}
		if newest, err = m.loadVerified(t, l); errors.Is(err, log.ErrCorrupt) {
			err = m.markLogLost(t, err, m.lostEnd(l.LogEndOffset(), l.EpochAt(l.LogEndOffset()-1)))
		}
	}
	if err == nil && r.logErr != nil {
		l, err = m.replaceLog(t, settings)
		newest = image.Empty()
	}
	if err == nil && r.logErr == nil && r.loss.Log != (raft.Position{}) && !m.member.KeepsVoters() {
		err = fmt.Errorf("%w: the node has not finished recovering it from the quorum; start it with "+
			"its cluster settings and without --lost-voters", snapshot.ErrMetadataLog)
	}
	if err == nil {
		err = m.checkVoteLost(t, l)
	}
	return l, newest, err
}

// loadVerified loads the newest intact snapshot and verifies that the log continues from it. If
// not, the error wraps log.ErrCorrupt.
func (m *Manager) loadVerified(t *task.Task, l *log.Log) (*image.Image, error) {
	newest, proposal, corrupt, err := snapshot.Load(t, m.World.Disk, l.Dir())
	if err != nil {
		return nil, err
	}
	m.recovery.proposal = proposal
	from := newest.Provenance().LastOffset + 1
	switch {
	case len(corrupt) > 0 && (from < l.LogStartOffset() || l.LogEndOffset() == 0):
		return nil, fmt.Errorf("%w: %w", log.ErrCorrupt, corrupt[0])
	case from < l.LogStartOffset():
		return nil, fmt.Errorf("%w: %s begins at offset %d, but its snapshots end at %d", log.ErrCorrupt,
			l.Dir(), l.LogStartOffset(), from)
	}
	if err := m.verifyFrom(t, l, from); err != nil {
		return nil, err
	}
	if err := m.checkOwnSnapshot(t, l, newest.Provenance()); err != nil {
		return nil, err
	}
	for _, c := range corrupt {
		if err := m.setAside(c.File, c); err != nil {
			return nil, err
		}
	}
	return newest, nil
}

// verifyFrom verifies the metadata log from an offset on.
func (m *Manager) verifyFrom(t *task.Task, l *log.Log, from kafka.Offset) error {
	for at := from; at < l.LogEndOffset(); {
		next, err := l.Verify(t, at, verifyBytesMax)
		if err != nil {
			return fmt.Errorf("verify the metadata log: %w", err)
		}
		at = max(next, at+1)
	}
	for _, c := range l.Corruptions() {
		if c.End > from {
			return c
		}
	}
	return nil
}

// verifyBytesMax is the size of one step of the verification at startup.
const verifyBytesMax = 1 << 20

func (m *Manager) setAside(name string, cause error) error {
	m.recovery.movedAside++
	m.World.Log.Warn("moving a corrupt metadata file aside", "error", cause,
		"file", m.store.Metadata.PathOf(name+nodefile.CorruptSuffix), "remedy", "check the disk")
	return m.World.Disk.Rename(name, name+nodefile.CorruptSuffix)
}

// replaceLog moves the corrupt metadata log aside and creates an empty one. It copies quorum-state,
// if intact, so that the node keeps its epoch and vote.
func (m *Manager) replaceLog(t *task.Task, settings log.Config) (*log.Log, error) {
	r := &m.recovery
	l, aside, err := m.store.ReplaceMetadataLog(t, settings)
	if err == nil && r.saved.Text != nil {
		err = nodefile.New(m.World.Disk, quorumStatePath(), ".tmp").Write(t, r.saved.Text)
	}
	if err != nil {
		return nil, fmt.Errorf("replace the corrupt metadata log: %w", err)
	}
	// A corrupt quorum-state file was moved aside with the directory.
	r.movedAside, r.stateErr = r.movedAside+1, nil
	m.World.Log.Warn("the metadata log is corrupt; fetching it from the quorum", "error", r.logErr,
		"moved_to", aside, "remedy", "check the disk; delete the old log once the node has recovered")
	return l, nil
}

func quorumStatePath() string { return metadataLogDir() + "/" + quorum.StateName }

// checkVoteLost records that the epoch and vote are lost if quorum-state is corrupt, or is missing
// although the node has taken part in an epoch.
func (m *Manager) checkVoteLost(t *task.Task, l *log.Log) error {
	r := &m.recovery
	if r.saved.Text != nil {
		m.store.Metadata.NoteChecksum(quorumStatePath(), r.saved.Text)
		return nil
	}
	// A missing quorum-state does not always mean a lost vote: a formerly standalone node has a log
	// but never had that file.
	loss, c := r.loss, m.Node.Cluster
	loss.Vote = c != nil && c.Roles.Controller && (r.stateErr != nil || loss.Loss != raft.Loss{} ||
		l.LogEndOffset() > 0 && (m.member.HasBeenMember() || len(c.Voters) > 1))
	if loss.Vote {
		if err := m.storeLoss(t, loss); err != nil {
			return err
		}
		m.World.Log.Warn("the quorum epoch and vote are lost; requesting the epoch from all voters",
			"file", m.store.Metadata.PathOf(quorumStatePath()))
	}
	if r.stateErr == nil {
		return nil
	}
	return m.setAside(quorumStatePath(), r.stateErr)
}

// watchMetadataFiles registers quorum-state for scrubbing, and monitors a recovery in progress.
func (m *Manager) watchMetadataFiles() {
	m.store.Metadata.Guard(quorumStatePath(), m.quorum.ScrubState)
	if m.recovery.loss.Loss != (raft.Loss{}) {
		m.World.Loop.Spawn("await the metadata recovery", m.awaitRecovery)
	}
}

// awaitRecovery updates the loss file as the node recovers its log and its vote, and returns once
// both are recovered.
func (m *Manager) awaitRecovery(t *task.Task) {
	r, warnAt := &m.recovery, t.Now().Plus(recoveryWarnInterval)
	for ; !m.Stopping; m.quorum.AwaitMove(t, t.Now().Plus(retryBackoff)) {
		if now := m.quorum.Loss; now != r.loss.Loss {
			err := m.store.Setup(func() error { return m.storeLoss(t, metadataLoss{now, r.loss.voters}) })
			if errors.Is(err, env.ErrIO) {
				m.DiskFailed(err)
				return
			} // the next iteration retries after any other error
		}
		if r.loss.Loss == (raft.Loss{}) {
			m.World.Log.Info("recovered the metadata log and quorum state from the quorum")
			return
		}
		if t.Now() >= warnAt {
			warnAt = t.Now().Plus(recoveryWarnInterval)
			m.World.Log.Warn("this node has not recovered its metadata and cannot lead the quorum",
				"has_leader", m.quorum.HasLeader(), "vote_lost", r.loss.Vote,
				"remedy", "start all other voters; if they cannot elect a leader, stop this node and "+
					"restart one that has intact metadata with --lost-voters")
		}
	}
}

// MetadataRecoveries returns how many corrupt metadata logs and files startup has set aside.
func (m *Manager) MetadataRecoveries() int64 { return m.recovery.movedAside }

// IsRecovering reports whether the node has yet to recover its metadata log or its vote.
func (m *Manager) IsRecovering() bool { return m.quorum != nil && m.quorum.Loss != raft.Loss{} }
