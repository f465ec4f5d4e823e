package player_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/history"
	"odradek/lab/player"
	"odradek/lab/scenario"
	"odradek/sim"
	"odradek/sim/chance"
	"odradek/sim/story"
)

const prelude = "topic t\nproducer p acks=1 batch-size=0 timeout=5s\n"

func start(t *testing.T, text string, options player.Options) *player.Session {
	t.Helper()
	session, err := player.Start(t.Context(), parse(t, text), options)
	suite.NoError(t, err)
	t.Cleanup(session.Close)
	return session
}

func TestOutcomes(t *testing.T) {
	for _, c := range []struct {
		steps   string
		outcome player.Outcome
		want    string
	}{
		{"expect leader t == 2\nsay next", player.Failed, "next"},
		{"expect isr t == 1,2", player.Failed,
			"test:3: expect isr t == 1,2\n    expected: broker-1 broker-2\n" +
				"    actual:   broker-1 broker-2 broker-3"},
		{"wait epoch t > 5 within 1s", player.Failed, "timed out after 1s: expected > 5, actual 0"},
		{"step vote within=1s", player.Failed, "timed out"},
		{"kill 2\nexpect log t on=2 lacks a", player.Failed, "unknown (the replica on broker-2 is down)"},
		{"expect linearizable", player.Failed, "no operation has succeeded"},
		{"consumer c topics=t\nproduce p t a\npoll c\nkill brokers\nexpect linearizable", player.Failed,
			"unknown (the final read of t-0 failed"},
		{"kill 1 in 10m", player.Failed, "ended before its time"},
		{"kill 1 before commit", player.Failed, "no effect"},
		{"kill 2 in 1s\nkill 2\nwait 2s", player.Failed, "no effect: broker-2 is not running"},
		{"hold produce to=p\nproduce p t a", player.Failed, "write produce response"},
		{"kill 1\nkill 1", player.Invalid, "test:4: kill 1: broker-1 is not running"},
		{"kill controller\nkill controller", player.Invalid, "there is no controller now"},
		{"hold fetch\nrelease fetch from=2", player.Invalid, "covers no hold"},
		{"corrupt 1 t", player.Invalid, "no record at offset 0"},
		{"heal 2", player.Invalid, "no fault is in effect on broker-2"},
		{"cut 1 leader:t", player.Invalid, "no link"},
		{"cut brokers brokers", player.Passed, "cuts the links among broker-1, broker-2, broker-3\n"},
		{"isolate 1 p", player.Passed, "isolates broker-1, p from broker-2, broker-3;"},
		{"cut p 1\nisolate 1", player.Passed, "is isolated from broker-2, broker-3\n"},
		{"hold fetch\nwait held == 2\nrelease", player.Passed, "this releases 2 messages"},
		{"isolate 2\nexpect not healthy\nheal\npause 2\nexpect not healthy", player.Passed, "2 of 2"},
		{"kill 2\nexpect healthy", player.Failed, "false (broker-2 is down)"},
		{"stall 3\nwait healthy within=1s", player.Failed, "false (broker-3 has a stalled disk)"},
		{"cut 2 3\nexpect healthy", player.Failed, "broker-2 cannot reach broker-3"},
		{"hold fetch response to=3\nproduce p t a\nwait 100ms\nexpect healthy", player.Failed,
			"t-0 on broker-3 ends at 0, but on broker-1 at 1"},
		{"isolate p\nexpect healthy", player.Passed, "1 of 1"},
		{`say "\x1b[2J"`, player.Passed, `\x1b[2J`},
	} {
		result, err := player.Play(t.Context(), parse(t, prelude+c.steps), player.Options{})
		got := fmt.Sprint(storyOf(result), result.Failures(), result.Err)
		wantsError := c.outcome == player.Invalid
		if result.Outcome != c.outcome || !strings.Contains(got, c.want) || (err != nil) != wantsError {
			t.Errorf("%s\nwant %s and %q, got:\n%s", c.steps, c.outcome, c.want, got)
		}
	}
}

func TestRejectedLinesChangeNothing(t *testing.T) {
	session := start(t, prelude+"kill 3", player.Options{})
	snapshot := func() string {
		return fmt.Sprint(session.State(), session.Story(), session.File().Text)
	}
	before := snapshot()
	for _, line := range []string{
		"kil 1", "nodes 5", "set num.partitions=2", "say a\nkill 1", "kill 3", "topic u replicas=9",
		"wait epoch t == 9 within=2s", "step id=999999",
	} {
		err := session.Do(t.Context(), line)
		if e, ok := errors.AsType[*scenario.Error](err); !ok || e.Line != 4 || snapshot() != before {
			t.Errorf("%q returns %v, and leaves %s", line, err, snapshot())
		}
	}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := session.Do(cancelled, "wait 1h"); !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled line returns %v", err)
	}
	suite.NoError(t, session.Do(t.Context(), "topic u replicas=1"))
	expectReplay(t, session)
}

func expectReplay(t *testing.T, session *player.Session) {
	t.Helper()
	live := session.Finish(t.Context())
	replay, err := player.Play(t.Context(), parse(t, session.File().Text), player.Options{})
	if live.Err != nil || err != nil {
		t.Fatalf("%v, %v\n%s", live.Err, err, session.File().Text)
	}
	if live.Hash != replay.Hash || !slices.Equal(live.Story, replay.Story) {
		t.Errorf("%s\nsession:\n%s\nreplay:\n%s", session.File().Text, storyOf(live), storyOf(replay))
	}
}

