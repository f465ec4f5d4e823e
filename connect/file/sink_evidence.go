package file

import (
	"strings"

	"odradek/connect"
	"odradek/connect/internal/extension"
)

// witnessesMax is the number of partitions whose witnesses fit into a journal slot. Without them, a
// file is compared with its topic only by the timestamp of the last record.
const witnessesMax = 1800

var _ extension.EvidenceKeeper = (*fileSink)(nil)

// UseWorker implements extension.EvidenceKeeper.
func (s *fileSink) UseWorker(w extension.WorkerEvidence) { s.worker = w }

// StoredWitness implements extension.EvidenceKeeper.
func (s *fileSink) StoredWitness(p connect.TopicPartition) string { return s.partitions[p].witness }

// addEvidence adds the worker's state to the journal's offsets of the assigned partitions.
func (s *fileSink) addEvidence(offsets []progress) {
	if s.worker == nil || len(offsets) > witnessesMax {
		return
	}
	for i := range offsets {
		p := &offsets[i]
		if s.partitions[p.partition()] == nil {
			continue
		}
		p.Witness = s.worker.Witness(p.partition(), p.Offset)
	}
}

// receipt returns Token without the white space that releases 0.4 to 0.6 have appended.
func (p progress) receipt() string { return strings.TrimSpace(p.Token) }
