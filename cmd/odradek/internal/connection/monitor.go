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

// Monitor notices that a broker went away, and that it is back. The client tries for
// as long as it takes and says nothing, so that a command would just stand still.
type Monitor struct {
	mutex sync.Mutex
	// broker is the one that does not answer, and cause why not: nil when all do.
	broker string
	cause  error
	// told is set while the person at the terminal believes that it is away.
	told bool
	// refusal is set when a broker has refused the login, which no other try would change. Then
	// stop ends the command.
	refusal error
	Stop    context.CancelFunc
}

// NewMonitor returns a context for a command's work, which ends when its login is refused.
func NewMonitor(ctx context.Context) (context.Context, *Monitor) {
	o := &Monitor{}
	ctx, o.Stop = context.WithCancel(ctx)
	return ctx, o
}

// AuthErrorOr is why the command has ended: the refusal of its login, or else err.
func (o *Monitor) AuthErrorOr(err error) error {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	if err != nil && o.refusal != nil {
		return o.refusal
	}
	return err
}

var _ kgo.HookBrokerConnect = (*Monitor)(nil)

// OnBrokerConnect implements kgo.HookBrokerConnect, on any goroutine. The addresses
// to ask first, whose ids are negative, may be wrong as long as one is right.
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
		o.refusal = clierr.Wrap("log in at "+address, err)
		o.Stop()
	} else if err != nil {
		o.broker, o.cause = address, err
	} else if address == o.broker {
		o.cause = nil
	}
}

// news is what has changed since it was asked last, or "".
func (o *Monitor) news() string {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	if away := o.cause != nil; away == o.told {
		return ""
	}
	o.told = !o.told
	if o.told {
		return fmt.Sprintf("no broker answers at %s: %s; trying again", o.broker, clierr.RootCause(o.cause))
	}
	return fmt.Sprintf("the broker at %s answers again", o.broker)
}

// Report prints the news, if there are any, in place of a progress line.
func (o *Monitor) Report(c *console.Console, line *console.Progress) {
	if news := o.news(); news != "" {
		line.Clear()
		fmt.Fprintf(c.Err, "odradek: %s\n", news)
	}
}
