package simserve

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/apprun"
	"odradek/sim/apprun/bridge"
)

const (
	plain   = "--nodes 1 --faults none "
	checked = plain + "--input in --output out --instances 1 --time 200ms --settle 200ms "
)

func TestSeedsStopAtTheFirstFailure(t *testing.T) {
	t.Parallel()
	page := filepath.Join(t.TempDir(), "run.html")
	v := startServe(t, plain+"--seeds 4-9 --html "+page,
		shell(`$0 ping && [ $ODRADEK_SIM_SEED != 5 ]`)...)
	v.expect(1, "seed 4: pass", "seed 5: fail", "rules out exact replay",
		"odradek sim serve --seed 5 --faults none --html "+page+" --nodes 1 -- sh -c '$0 ping")
	if v.printed("seed 6") == nil {
		t.Error("seed 6 has run")
	}
	if suite.Must(os.Stat(page)).Size() == 0 {
		t.Error("the page is empty")
	}
}

func TestFailureCancelsOtherJobs(t *testing.T) {
	t.Parallel()
	script := shell(`$0 ping; [ $ODRADEK_SIM_SEED != 2 ] && sleep 600`)
	startServe(t, plain+"--seeds 1-9 --jobs 3", script...).expect(1, "seed 2: fail")
}

func TestEnvironment(t *testing.T) {
	t.Setenv("ODRADEK_PROFILE", "production")
	log := filepath.Join(t.TempDir(), "log")
	script := shell(`mkdir $ODRADEK_SIM_DIR/new && $0 ping &&
		echo "$ODRADEK_SIM_SEED,$ODRADEK_SIM_INSTANCE,$ODRADEK_PROFILE,$ODRADEK_SIM_API"`)
	v := startServe(t, plain+"--seeds 1-3 --jobs 2 --instances 2 --app-log "+log, script...)
	v.expect(0, "All 3 seeds passed")
	clitest.ExpectText(t, string(suite.Must(os.ReadFile(log))), "seed 1 app-1 | 1,1,,http://",
		"seed 3 app-2 | 3,2,,http://")
}

func TestDirectorySurvivesARestart(t *testing.T) {
	t.Parallel()
	script := shell(`mkdir $ODRADEK_SIM_DIR/state 2>/dev/null && $0 ping && sleep 600
		printf %s $ODRADEK_SIM_DIR`)
	v := startServe(t, "--nodes 1 --fault", append([]string{"kill app-1 for 1ms"}, script...)...)
	v.expect(0, "1 fault", "odradek-sim-")
	if _, err := os.Stat(v.stderr.String()); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the directory after the seed: %v", err)
	}
}

func TestNoPassWithoutEvidence(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	startServe(t, plain+"-- true").expect(3, "has not connected", "$ODRADEK_BOOTSTRAP")
	startServe(t, "--nodes 1 --faults app", shell("$0 ping")...).expect(3, "no fault took effect")
	startServe(t, plain+"-- ./missing").expect(3, "cannot start")
	startServe(t, plain+"--timeout 10ms -- sleep 600").expect(3, "--timeout of 10ms")
	startServe(t, checked, shell("echo no module; exit 9")...).
		expect(3, "exit status 9", "    no module")
	_, port, _ := net.SplitHostPort(clitest.SilentListener(t).Addr().String())
	startServe(t, plain+"--port "+port).expect(3, "address already in use", "--port 0")
}

func TestInterruptedCheckIsNoPass(t *testing.T) {
	t.Parallel()
	v := startServe(t, checked+"-- sleep 600")
	v.await("starts")
	v.interrupt()
	v.expect(cli.ExitInterrupted, "seed 1: inconclusive")
}

func TestClosedStdout(t *testing.T) {
	reader, writer, err := os.Pipe()
	suite.NoError(t, err, reader.Close())
	defer writer.Close()
	startServeWith(t, writer, io.Discard, checked+"-- sleep 600").expect(3, "broken pipe")
	startServeWith(t, writer, io.Discard, plain+"--port 0").expect(0)
}

func TestUnreadStdoutIsBounded(t *testing.T) {
	reader, writer := io.Pipe()
	p := &servePrinter{spool: newSpool(writer, nil)}
	p.add(strings.Repeat("x", backlogBytesMax))
	suite.Must(reader.Read(make([]byte, 1))) // the spool is now blocked
	p.add(strings.Repeat("x", backlogBytesMax))
	p.event(1, bridge.Event{Text: "late"})
	p.result(&outcome{Result: &apprun.Result{Verdict: apprun.Pass, Report: &sim.Report{Seed: 1}}})
	go func() { writer.CloseWithError(p.close(t.Context())) }()
	rest := strings.TrimLeft(string(suite.Must(io.ReadAll(reader))), "x\n")
	clitest.ExpectText(t, rest, "omitted 1 event", "seed 1: pass")
}

func TestBrokerBugOutranksOtherSeeds(t *testing.T) {
	c := &campaign{serveSetup: &serveSetup{serveOptions: &serveOptions{}}, stop: func(error) {}}
	for _, verdict := range []apprun.Verdict{apprun.Fail, apprun.BrokerBug, apprun.Inconclusive} {
		c.record(&outcome{Result: &apprun.Result{Verdict: verdict, Err: io.EOF, Report: &sim.Report{}}})
	}
	if status := clierr.Report(io.Discard, "", c.exitError(true, errOtherSeed)); status != 4 {
		t.Errorf("exit status %d", status)
	}
}

func TestCheckOfAFilePasses(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "records")
	suite.NoError(t, os.WriteFile(path, []byte("a:1\nb:2\na:3\n"), 0o600))
	v := startServe(t,
		checked+"--expect exactly-once --ordered --match value -k : --records-file "+path,
		shell("$0 none")...)
	v.expect(0, "3 records, 0 missing, 0 duplicated")
}

func TestCheckReportsViolations(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	crash := append([]string{"kill app after produce for 1ms"}, shell("$0 none")...)
	startServe(t, checked+"--json --time 5s --expect exactly-once --fault", crash...).expect(1,
		`"verdict":"fail","rule":"exactly-once"`, `"story":[{"at_ms":`)
}

func TestInconclusiveSeedLetsRunningJobsFinish(t *testing.T) {
	stopped := false
	c := &campaign{serveSetup: &serveSetup{serveOptions: &serveOptions{jobs: 2}},
		stop: func(error) { stopped = true }}
	c.record(&outcome{Result: &apprun.Result{Verdict: apprun.Inconclusive}})
	c.runSeeds(t.Context()) // a seed of this empty setup would fail to start
	if stopped {
		t.Errorf("the running seeds were cancelled; error: %v", c.err)
	}
	c.record(&outcome{Result: &apprun.Result{Verdict: apprun.Fail}})
	if !stopped || c.decisive.Verdict != apprun.Fail {
		t.Errorf("after a failure: stopped=%v, verdict %s", stopped, c.decisive.Verdict)
	}
}

func TestUnreadStderrDoesNotBlockTheExit(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	reader, writer := io.Pipe()
	defer reader.Close()
	watched := startServeWith(t, writer, writer, plain+"--timeout 1s -- yes")
	fed := startServeWith(t, io.Discard, writer, checked+"--timeout 1s --app-log - -- yes")
	signalled := startServeWith(t, io.Discard, writer, plain+"-- yes flood")
	signalled.await("flood")
	signalled.interrupt()
	signalled.expect(cli.ExitInterrupted)
	watched.expect(3, "--timeout of 1s")
	fed.expect(3)
}
