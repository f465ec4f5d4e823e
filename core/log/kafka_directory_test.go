package log_test

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"odradek/core/journal/disktest"
	"odradek/core/log"
	"odradek/core/task"
)

// oldMessage returns a record in message format v0 or v1.
func oldMessage(offset int64, magic byte) []byte {
	message := []byte{magic, 0} // attributes: uncompressed
	if magic == 1 {
		message = binary.BigEndian.AppendUint64(message, 1_500_000_000_000)
	}
	message = append(message, 0, 0, 0, 1, 'k', 0, 0, 0, 5, 'v', 'a', 'l', 'u', 'e')
	bytes := binary.BigEndian.AppendUint64(nil, uint64(offset))
	bytes = binary.BigEndian.AppendUint32(bytes, uint32(4+len(message)))
	bytes = binary.BigEndian.AppendUint32(bytes, crc32.ChecksumIEEE(message))
	return append(bytes, message...)
}

// Recovery must not mistake records in an old message format for a torn write and truncate them,
// even above the recovery point. The log keeps them, and goes offline with an error that names the
// format.
func TestOldMessageFormats(t *testing.T) {
	torn := oldMessage(0, 1)
	torn[len(torn)-1]++
	tests := []struct {
		name   string
		bytes  []byte
		failed string
	}{
		{"v0", slices.Concat(oldMessage(0, 0), oldMessage(1, 0)), "at 0: "},
		{"v1", slices.Concat(oldMessage(0, 1), oldMessage(1, 1)), "message format v1"},
		{"v1 after v2", slices.Concat(records(1, 100, 1), oldMessage(1, 1)), "message format v1"},
		{"a torn one", torn, ""},
		{"a torn header of v2", append(records(1, 100, 1)[:12:12], make([]byte, 500)...), ""},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			const name = "orders-0/00000000000000000000.log"
			disk := kafkaDirectory(t)
			put(t, disk, name, test.bytes)
			withLog(t, disk, tiny(), func(_ *task.Task, _ *node, l *log.Log) {
				after, err := disk.Bytes(name)
				if err != nil {
					t.Fatal(err)
				}
				if test.failed == "" {
					if l.Failed() != nil || len(after) != 0 {
						t.Errorf("%d bytes are left: %v", len(after), l.Failed())
					}
					return
				}
				if !errors.Is(l.Failed(), log.ErrCorrupt) ||
					!strings.Contains(l.Failed().Error(), test.failed) {
					t.Errorf("failed: %v", l.Failed())
				}
				if string(after) != string(test.bytes) {
					t.Errorf("%d bytes of %d are left", len(after), len(test.bytes))
				}
			})
		})
	}
}

// kafkaDirectory returns a log directory with one partition that has no segments.
func kafkaDirectory(t *testing.T) *disktest.Disk {
	t.Helper()
	disk := disktest.New()
	if err := disk.MakeDir("orders-0"); err != nil {
		t.Fatal(err)
	}
	put(t, disk, "orders-0/partition.metadata",
		[]byte("version: 0\ntopic_id: "+partition(0).Topic.String()+"\n"))
	return disk
}

// Every startup removes Kafka's .deleted files, not only the first.
func TestKafkaDeletedFilesAreRemoved(t *testing.T) {
	disk := kafkaDirectory(t)
	put(t, disk, "orders-0/00000000000000000000.log", records(1, 100, 1))
	for range 2 {
		for _, suffix := range []string{".log", ".index", ".timeindex", ".snapshot"} {
			put(t, disk, "orders-0/00000000000000000007"+suffix+".deleted", []byte("something"))
		}
		withLog(t, disk, tiny(), func(_ *task.Task, _ *node, l *log.Log) {
			if l.Failed() != nil || l.LogEndOffset() != 1 {
				t.Errorf("the log ends at %d: %v", l.LogEndOffset(), l.Failed())
			}
		})
		entries, err := disk.List("orders-0")
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			if strings.HasSuffix(e.Name, ".deleted") {
				t.Errorf("%s is left", e.Name)
			}
		}
		disk = disk.Kill()
	}
}

// A log without a State keeps only the producer snapshots of its segments and of its end.
func TestScanRemovesUnusedFiles(t *testing.T) {
	disk := kafkaDirectory(t)
	put(t, disk, "orders-0/00000000000000000000.log", records(3, 100, 1))
	kept := map[string]bool{"00000000000000000001.snapshot": false,
		"00000000000000000002.snapshot.tmp": false, "00000000000000000003.snapshot": true,
		"00000000000000000000.log.cleaned": false, "notes.txt": true}
	for name := range kept {
		put(t, disk, "orders-0/"+name, []byte("something"))
	}
	withLog(t, disk, tiny(), func(*task.Task, *node, *log.Log) {
		for name, want := range kept {
			if _, err := disk.Bytes("orders-0/" + name); (err == nil) != want {
				t.Errorf("%s: %v, want it kept: %v", name, err, want)
			}
		}
	})
}

// Kafka creates its checkpoints empty, and some stay empty.
func TestEmptyCheckpoints(t *testing.T) {
	disk := kafkaDirectory(t)
	put(t, disk, "orders-0/00000000000000000000.log", records(1, 100, 1))
	for _, name := range []string{"orders-0/leader-epoch-checkpoint", "cleaner-offset-checkpoint",
		"log-start-offset-checkpoint", "recovery-point-offset-checkpoint"} {
		put(t, disk, name, nil)
	}
	withLog(t, disk, tiny(), func(_ *task.Task, _ *node, l *log.Log) {
		if l.Failed() != nil || l.LogEndOffset() != 1 {
			t.Errorf("the log ends at %d: %v", l.LogEndOffset(), l.Failed())
		}
	})
}
