package membership

import (
	"testing"

	"odradek/core/batch"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/replica/shardtest"
)

// The log's only VotersRecord is uncommitted and may be truncated. Its voters also become the
// initial voter set, so that the node would still have voters to contact.
func TestUncommittedVotersHaveAFallback(t *testing.T) {
	node := shardtest.New(t)
	node.Node.Cluster = &config.Cluster{}
	store := node.OpenStore()
	voters := &record.Voters{Voters: []record.VoterNode{{Voter: record.Voter{ID: 2}}}}
	b := batch.NewBuilder().Control()
	b.Append(0, record.AppendControlKey(nil, voters), record.AppendControl(nil, voters))
	var first []record.VoterNode
	node.Run(func(on *task.Task) error {
		l, err := store.OpenMetadataLog(on, log.DefaultConfig())
		if err == nil {
			_, _, err = l.Append(b.Build(), 1)
		}
		if err == nil {
			first, _, err = New(node.Context, nil, nil).initialVoters(on, l, image.Empty())
		}
		return err
	})
	if len(first) != 1 || first[0].ID != 2 {
		t.Errorf("voters after a truncation: %v", first)
	}
}
