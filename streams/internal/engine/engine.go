package engine

import (
	"errors"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/changelog"
	"odradek/streams/internal/task"
	"odradek/streams/state"
)

// turnMax limits how long one turn, a call of Step, waits or processes before the engine checks for
// a rebalance or a stop.
const turnMax = 100 * time.Millisecond

// errTopicsChanged makes the engine close its tasks and check the topics again.
const errTopicsChanged gateway.PermanentError = "topics changed"

// Engine is one member of an application. It is used by one goroutine, except for View.
type Engine struct {
	config  Config
	gateway gateway.Gateway
	logger  *limitedLogger

	input      gateway.Reader
	changelogs *changelog.Restorer
	globals    []*global
	group      membership
	txn        transaction
	limits     limits
	routes     routes
	deployment deployment
	health     health
	spellings  map[surveyID]task.Spellings

	layout   *layout // nil until the topics are ready
	tasks    []*assigned
	running  []*assigned // the subset of tasks that have a runner
	inputs   map[gateway.TopicPartition]*assigned
	nextTurn int // index in running of the next task to process, modulo the length
	dormant  []dormantStore
	upstream []upstreamCheck // by subtopology

	restoreBusy   bool // the last poll of a changelog made progress
	retry         backoff
	maintenanceAt time.Time
	adminAt       time.Time // after failed admin calls, tasks make none until this time
	totals        Totals
	view          View
	publishAt     time.Time
}

// New returns an engine without contacting the cluster.
func New(config Config) (*Engine, error) {
	config = config.withDefaults()
	e := &Engine{config: config, gateway: config.Gateway,
		logger: newLimitedLogger(config.Logger, config.Gateway),
		inputs: map[gateway.TopicPartition]*assigned{}}
	e.group.rejoin = true
	e.txn.timeout = config.TransactionTimeout
	for _, s := range config.Inventory {
		e.dormant = append(e.dormant, dormantStore{s, e.gateway.Now()})
	}
	if err := e.connect(); err != nil {
		e.disconnect()
		return nil, err
	}
	return e, nil
}

// Run calls Step until the gateway stops or a permanent error occurs, and then Close. It returns
// nil after a stop.
func (e *Engine) Run() error {
	for {
		if err := e.Step(); errors.Is(err, gateway.ErrStopped) {
			return e.Close()
		} else if err != nil {
			return errors.Join(err, e.Close())
		}
	}
}

// Step does a bounded amount of work. After an error, which is gateway.ErrStopped, a *task.Failure
// or another permanent error, the only valid call is Close.
func (e *Engine) Step() error {
	err := e.turn()
	if err == nil || errors.Is(err, gateway.ErrStopped) {
		return err
	}
	if e.txn.open() {
		e.abort()
	}
	switch err = e.explainRejection(err); {
	case isFailure(err):
		return err
	case awaitsRestore(err):
		err = e.withdraw(err)
	case errors.Is(err, state.ErrCorrupt):
		err = e.discardState(err)
	case errors.Is(err, errTopicsChanged), errors.Is(err, gateway.ErrUnknownTopic):
		e.logger.Warn("restarting all tasks", "reason", err)
		e.abort()
		err = e.closeState()
	case errors.Is(err, gateway.ErrInstanceFenced):
		err = e.reclaimInstanceID(err)
	case isUnflushed(err):
		e.logger.warnLimited("a coalesced update must be retried; tasks restart from their last commit",
			"error", err)
		err = nil
	case gateway.Retriable(err):
		e.logger.warnLimited(e.retryMessage(), "error", err)
		err = nil
	}
	if err != nil {
		return err
	}
	e.publish()
	return e.gateway.Sleep(e.retry.next())
}

// Close commits, leaves the group and saves the stores. A commit that fails for a transient reason
// is only logged, since the next owner repeats the work.
func (e *Engine) Close() error {
	err := e.explainRejection(e.commit())
	if (gateway.Retriable(err) || errors.Is(err, gateway.ErrInstanceFenced)) && !isFailure(err) {
		e.logger.Warn("the last commit failed, so its input will be processed again", "error", err)
		err = nil
	}
	e.abort()
	e.group.member.Leave()
	err = errors.Join(err, e.closeState())
	e.disconnect()
	return err
}

func (e *Engine) turn() error {
	switch {
	case e.layout == nil:
		return e.setUp()
	case e.txn.producer == nil:
		return e.newProducer()
	case !e.globalsReady():
		return e.loadGlobals()
	case !e.group.valid:
		return e.rebalance()
	}
	if err := e.advanceGroup(0); err != nil || !e.canRun() {
		return err
	}
	// Admin calls and opening stores can block, so they wait until no transaction is open.
	if !e.txn.open() {
		if err := e.betweenTransactions(); err != nil || !e.canRun() {
			return err
		}
	}
	if err := e.poll(); err != nil {
		return err
	}
	if err := e.startRestored(); err != nil {
		return err
	}
	if err := e.process(); err != nil {
		return e.commitBefore(err)
	}
	now := e.gateway.Now()
	e.reviewOrder(now)
	if e.commitDue(now) {
		return e.commitOrPostpone()
	}
	if !now.Before(e.publishAt) {
		e.publish()
	}
	return nil
}

// canRun reports whether tasks may run. An abort, a new layout or a rebalance can end that in the
// middle of a turn.
func (e *Engine) canRun() bool { return e.txn.producer != nil && e.group.valid }

func (e *Engine) betweenTransactions() error {
	if err := e.prepareTasks(); err != nil {
		return err
	}
	if err := e.maintain(); err != nil || !e.canRun() {
		return err
	}
	if err := e.shareSightings(); err != nil {
		return err
	}
	if err := e.resolveRoutes(); err != nil {
		return err
	}
	if err := e.sampleWatermarks(); err != nil {
		return err
	}
	e.promoteWarmups()
	e.warnUnassigned()
	if err := e.advanceClosers(); err != nil || e.txn.open() {
		return e.commitBefore(err)
	}
	return e.commitBefore(e.advanceIdle())
}

// retryMessage returns the log message for a retriable error in the current phase.
func (e *Engine) retryMessage() string {
	switch {
	case e.layout == nil:
		return "waiting to start"
	case e.txn.producer == nil:
		return "cannot write to the cluster; retrying from the last commit"
	case !e.globalsReady():
		return "cannot load a global table; retrying"
	}
	return "cannot join the group; retrying"
}

func (e *Engine) connect() (err error) {
	if e.input, err = e.newReader(); err != nil {
		return err
	}
	if e.changelogs, err = e.newRestorer(); err != nil {
		return err
	}
	for _, spec := range e.config.Graph.Globals {
		restorer, err := e.newRestorer()
		if err != nil {
			return err
		}
		e.globals = append(e.globals, &global{spec: spec, restorer: restorer})
	}
	return e.newMember()
}

func (e *Engine) disconnect() {
	if e.input != nil {
		e.input.Close()
	}
	if e.changelogs != nil {
		e.changelogs.Reader.Close()
	}
	for _, g := range e.globals {
		g.restorer.Reader.Close()
	}
}

func isFailure(err error) bool {
	_, ok := errors.AsType[*task.Failure](err)
	return ok
}
