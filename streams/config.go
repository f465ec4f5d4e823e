package streams

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/streams/state"
)

const (
	bootstrapVariable = "ODRADEK_BOOTSTRAP"
	bootstrapDefault  = "127.0.0.1:9092"
	// addressBytesMax limits Config.Address, because every assignment includes all members' addresses.
	addressBytesMax = 1024
)

// Config configures an instance of an application. The zero value is ready to use.
type Config struct {
	// Bootstrap lists the brokers to contact first, as host:port. The default is the comma-separated
	// list in $ODRADEK_BOOTSTRAP, or else 127.0.0.1:9092.
	Bootstrap []string
	// ClientOptions are added to every franz-go client, for TLS, SASL or compression. Options that
	// select a group, topics or a transactional ID are rejected. Batches fit each topic's
	// max.message.bytes; [kgo.ProducerBatchMaxBytes] sets a lower limit.
	ClientOptions []kgo.Opt

	// StateDir holds local state. Each thread locks the first free directory
	// StateDir/<application ID>/<number>, so processes on one machine can share StateDir. That
	// directory also holds the thread's identity, with which a process that restarts after a crash
	// resumes without waiting for SessionTimeout. Deleting it costs only a restore from the
	// changelogs. The default is odradek/streams under [os.UserCacheDir].
	StateDir string
	// Backend keeps the stores. The default is [state.Memory]; package pebblestore has one for state
	// that exceeds memory.
	Backend state.Backend
	// Standbys is the number of other processes that keep a copy of each store, to take over without
	// a long restore. Give all instances the same value.
	Standbys int
	// ReplicationFactor applies to the topics that the application creates. The default is the number
	// of live brokers, at most 3; with a single broker, it is that broker's
	// default.replication.factor.
	ReplicationFactor int

	// OnError is the policy for records that cannot be processed. The default stops the instance.
	OnError ErrorPolicy
	// AtLeastOnce turns transactions off. Output is visible before its commit, but after a failure a
	// record can affect output and state twice. A restore of the cluster then rolls nothing back
	// either. The default is exactly once, for consumers with the isolation level read_committed.
	AtLeastOnce bool
	// ArrivalOrder processes repartitioned records as they arrive, without waiting for earlier ones
	// from other upstream tasks. That lowers latency, but joins can miss rows and records can be late,
	// above all in a backlog. It applies to the whole application while any instance has it.
	// For single steps, see [Stream.ArrivalOrder].
	ArrivalOrder bool
	// Threads is the number of goroutines that run tasks; the default is 1. With more, callbacks run
	// concurrently. Each thread is a member of the group, with its own copy of the global tables.
	Threads int

	// CommitInterval is the time between commits under load, and so the latency that each
	// subtopology adds. The default is 100 ms, and the maximum is 1 minute.
	CommitInterval time.Duration
	// SessionTimeout is how long the group waits for an instance that crashed before it reassigns the
	// tasks. The default is 10 seconds. Brokers require at least 6 seconds by default.
	SessionTimeout time.Duration
	// ProcessingTimeout is how long callbacks may block a thread before the group reassigns its
	// tasks. The default is 5 minutes. Keep it above SessionTimeout, or commits wait for the
	// assignment in each rebalance. A group leader that crashes meanwhile then delays them by
	// SessionTimeout.
	ProcessingTimeout time.Duration

	// Address is where this instance serves queries, in any format. The library does not listen
	// there; it only reports the address to the other instances. See [StoreView.Owner].
	Address string
	// Logger receives assignments, restore progress and warnings. The default is [slog.Default].
	Logger *slog.Logger
	// OnStateChange is called for every change of the instance's [State], in order: first from
	// StateStarting, and last to StateStopped. The calls run one at a time on a separate goroutine, so
	// they do not delay processing, and may use the App, whose state may have changed again. Run
	// returns after the last call has returned.
	OnStateChange func(from, to State)
}

// resolve validates c and fills in the defaults, except those that the engine applies itself.
func (c Config) resolve() (Config, error) {
	err := errors.Join(
		checkRange("Standbys", c.Standbys, 1, math.MaxInt16),
		checkRange("ReplicationFactor", c.ReplicationFactor, 1, math.MaxInt16),
		checkRange("Threads", c.Threads, 1, instancesMax),
		checkRange("CommitInterval", c.CommitInterval, time.Millisecond, time.Minute),
		checkRange("SessionTimeout", c.SessionTimeout, 100*time.Millisecond, 24*time.Hour),
		checkRange("ProcessingTimeout", c.ProcessingTimeout, time.Second, 24*time.Hour),
		checkRange("Address length", len(c.Address), 1, addressBytesMax),
	)
	if err != nil {
		return c, err
	}
	if len(c.Bootstrap) == 0 {
		list := cmp.Or(strings.Trim(os.Getenv(bootstrapVariable), ", "), bootstrapDefault)
		c.Bootstrap = strings.Fields(strings.ReplaceAll(list, ",", " "))
	}
	if c.StateDir == "" {
		cache, err := os.UserCacheDir()
		if err != nil {
			return c, fmt.Errorf("find the default state directory: %w; set Config.StateDir", err)
		}
		c.StateDir = filepath.Join(cache, "odradek", "streams")
	}
	c.Threads, c.Logger = cmp.Or(c.Threads, 1), cmp.Or(c.Logger, slog.Default())
	return c, nil
}

func checkRange[T int | time.Duration](field string, value, lowest, highest T) error {
	if value != 0 && (value < lowest || value > highest) {
		return fmt.Errorf("invalid Config.%s %v; use %v to %v, or 0 for the default",
			field, value, lowest, highest)
	}
	return nil
}
