package quorum

import (
	"testing"

	"odradek/controller/raft"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

func TestFetchedBatchesAreValidated(t *testing.T) {
	one := record.AppendControl(nil, &record.Voters{Voters: make([]record.VoterNode, 1)})
	for name, c := range map[string]struct {
		base  kafka.Offset
		value []byte
	}{
		"valid": {5, one}, "gap": {6, one}, "overlap": {4, one}, "truncated record": {5, one[:9]},
		"no voters": {5, record.AppendControl(nil, &record.Voters{})},
	} {
		b := batch.NewBuilder().Control()
		b.Append(1, record.AppendControlKey(nil, &record.Voters{}), c.value)
		err := checkBatches(&raft.Fetch{Last: raft.Position{End: 5}},
			&raft.Response{Records: b.At(c.base, 1).Build(), Batches: make([]raft.Position, 1)})
		if (err == nil) != (name == "valid") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
