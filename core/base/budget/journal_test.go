package budget

import "testing"

func TestJournalSize(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	for _, c := range []struct {
		volume    int64
		journals  int
		fileBytes int64
		files     int
	}{
		{0, 64, 64 * mib, 8}, {1 << 62, 64, 64 * mib, 8}, {100 * gib, 16, 64 * mib, 8},
		{8 * gib, 2, 64 * mib, 6}, {VolumeBytesPerJournal, 1, 64 * mib, 3},
		{gib, 1, 32 * mib, 3}, {512 * mib, 1, 16 * mib, 3}, {gib, 8, 8 * mib, 3},
	} {
		fileBytes, files := JournalSize(c.volume, c.journals)
		if fileBytes != c.fileBytes || files != c.files {
			t.Errorf("%+v: got %d files of %d bytes", c, files, fileBytes)
		}
	}
}
