package simserve

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/dev/testkit/suite"
)

// TestMain lets the test binary act as the application.
func TestMain(m *testing.M) {
	if os.Getenv("ODRADEK_SIM_INSTANCE") == "" {
		os.Exit(m.Run())
	}
	ctx := context.Background()
	client := suite.Must(kgo.NewClient(kgo.MetadataMinAge(50*time.Millisecond),
		kgo.FetchMaxWait(50*time.Millisecond), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.SeedBrokers(strings.Split(os.Getenv("ODRADEK_BOOTSTRAP"), ",")...)))
	if os.Args[1] == "ping" {
		suite.MustSucceed(client.Ping(ctx))
		return
	}
	// Copy all records from the start, except the one whose key is the argument.
	client.AddConsumeTopics("in")
	for {
		for _, r := range client.PollFetches(ctx).Records() {
			if string(r.Key) != os.Args[1] {
				client.Produce(ctx, &kgo.Record{Topic: "out", Key: r.Key, Value: r.Value}, nil)
			}
		}
	}
}

// shell returns the arguments for a script in which $0 is the test binary.
func shell(script string) []string { return []string{"--", "sh", "-c", script, os.Args[0]} }

// buffer is safe for concurrent use.
type buffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *buffer) Write(data []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(data)
}

func (b *buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// invocation is a run of the command.
type invocation struct {
	t              *testing.T
	stdout, stderr buffer
	interrupt      func()
	running        sync.WaitGroup
	status         int
}

func startServe(t *testing.T, flags string, more ...string) *invocation {
	return startServeWith(t, io.Discard, io.Discard, flags, more...)
}

// startServeWith also writes stdout to out, and stderr to errOut.
func startServeWith(t *testing.T, out, errOut io.Writer, flags string, more ...string) *invocation {
	ctx, cancel := context.WithCancel(t.Context())
	v := &invocation{t: t, interrupt: cancel}
	con := &cli.Console{Out: io.MultiWriter(&v.stdout, out)}
	con.Err = io.MultiWriter(&v.stderr, errOut)
	command := ServeCommand(con)
	command.SilenceErrors = true
	command.SilenceUsage = true
	command.SetArgs(append(strings.Fields(flags), more...))
	v.running.Go(func() {
		err := command.ExecuteContext(ctx)
		v.status = clierr.Report(con.Err, "serve", err)
	})
	t.Cleanup(v.running.Wait)
	return v
}

// printed returns an error unless stdout and stderr together have all parts.
func (v *invocation) printed(parts ...string) error {
	output := v.stdout.String() + v.stderr.String()
	for _, part := range parts {
		if !strings.Contains(output, part) {
			return fmt.Errorf("no %q in:\n%s", part, output)
		}
	}
	return nil
}

func (v *invocation) await(parts ...string) {
	v.t.Helper()
	suite.Eventually(v.t, time.Minute, func() error { return v.printed(parts...) })
}

// expect waits for the exit.
func (v *invocation) expect(status int, parts ...string) {
	v.t.Helper()
	v.running.Wait()
	if v.status != status {
		v.t.Fatalf("exit status %d, want %d:\n%s%s", v.status, status, &v.stdout, &v.stderr)
	}
	suite.NoError(v.t, v.printed(parts...))
}

// ready waits for the first line of --json.
func (v *invocation) ready() (fields readyFields) {
	v.await(`{"type":"ready"`)
	suite.NoError(v.t, json.NewDecoder(strings.NewReader(v.stdout.String())).Decode(&fields))
	return fields
}
