package salvage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/task"
)

func batchAt(base kafka.Offset, values ...string) batch.Batch {
	builder := batch.NewBuilder()
	for _, value := range values {
		builder.Append(1000, []byte("key"), []byte(value))
	}
	b := slices.Clone(builder.Build())
	binary.BigEndian.PutUint64(b, uint64(base))
	return b
}

// compacted returns a batch of two offsets that has only its first record.
func compacted(base kafka.Offset, value string) batch.Batch {
	b := batchAt(base, value)
	binary.BigEndian.PutUint32(b[bodyAt+2:], 1)
	sum := crc32.Checksum(b[bodyAt:], crc32.MakeTable(crc32.Castagnoli))
	binary.BigEndian.PutUint32(b[bodyAt-4:], sum)
	return b
}

// certain returns the result of Identify if that is certain.
func certain(stored []byte, copies []batch.Batch) []byte {
	if found, isCertain := Identify(stored, copies); isCertain {
		return slices.Concat(found...)
	}
	return nil
}

// placesBatch reports whether a byte is part of the base offset or the leader epoch.
func placesBatch(at int) bool {
	return at < lengthAt || (at >= batch.PrefixSize && at < batch.PrefixSize+4)
}

func TestIdentifyRestoresAnyWrongByte(t *testing.T) {
	copies := []batch.Batch{batchAt(3, "one"), batchAt(4, "two"), batchAt(5, "one", "two")}
	want := copies[1]
	for at := range want {
		for _, mask := range []byte{1, 0x80, 0x5a} {
			stored := slices.Clone(want)
			stored[at] ^= mask
			found, isCertain := Identify(stored, copies)
			if got := slices.Concat(found...); !bytes.Equal(got, want) || isCertain == placesBatch(at) {
				t.Fatalf("byte %d, mask %x: got %x, certain: %v", at, mask, got, isCertain)
			}
		}
	}
}

// The other replica has a batch and its retry, and compaction has left only the retry here.
func TestIdentifyNeverMovesADuplicate(t *testing.T) {
	copies := []batch.Batch{batchAt(3, "one", "two"), batchAt(9, "one", "two")}
	want := copies[1]
	for at := range want {
		stored := slices.Clone(want)
		stored[at] ^= 0x40
		got := certain(stored, copies)
		if (got != nil || at >= batch.PrefixSize+4) && !bytes.Equal(got, want) {
			t.Errorf("byte %d: got %x", at, got)
		}
	}
}

// The stored batch belongs at offset 9. The copy at offset 3 is its duplicate from an older epoch.
func TestIdentifyRejectsAnUncertainOffset(t *testing.T) {
	inEpoch7 := func(base kafka.Offset) batch.Batch {
		b := batchAt(base, "one")
		binary.BigEndian.PutUint32(b[batch.PrefixSize:], 7)
		return b
	}
	both := []batch.Batch{batchAt(3, "one"), inEpoch7(9)}
	for name, found := range map[string][]byte{
		"the duplicate's offset":          certain(inEpoch7(3), both),
		"that offset, and a missing copy": certain(inEpoch7(3), both[:1]),
		"any offset, and a missing copy":  certain(inEpoch7(73), []batch.Batch{inEpoch7(3)}),
	} {
		if found != nil {
			t.Errorf("%s: identified as %x", name, found)
		}
	}
}

func TestIdentifyRejectsOtherBatches(t *testing.T) {
	flip := func(b batch.Batch, positions ...int) batch.Batch {
		for _, at := range positions {
			b[at] ^= 1
		}
		return b
	}
	copies := []batch.Batch{batchAt(3, "one"), batchAt(5, "one", "two")}
	for name, stored := range map[string]batch.Batch{
		"a missing batch of the same size":      flip(batchAt(4, "two"), 70),
		"a missing batch of the same content":   flip(batchAt(4, "one"), 70),
		"a diverging batch":                     flip(batchAt(3, "two"), 70),
		"a batch that compaction has rewritten": flip(compacted(5, "one"), 70),
		"zeros":                                 make(batch.Batch, len(copies[0])),
	} {
		if found := certain(stored, copies); found != nil {
			t.Errorf("%s is identified as %x", name, found)
		}
	}
}

func TestFilesSkipCorruption(t *testing.T) {
	var intact []byte
	for base := range kafka.Offset(6) {
		intact = append(intact, batchAt(10+base, "value")...)
	}
	size := len(intact) / 6
	for name, at := range map[string]int{"base offset": 7, "length": 10, "magic": 16, "record": 70} {
		t.Run(name, func(t *testing.T) {
			stored := slices.Clone(intact[:len(intact)-1]) // the last batch is torn
			// changes the second batch's field; a base offset of 11 becomes 13
			stored[size+at] ^= 6
			loop, disk, done := task.NewLoop(1), disktest.New(), false
			files := Files{Disk: disk, Dir: "orders-0"}
			loop.Spawn("test", func(on *task.Task) {
				err := errors.Join(disk.MakeDir("orders-0"), disk.MakeDir("copy"))
				file, _ := disk.Create(fileName(files.Dir, 10, ".log"))
				if err = errors.Join(err, file.WriteAt(stored, 0), files.Copy(on, 14, "copy")); err != nil {
					t.Error(err)
				}
				found, err := files.Read(on, 13, 1<<20)
				if err != nil || int(found.Position) != 3*size || int(found.Length) != 2*size {
					t.Errorf("Read: %+v, %v", found, err)
				}
				if _, err := files.Read(on, 15, 1<<20); !errors.Is(err, ErrNoBatch) {
					t.Errorf("Read of the torn batch: %v", err)
				}
				if end, _, err := files.End(on); end != 15 || err != nil {
					t.Errorf("End: %d, %v", end, err)
				}
				done = true
			})
			for !done {
				loop.Turn(loop.Now())
			}
			if got, _ := disk.Bytes(fileName("copy", 10, ".log")); !bytes.Equal(got, intact[4*size:5*size]) {
				t.Errorf("Copy has written %x", got)
			}
		})
	}
}
