package streams_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
	"odradek/node/nodetest"
)

// Applications continue with their state when the library is upgraded or downgraded. `make upgrade`
// runs this test, with the source of a release in RELEASED_TREE. STOP_ALL is set for a release that
// supports neither a rolling upgrade nor a downgrade.
func TestUpgrade(t *testing.T) {
	tree := os.Getenv("RELEASED_TREE")
	if tree == "" {
		t.Skip("RELEASED_TREE is not set; run make upgrade")
	}
	stopAll := os.Getenv("STOP_ALL") != ""
	released, current := buildUpgradeProgram(t, tree), buildUpgradeProgram(t, "..")
	for name, c := range map[string]struct{ kill, keepDir, coupons bool }{
		"stopped":                   {keepDir: true},
		"stopped without directory": {},
		"killed":                    {kill: true, keepDir: true},
		"killed without directory":  {kill: true},
		"stopped with new field":    {keepDir: true, coupons: true},
		"killed with new field":     {kill: true, coupons: true},
	} {
		t.Run(name, func(t *testing.T) {
			u, dir := newUpgrade(t), t.TempDir()
			replace := func(old *process.Process, program string, coupons bool) *process.Process {
				if u.stop(old, c.kill); !c.keepDir {
					dir = t.TempDir()
				}
				return u.start(program, dir, coupons)
			}
			p := replace(u.start(released, dir, false), current, c.coupons)
			if !c.coupons && !stopAll { // the release cannot change the fields
				p = replace(p, released, false)
			}
			u.finish(p)
		})
	}
	t.Run("two instances", func(t *testing.T) {
		u, dirs := newUpgrade(t), []string{t.TempDir(), t.TempDir()}
		var members []*process.Process
		for _, dir := range dirs {
			members = append(members, u.start(released, dir, false))
		}
		if stopAll {
			u.stop(members[0], false)
			u.stop(members[1], true)
			u.finish(u.start(current, dirs[0], false), u.start(current, dirs[1], false))
			return
		}
		// The member that stays is the group's leader.
		for i, program := range []string{current, current, released, released} {
			u.stop(members[i%2], false)
			members[i%2] = u.start(program, dirs[i%2], false)
		}
		u.finish(members...)
	})
	if os.Getenv("RELEASED") == "9c6af99" { // no later release can be told from 0.6
		t.Run("rejected", func(t *testing.T) { newUpgrade(t).rejectMixedGroup(released, current) })
	}
}

// releaseHasRelays reports whether the release repartitions merged topics. Releases 0.3 and 0.4
// reject the topology instead.
func releaseHasRelays() bool {
	return !slices.Contains([]string{"9c6af99", "0ba547a1"}, os.Getenv("RELEASED"))
}

// rejectMixedGroup lets each program join a group that the other one leads. The leader continues.
func (u *upgrade) rejectMixedGroup(released, current string) {
	const step = "upgrade all instances to 0.6 first"
	joinAndFail := func(program string) (log string) {
		p := u.launch(program, u.t.TempDir(), false)
		suite.Await(u.t, upgradeTimeout, "the instance to exit", func() bool { return p.Err() != nil })
		if p.State().Success() {
			u.t.Error("the rejected instance has exited without an error")
		}
		u.stop(p, true)
		return p.Log()
	}
	leader := u.start(released, u.t.TempDir(), false)
	if !strings.Contains(joinAndFail(current), step) {
		u.t.Error("the new instance does not name the upgrade step")
	}
	u.sendRound()
	u.await(false)
	u.stop(leader, false)

	leader = u.start(current, u.t.TempDir(), false)
	joinAndFail(released)
	suite.Await(u.t, upgradeTimeout, "the leader's warning",
		func() bool { return strings.Contains(leader.Log(), step) })
	u.sendRound()
	u.finish(leader)
}

// buildUpgradeProgram builds testdata/upgrade with the library in a source tree.
func buildUpgradeProgram(t *testing.T, tree string) string {
	source, err := filepath.Abs("testdata/upgrade/main.go")
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(t.TempDir(), "upgrade")
	build := exec.Command("go", "build", "-C", tree, "-trimpath", "-o", program, source)
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the program in %s: %v\n%s", tree, err, output)
	}
	return program
}

const (
	upgradeKeys    = 20
	upgradeTimeout = 90 * time.Second
	wallTimers     = "timer/wall/" // the prefix of the only output that a round does not wait for
)

// upgrade feeds the program in rounds that are 10 seconds of event time apart. A round starts when
// the output of the previous one is complete, which makes the output of each key predictable.
type upgrade struct {
	t         *testing.T
	bootstrap string
	client    *kgo.Client
	epoch     time.Time
	rounds    int
	counts    map[string]int
	want, got map[string][]string // the output values of each key
	running   []*process.Process
}

func newUpgrade(t *testing.T) *upgrade {
	t.Parallel()
	cluster := nodetest.Start(t, nodetest.Topic("out", 1), nodetest.Topic("events", 2),
		nodetest.Topic("left", 2), nodetest.Topic("right", 2),
		nodetest.Topic("orders", 2), nodetest.Topic("customers", 3),
		nodetest.Topic("web", 2), nodetest.Topic("api", 3),
		nodetest.Setting("group.min.session.timeout.ms", "1000"))
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Addrs()...), kgo.ConsumeTopics("out"),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.DisableClientMetrics())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return &upgrade{
		t: t, bootstrap: strings.Join(cluster.Addrs(), ","), client: client,
		epoch: time.Now().Add(-24 * time.Hour).Truncate(time.Minute), counts: map[string]int{},
		want: map[string][]string{}, got: map[string][]string{},
	}
}

