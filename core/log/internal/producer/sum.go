package producer

// SnapshotSum is what a log has recorded about the snapshot at a segment's base offset: its CRC, or
// one of the constants below. The file names neither its log nor its offset, so after a lost or
// misdirected write it can hold another snapshot that is valid in itself. States store the values.
type SnapshotSum int64

const (
	// Unrecorded means that no snapshot was written, or that a crash preceded the next State.
	Unrecorded SnapshotSum = 0
	// Adopted means that the segment is from a log without a State, or from an earlier release.
	Adopted SnapshotSum = 1

	recordedBit SnapshotSum = 1 << 32
)

// IsRecorded reports whether s is the CRC of a snapshot.
func (s SnapshotSum) IsRecorded() bool { return s&recordedBit != 0 }

func sumOf(crc uint32) SnapshotSum { return recordedBit | SnapshotSum(crc) }
