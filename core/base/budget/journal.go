package budget

// The journals on a volume take at most 3/32 of it. The emergency reserve and the free space at
// which a disk counts as full take 1/64 each, so that seven eighths remain for records.
//
// A batch may take half of a journal file, and a follower must store every batch that its leader
// has accepted. The size of the files is therefore reduced last: first the default number of
// shards, and then the number of files.
const (
	// These are the defaults of package journal.
	journalFileBytesMax = 64 << 20
	journalFilesMax     = 8
	// journalFileBytesMin admits a metadata batch, and four times the default of max.message.bytes.
	journalFileBytesMin = 8 << 20
	journalFilesMin     = 3

	// JournalBytesMin is the size to which the smallest journal grows.
	JournalBytesMin = journalFilesMin * journalFileBytesMin
	// VolumeBytesPerJournal is the share of a volume with which a journal has files of the full size.
	VolumeBytesPerJournal = journalFilesMin * journalFileBytesMax / 3 * 32
)

// JournalSize returns the size and the maximum number of the files of each journal on a volume. A
// volume of 0 bytes has an unknown size.
func JournalSize(volumeBytes int64, journals int) (fileBytes int64, files int) {
	if volumeBytes == 0 {
		return journalFileBytesMax, journalFilesMax
	}
	share := volumeBytes / 32 * 3 / int64(journals)
	files = int(min(max(share/journalFileBytesMax, journalFilesMin), journalFilesMax))
	const mib = 1 << 20
	fileBytes = share / int64(files) / mib * mib
	return min(max(fileBytes, journalFileBytesMin), journalFileBytesMax), files
}
