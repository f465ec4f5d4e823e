package logdir

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

func TestIsSoleVoterOfCluster(t *testing.T) {
	encode := func(r record.Record) []byte {
		b := batch.NewBuilder()
		b.Append(1, nil, record.Append(nil, r))
		return b.Build()
	}
	register := func(id kafka.BrokerID) []byte {
		return encode(&record.RegisterBrokerRecord{BrokerID: id,
			Features: []record.Feature{{Name: "kraft.version", Max: 1}}})
	}
	voters := func(ids ...kafka.BrokerID) []byte {
		set, b := &record.Voters{}, batch.NewBuilder().Control()
		for _, id := range ids {
			set.Voters = append(set.Voters, record.VoterNode{Voter: record.Voter{ID: id}})
		}
		b.Append(1, record.AppendControlKey(nil, set), record.AppendControl(nil, set))
		return b.Build()
	}
	const one, two = `[{"voterId":1}]`, `[{"voterId":1},{"voterId":2}]`
	both := slices.Concat(register(1), register(2))
	for name, c := range map[string]struct {
		static        string
		snapshot, log []byte
		want          bool
	}{
		"single node":         {one, nil, register(1), false},
		"other broker":        {one, nil, both, true},
		"broker in snapshot":  {one, both, nil, true},
		"torn tail":           {one, nil, append(slices.Clone(both), register(3)[:40]...), true},
		"two static voters":   {two, nil, both, false},
		"broker-only node":    {`[{"voterId":2}]`, nil, both, false},
		"one dynamic voter":   {"null", voters(1), both, true},
		"grown quorum":        {one, both, voters(1, 2), false},
		"unregistered broker": {one, both, encode(&record.UnregisterBrokerRecord{BrokerID: 2}), false},
		"ran standalone":      {one, both, encode(&record.RegisterBrokerRecord{BrokerID: 1}), false},
	} {
		dir := t.TempDir()
		metadata := filepath.Join(dir, "__cluster_metadata-0")
		if err := os.Mkdir(metadata, 0o755); err != nil {
			t.Fatal(err)
		}
		for file, contents := range map[string][]byte{"00000000000000000000.log": c.log,
			"00000000000000000000-0000000000.checkpoint": c.snapshot,
			"quorum-state": []byte(`{"currentVoters":` + c.static + "}")} {
			if err := os.WriteFile(filepath.Join(metadata, file), contents, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got := IsSoleVoterOfCluster(dir, 1); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
