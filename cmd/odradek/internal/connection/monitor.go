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

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
)

// Monitor reports when a broker becomes unreachable and when it recovers. kgo retries silently and
// indefinitely, so a command without a Monitor would appear to hang.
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
	m := &Monitor{}
	ctx, m.Stop = context.WithCancel(ctx)
	return ctx, m
}

// AuthErrorOr returns the authentication error if there is one and err is not nil. Otherwise it
// returns err. A failed authentication cancels the context, so err would only report the
// cancellation.
func (m *Monitor) AuthErrorOr(err error) error {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if err != nil && m.authError != nil {
		return m.authError
	}
	return err
}

var _ kgo.HookBrokerConnect = (*Monitor)(nil)

// OnBrokerConnect implements kgo.HookBrokerConnect and is safe for concurrent use. It ignores
// bootstrap addresses, which have negative IDs, because only one of them has to work.
func (m *Monitor) OnBrokerConnect(
	b kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error,
) {
	if b.NodeID < 0 {
		return
	}
	address := net.JoinHostPort(b.Host, fmt.Sprint(b.Port))
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if errors.Is(err, kerr.SaslAuthenticationFailed) {
		m.authError = clierr.Wrap("authenticate to "+address, err)
		m.Stop()
	} else if err != nil {
		m.broker, m.cause = address, err
	} else if address == m.broker {
		m.cause = nil
	}
}

// statusChange returns a message if an outage has started or ended since the previous call, and
// otherwise "".
func (m *Monitor) statusChange() string {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if down := m.cause != nil; down == m.reported {
		return ""
	}
	m.reported = !m.reported
	if m.reported {
		return fmt.Sprintf("cannot connect to the broker at %s: %s; retrying",
			m.broker, clierr.RootCause(m.cause))
	}
	return fmt.Sprintf("reconnected to the broker at %s", m.broker)
}

// Report clears the progress line and prints a message if an outage has started or ended.
func (m *Monitor) Report(c *cli.Console, line *cli.Progress) {
	if message := m.statusChange(); message != "" {
		line.Clear()
		fmt.Fprintf(c.Err, "odradek: %s\n", message)
	}
}
