package cluster

import (
	"errors"
	"fmt"
	"time"

	"odradek/broker/internal/nodefile"
	"odradek/broker/internal/snapshot"
	"odradek/broker/quorum"
	"odradek/controller/raft"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// A starting node recovers a corrupt metadata log or quorum-state from the quorum:
//
//	find other voters -> store the loss -> set the files aside -> catch up -> clear the loss
//
// Until the last step raft.Loss restricts its votes. Its partitions are not affected. A node
// without other voters changes nothing, and refuses to start.

// metadataRecovery is the state of that procedure.
type metadataRecovery struct {
	file *nodefile.File
	loss metadataLoss
	// saved is the content of quorum-state, and stateErr why it has none that can be used.
	saved    quorum.Saved
	stateErr error
	// logErr is why the metadata log is to be replaced.
	logErr error
	// started counts the files and logs that this process has set aside.
	started int64
}

// recoveryWarnInterval is the interval between warnings about a recovery that does not finish.
const recoveryWarnInterval = 30 * time.Second

func metadataLogID() kafka.TopicPartition {
	return kafka.TopicPartition{Topic: kafka.MetadataTopicID()}
}

func metadataLogDir() string { return log.DirName(kafka.MetadataTopic, 0) }

// CheckMetadata handles a metadata log that recovery has found offline or missing. It must precede
// the new run of the journals, which discards their records of such a log.
func (s *Manager) CheckMetadata(t *task.Task) error {
	r, found := &s.recovery, s.store.Metadata.Recovered
	if err := s.loadLoss(t); err != nil {
		return err
	}
	r.saved, r.stateErr = quorum.ReadSaved(t, s.World.Disk, metadataLogDir())
	if r.stateErr != nil && !errors.Is(r.stateErr, quorum.ErrStateCorrupt) {
		return r.stateErr
	}
	if known, ok := found.Find(metadataLogID()); ok {
		if known.Err == nil {
			return nil
		}
		return s.giveUpLog(t, known.Err, s.lostEnd(known.KnownEnd()))
	}
	missing := s.store.CheckMetadataLog()
	journaled := found.WhyMissing(metadataLogID())
	switch {
	case missing == nil && journaled == nil:
		return nil
	case missing != nil && !s.member.HasBeenMember():
		return fmt.Errorf("%w: %w", snapshot.ErrMetadataLog, missing)
	}
	end := r.loss.Log // a crash has interrupted the replacement
	if journaled != nil || end == (raft.Position{}) {
		end = s.lostEnd(kafka.NoOffset, kafka.NoLeaderEpoch)
	}
	return s.giveUpLog(t, log.Missing("%s is missing", metadataLogDir()), end)
}

// lostEnd returns a bound for what the node has acknowledged, given the end offset and last epoch
// of its log. Either is negative if it is unknown.
func (s *Manager) lostEnd(end kafka.Offset, epoch kafka.LeaderEpoch) raft.Position {
	r := &s.recovery
	all, _ := snapshot.List(s.World.Disk, metadataLogDir()) // the bound is safe without them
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

// giveUpLog durably records that the log up to end is lost, if other voters can supply it.
func (s *Manager) giveUpLog(t *task.Task, cause error, end raft.Position) (err error) {
	loss := s.recovery.loss
	if len(loss.voters) == 0 && s.Node.Cluster != nil {
		if loss.voters, err = salvageVoters(t, s.World, metadataLogDir()); err != nil {
			return err
		}
	}
	if loss.voters, err = s.member.RecoverySources(t, loss.voters); err != nil {
		return fmt.Errorf("%w: %w; %w", snapshot.ErrMetadataLog, s.store.Metadata.Describe(cause), err)
	}
	loss.Log, s.recovery.logErr = later(loss.Log, end), cause
	return s.storeLoss(t, loss)
}

// openMetadataFiles opens the metadata log and loads its snapshot. It replaces both if either is
// corrupt.
func (s *Manager) openMetadataFiles(t *task.Task) (l *log.Log, newest *image.Image, err error) {
	r := &s.recovery
	// The metadata log is durable regardless of flush.policy. Only snapshots trim it, never retention.
	settings := log.DefaultConfig()
	settings.RetentionMs = -1
	if r.logErr == nil {
		if l, err = s.store.OpenMetadataLog(t, settings); err != nil {
			return nil, nil, fmt.Errorf("open the metadata log: %w", err)
		}
		if newest, err = s.loadVerified(t, l); errors.Is(err, log.ErrCorrupt) {
			err = s.giveUpLog(t, err, s.lostEnd(l.LogEndOffset(), l.EpochAt(l.LogEndOffset()-1)))
		}
	}
	if err == nil && r.logErr != nil {
		l, err = s.replaceLog(t, settings)
		newest = image.Empty()
	}
	if err == nil && r.logErr == nil && r.loss.Log != (raft.Position{}) && !s.member.KeepsVoters() {
		err = fmt.Errorf("%w: the node has not finished recovering it from the quorum; start it with "+
			"its cluster settings and without --lost-voters", snapshot.ErrMetadataLog)
	}
	if err == nil {
		err = s.giveUpVote(t, l)
	}
	return l, newest, err
}

// loadVerified loads the newest intact snapshot, and verifies that the log continues it. An error
// that wraps log.ErrCorrupt means that it does not.
func (s *Manager) loadVerified(t *task.Task, l *log.Log) (*image.Image, error) {
	newest, corrupt, err := snapshot.Load(t, s.World.Disk, l.Dir())
	if err != nil {
		return nil, err
	}
	from := newest.Provenance().LastOffset + 1
	switch {
	case len(corrupt) > 0 && (from < l.LogStartOffset() || l.LogEndOffset() == 0):
		return nil, fmt.Errorf("%w: %w", log.ErrCorrupt, corrupt[0])
	case from < l.LogStartOffset():
		return nil, fmt.Errorf("%w: %s begins at offset %d, but its snapshots end at %d", log.ErrCorrupt,
			l.Dir(), l.LogStartOffset(), from)
	}
	// A standalone node has no use for a stricter check than that of reading the log.
	for at := from; s.Node.Cluster != nil && at < l.LogEndOffset(); {
		next, err := l.Verify(t, at, verifyBytesMax)
		if err != nil {
			return nil, fmt.Errorf("verify the metadata log: %w", err)
		}
		at = max(next, at+1)
	}
	for _, c := range l.Corruptions() {
		if c.End > from {
			return nil, c
		}
	}
	for _, c := range corrupt {
		if err := s.setAside(c.File, c); err != nil {
			return nil, err
		}
	}
	return newest, nil
}

// verifyBytesMax is the size of one step of the verification at startup.
const verifyBytesMax = 1 << 20

func (s *Manager) setAside(name string, cause error) error {
	s.recovery.started++
	s.World.Log.Warn("moving a corrupt metadata file aside", "error", cause,
		"file", s.store.Metadata.PathOf(name+nodefile.CorruptSuffix), "remedy", "check the disk")
	return s.World.Disk.Rename(name, name+nodefile.CorruptSuffix)
}

// replaceLog starts an empty log with the node's epoch and vote.
func (s *Manager) replaceLog(t *task.Task, settings log.Config) (*log.Log, error) {
	r := &s.recovery
	l, aside, err := s.store.ReplaceMetadataLog(t, settings)
	if err == nil && r.saved.Text != nil {
		err = nodefile.New(s.World.Disk, quorumStatePath(), ".tmp").Write(t, r.saved.Text)
	}
	if err != nil {
		return nil, fmt.Errorf("replace the corrupt metadata log: %w", err)
	}
	r.started, r.stateErr = r.started+1, nil // a corrupt quorum-state has moved with the directory
	s.World.Log.Warn("the metadata log is corrupt; fetching it from the quorum", "error", r.logErr,
		"moved_to", aside, "remedy", "check the disk; delete the old log once the node has recovered")
	return l, nil
}

func quorumStatePath() string { return metadataLogDir() + "/" + quorum.StateName }

// giveUpVote records that the epoch and vote are lost if quorum-state is corrupt, or missing from a
// node that has been in an epoch.
func (s *Manager) giveUpVote(t *task.Task, l *log.Log) error {
	r := &s.recovery
	if r.saved.Text != nil {
		s.store.Metadata.NoteChecksum(quorumStatePath(), r.saved.Text)
		return nil
	}
	// The log of a node that has been standalone has no quorum-state.
	loss, c := r.loss, s.Node.Cluster
	loss.Vote = c != nil && c.Roles.Controller && (r.stateErr != nil || loss.Loss != raft.Loss{} ||
		l.LogEndOffset() > 0 && (s.member.HasBeenMember() || len(c.Voters) > 1))
	if loss.Vote {
		if err := s.storeLoss(t, loss); err != nil {
			return err
		}
		s.World.Log.Warn("the quorum epoch and vote are lost; requesting the epoch from all voters",
			"file", s.store.Metadata.PathOf(quorumStatePath()))
	}
	if r.stateErr == nil {
		return nil
	}
	return s.setAside(quorumStatePath(), r.stateErr)
}

// watchMetadataFiles has the scrub verify quorum-state, and follows a recovery in progress.
func (s *Manager) watchMetadataFiles() {
	s.store.Metadata.Guard(quorumStatePath(), s.quorum.ScrubState)
	if s.recovery.loss.Loss != (raft.Loss{}) {
		s.World.Loop.Spawn("await the metadata recovery", s.awaitRecovery)
	}
}

// awaitRecovery keeps the loss file current until the quorum has cleared the loss.
func (s *Manager) awaitRecovery(t *task.Task) {
	r, warnAt := &s.recovery, t.Now().Plus(recoveryWarnInterval)
	for ; !s.Stopping; s.quorum.AwaitMove(t, t.Now().Plus(retryBackoff)) {
		if now := s.quorum.Loss; now != r.loss.Loss {
			err := s.store.Setup(func() error { return s.storeLoss(t, metadataLoss{now, r.loss.voters}) })
			if errors.Is(err, env.ErrIO) {
				s.DiskFailed(err)
				return
			} // any other error is retried
		}
		if r.loss.Loss == (raft.Loss{}) {
			s.World.Log.Info("recovered the metadata log and quorum state from the quorum")
			return
		}
		if t.Now() >= warnAt {
			warnAt = t.Now().Plus(recoveryWarnInterval)
			s.World.Log.Warn("this node has not recovered its metadata and cannot lead the quorum",
				"has_leader", s.quorum.HasLeader(), "vote_lost", r.loss.Vote,
				"remedy", "start all other voters; if they cannot elect a leader, stop this node and "+
					"restart one that has intact metadata with --lost-voters")
		}
	}
}

// MetadataRecoveries returns how many corrupt metadata logs and files startup has set aside.
func (s *Manager) MetadataRecoveries() int64 { return s.recovery.started }

// IsRecovering reports whether the node has yet to recover its metadata log or its vote.
func (s *Manager) IsRecovering() bool { return s.quorum != nil && s.quorum.Loss != raft.Loss{} }
