package connection

import (
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
)

// Each command ends while a check is waiting for a silent broker. The clock is simulated.
func TestOnlyAnUnexplainedFailureWaitsForTheCheck(t *testing.T) {
	silent := kgo.Dialer(func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go io.Copy(io.Discard, server) // ends when the client closes
		return client, nil
	})
	for _, test := range []struct {
		result error
		strict string
		waits  bool
	}{
		{result: context.DeadlineExceeded, waits: true},
		{result: context.DeadlineExceeded, strict: "true"},
		{result: &clierr.UnreachableError{Cause: context.DeadlineExceeded}},
		{result: syscall.EPIPE},
		{result: nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			command := &cobra.Command{Annotations: map[string]string{StrictTimeout: test.strict}}
			start := time.Now()
			err := WatchQuorum(t.Context(), &cli.Console{}, command, func(ctx context.Context) error {
				w := ctx.Value(watchKey{}).(*quorumWatch)
				w.options = []kgo.Opt{silent, kgo.DisableClientMetrics()}
				w.suspect()
				synctest.Wait()
				return test.result
			})
			if delay := time.Since(start); !errors.Is(err, test.result) || (delay > 0) != test.waits {
				t.Errorf("%+v: got %v after %v", test, err, delay)
			}
		})
	}
}
