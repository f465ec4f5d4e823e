package franz

import (
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway/calls"
	"odradek/netio/wait"
)

// quarantineMax limits how long an address is probed, because its broker may have left the cluster.
const quarantineMax = time.Minute

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// quarantine makes an unresponsive broker look like a stopped broker to all clients of a gateway.
// After one timeout it closes the broker's connections and fails new dials, until a probe gets a
// response.
//
// Without the quarantine, every connection would wait for its own timeout, and kgo would keep using
// a hung coordinator. kgo looks up the coordinator again only after a failed dial or an error code.
type quarantine struct {
	options []kgo.Opt // for the clients that probe unresponsive brokers
	dialer  dialFunc

	ctx    context.Context
	cancel context.CancelFunc
	probes sync.WaitGroup

	mutex       sync.Mutex
	silent      map[string]bool // the addresses in quarantine
	connections map[*connection]bool
}

type connection struct {
	net.Conn
	address string
	owner   *quarantine
}

func newQuarantine(options []kgo.Opt, dialer dialFunc) *quarantine {
	q := &quarantine{options: slices.Clip(options), dialer: dialer,
		silent: map[string]bool{}, connections: map[*connection]bool{}}
	q.ctx, q.cancel = context.WithCancel(context.Background())
	return q
}

// clientOptions returns the options that make a client use the quarantine. They disable kgo's TLS,
// because the wrapped dialer already performs the handshake.
func (q *quarantine) clientOptions() []kgo.Opt {
	return []kgo.Opt{kgo.DialTLSConfig(nil), kgo.Dialer(q.dial), kgo.WithHooks(q)}
}

func (q *quarantine) close() {
	q.mutex.Lock()
	q.cancel()
	q.mutex.Unlock()
	q.probes.Wait()
}

func (q *quarantine) dial(ctx context.Context, network, address string) (net.Conn, error) {
	q.mutex.Lock()
	silent := q.silent[address]
	q.mutex.Unlock()
	if silent {
		return nil, &net.OpError{Op: "dial", Net: network,
			Err: errors.New(address + " is not responding")}
	}
	conn, err := q.dialer(ctx, network, address)
	if err != nil {
		if timedOut(err) && ctx.Err() == nil {
			q.add(address)
		}
		return nil, err
	}
	c := &connection{conn, address, q}
	q.mutex.Lock()
	defer q.mutex.Unlock()
	q.connections[c] = true
	return c, nil
}

// OnBrokerE2E implements kgo.HookBrokerE2E.
func (q *quarantine) OnBrokerE2E(broker kgo.BrokerMetadata, _ int16, result kgo.BrokerE2E) {
	if errors.Is(result.Err(), os.ErrDeadlineExceeded) {
		q.add(net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port))))
	}
}

func (q *quarantine) add(address string) {
	q.mutex.Lock()
	defer q.mutex.Unlock()
	if q.silent[address] || q.ctx.Err() != nil {
		return
	}
	q.silent[address] = true
	for c := range q.connections {
		if c.address == address {
			q.probes.Go(func() { _ = c.Close() }) // closing TLS can block; kgo reports the result
		}
	}
	q.probes.Go(func() {
		q.probe(address)
		q.mutex.Lock()
		defer q.mutex.Unlock()
		delete(q.silent, address)
	})
}

// probe returns once a request to the address ends in anything but a timeout.
func (q *quarantine) probe(address string) {
	ctx, cancel := context.WithTimeout(q.ctx, quarantineMax)
	defer cancel()
	client, err := clientWith(q.options, []kgo.Opt{kgo.SeedBrokers(address), kgo.WithContext(ctx)})
	if err != nil {
		return
	}
	defer client.Close()
	for {
		_, err := client.SeedBrokers()[0].Request(ctx, kmsg.NewPtrApiVersionsRequest())
		if !timedOut(err) || !wait.Sleep(ctx, calls.MetadataInterval) {
			return
		}
	}
}

func (c *connection) Close() error {
	c.owner.mutex.Lock()
	delete(c.owner.connections, c)
	c.owner.mutex.Unlock()
	return c.Conn.Close()
}

func timedOut(err error) bool {
	netErr, ok := errors.AsType[net.Error](err)
	return ok && netErr.Timeout()
}
