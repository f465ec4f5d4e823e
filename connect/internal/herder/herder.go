package herder

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"odradek/client/gateway"
	"odradek/core/order"
)

// ErrReplaced means that the connector named by Config.Only no longer has Config.OnlySpec.
const ErrReplaced gateway.PermanentError = "another process has taken over the connector"

// ErrHalted means that all tasks of the connector named by Config.Only have halted.
const ErrHalted gateway.PermanentError = "halted"

const (
	// A failure is logged only once it has lasted warningDelay. Brief failures are normal, because
	// concurrent writers fence each other.
	warningDelay    = 2 * time.Second
	warningInterval = 30 * time.Second
	catchUpInterval = time.Minute
)

// Config configures a Herder.
type Config struct {
	Layout
	WorkerID       string
	SessionTimeout time.Duration
	Logger         *slog.Logger

	// Spawn starts a task concurrently, on its own gateway, and calls Task.Exit when the task ends.
	// Neither Spawn nor the returned stop function may block.
	Spawn func(*Task) (stop func())
	// Observe is optional. It is called after each step, and by Close.
	Observe func(Snapshot)
	// Totals is the last snapshot of the herder that this one replaces, if its counts continue.
	Totals Snapshot

	// Only, if set, restricts the herder to the named connector, which it owns while the connector's
	// spec equals OnlySpec. The herder then joins no group. OnlySpec and WorkerID must be unique.
	Only     string
	OnlySpec Spec
	// Survived is set if this process ran that connector before a restore, which may have lost it.
	Survived bool
}

// Herder runs a worker's share of the tasks.
type Herder struct {
	config  Config
	gateway gateway.Gateway
	view    view
	group   group
	fencing map[string]fencing
	owned   *order.Map[statusKey, *ownedTask]
	totals  Snapshot

	producer  gateway.Producer // for statuses and markers; nil after a failure
	newTopics *order.Map[statusKey, topicID]
	swept     time.Time

	history          history // of the first view
	nextRestoreCheck time.Time
}

// New returns a Herder. It sends no request.
func New(g gateway.Gateway, config Config) *Herder {
	return &Herder{config: config, gateway: g, view: view{Layout: config.Layout, gateway: g},
		totals:    config.Totals,
		owned:     order.NewMap[statusKey, *ownedTask](statusKey.compare),
		newTopics: order.NewMap[statusKey, topicID](statusKey.compare)}
}

// Run runs the herder until the gateway stops, when it returns nil, or until a permanent error such
// as ErrRestored. It signals all tasks to stop first. Wait for them to exit, then call Close.
func (h *Herder) Run() error {
	defer h.stopTasks()
	err := h.newMember()
	failures, warnAt := 0, h.gateway.Now().Add(warningDelay)
	for err == nil {
		err = UnlessSealed(h.step())
		if err != nil {
			h.nextRestoreCheck = time.Time{}
		}
		if errors.Is(err, gateway.ErrUnknownTopic) { // a write can be the first to notice a restore
			err = cmp.Or(h.checkRestore(), err)
		}
		if concernsRestore(err) {
			err = h.awaitRestore(err)
		}
		if errors.Is(err, gateway.ErrInstanceFenced) && h.mayReclaimID() {
			h.group.member.Leave()
			h.view.complete, err = false, h.newMember()
		}
		h.observe()
		now := h.gateway.Now()
		if !gateway.Retriable(err) {
			failures, warnAt = 0, now.Add(warningDelay)
			continue
		}
		if now.After(warnAt) {
			h.config.Logger.Warn("a request to the cluster failed and will be retried", "error", err)
			warnAt = now.Add(warningInterval)
		}
		failures++
		err = h.gateway.Sleep(retryDelay(failures, now))
	}
	if errors.Is(err, gateway.ErrStopped) {
		return nil
	} else if errors.Is(err, gateway.ErrInstanceFenced) {
		return fmt.Errorf("%w; give each worker a unique ID", err)
	}
	return err
}

// Close leaves the group, so that the tasks move at once.
func (h *Herder) Close() {
	var records []Write
	for key, o := range h.owned.Entries() {
		h.collect(o)
		records = append(records, h.statusWrite(key, nil))
	}
	h.observe()
	// Delete the tasks' statuses, so that a successor knows that they have exited. This is needed only
	// with Config.Only: in a group, the rebalance shows it.
	if h.producer != nil && h.config.Only != "" && !h.group.isolated {
		_, _ = h.write(records) // if this fails, the successor waits for handoffTimeout
	}
	if h.producer != nil {
		h.producer.Close()
	}
	if h.group.member != nil {
		h.group.member.Leave()
	}
	h.view.close()
}

func (h *Herder) step() error {
	unreachable := h.probe()
	if unreachable == nil {
		unreachable = h.checkRestore()
	}
	if concernsRestore(unreachable) {
		return unreachable
	}
	if err := h.read(); err != nil {
		return err
	}
	if err := h.checkHistory(); err != nil {
		return err
	}
	if h.replaced() {
		return ErrReplaced
	}
	h.reconcile()
	if err := cmp.Or(h.checkHalted(), unreachable); err != nil {
		return err
	}
	// A failure to publish must not prevent joining the group, and vice versa.
	unpublished := h.publish()
	if concernsRestore(unpublished) || !h.view.complete {
		return unpublished
	}
	if err := h.join(); err != nil {
		return err
	}
	if err := h.storeHalts(); err != nil {
		return err
	}
	return cmp.Or(h.lead(), unpublished)
}

func (h *Herder) read() error {
	if !h.view.complete || h.view.age() > catchUpInterval {
		err := h.view.catchUp()
		if err != nil && (!h.view.complete || !gateway.Retriable(err)) {
			return err
		}
	}
	return h.view.poll()
}

func (h *Herder) manages(name string) bool { return h.config.Only == "" || h.config.Only == name }

func (h *Herder) replaced() bool {
	return h.config.Only != "" &&
		!bytes.Equal(encode(h.view.connector(h.config.Only).Spec), encode(h.config.OnlySpec))
}
