package catalog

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
	"odradek/internal/testing/script"
	"odradek/internal/testing/suite"
	_ "odradek/internal/testing/suite/fixedseed"
)

type counter struct{ n uint64 }

func (c *counter) Uint64() uint64         { c.n++; return c.n << 32 }
func (c *counter) Fork(string) env.Random { return c }

// run runs steps concurrently, and returns their errors.
func run(steps ...func(*task.Task) error) (err error) {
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

func load(disk env.Disk, slack int) (f *File, status Status) {
	suite.MustSucceed(run(func(t *task.Task) (err error) {
		f, status, err = Load(t, disk, &counter{}, slack)
		return err
	}))
	return f, status
}

func partition(n int) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: kafka.TopicID{0x71}, Partition: kafka.Partition(n)}
}

func written(dir byte) Entry { return Entry{Dir: record.UUID{dir}, History: HadRecords} }

// sample returns a catalogue with every kind of slot, whose last one was appended.
func sample() (*File, []byte) {
	disk := disktest.New()
	f, _ := load(disk, SlackSlots)
	f.SetNode(Node{Restored: true, Epoch: 9, Incarnations: [6][8]byte{{1}, 5: {6}}})
	f.SetStamp(Stamp{record.UUID{0xa}, Run{1, 2}, Run{3, 4}, Run{5, 6}, true})
	f.Set(partition(1), Entry{record.UUID{0xa}, record.UUID{0xb}, Unknown, true, false, true})
	suite.MustSucceed(run(f.Commit))
	f.Set(partition(2), written(0xb))
	suite.MustSucceed(run(f.Commit))
	return f, suite.Must(disk.Bytes(FileName))
}

func equal(a, b contents) bool {
	return a.node == b.node && slices.Equal(a.stamps, b.stamps) && slices.Equal(a.replicas, b.replicas)
}

func TestFormatIsStable(t *testing.T) {
	_, data := sample()
	script.Check(t, "testdata/format5.txt", hex.Dump(data))
}

func TestCorruptionIsCorrectedOrDetected(t *testing.T) {
	f, data := sample()
	for bit := range 8 * len(data) {
		flipped := bytes.Clone(data)
		flipped[bit/8] ^= 1 << (bit % 8)
		if got, status := decode(flipped); status != Corrected || !equal(got, f.contents) {
			t.Fatalf("bit %d: status %d, %+v", bit, status, got)
		}
	}
	for at := range data {
		garbled := bytes.Clone(data)
		garbled[at] ^= 0xff
		got, status := decode(garbled)
		if status != Corrupt || (at >= slotBytes && len(got.replicas) == 0) {
			t.Fatalf("byte %d: status %d, %+v", at, status, got)
		}
		if _, status := decode(data[:at]); status != Corrupt {
			t.Fatalf("truncated to %d bytes: status %d", at, status)
		}
	}
	copy(data[len(data)-slotBytes:], data[len(data)-2*slotBytes:])
	if _, status := decode(data); status != Corrupt {
		t.Errorf("a misplaced slot: status %d", status)
	}
}

func TestTranscript(t *testing.T) {
	var out strings.Builder
	disk := disktest.New()
	disk.Before = func(op disktest.Op) error {
		fmt.Fprintln(&out, op)
		return nil
	}
	f, _ := load(disk, SlackSlots)
	step := func(title string, steps ...func(*task.Task) error) {
		fmt.Fprintln(&out, "#", title)
		suite.NoError(t, run(steps...))
	}
	setAll := func(e Entry) (steps []func(*task.Task) error) {
		for n := range 100 {
			steps = append(steps, func(t *task.Task) error {
				f.Set(partition(n), e)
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
	f.SetNode(Node{})
	step("startup", f.Commit)
	step("100 replicas are created", setAll(Entry{Dir: record.UUID{1}})...)
	step("they get records concurrently", setAll(written(1))...)
	step("scrub", scrub)
	suite.NoError(t, disk.Damage(FileName, 1000))
	step("scrub after a bit flip", scrub)
	step("they are deleted", setAll(Entry{})...)
	step("shutdown", f.Sync)
	script.Check(t, "testdata/transcript.txt", out.String())
}

// A power loss at any disk operation leaves the committed entries and a prefix of later changes,
// and never looks like corruption.
//
//soak:random
func TestPowerLossKeepsCommittedEntries(t *testing.T) {
	const replicas, slack = 6, 12
	rapid.Check(t, func(t *rapid.T) {
		disk := disktest.New()
		f, _ := load(disk, slack)
		f.SetNode(Node{})
		suite.MustSucceed(run(f.Commit))
		var now [replicas]Entry
		possible := [][replicas]Entry{now}
		crash := func() {
			image := disk.PowerLoss(func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "outcome") })
			recovered, status := load(image, slack)
			var got [replicas]Entry
			for n := range got {
				got[n] = recovered.Entry(partition(n))
			}
			if status != Intact || !slices.Contains(possible, got) {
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
				now[n] = rapid.SampledFrom([]Entry{{}, written(1), written(2)}).Draw(t, "entry")
				f.Set(partition(n), now[n])
				possible = append(possible, now)
			}
			if run(f.Commit) == nil {
				possible = possible[len(possible)-1:]
			}
			crash()
		}
	})
}

func TestSizeIsBounded(t *testing.T) {
	const slack = 16
	for _, entry := range []Entry{written(1), {Dir: record.UUID{1}}} {
		disk := disktest.New()
		f, _ := load(disk, slack)
		for n := range 500 {
			f.Set(partition(n), entry)
			f.Set(partition(n-1), Entry{})
			suite.NoError(t, run(f.Commit))
			data, _ := disk.Bytes(FileName)
			if len(data) > 2*slack*slotBytes || len(f.pending) > slack {
				t.Fatalf("%d bytes and %d pending changes for one replica", len(data), len(f.pending))
			}
		}
	}
}

func FuzzDecode(f *testing.F) {
	_, data := sample()
	f.Add(data, false)
	f.Add(data, true)
	f.Fuzz(func(t *testing.T, input []byte, fixChecksums bool) {
		data := bytes.Clone(input)
		for n := 0; fixChecksums && n < len(data)/slotBytes; n++ {
			appendSlot(data[:n*slotBytes], slot(data[n*slotBytes:]), (*slot)(data).uint64At(4), n)
		}
		first, _ := decode(data)
		if second, status := decode(first.encode(1)); status != Intact || !equal(first, second) {
			t.Errorf("status %d; %+v became %+v", status, first, second)
		}
	})
}
