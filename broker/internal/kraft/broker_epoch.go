package kraft

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/nodefile"
	"odradek/core/shard"
	"odradek/core/task"
)

// A broker proves that its logs are complete by sending the epoch of its previous registration. A
// clean shutdown stores that epoch in .kafka_cleanshutdown, as in Apache Kafka. With
// flush.policy=durable a crash loses nothing either, so the epoch is also stored at startup:
//
//	store the incarnation ID -> register -> store the new epoch -> replicate
//
// After a crash between the two writes, the next process repeats the registration with the stored
// incarnation ID, and the controller returns the epoch that it assigned to that ID.
const (
	epochFileName     = "odradek.broker-epoch"
	epochFileFormat   = "epoch=%d pending=%x "
	epochFileBytesMax = 256
)

// epochFile is the content of epochFileName.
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

// decodeEpochFile parses the file, correcting a single flipped bit. It treats any other corruption
// as an unclean shutdown.
func decodeEpochFile(text []byte) epochFile {
	f, ok := parseEpochFile(text)
	for bit := 0; !ok && bit < 8*len(text); bit++ {
		flipped := bytes.Clone(text)
		flipped[bit/8] ^= 1 << (bit % 8)
		f, ok = parseEpochFile(flipped)
	}
	if !ok {
		return epochFile{epoch: controller.UncleanEpoch}
	}
	return f
}

func parseEpochFile(text []byte) (f epochFile, ok bool) {
	var pending []byte
	_, err := fmt.Sscanf(string(text), epochFileFormat, &f.epoch, &pending)
	copy(f.pending[:], pending)
	return f, err == nil && bytes.Equal(f.encode(), text)
}

// registerWithEpoch registers this process with its PreviousBrokerEpoch, and stores the new epoch.
func (m *Manager) registerWithEpoch(t *task.Task, request *kmsg.BrokerRegistrationRequest) error {
	m.epochFile = m.store.Metadata.NodeFile(epochFileName, ".new")
	previous, err := m.previousEpoch(t)
	if err != nil {
		return err
	}
	// The new registration replaces the one that would reveal a restored backup.
	for m.store.HasRegistered() && !m.hasLoadedCommitted() && !m.Stopping {
		_ = m.metadataLoader.advanced.Wait(t, t.Now().Plus(retryBackoff), "the node's last registration")
	}
	img := m.metadataLoader.image
	if m.store.CompareFirstWrites(firstWritesOf(img.Broker(m.Node.NodeID))) {
		previous = epochFile{epoch: controller.UncleanEpoch}
	}
	err = m.store.PrepareRegistration(t, img, previous.pending, request.IncarnationID)
	if err != nil {
		return err
	}
	if previous.pending != [16]byte{} {
		repeated := *request
		repeated.IncarnationID, repeated.PreviousBrokerEpoch = previous.pending, int64(previous.epoch)
		if err := m.sendRegistration(t, &repeated); err != nil {
			return err
		}
		previous.epoch = m.registered
	}
	if err := m.storeEpoch(t, epochFile{previous.epoch, request.IncarnationID}); err != nil {
		return err
	}
	request.PreviousBrokerEpoch = int64(previous.epoch)
	if err := m.sendRegistration(t, request); err != nil {
		return err
	}
	next := epochFile{epoch: controller.UncleanEpoch}
	if m.Node.FlushDurable {
		next.epoch = m.registered
	}
	if err := m.storeEpoch(t, next); err != nil {
		return err
	}
	return m.awaitRegistration(t)
}

// previousEpoch returns the epoch to send as PreviousBrokerEpoch. It starts from the epoch file. If
// log recovery found the logs incomplete, it returns UncleanEpoch instead, and if the clean
// shutdown marker has a higher epoch, it returns that one.
func (m *Manager) previousEpoch(t *task.Task) (epochFile, error) {
	stored, err := m.loadEpochFile(t)
	switch clean, incomplete := m.store.LastShutdown(); {
	case incomplete:
		stored = epochFile{epoch: controller.UncleanEpoch}
	case clean > stored.epoch:
		stored = epochFile{epoch: clean}
	}
	return stored, err
}

func (m *Manager) loadEpochFile(t *task.Task) (epochFile, error) {
	text, err := nodefile.Read(t, m.World.Disk, epochFileName, epochFileBytesMax)
	if errors.Is(err, env.ErrNotExist) {
		return epochFile{epoch: -1}, nil
	}
	f := decodeEpochFile(text)
	if err == nil && !bytes.Equal(f.encode(), text) {
		m.World.Log.Warn("the stored broker epoch is corrupt",
			"corrected", f != epochFile{epoch: controller.UncleanEpoch},
			"file", m.store.Metadata.PathOf(epochFileName), "remedy", "check the disk")
	}
	return f, err
}

// storeEpoch replaces the file durably. It waits while the disk is full.
func (m *Manager) storeEpoch(t *task.Task, f epochFile) error {
	for {
		err := m.epochFile.Write(t, f.encode())
		if err == nil {
			return nil
		}
		if !shard.IsFullDisk(err) {
			return fmt.Errorf("write %s: %w", epochFileName, err)
		}
		m.World.Log.Error("cannot store the broker epoch", "error", err, "remedy", "free disk space")
		t.Sleep(retryBackoff)
	}
}

// ShutdownEpoch returns the broker epoch for the clean shutdown marker, or -1 if this process has
// not registered.
func (m *Manager) ShutdownEpoch() kafka.BrokerEpoch {
	if m.Serving {
		return m.BrokerEpoch()
	}
	return m.registered
}
