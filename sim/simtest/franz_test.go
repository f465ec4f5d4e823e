//go:build synctests

package simtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
)

// checkFranz checks a consumer group that copies records. Even seeds use the protocol of KIP-848,
// whose member IDs come from crypto/rand.
func checkFranz(c *Cluster, commitsFirst bool) error {
	app := func(ctx context.Context, in *Instance) error {
		options := []kgo.Opt{kgo.SeedBrokers(in.Addrs()...), kgo.Dialer(in.DialContext),
			kgo.ConsumerGroup("copy"), kgo.ConsumeTopics("in"), kgo.DisableAutoCommit()}
		if c.Seed()%2 == 0 {
			options = append(options, kgo.ServerSideBalancer())
		}
		client := suite.Must(kgo.NewClient(options...))
		defer client.Close()
		for ctx.Err() == nil {
			input := client.PollFetches(ctx).Records()
			var output []*kgo.Record
			for _, r := range input {
				output = append(output, &kgo.Record{Topic: "out", Key: r.Key})
			}
			steps := []func() error{
				func() error { return client.ProduceSync(ctx, output...).FirstErr() },
				func() error { return client.CommitRecords(ctx, input...) },
			}
			if commitsFirst {
				slices.Reverse(steps)
			}
			for _, step := range steps {
				if err := step(); err != nil {
					return err
				}
			}
		}
		return nil
	}
	return c.Check(Pipeline{App: app, Input: "in", Output: "out", Duration: 15 * time.Second})
}

func TestFranzPasses(t *testing.T) {
	Run(t, Config{Seeds: 4}, func(c *Cluster) error { return checkFranz(c, false) })
}

func TestFranzLosesRecords(t *testing.T) {
	test := func(c *Cluster) error { return checkFranz(c, true) }
	f := Find(t, Config{}, test)
	if f == nil || f.Rule != string(AtLeastOnce) {
		t.Fatalf("got %+v", f)
	}
	if !isSeeded() {
		return
	}
	if len(f.Script) > 2 {
		t.Errorf("the script was not shrunk: %q", f.Script)
	}
	again := Find(t, Config{Seeds: 1, FirstSeed: f.Seed, Script: f.Script}, test)
	if again == nil || again.Err.Error() != f.Err.Error() {
		t.Errorf("the script gives %+v, want %+v", again, f)
	}
}

func TestRerunKeepsTags(t *testing.T) { expectText(t, rerunCommand(t, 1), " -tags ", "synctests") }

func seededOnly(t *testing.T) {
	if !isSeeded() {
		t.Skip("needs " + seededCommand)
	}
}

func TestSeededHashes(t *testing.T) {
	seededOnly(t)
	hashes := func(env ...string) []string {
		command := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^TestFranzPasses$")
		command.Env = append(os.Environ(), env...)
		output, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		return regexp.MustCompile(`seed \d+: .* hash \w+`).FindAllString(string(output), -1)
	}
	together := hashes("ODRADEK_SEED=1-4", "GOMAXPROCS=1", "GOGC=400")
	for i := range 4 {
		alone := hashes(fmt.Sprint("ODRADEK_SEED=", i+1), "GOMAXPROCS=4", "GOGC=25")
		if alone[0] != together[i] {
			t.Errorf("alone: %s\nafter other seeds: %s", alone[0], together[i])
		}
	}
}

func TestSeededReplayThatDiffers(t *testing.T) {
	seededOnly(t)
	runs := 0
	s := &search{t: t, test: func(c *Cluster) error {
		runs++
		c.CreateTopic("topic", runs)
		return errors.New("wrong total")
	}}
	expectText(t, s.report(suite.Must(s.run(once()))), "wrong total", notExact)
}

func TestCrashedProducerReturns(t *testing.T) {
	Run(t, once(), func(c *Cluster) error {
		c.CreateTopic("out", 1)
		result := make(chan error)
		c.Start("app", 1, func(ctx context.Context, in *Instance) error {
			client := suite.Must(kgo.NewClient(kgo.SeedBrokers(in.Addrs()...), kgo.Dialer(in.DialContext)))
			defer client.Close()
			result <- client.ProduceSync(ctx, &kgo.Record{Topic: "out"}).FirstErr()
			return nil
		})
		c.Inject("kill app after produce")
		if <-result == nil {
			return errors.New("a crashed producer has received its response")
		}
		return nil
	})
}
