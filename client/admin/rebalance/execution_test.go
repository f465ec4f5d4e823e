package rebalance

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
	"odradek/core/kafka"
	"odradek/core/protocol/healing"
)

var start = time.Unix(1_000_000, 0)

func moveOf(partition int32, from, to []int32) Move {
	return Move{PartitionID: idOf("a", partition), From: from, basis: from, To: to}
}

func (e *Execution) step(now *Layout, elapsed time.Duration) string {
	next := e.Advance(now.Assignments, start.Add(elapsed))
	e.Running = append(e.Running, next...)
	parts := []string{fmt.Sprint("done ", e.Done)}
	names := []string{"running", "outdated", "overruled", "stalled"}
	for i, moves := range [][]Move{e.Running, e.Outdated, e.Overruled, e.Stalled} {
		if len(moves) > 0 {
			parts = append(parts, fmt.Sprint(names[i], moves))
		}
	}
	return strings.Join(parts, " ")
}

// Partition 0 has started to move from broker 1 to broker 3, and partition 1 waits. Their other
// replica is on broker 9, which is down.
func TestEveryFateOfAMoveEndsTheWait(t *testing.T) {
	from, to := []int32{1, 9}, []int32{3, 9}
	recreated := layoutOf(3)
	recreated.Metadata.Topics["a"] = kadm.TopicDetail{ID: kadm.TopicID{7}}
	const unchanged = "done 0 running[a-0]"
	for name, c := range map[string]struct {
		now           *Layout
		atOnce, later string
	}{
		"copying":     {layoutOf(3, from, from).moving(0, to...), unchanged, unchanged},
		"completed":   {layoutOf(3, to, from), "done 1 running[a-1]", ""},
		"moved again": {layoutOf(3, to, from).moving(0, 3, 2), "done 1 running[a-1]", ""},
		"cancelled":   {layoutOf(3, from, from), unchanged, "done 0 overruled[a-0]"},
		"replaced":    {layoutOf(3, from, from).moving(0, 2, 9), "done 0 overruled[a-0]", ""},
		"target down": {layoutOf(2, from, from).moving(0, to...), unchanged, "done 0 stalled[a-0]"},
		"recreated":   {recreated, "done 2", ""},
		"next taken":  {layoutOf(3, to, from).moving(1, 1, 2), "done 1 outdated[a-1]", ""},
		"next down":   {layoutOf(2, to, from), "done 1 outdated[a-1]", ""},
	} {
		t.Run(name, func(t *testing.T) {
			e := NewExecution([]Move{moveOf(0, from, to), moveOf(1, from, to)}, 1)
			expect(t, e.step(layoutOf(3, from, from), 0), unchanged)
			expect(t, e.step(c.now, time.Second), c.atOnce)
			if c.later != "" {
				expect(t, e.step(c.now, time.Hour), c.later)
			}
			expect(t, e.IsFinished(), fmt.Sprint(len(e.Running) == 0))
		})
	}
}

func TestMoveThatTheHealerHasStartedIsNotSubmitted(t *testing.T) {
	e := NewExecution([]Move{moveOf(0, []int32{1}, []int32{2})}, 1)
	expect(t, e.Advance(layoutOf(3, []int32{1}).moving(0, 2).Assignments, start), "[]")
	expect(t, e.step(layoutOf(3, []int32{1}).moving(0, 3), 0), "done 0 outdated[a-0]")
}

func TestOutdatedPlan(t *testing.T) {
	plan := Plan{Moves: []Move{moveOf(0, []int32{1}, []int32{2})}}
	for now, want := range map[*Layout]string{
		layoutOf(3, []int32{1}): "false", layoutOf(3, []int32{2}): "false",
		layoutOf(1, []int32{1}): "true", layoutOf(3, []int32{3}): "true",
	} {
		expect(t, plan.IsOutdated(now.Assignments), want)
	}
}

func TestLaterExclusionsApplyToWaitingMoves(t *testing.T) {
	for _, c := range []struct {
		drained, broker kafka.BrokerID
		topic, outdated string
	}{
		{1, 2, "b", "2"}, {kafka.NoBroker, 2, "b", "1"}, {kafka.NoBroker, 1, "b", "0"},
		{1, 1, "a*", "0"}, {kafka.NoBroker, 9, "a*", "1"},
	} {
		l := layoutOf(2, []int32{1}, []int32{1})
		e := NewExecution(l.mustPlan(t, c.drained).Moves, 2)
		l.Healing = &healing.Status{ExcludedBrokers: []kafka.BrokerID{c.broker},
			ExcludedTopics: []string{c.topic}}
		e.step(l, 0)
		expect(t, len(e.Outdated), c.outdated)
	}
}

func TestSecondDrainDoesNotHaltTheFirst(t *testing.T) {
	for now, want := range map[*Layout]string{
		layoutOf(3, []int32{1}).moving(0, 3): "done 0 outdated[a-0]",
		layoutOf(3, []int32{3}):              "done 0 outdated[a-0]",
		layoutOf(3, []int32{1}):              "done 0 overruled[a-0]",
	} {
		e := NewExecution([]Move{moveOf(0, []int32{1}, []int32{2})}, 1)
		e.step(layoutOf(3, []int32{1}), 0)
		now.Healing = &healing.Status{ExcludedBrokers: []kafka.BrokerID{2}}
		e.step(now, 0)
		expect(t, e.step(now, time.Hour), want)
	}
}

func TestReductionDoesNotStartWithoutARemainingReplica(t *testing.T) {
	from := []int32{1, 2, 3}
	for running, want := range map[int32]string{1: "done 0 outdated[a-0]", 2: "done 0 running[a-0]"} {
		e := NewExecution([]Move{moveOf(0, from, []int32{1, 2})}, 1)
		expect(t, e.step(layoutOf(running, from), 0), want)
	}
}

func TestEachOutageOfATargetIsTimedSeparately(t *testing.T) {
	e := NewExecution([]Move{moveOf(0, []int32{1}, []int32{2})}, 1)
	e.step(layoutOf(2, []int32{1}), 0)
	for i, running := range []int32{1, 1, 2, 1, 1} {
		now := layoutOf(running, []int32{1}).moving(0, 2)
		expect(t, e.step(now, time.Duration(i)*OutageMax), "done 0 running[a-0]")
	}
	expect(t, e.Blocked, "[a-0]")
}

func TestLostRaceIsNotReportedAsAReplicationFactor(t *testing.T) {
	err := admin.ResponseError("reassign a-0", kerr.InvalidReplicationFactor.Code, nil)
	if text := explainRejection(err).Error(); !strings.Contains(text, "another command") {
		t.Error(text)
	}
}
