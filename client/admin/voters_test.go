package admin

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/kafka"
)

func TestVoterChangesKeepAMajority(t *testing.T) {
	member := func(id int32, directory byte, ageMillis int64) QuorumMember {
		return QuorumMember{ID: id, Directory: kafka.TopicID{directory}, FetchAgeMillis: ageMillis,
			Endpoints: []Endpoint{{Name: "QUORUM", Host: fmt.Sprint("node", id)}}}
	}
	q := &Quorum{Voters: []QuorumMember{member(1, 1, 0), member(2, 2, 100), member(3, 3, 60_000)},
		Observers: []QuorumMember{member(4, 4, -1), member(4, 9, 100), member(5, 5, 60_000)}}
	describe := func(c VoterChange, err error) string {
		if err != nil {
			return err.Error()
		}
		return fmt.Sprintf("%d voters, directory %d, %s", len(c.After), c.Member.Directory[0],
			c.Member.Endpoints[0].Name)
	}
	for want, got := range map[string]string{
		"no running majority":           describe(q.PlanRemove(2)),
		"2 voters, directory 3":         describe(q.PlanRemove(3)),
		"not a voter":                   describe(q.PlanRemove(4)),
		"4 voters, directory 9, QUORUM": describe(q.PlanAdd(4, []Endpoint{{Host: "node4"}})),
		"belongs to voter 2":            describe(q.PlanAdd(4, []Endpoint{{Host: "node2"}})),
		"not fetching":                  describe(q.PlanAdd(5, nil)),
		"already a voter":               describe(q.PlanAdd(3, nil)),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
