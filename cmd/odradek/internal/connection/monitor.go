package connection

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/console"
)

// Monitor reports when a broker becomes unreachable and when it recovers. kgo retries silently and
// indefinitely, so without it a command would appear to hang.
type Monitor struct {
	mutex sync.Mutex
	// broker is the unreachable broker and cause is its error. cause is nil if there is no outage.
	broker string
	cause  error
	// reported is set while the last message announced an outage.
	reported bool
	// authError is set when authentication fails. Retrying cannot help, so the monitor then calls
	// Stop, which cancels the context from NewMonitor.
	authError error
	Stop      context.CancelFunc
}

// NewMonitor returns a monitor and a context that is cancelled when authentication fails. The
// caller must call Stop.
func NewMonitor(ctx context.Context) (context.Context, *Monitor) {
	o := &Monitor{}
	ctx, o.Stop = context.WithCancel(ctx)
	return ctx, o
}

// AuthErrorOr returns err, or the authentication failure that caused it.
func (o *Monitor) AuthErrorOr(err error) error {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	if err != nil && o.authError != nil {
		return o.authError
	}
	return err
}

var _ kgo.HookBrokerConnect = (*Monitor)(nil)

// OnBrokerConnect implements kgo.HookBrokerConnect and is safe for concurrent use. It ignores
// bootstrap addresses, which have negative IDs, because only one of them has to work.
func (o *Monitor) OnBrokerConnect(
	b kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error,
) {
	if b.NodeID < 0 {
		return
	}
	address := net.JoinHostPort(b.Host, fmt.Sprint(b.Port))
	o.mutex.Lock()
	defer o.mutex.Unlock()
	if errors.Is(err, kerr.SaslAuthenticationFailed) {
		o.authError = clierr.Wrap("authenticate to "+address, err)
		o.Stop()
	} else if err != nil {
		o.broker, o.cause = address, err
	} else if address == o.broker {
		o.cause = nil
	}
}

// statusChange describes the change since the previous call, or returns "".
func (o *Monitor) statusChange() string {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	if down := o.cause != nil; down == o.reported {
		return ""
	}
	o.reported = !o.reported
	if o.reported {
		return fmt.Sprintf("cannot connect to the broker at %s: %s; retrying",
			o.broker, clierr.RootCause(o.cause))
	}
	return fmt.Sprintf("reconnected to the broker at %s", o.broker)
}

// Report clears the progress line and prints a message if an outage has started or ended.
func (o *Monitor) Report(c *console.Console, line *console.Progress) {
	if message := o.statusChange(); message != "" {
		line.Clear()
		fmt.Fprintf(c.Err, "odradek: %s\n", message)
	}
}
