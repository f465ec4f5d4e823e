package registry

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"odradek/client/gateway"
	"odradek/schema/registry/instance"
	"odradek/schema/registry/state"
)

// DefaultTopic is the default of Config.Topic.
const DefaultTopic = instance.DefaultTopic

// Config configures an instance. Only Connect is required.
type Config struct {
	// Connect returns a gateway that stops when ctx ends. It is called twice, and must not need a
	// running broker. If the gateway has a Close method, Registry.Close calls it.
	Connect func(ctx context.Context) (gateway.Gateway, error)
	// Topic defaults to _schemas. The instance also uses a topic with the suffix _ids, and
	// transactional IDs with the prefix "odradek-registry-" + Topic.
	Topic string
	// ReplicationFactor, Group, Origin and IDMin are those of instance.Config.
	ReplicationFactor int16
	Group             string
	Origin            func() state.Origin
	IDMin             int32
	// Compatibility applies where no level has been set. All instances need the same.
	Compatibility state.Level
	Logger        *slog.Logger

	timeout, idTick time.Duration // those of instance.Config
}

// cluster is a store in a Kafka topic. One goroutine runs the follower, and another the writer.
type cluster struct {
	config  instance.Config
	ctx     context.Context // ends on close
	cancel  context.CancelFunc
	running sync.WaitGroup

	snapshot atomic.Pointer[instance.Snapshot]
	failure  atomic.Pointer[error] // why the follower's last call failed, or nil
	reads    chan *read
	writes   chan *queued
}

// Open starts an instance. It loads the topic in the background, and logs and retries any failure.
func Open(c Config) (*Registry, error) {
	level, err := state.ParseLevel(string(cmp.Or(c.Compatibility, state.Backward)))
	if err != nil {
		return nil, err
	}
	k := &cluster{reads: make(chan *read), writes: make(chan *queued),
		config: instance.Config{Topic: cmp.Or(c.Topic, DefaultTopic),
			ReplicationFactor: c.ReplicationFactor, Group: c.Group, Origin: c.Origin, IDMin: c.IDMin,
			IDTick:  c.idTick,
			Timeout: cmp.Or(c.timeout, instance.DefaultTimeout),
			State:   state.Options{Level: level, Parser: newParser()},
			Logger:  cmp.Or(c.Logger, slog.New(slog.DiscardHandler))}}
	k.ctx, k.cancel = context.WithCancel(context.Background())
	for _, run := range []func(gateway.Gateway){k.runFollower, k.runWriter} {
		g, err := c.Connect(k.ctx)
		if err != nil {
			k.close()
			return nil, err
		}
		k.running.Go(func() {
			run(g)
			if closer, ok := g.(interface{ Close() }); ok {
				closer.Close()
			}
		})
	}
	return &Registry{k}, nil
}

func (k *cluster) close() {
	k.cancel()
	k.running.Wait()
}

// interrupted returns the error for a request whose context has ended, or whose instance has.
func (k *cluster) interrupted(operation string) error {
	cause := errors.New("timed out")
	if k.ctx.Err() != nil {
		cause = errors.New("the registry is shutting down")
	} else if failure := k.failure.Load(); failure != nil {
		cause = *failure
	}
	return instance.StorageError(operation, cause)
}

// failureLog logs the failures of a repeated operation, at most one per interval.
type failureLog struct {
	logger  *slog.Logger
	message string
	logged  time.Time
}

func (l *failureLog) note(err error) {
	const interval = 30 * time.Second
	if err != nil && !errors.Is(err, gateway.ErrStopped) && time.Since(l.logged) > interval {
		l.logged = time.Now()
		l.logger.Warn(l.message, "error", err)
	}
}
