package apprun

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/history/checker"
	"odradek/jepsen/history/historytest"
	"odradek/sim/apprun/bridge"
	"odradek/sim/faultspec"
)

func clientOf(p *bridge.Process, options ...kgo.Opt) *kgo.Client {
	return suite.Must(kgo.NewClient(append(options, kgo.SeedBrokers("broker-1:9092"),
		kgo.Dialer(p.DialContext), kgo.DefaultProduceTopic("t"))...))
}

func TestErrorHitsOneRequestOrAPeriod(t *testing.T) {
	for _, c := range []struct {
		fault          string
		failed, stored int
	}{
		{"error app before produce", 1, 4},
		{"error client after produce", 1, 5},
		{"error broker before produce for 2500ms", 3, 2},
		{"error leader:t-0 after produce for 2500ms", 3, 5},
	} {
		var history strings.Builder
		synctest.Test(t, func(t *testing.T) {
			r := start(t, NemesisConfig{})
			defer r.Close(nil)
			capture := StartCapture(r.Cluster, CaptureConfig{Out: &history})
			client := clientOf(r.Client, kgo.DisableIdempotentWrite())
			defer client.Close()
			suite.NoError(t, r.Inject(suite.Must(ParseFault(c.fault+" with INVALID_RECORD"))))
			for i, value := range strings.Fields("a b c d e") {
				err := client.ProduceSync(t.Context(), kgo.StringRecord(value)).FirstErr()
				if errors.Is(err, kerr.InvalidRecord) != (i < c.failed) {
					t.Errorf("%s: record %d: %v", c.fault, i, err)
				}
				suite.NoError(t, r.Cluster.Wait(t.Context(), time.Second, nil))
			}
			r.Cluster.Do(func() {
				if _, end, _ := r.Cluster.LogEnd("t", 0); int(end) != c.stored {
					t.Errorf("%s: %d records are stored", c.fault, end)
				}
			})
			suite.NoError(t, capture.Finish(t.Context()))
		})
		historytest.Expect(t, history.String(), checker.Pass)
	}
}

func TestErrorReachesAnIdleFetchSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := start(t, NemesisConfig{})
		defer r.Close(nil)
		client := clientOf(r.Client, kgo.ConsumeTopics("t"))
		defer client.Close()
		fault := "error client before fetch with TOPIC_AUTHORIZATION_FAILED in 20s"
		suite.NoError(t, r.Inject(suite.Must(ParseFault(fault))))
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := client.PollFetches(ctx).Err(); !errors.Is(err, kerr.TopicAuthorizationFailed) {
			t.Errorf("the first poll returns %v", err)
		}
		send(t, client, "t", "a", 0)
		if fetches := client.PollFetches(ctx); fetches.NumRecords() != 1 {
			t.Errorf("the second poll returns %v", fetches.Err())
		}
	})
}

// copier is a Program that reads and writes the topic "t". After an error it gives up, but does
// not exit.
type copier struct {
	ctx    context.Context
	cancel func()
}

func (c copier) run(cluster *bridge.Cluster, p *bridge.Process) {
	client := clientOf(p, kgo.ConsumeTopics("t"))
	defer client.Close()
	defer context.AfterFunc(c.ctx, client.Close)() // a write in flight ignores its context
	var err error
	for err == nil {
		if err = client.ProduceSync(c.ctx, kgo.StringRecord("a")).FirstErr(); err == nil {
			client.PollFetches(c.ctx)
			err = cluster.Wait(c.ctx, 100*time.Millisecond, nil)
		}
	}
}

func (c copier) Kill()                 { c.cancel() }
func (c copier) Terminate()            { c.cancel() }
func (c copier) Pause(bool)            {}
func (c copier) Exited() (bool, error) { return c.ctx.Err() != nil, nil }

// runCopier returns the faults that a copier has in 20 seconds.
func runCopier(t *testing.T, seed uint64, faults NemesisConfig, finite bool) (script []Fault) {
	synctest.Test(t, func(t *testing.T) {
		r := suite.Must(Start(Config{Cluster: bridge.Config{Seed: seed, Nodes: 1}, Faults: faults}))
		suite.NoError(t, r.Cluster.CreateTopic(t.Context(), "t", 1))
		var running sync.WaitGroup
		defer running.Wait()
		launch := func(_ int, p *bridge.Process) (Program, error) {
			var c copier
			c.ctx, c.cancel = context.WithCancel(t.Context())
			running.Go(func() { c.run(r.Cluster, p) })
			return c, nil
		}
		suite.Must(r.StartApp(App{Name: "app", Instances: 1, Launch: launch, Finite: finite}))
		suite.NoError(t, r.Cluster.Wait(t.Context(), time.Second, nil))
		suite.NoError(t, r.StartFaults())
		suite.NoError(t, r.Cluster.Wait(t.Context(), 20*time.Second, nil))
		script = r.Close(nil).Script
	})
	return script
}

func TestOnlyServicesWithAppFaultsHaveRejections(t *testing.T) {
	for _, c := range []struct {
		classes      FaultClasses
		finite, want bool
	}{
		{classes: AppFaults, want: true},
		{classes: AppFaults, finite: true},
		{classes: NetworkFaults | BrokerFaults},
	} {
		script := runCopier(t, 1, NemesisConfig{Classes: c.classes}, c.finite)
		rejects := slices.ContainsFunc(script, func(f Fault) bool { return f.Kind == faultspec.Error })
		if rejects != c.want {
			t.Errorf("%+v: the faults are %v", c, script)
		}
	}
}

func TestEvenSeedStartsWithACrash(t *testing.T) {
	script := runCopier(t, 2, NemesisConfig{Classes: AppFaults}, false)
	if f := script[0]; !strings.HasPrefix(f.String(), "kill app after fetch") || f.In > time.Second/4 {
		t.Errorf("the faults are %v", script)
	}
}
