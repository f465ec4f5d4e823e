package engine

import (
	"fmt"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/assign"
	"odradek/streams/internal/changelog"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/topics"
)

// global is a global store. Each has its own restorer, since two may read the same topic.
type global struct {
	spec     *graph.Store
	restorer *changelog.Restorer
	store    *changelog.Store // nil until it is opened
	progress restoreProgress
}

func (g *global) String() string { return g.spec.Name }

func (g *global) loading() bool { return g.store == nil || !g.store.Restored() }

func (e *Engine) globalsReady() bool { return !slices.ContainsFunc(e.globals, (*global).loading) }

func (e *Engine) newRestorer() (*changelog.Restorer, error) {
	reader, err := e.newReader()
	if err != nil {
		return nil, err
	}
	c := &e.config
	return &changelog.Restorer{
		Gateway: e.gateway, Reader: reader, Logger: c.Logger, Lock: c.Lock,
		Application: c.Graph.Application,
		Topics:      func() *topics.Set { return e.layout.Set },
		CheckGlobal: e.checkGlobal,
		Active: func(s *changelog.Store) bool {
			return slices.ContainsFunc(e.tasks,
				func(t *assigned) bool { return t.role == active && slices.Contains(t.stores, s) })
		},
		Applied: func(s *changelog.Store, records []store.Record) {
			e.totals.Restored += int64(len(records))
			if s.Spec.Global {
				c.Observer.GlobalUpdated(s.Spec, records)
			}
		},
		Cleared: func(s *changelog.Store) {
			if s.Spec.Global {
				c.Observer.GlobalCleared(s.Spec)
			}
		},
	}, nil
}

// loadGlobals continues to restore the first incomplete global store. A new instance loads all
// global stores before it joins the group, so that it is not assigned tasks that it cannot run yet.
func (e *Engine) loadGlobals() (err error) {
	if e.group.member.Status() == gateway.Rebalancing {
		return e.rebalance()
	}
	if err := e.commit(); err != nil {
		return err
	}
	e.publish()
	g := e.globals[slices.IndexFunc(e.globals, (*global).loading)]
	if g.store == nil {
		if g.store, err = e.openStore(g.spec, 0); err != nil {
			return err
		}
		e.config.Observer.GlobalOpened(g.spec, g.store.Committed())
	}
	if !g.store.Following() {
		err = g.restorer.Follow(g.store)
		g.progress = restoreProgress{total: g.store.Remaining(), start: e.gateway.Now()}
		return err
	}
	_, err = g.restorer.Poll(turnMax)
	e.reportRestore(&g.progress, g.store.Remaining(), "store", g)
	return err
}

// pollChangelogs advances restoring tasks, standbys and global stores.
func (e *Engine) pollChangelogs(timeout time.Duration) (err error) {
	e.warnOfConfigs()
	if e.restoreBusy, err = e.changelogs.Poll(timeout); err != nil {
		return err
	}
	for _, g := range e.globals {
		progress, err := g.restorer.Poll(0)
		if err != nil {
			return err
		}
		e.restoreBusy = e.restoreBusy || progress
	}
	return nil
}

// warnOfConfigs logs each warning about topic configs once, however often the layout is replaced.
func (e *Engine) warnOfConfigs() {
	for _, warning := range e.layout.Configs.Warnings {
		if e.logger.last[warning].IsZero() {
			e.logger.warnLimited(warning)
		}
	}
}

func (e *Engine) restoreLag(t *assigned) (offsets int64) {
	for _, s := range t.stores {
		offsets += e.changelogs.Lag(s)
	}
	return offsets
}

// restoreProgress tracks a restore for progress logging.
type restoreProgress struct {
	total           int64
	start, loggedAt time.Time
	remaining       int64 // offsets that were left to restore at loggedAt
}

// reportRestore logs the start, progress and end of a restore that is large or slow.
func (e *Engine) reportRestore(p *restoreProgress, remaining int64, kind string, of fmt.Stringer) {
	if remaining == 0 && p.remaining == 0 {
		return
	}
	now := e.gateway.Now()
	switch elapsed := now.Sub(p.start); {
	case remaining == 0:
		e.logger.Info("restored state", kind, of.String(), "offsets", p.total, "elapsed", elapsed)
	case now.Sub(p.loggedAt) < logInterval, p.total <= assign.LagMax && elapsed < time.Second:
		return
	case remaining == p.remaining:
		e.logger.Warn("restore is stalled; check the changelog for an offline partition or an open "+
			"transaction", kind, of.String(), "remaining", remaining)
	default:
		e.logger.Info("restoring state", kind, of.String(), "offsets", p.total, "remaining", remaining)
	}
	p.loggedAt, p.remaining = now, remaining
}

// newReader returns a reader that reads only the topics of the layout, and not their successors of
// the same name.
func (e *Engine) newReader() (gateway.Reader, error) {
	return e.gateway.NewReader(gateway.ReaderConfig{TopicID: func(name string) (id [16]byte) {
		if e.layout != nil {
			id = e.layout.IDs[name]
		}
		return id
	}})
}
