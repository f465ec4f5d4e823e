package simserve

import (
	"io"
	"net"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/apprun"
)

func seedWith(o *serveOptions) *seedRun {
	return &seedRun{campaign: &campaign{serveSetup: &serveSetup{serveOptions: o}}}
}

func TestBugAtBootIsNoUsageError(t *testing.T) {
	r := seedWith(&serveOptions{settings: []string{"num.partitions=2"}})
	for want, err := range map[int]error{cli.ExitBrokerBug: &sim.Failure{}, cli.ExitUsage: io.EOF} {
		if status := clierr.Report(io.Discard, "", r.bootError(err)); status != want {
			t.Errorf("%v: exit status %d, want %d", err, status, want)
		}
	}
}

func TestAbortKeepsAProvedFailure(t *testing.T) {
	for want, err := range map[apprun.Verdict]error{apprun.Fail: io.EOF,
		apprun.Inconclusive: net.ErrClosed} {
		result := &apprun.Result{Verdict: apprun.Fail, Err: err}
		seedWith(&serveOptions{instances: 1}).adjustVerdict(result, net.ErrClosed, nil)
		if result.Verdict != want {
			t.Errorf("%v: %s, want %s", err, result.Verdict, want)
		}
	}
}

func TestCheckedTopicsKeepTheirRecords(t *testing.T) {
	t.Parallel()
	v := startServe(t, checked+"--json --topic in:2 --topic out:2 --topic other "+
		"--set log.retention.ms=2000 -- sleep 600")
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(v.ready().Bootstrap)))
	defer client.Close()
	for name, want := range map[string]string{"in": "-1", "out": "-1", "other": "2000"} {
		request := &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic,
			ResourceName: name,
			ConfigNames:  []string{"retention.ms"},
		}}}
		response := suite.Must(request.RequestWith(t.Context(), client))
		if got := *response.Resources[0].Configs[0].Value; got != want {
			t.Errorf("%s has retention.ms=%s, want %s", name, got, want)
		}
	}
}

func TestTimeoutHealsAndAllowsATeardown(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	script := shell(`trap '$0 ping && echo torn$((1+1)); exit' TERM; $0 ping; sleep 600 & wait`)
	v := startServe(t, "--nodes 1 --timeout 5s --fault", append([]string{"pause app-1"}, script...)...)
	v.expect(3, "--timeout of 5s", "torn2")
}
