package storage

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
)

type countingRandom struct{ n uint64 }

func (c *countingRandom) Uint64() uint64         { c.n++; return c.n << 32 }
func (c *countingRandom) Fork(string) env.Random { return c }

// runConcurrently runs steps concurrently, and returns their errors.
func runConcurrently(steps ...func(*task.Task) error) (err error) {
	loop := task.NewLoop(0)
	defer loop.Close()
	for _, step := range steps {
		loop.Spawn("step", func(t *task.Task) {
			result := step(t)
			err = errors.Join(err, result)
		})
	}
	for loop.Turn(0) {
	}
	return err
}

func mustLoadCatalog(disk env.Disk, slack int) (f *catalogFile, status catalogStatus) {
	suite.MustSucceed(runConcurrently(func(t *task.Task) (err error) {
		f, status, err = loadCatalogFile(t, disk, &countingRandom{}, slack)
		return err
	}))
	return f, status
}

func samplePartition(n int) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: kafka.TopicID{0x71}, Partition: kafka.Partition(n)}
}

func writtenEntry(dir byte) catalogEntry {
	return catalogEntry{Dir: record.UUID{dir}, History: hadRecords}
}

// sampleCatalog returns a catalogue with every kind of slot, whose last one was appended.
func sampleCatalog() (*catalogFile, []byte) {
	disk := disktest.New()
	f, _ := mustLoadCatalog(disk, catalogSlackSlots)
	f.SetNode(catalogNode{Restored: true, Epoch: 9, Incarnations: [6][8]byte{{1}, 5: {6}}})
	f.SetStamp(catalogStamp{record.UUID{0xa}, runID{1, 2}, runID{3, 4}, runID{5, 6}, true})
	f.Set(samplePartition(1),
		catalogEntry{record.UUID{0xa}, record.UUID{0xb}, unknownHistory, true, false, true})
	suite.MustSucceed(runConcurrently(f.Commit))
	f.Set(samplePartition(2), writtenEntry(0xb))
	suite.MustSucceed(runConcurrently(f.Commit))
	return f, suite.Must(disk.Bytes(CatalogFileName))
}

func equalCatalogs(a, b catalogContents) bool {
	return a.node == b.node && slices.Equal(a.stamps, b.stamps) && slices.Equal(a.replicas, b.replicas)
}

func TestCatalogFormatIsStable(t *testing.T) {
	_, data := sampleCatalog()
	script.Check(t, "testdata/catalog_format5.txt", hex.Dump(data))
}

func TestCatalogCorruptionIsCorrectedOrDetected(t *testing.T) {
	f, data := sampleCatalog()
	for bit := range 8 * len(data) {
		flipped := bytes.Clone(data)
		flipped[bit/8] ^= 1 << (bit % 8)
		got, status := decodeCatalog(flipped)
		if status != catalogCorrected || !equalCatalogs(got, f.catalogContents) {
			t.Fatalf("bit %d: status %d, %+v", bit, status, got)
		}
	}
	for at := range data {
		garbled := bytes.Clone(data)
		garbled[at] ^= 0xff
		got, status := decodeCatalog(garbled)
		if status != catalogCorrupt || (at >= slotBytes && len(got.replicas) == 0) {
			t.Fatalf("byte %d: status %d, %+v", at, status, got)
		}
		if _, status := decodeCatalog(data[:at]); status != catalogCorrupt {
			t.Fatalf("truncated to %d bytes: status %d", at, status)
		}
	}
	copy(data[len(data)-slotBytes:], data[len(data)-2*slotBytes:])
	if _, status := decodeCatalog(data); status != catalogCorrupt {
		t.Errorf("a misplaced slot: status %d", status)
	}
}

