package simserve

import (
	"encoding/xml"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/apprun"
	"odradek/sim/apprun/bridge"
)

func junitPath(t *testing.T) string { return filepath.Join(t.TempDir(), "junit.xml") }

// readJUnit parses a report, and compares its counts and the outcomes of its cases with want.
func readJUnit(t *testing.T, path, want string) []junitCase {
	t.Helper()
	var report junitSuites
	suite.NoError(t, xml.Unmarshal(suite.Must(os.ReadFile(path)), &report))
	s := report.Suite
	parts := []string{fmt.Sprint(s.Tests, s.Failures, s.Errors, s.Skipped)}
	for _, c := range s.Cases {
		switch {
		case c.Failure != nil:
			parts = append(parts, c.Name+" failure "+c.Failure.Type)
		case c.Error != nil:
			parts = append(parts, c.Name+" error "+c.Error.Type)
		case c.Skipped != nil:
			parts = append(parts, c.Name+" skipped")
		default:
			parts = append(parts, c.Name)
		}
	}
	if got := strings.Join(parts, ", "); got != want {
		t.Fatalf("got the report %q, want %q", got, want)
	}
	return s.Cases
}

func TestJUnitHasACaseForEachSeed(t *testing.T) {
	t.Parallel()
	path := junitPath(t)
	script := shell(`$0 ping; case $ODRADEK_SIM_SEED in 1) sleep 600;; 3) exit 7;; esac`)
	startServe(t, plain+"--seeds 1-9 --jobs 2 --junit "+path, script...).expect(1, "is in "+path)
	cases := readJUnit(t, path, "3 1 0 1, seed 1 skipped, seed 2, seed 3 failure fail")
	clitest.ExpectText(t, cases[1].Output, "seed 2: pass", "odradek sim serve --seed 2 ")
	clitest.ExpectText(t, cases[2].Failure.Message, "exit status 7")
	if cases[1].Seconds == "0.000" {
		t.Error("seed 2 has no time")
	}
}

func TestJUnitNamesTheRuleAndTheParty(t *testing.T) {
	options := &serveOptions{flags: &pflag.FlagSet{}, command: []string{"app"}, junit: junitPath(t)}
	c := &campaign{serveSetup: &serveSetup{serveOptions: options}}
	violation := &apprun.Violation{Rule: "at-least-once", Observed: "1 is missing", Record: "r7",
		Story: []bridge.Event{{Who: "app-1", Text: "fetches it"}}}
	for _, result := range []*apprun.Result{
		{Verdict: apprun.BrokerBug, Err: errOtherSeed, Report: &sim.Report{Seed: 2}},
		{Verdict: apprun.Fail, Err: violation, Report: &sim.Report{Seed: 1}},
	} {
		c.addJUnitCase(&outcome{Result: result})
	}
	suite.NoError(t, cli.WriteOutput(c.junit, c.junitReport().write))
	cases := readJUnit(t, c.junit, "2 1 1 0, seed 1 failure at-least-once, seed 2 error broker-bug")
	clitest.ExpectText(t, cases[0].Failure.Message, "at-least-once is violated: 1 is missing")
	clitest.ExpectText(t, cases[0].Failure.Text, `record "r7"`, "fetches it", "--seed 1 -- app")
}

func TestJUnitQuotesAnyOutput(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	path := junitPath(t)
	script := shell(`printf '\033[31m\001\377\357\277\277 </error>]]>&\n'; exit 9`)
	startServe(t, checked+"--junit "+path, script...).expect(3)
	cases := readJUnit(t, path, "1 0 1 0, seed 1 error inconclusive")
	clitest.ExpectText(t, cases[0].Error.Text, `\x1b[31m\x01`, "</error>]]>&\n")
}

func TestJUnitAfterAnInterrupt(t *testing.T) {
	t.Parallel()
	path := junitPath(t)
	v := startServe(t, checked+"--junit "+path+" -- sleep 600")
	v.await("starts")
	v.interrupt()
	v.expect(cli.ExitInterrupted)
	readJUnit(t, path, "1 0 1 0, seed 1 error inconclusive")
}

func TestJUnitWithoutACluster(t *testing.T) {
	t.Parallel()
	path := junitPath(t)
	_, port, _ := net.SplitHostPort(clitest.SilentListener(t).Addr().String())
	startServe(t, plain+"--junit "+path+" --port "+port+" -- true").expect(3)
	cases := readJUnit(t, path, "1 0 1 0, simulator error inconclusive")
	clitest.ExpectText(t, cases[0].Error.Message, "address already in use")
}

func TestJUnitUsageErrors(t *testing.T) {
	t.Chdir(t.TempDir())
	startServe(t, "--port 0 --junit a.xml").expect(cli.ExitUsage, "--junit requires a command")
	startServe(t, "--junit missing/a.xml -- true").expect(cli.ExitUsage, "--junit", "no such file")
	startServe(t, "--junit a.xml --html a.xml -- true").expect(cli.ExitUsage, "--junit", "--html")
}
