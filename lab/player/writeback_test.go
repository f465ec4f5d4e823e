package player_test

import (
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/lab/player"
	"odradek/lab/scenario"
)

func TestWritebackLimitsPowerLoss(t *testing.T) {
	for _, c := range []struct{ overrides, steps, log string }{
		{"", "wait 29s", "none"},
		{"", "wait 31s; produce p t b", "a"},
		{"", "wait 20s; produce p t b; wait 11s; produce p t c; wait 29s", "a,b"},
		{"", "kill 1; wait 31s", "a"},
		{"", "wait 2s; disk writeback=1s; wait 1ms", "a"},
		{"writeback=never", "wait 40s", "none"},
		{"writeback=1s", "disk sync=2ms; wait 2s", "a"},
		{"writeback=1s", "stall 1; wait 3s", "none"},
		{"writeback=1s", "stall 1 for 2s; wait 3s", "a"},
		{"writeback=1s segment.ms=100", "wait 200ms; produce p t b; wait 2s", "a,b"},
	} {
		text := "nodes 1; set flush.policy=background; topic t; producer p; produce p t a; " +
			c.steps + "; power-loss 1; heal; wait healthy; expect log t == " + c.log
		text = strings.ReplaceAll(text, "; ", "\n")
		file, err := scenario.Parse("test", text, strings.Fields(c.overrides))
		suite.NoError(t, err)
		result, err := player.Play(t.Context(), file, player.Options{})
		suite.NoError(t, err)
		if result.Outcome != player.Passed {
			t.Errorf("%+v:\n%s", c, storyOf(result))
		}
	}
}

func TestWrittenBackCopyIsNoLoss(t *testing.T) {
	const text = `set flush.policy=background
disk writeback=1s on=1,2
topic t
producer p
produce p t a
wait 2s
power-loss 3
wait isr t lacks 3
power-loss 1 2
restart 3
wait 2s
heal
wait healthy
expect lost == 0`
	result, err := player.Play(t.Context(), parse(t, text), player.Options{})
	suite.NoError(t, err)
	story := storyOf(result)
	if result.Outcome != player.Passed || !strings.Contains(story, "another replica has") {
		t.Error(story)
	}
}