func (u *upgrade) launch(program, dir string, coupons bool) *process.Process {
	command := exec.Command(program, "-dir", dir, fmt.Sprint("-coupons=", coupons),
		fmt.Sprint("-relays=", releaseHasRelays()))
	command.Env = append(os.Environ(), "ODRADEK_BOOTSTRAP="+u.bootstrap)
	log := filepath.Join(u.t.TempDir(), "log")
	p, err := process.Start(command, process.Options{LogPath: log})
	suite.NoError(u.t, err)
	u.running = append(u.running, p)
	u.t.Cleanup(func() {
		if p.Kill(); u.t.Failed() {
			u.t.Logf("log of %v:\n%s", command.Args, p.Log())
		}
	})
	return p
}

// start starts an instance. It runs rounds until the instance works, and then enough of them to use
// all earlier state.
func (u *upgrade) start(program, dir string, coupons bool) *process.Process {
	p := u.launch(program, dir, coupons)
	deadline := time.Now().Add(upgradeTimeout)
	working := false
	for remaining := 4; remaining > 0; {
		u.await(false)
		u.sendRound()
		working = working || strings.Contains(p.Log(), "the instance has committed")
		if working {
			remaining--
		} else if time.Now().After(deadline) {
			u.t.Fatal("the instance receives no task")
		}
	}
	return p
}

// stop stops an instance while the latest round is in flight.
func (u *upgrade) stop(p *process.Process, kill bool) {
	u.running = slices.DeleteFunc(u.running, func(other *process.Process) bool { return other == p })
	if kill {
		u.poll() // after the first output, repartitioned records are still in flight
		p.Kill()
	} else {
		suite.NoError(u.t, p.Stop(syscall.SIGTERM, upgradeTimeout))
	}
}

// finish stops the instances, and compares all committed output.
func (u *upgrade) finish(instances ...*process.Process) {
	u.await(true)
	for _, p := range instances {
		u.stop(p, false)
	}
	suite.NoError(u.t, u.client.ProduceSync(u.t.Context(), &kgo.Record{Topic: "out"}).FirstErr())
	u.want[""] = []string{""}
	u.await(true)
	if diff := cmp.Diff(u.want, u.got); diff != "" {
		u.t.Errorf("output (-want +got):\n%s", diff)
	}
}

// sendRound sends the next round of input, and adds its results to u.want.
func (u *upgrade) sendRound() {
	r := u.rounds
	u.rounds++
	var records []*kgo.Record
	send := func(topic, key string, value any) {
		records = append(records, &kgo.Record{Topic: topic, Key: []byte(key),
			Value: fmt.Append(nil, value), Timestamp: u.epoch.Add(time.Duration(r) * 10 * time.Second)})
	}
	expect := func(due bool, key string, value any) {
		if due {
			u.want[key] = append(u.want[key], fmt.Sprint(value))
		}
	}
	for i := range upgradeKeys {
		key, group := fmt.Sprint("key", i), fmt.Sprint("count/", i%10)
		ofRound := func(round int) string { return fmt.Sprint(key, "-", round) }
		send("events", key, r)
		u.counts[group]++
		expect(true, group, u.counts[group])
		expect(true, fmt.Sprint("last/", i%10), r)
		expect(r > 0 && r%3 == 0, "window/"+key, "3 in 30s")
		expect(r > 0 && r%4 == 0, "session/"+key, "3 in 20s")
		expect(r%3 == 0, "unseen/"+key, r)
		expect(r >= 2, "timer/"+key, r-2)
		expect(true, wallTimers+key, r)

		send("left", ofRound(r), r)
		send("right", ofRound(r-2), r)
		expect(r >= 2, "pair/"+ofRound(r-2), fmt.Sprint(r-2, "+", r))
		expect(r >= 2, "merged/"+ofRound(r-2), 2)

		send("web", key, r)
		send("api", key, r)
		isRelayed := r%2 == 0 && releaseHasRelays()
		expect(isRelayed, "relayed/"+key, r+1)
		expect(isRelayed, "relayed/"+key, r+2)

		send("orders", "order-"+ofRound(r), fmt.Sprintf(`{"Customer":%q}`, ofRound(r)))
		for round := max(r-3, 0); round <= r; round++ {
			send("customers", ofRound(round), r)
			expect(true, "shipping/order-"+ofRound(round), r)
		}
	}
	suite.NoError(u.t, u.client.ProduceSync(u.t.Context(), records...).FirstErr())
}

// await reads committed output until none is missing.
func (u *upgrade) await(withWallTimers bool) {
	for deadline := time.Now().Add(upgradeTimeout); ; {
		missing := ""
		for key, want := range u.want {
			got := u.got[key]
			if len(got) > len(want) || !slices.Equal(got, want[:len(got)]) {
				u.t.Fatalf("round %d: the output for %s is %q, want %q", u.rounds-1, key, got, want)
			}
			if len(got) < len(want) && (withWallTimers || !strings.HasPrefix(key, wallTimers)) {
				missing = fmt.Sprintf("the output for %q is %q, want %q", key, got, want)
			}
		}
		if missing == "" {
			return
		} else if time.Now().After(deadline) {
			u.t.Fatalf("round %d: %s", u.rounds-1, missing)
		}
		for _, p := range u.running {
			select {
			case <-p.Exited():
				suite.NoError(u.t, p.Err())
			default:
			}
		}
		u.poll()
	}
}

// poll reads committed output, and waits up to a second for it.
func (u *upgrade) poll() {
	ctx, cancel := context.WithTimeout(u.t.Context(), time.Second)
	defer cancel()
	u.client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
		u.got[string(r.Key)] = append(u.got[string(r.Key)], string(r.Value))
	})
}