func TestCatalogTranscript(t *testing.T) {
	var out strings.Builder
	disk := disktest.New()
	disk.Before = func(op disktest.Op) error {
		fmt.Fprintln(&out, op)
		return nil
	}
	f, _ := mustLoadCatalog(disk, catalogSlackSlots)
	step := func(title string, steps ...func(*task.Task) error) {
		fmt.Fprintln(&out, "#", title)
		suite.NoError(t, runConcurrently(steps...))
	}
	setAll := func(e catalogEntry) (steps []func(*task.Task) error) {
		for n := range 100 {
			steps = append(steps, func(t *task.Task) error {
				f.Set(samplePartition(n), e)
				return f.Commit(t)
			})
		}
		return steps
	}
	scrub := func(t *task.Task) error {
		corrupt, err := f.Scrub(t)
		fmt.Fprintln(&out, "# corrupt:", corrupt)
		return err
	}
	f.SetNode(catalogNode{})
	step("startup", f.Commit)
	step("100 replicas are created", setAll(catalogEntry{Dir: record.UUID{1}})...)
	step("they get records concurrently", setAll(writtenEntry(1))...)
	step("scrub", scrub)
	suite.NoError(t, disk.Corrupt(CatalogFileName, 1000))
	step("scrub after a bit flip", scrub)
	step("they are deleted", setAll(catalogEntry{})...)
	step("shutdown", f.Sync)
	script.Check(t, "testdata/catalog_transcript.txt", out.String())
}

// A power loss at any disk operation leaves the committed entries and a prefix of later changes,
// and never looks like corruption.
//
//soak:random
func TestPowerLossKeepsCommittedEntries(t *testing.T) {
	const replicas, slack = 6, 12
	rapid.Check(t, func(t *rapid.T) {
		disk := disktest.New()
		f, _ := mustLoadCatalog(disk, slack)
		f.SetNode(catalogNode{})
		suite.MustSucceed(runConcurrently(f.Commit))
		var now [replicas]catalogEntry
		possible := [][replicas]catalogEntry{now}
		crash := func() {
			image := disk.PowerLoss(func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "outcome") })
			recovered, status := mustLoadCatalog(image, slack)
			var got [replicas]catalogEntry
			for n := range got {
				got[n] = recovered.Entry(samplePartition(n))
			}
			if status != catalogIntact || !slices.Contains(possible, got) {
				t.Errorf("status %d, entries %v", status, got)
			}
		}
		disk.Before = func(op disktest.Op) error {
			crash()
			// The seal is overwritten within a sector, which cannot be torn.
			mayFail := op.Kind != "sync" && op.Position != sealSlot*slotBytes
			if mayFail && rapid.IntRange(0, 7).Draw(t, "full") == 7 {
				return env.ErrNoSpace
			}
			return nil
		}
		for range 12 {
			for range rapid.IntRange(1, 10).Draw(t, "changes") {
				n := rapid.IntRange(0, replicas-1).Draw(t, "replica")
				entries := []catalogEntry{{}, writtenEntry(1), writtenEntry(2)}
				now[n] = rapid.SampledFrom(entries).Draw(t, "entry")
				f.Set(samplePartition(n), now[n])
				possible = append(possible, now)
			}
			if runConcurrently(f.Commit) == nil {
				possible = possible[len(possible)-1:]
			}
			crash()
		}
	})
}

func TestCatalogSizeIsBounded(t *testing.T) {
	const slack = 16
	for _, entry := range []catalogEntry{writtenEntry(1), {Dir: record.UUID{1}}} {
		disk := disktest.New()
		f, _ := mustLoadCatalog(disk, slack)
		for n := range 500 {
			f.Set(samplePartition(n), entry)
			f.Set(samplePartition(n-1), catalogEntry{})
			suite.NoError(t, runConcurrently(f.Commit))
			data, _ := disk.Bytes(CatalogFileName)
			if len(data) > 2*slack*slotBytes || len(f.pending) > slack {
				t.Fatalf("%d bytes and %d pending changes for one replica", len(data), len(f.pending))
			}
		}
	}
}

func FuzzDecodeCatalog(f *testing.F) {
	_, data := sampleCatalog()
	f.Add(data, false)
	f.Add(data, true)
	f.Fuzz(func(t *testing.T, input []byte, fixChecksums bool) {
		data := bytes.Clone(input)
		for n := 0; fixChecksums && n < len(data)/slotBytes; n++ {
			appendSlot(data[:n*slotBytes], slot(data[n*slotBytes:]), (*slot)(data).uint64At(4), n)
		}
		first, _ := decodeCatalog(data)
		second, status := decodeCatalog(first.encode(1))
		if status != catalogIntact || !equalCatalogs(first, second) {
			t.Errorf("status %d; %+v became %+v", status, first, second)
		}
	})
}
