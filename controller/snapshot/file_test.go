package snapshot

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// A cluster formatted with --standalone stores its voters only in the log. Kafka cannot restart on
// such a directory unless snapshots include the voters.
func TestSnapshotIncludesVoters(t *testing.T) {
	voters := []record.VoterNode{{Voter: record.Voter{ID: 1, DirectoryID: record.UUID{5}},
		Endpoints: []record.Endpoint{{Name: "CONTROLLER", Host: "127.0.0.1", Port: 9093}}, KRaftMax: 1}}
	want := image.Quorum{KRaftVersion: 1, Voters: voters}
	delta := image.Empty().Begin()
	if err := delta.Apply(&record.BeginTransactionRecord{}); err != nil {
		t.Fatal(err)
	}
	delta.ApplyControl(&record.KRaftVersion{Level: 1})
	delta.ApplyControl(&record.Voters{Voters: voters})
	if err := delta.Apply(&record.AbortTransactionRecord{}); err != nil {
		t.Fatal(err) // an abort does not roll back control records
	}
	written, _, err := delta.Finish(image.Provenance{LastOffset: 9, LeaderEpoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	read := image.Empty().Begin()
	for _, b := range Batches(written, RecordsPerBatch) {
		if err := ApplyBatch(read, b); err != nil {
			t.Fatal(err)
		}
	}
	loaded, _, err := read.Finish(image.Provenance{})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, loaded.Quorum()); diff != "" {
		t.Error(diff)
	}
}

// A misdirected write must count as corruption, from which a node can recover.
func TestBatchesOfAnotherFileAreCorruption(t *testing.T) {
	builder := batch.NewBuilder()
	builder.Append(1000, nil, []byte{0})
	foreign := builder.Build()
	intact := Batches(image.Empty(), RecordsPerBatch)
	header, footer := intact[0], intact[len(intact)-1]
	for name, contents := range map[string][]byte{
		"the whole file":     foreign,
		"exactly the header": slices.Concat(foreign, footer),
		"part of the footer": slices.Concat(header, foreign, footer[5:]),
	} {
		_, err := Parse(contents, ID{End: 9})
		if !errors.Is(err, ErrTorn) && !errors.Is(err, batch.ErrCorrupt) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSnapshotNames(t *testing.T) {
	id := ID{4711, 3}
	if got := id.Name(); got != "00000000000000004711-0000000003.checkpoint" {
		t.Error(got)
	}
	if back, ok := parseSnapshotName(id.Name()); !ok || back != id {
		t.Error(back, ok)
	}
	for _, bad := range []string{"", "1-2.checkpoint",
		"00000000000000004711-0000000003.checkpoint.tmp",
		"0000000000000000471x-0000000003.checkpoint"} {
		if _, ok := parseSnapshotName(bad); ok {
			t.Errorf("%q was accepted", bad)
		}
	}
}

// Each node has its own snapshot at offset 0, so its records must not become part of the metadata.
func TestFormattedSnapshotContributesOnlyVoters(t *testing.T) {
	delta := image.Empty().Begin()
	delta.ApplyControl(&record.KRaftVersion{Level: 1})
	delta.ApplyControl(&record.Voters{Voters: []record.VoterNode{{Voter: record.Voter{ID: 1}}}})
	err := delta.Apply(&record.FeatureLevelRecord{Name: "metadata.version", Level: 33})
	if err != nil {
		t.Fatal(err)
	}
	formatted, _, err := delta.Finish(image.Provenance{})
	if err != nil {
		t.Fatal(err)
	}
	contents := slices.Concat(Batches(formatted, RecordsPerBatch)...)
	for end, want := range map[kafka.Offset]int16{0: 0, 1: 33} {
		loaded, err := Parse(contents, ID{End: end})
		if err != nil {
			t.Fatal(err)
		}
		level, _ := loaded.Feature("metadata.version")
		if level != want || len(loaded.Quorum().Voters) != 1 {
			t.Errorf("end offset %d: level %d, quorum %+v", end, level, loaded.Quorum())
		}
	}
}

// Odradek 0.3 wrote no bootstrap records after a snapshot at offset 0 that has them.
func TestProposalAppliesOnlyToALogWithoutBootstrapRecords(t *testing.T) {
	level := func(n int16) record.Record {
		return &record.FeatureLevelRecord{Name: "metadata.version", Level: n}
	}
	formatted, err := ApplyRecords(image.Empty(), 33, []record.Record{level(33)}, image.Provenance{})
	if err != nil {
		t.Fatal(err)
	}
	begin, other := &record.BeginTransactionRecord{}, &record.NoOpRecord{}
	end := &record.EndTransactionRecord{}
	for name, test := range map[string]struct {
		log  []record.Record
		want int16
	}{
		"Odradek 0.3":    {[]record.Record{other, other}, 33},
		"changed later":  {[]record.Record{other, level(31), other}, 31},
		"bootstrap":      {[]record.Record{begin, level(30), end, other}, 30},
		"no transaction": {[]record.Record{level(7), other}, 7},
		"aborted":        {[]record.Record{begin, other, &record.AbortTransactionRecord{}}, 0},
	} {
		loaded, proposal, err := parse(slices.Concat(Batches(formatted, RecordsPerBatch)...), ID{})
		if err != nil {
			t.Fatal(err)
		}
		delta := loaded.Begin()
		for _, r := range test.log {
			builder := batch.NewBuilder()
			builder.Append(0, nil, record.AppendVersion(nil, r, r.Version()))
			b := builder.Build()
			if err := errors.Join(proposal.ApplyBefore(delta, b), ApplyBatch(delta, b)); err != nil {
				t.Fatal(name, err)
			}
		}
		if got := maps.Collect(delta.Features())["metadata.version"]; got != test.want {
			t.Errorf("%s: level %d, want %d", name, got, test.want)
		}
	}
}