func TestMessagesKeepTheirOrder(t *testing.T) {
	session := start(t, "nodes 1\n"+prelude+"hold produce\nsend p t a b\nwait 1s", player.Options{})
	m := session.Messages()
	if len(m) != 2 || !m[0].Held || m[1].Behind != m[0].ID || !strings.Contains(m[0].Summary, "t-0") {
		t.Fatalf("%+v", m)
	}
	second := fmt.Sprint("step id=", m[1].ID)
	if err := session.Do(t.Context(), second); !strings.Contains(fmt.Sprint(err), "cannot overtake") {
		t.Errorf("got %v", err)
	}
	for _, line := range []string{"step", second, "wait log t == a,b within=1ms"} {
		suite.NoError(t, session.Do(t.Context(), line))
	}
}

func TestFaultsAreRecorded(t *testing.T) {
	file := parse(t, prelude+"isolate 2 for 1s\nwait 2s\ndrop produce\nproduce p t a")
	result := suite.Must(player.Play(t.Context(), file, player.Options{Record: true}))
	var got []string
	for _, e := range result.History {
		if e.Type == history.Fault || e.Type == history.Heal {
			got = append(got, fmt.Sprintf("%s %d %s", e.Type, e.ID, e.Process))
		}
	}
	for _, note := range result.Report.Recording.Notes {
		if note.Alarm {
			got = append(got, note.Kind+" "+note.Who)
		}
	}
	want := []string{"fault 1 broker-2", "heal 1 broker-2", "fault 2 broker-1", "heal 2 broker-1",
		"isolate broker-2", "drop broker-1"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyLostMessagesAreDrawnAsLost(t *testing.T) {
	file := parse(t, "latency 40ms\n"+prelude+"drop produce\nproduce p t a")
	result := suite.Must(player.Play(t.Context(), file, player.Options{Record: true}))
	var lost []string
	for _, e := range story.Events(result.Report.Recording) {
		if strings.HasSuffix(e.Text, "(lost)") {
			lost = append(lost, e.Text)
		}
	}
	if len(lost) != 1 || !strings.HasPrefix(lost[0], "Produce") {
		t.Errorf("got %q, want only the dropped request", lost)
	}
}

// In randomSteps, N stands for a node and D for a duration.
var randomSteps = strings.Split("kill N for D|kill N|power-loss N for D|power-loss nodes for D|"+
	"stop N in D for D|restart N|pause N for D|pause p for D|restart p|restart c|isolate N for D|"+
	"cut N N one-way=true|stall N for D|wipe N for D|corrupt N t|disconnect N|heal|heal|heal N|"+
	"kill leader:t after produce for D|hold fetch from=N for D|hold raft to=N for D|drop any to=N|"+
	"drop raft response silent=true|step|latency D between=N,N|disk sync=D on=N|wait D|wait D|wait D|"+
	"produce p t count=2|produce q t count=2|send p t count=1|poll c|show t|show messages", "|")

// Whatever a user does is no bug, and neither looking nor recording changes the run.
func TestRandomSessionsReplay(t *testing.T) {
	for seed := 1; seed <= suite.Size(2, 30); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { playRandomSession(t, seed) })
	}
}

func playRandomSession(t *testing.T, seed int) {
	random := chance.New(uint64(seed), "steps")
	pick := func(choices ...string) string { return choices[random.Below(uint64(len(choices)))] }
	text := fmt.Sprintf("seed %d\nnodes 3 controllers=%s\nset flush.policy=%s\n%s"+
		"producer q timeout=5s\nconsumer c topics=t group=g",
		seed, pick("0", "1", "3"), pick("durable", "background"), prelude)
	session := start(t, text, player.Options{Record: true})
	for range 20 {
		line := pick(randomSteps...)
		for range 2 {
			line = strings.Replace(line, "N", pick("1", "2", "3", "controller"), 1)
			line = strings.Replace(line, "D", pick("2ms", "300ms", "4s", "20s"), 1)
		}
		if err := session.Do(t.Context(), line); isBug(err) {
			t.Fatalf("%v\n%s%s", err, session.File().Text, line)
		}
		session.State()
		session.Messages()
		session.Measures()
	}
	expectReplay(t, session)
}

// Two leaders append a record at the same offset, and only the second one's response arrives.
func TestOnlyTheRespondersCopyIsAcknowledged(t *testing.T) {
	session := start(t, `nodes 3 controllers=1
topic t
producer p acks=1 request-timeout=1s
isolate 1
hold produce response from=1
produce p t a
wait 1s`, player.Options{})
	for _, r := range session.State().Partitions[0].Replicas {
		if got := r.Records[0].Acknowledged; got != (r.Node != "broker-1") {
			t.Errorf("the copy on %s is acknowledged: %v", r.Node, got)
		}
	}
}

// isBug reports whether an error of a Session is a bug in Odradek, and not a problem with the line.
func isBug(err error) bool {
	_, isFailure := errors.AsType[*sim.Failure](err)
	return isFailure
}
