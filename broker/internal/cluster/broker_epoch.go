package cluster

import (
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/shard"
	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A broker proves that its logs are complete with the epoch of its previous registration. A clean
// shutdown leaves it in .kafka_cleanshutdown, as in Apache Kafka. With flush.policy=durable a crash
// loses nothing either, so the epoch is also stored at startup:
//
//	store the incarnation ID -> register -> store the new epoch -> replicate
//
// After a crash between the two writes, the next process repeats the registration with the stored
// incarnation ID, and the controller returns the epoch that it has assigned to it.
const (
	epochFileName     = "odradek.broker-epoch"
	epochFileFormat   = "epoch=%d pending=%x "
	epochFileBytesMax = 256
)

// epochFile is the content of that file.
type epochFile struct {
	// epoch is the PreviousBrokerEpoch to send after a crash; -1 if there is no file.
	epoch kafka.BrokerEpoch
	// pending is the incarnation ID of a registration whose result is unknown, or zero.
	pending [16]byte
}

func (f epochFile) encode() []byte {
	text := fmt.Appendf(nil, epochFileFormat, f.epoch, f.pending)
	return fmt.Appendf(text, "crc=%08x\n", crc32.ChecksumIEEE(text))
}

// decodeEpochFile treats a corrupt file as an unclean shutdown.
func decodeEpochFile(text string) (f epochFile) {
	var pending []byte
	_, err := fmt.Sscanf(text, epochFileFormat, &f.epoch, &pending)
	if copy(f.pending[:], pending); err != nil || string(f.encode()) != text {
		return epochFile{epoch: controller.UncleanEpoch}
	}
	return f
}

// registerWithEpoch registers this process with its PreviousBrokerEpoch, and stores the new epoch.
func (s *Manager) registerWithEpoch(t *task.Task, request *kmsg.BrokerRegistrationRequest) error {
	previous, err := s.previousEpoch(t)
	if err != nil {
		return fmt.Errorf("read %s: %w", epochFileName, err)
	}
	if previous.pending != [16]byte{} {
		repeated := *request
		repeated.IncarnationID, repeated.PreviousBrokerEpoch = previous.pending, int64(previous.epoch)
		if err := s.sendRegistration(t, &repeated); err != nil {
			return err
		}
		previous.epoch = s.registered
	}
	if err := s.storeEpoch(t, epochFile{previous.epoch, request.IncarnationID}); err != nil {
		return err
	}
	request.PreviousBrokerEpoch = int64(previous.epoch)
	if err := s.sendRegistration(t, request); err != nil {
		return err
	}
	next := epochFile{epoch: controller.UncleanEpoch}
	if s.Node.FlushDurable {
		next.epoch = s.registered
	}
	if err := s.storeEpoch(t, next); err != nil {
		return err
	}
	return s.awaitRegistration(t)
}

// previousEpoch combines the file with what recovery has found.
func (s *Manager) previousEpoch(t *task.Task) (epochFile, error) {
	stored, err := loadEpochFile(t, s.World.Disk)
	switch clean, incomplete := s.store.LastShutdown(); {
	case incomplete:
		stored = epochFile{epoch: controller.UncleanEpoch}
	case clean > stored.epoch:
		stored = epochFile{epoch: clean}
	}
	return stored, err
}

func loadEpochFile(t *task.Task, disk env.Disk) (epochFile, error) {
	file, err := disk.Open(epochFileName)
	if errors.Is(err, env.ErrNotExist) {
		return epochFile{epoch: -1}, nil
	}
	if err != nil {
		return epochFile{}, err
	}
	defer file.Close()
	text := make([]byte, min(file.Size(), epochFileBytesMax))
	n, err := file.ReadAt(t, text, 0)
	return decodeEpochFile(string(text[:n])), err
}

// storeEpoch replaces the file durably. It waits while the disk is full.
func (s *Manager) storeEpoch(t *task.Task, f epochFile) error {
	for {
		err := env.ReplaceFile(t, s.World.Disk, epochFileName, epochFileName+".new", f.encode())
		if err == nil {
			err = s.World.Disk.SyncDir(t, "")
		}
		if err == nil {
			return nil
		}
		if !shard.IsFullDisk(err) {
			return fmt.Errorf("write %s: %w", epochFileName, err)
		}
		s.World.Log.Error("cannot store the broker epoch", "error", err, "remedy", "free disk space")
		t.Sleep(retryBackoff)
	}
}

// ShutdownEpoch returns the broker epoch for the clean shutdown marker, or -1 if this process has
// not registered.
func (s *Manager) ShutdownEpoch() kafka.BrokerEpoch {
	if s.Serving {
		return s.BrokerEpoch()
	}
	return s.registered
}
