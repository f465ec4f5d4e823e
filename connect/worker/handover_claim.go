package worker

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"odradek/client/gateway"
	"odradek/connect"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/offsets"
	"odradek/connect/internal/pipeline"
)

// runSuffix turns the name of a worker group into that of the corresponding group of runs.
const runSuffix = "-run"

// claim takes a connector over from its peers.
type claim struct {
	Gateway gateway.Gateway
	Logger  *slog.Logger
	Name    string
	Source  bool
	Own     herder.Layout
	Peers   []herder.Layout
	// RunSelector is the result of Config.runSelector.
	RunSelector string
	// Spec is nil if the settings are unknown.
	Spec *pipeline.Spec
	// OffsetFile, if set, is the path of a Java standalone worker's offsets.
	OffsetFile string
	// CheckImport, if set, validates the offsets of a Java worker.
	CheckImport func([]connect.SourceOffset) error
	// Altering is set if an operator is about to change the offsets. That is the remedy for
	// conflicting or unusable ones, so they are not errors.
	Altering bool

	// Topics is set by Take: the IDs that a moved connector's topics had when the peer used them.
	Topics []gateway.Topic
}

// Needed reports whether Take could do more than RecordDestination. It is much cheaper.
func (c *claim) Needed() (bool, error) {
	for _, l := range c.Peers {
		if found, err := topicsExist(c.Gateway, l.OffsetTopic); found || err != nil {
			return found, err
		}
	}
	return c.Source && c.OffsetFile != "", nil
}

// Take stops the connector in its peers, and moves a source's offsets unless it has some already.
// The caller must have stored the connector in Own, and fenced its predecessor there. Take can be
// repeated after any error, and returns a *connect.HaltError if an operator must act first.
func (c *claim) Take() error {
	if !c.Source {
		return c.eachPeer(new(offsets.Snapshot), func(p place) error {
			if c.isOtherSink(p) {
				return nil
			}
			if err := c.stop(p); err != nil {
				return err
			}
			return c.moveActiveTopics(p)
		})
	}
	own, err := offsets.ReadFinal(c.Gateway, c.Own.OffsetTopic, c.Name, offsetReadTimeout)
	if err != nil {
		return err
	}
	if own.Held() {
		c.logUnusedFile()
		err = c.checkConflict(own)
	} else {
		err = c.fetchOffsets(own)
	}
	if err != nil || own.Destination() == c.destination(own) {
		return err
	}
	return c.RecordDestination()
}

// fetchOffsets takes the offsets from the first peer that has them, or else from OffsetFile.
func (c *claim) fetchOffsets(own *offsets.Snapshot) error {
	taken := false
	err := c.eachPeer(own, func(p place) (err error) {
		if !taken {
			taken, err = c.takeFrom(p, own)
		}
		return err
	})
	if err != nil || taken {
		return err
	}
	if _, moved := own.MovedTo(); !moved {
		fromFile, err := c.readFile()
		return c.adopt(c.OffsetFile, fromFile, err)
	} else if c.redirected(own) {
		return c.initialize(nil) // the offsets that have left were another source's
	}
	return nil // the task fails until its offsets are back
}

// Offsets returns the offsets from which a source would continue. It changes nothing.
func (c *claim) Offsets() ([]connect.SourceOffset, error) {
	own := new(offsets.Snapshot)
	readOwn := func(p place) (err error) {
		if !own.Held() {
			own, err = offsets.Read(c.Gateway, p.OffsetTopic, c.Name, offsetReadTimeout)
		}
		return err
	}
	err := visitPlace(c.Gateway, c.Own, c.Name, readOwn)
	if err == nil && c.Own.Foreground {
		err = visitPlace(c.Gateway, separateLayout(c.Own.Group, c.Name), c.Name, readOwn)
	}
	found := own
	if err == nil && !own.Held() {
		err = c.eachPeer(own, func(p place) error {
			theirs, err := offsets.Read(c.Gateway, p.OffsetTopic, c.Name, offsetReadTimeout)
			if err == nil && !found.Held() && !c.isOtherSource(p, own, theirs) {
				found = theirs
			}
			return err
		})
	}
	if err != nil {
		return nil, err
	} else if found.Held() {
		return found.All(), nil
	}
	return c.readFile()
}

// eachPeer visits the place to which own's offsets have moved, if any, and then the peers. It skips
// those that this principal may not read.
func (c *claim) eachPeer(own *offsets.Snapshot, f func(place) error) error {
	peers := c.Peers
	if to, moved := own.MovedTo(); moved {
		peers = slices.Concat([]herder.Layout{layoutOf(to)}, peers)
	}
	seen := map[string]bool{c.Own.OffsetTopic: true}
	for _, l := range peers {
		if seen[l.OffsetTopic] {
			continue
		}
		seen[l.OffsetTopic] = true
		readable := false
		err := visitPlace(c.Gateway, l, c.Name, func(p place) error { readable = true; return f(p) })
		if !readable && errors.Is(err, gateway.ErrAuthorization) {
			c.Logger.Warn("cannot check whether another group has this connector", "group", l.Group,
				"error", err)
		} else if err != nil {
			return fmt.Errorf("take over connector %q from group %s: %w", c.Name, l.Group, err)
		}
	}
	return nil
}

// stop ends and fences the connector's tasks in a peer.
func (c *claim) stop(p place) error {
	if p.store == nil {
		return nil
	}
	if len(p.connector.Tasks) > 0 && p.connector.Source == c.Source {
		if !p.Foreground {
			return connect.Halt(fmt.Errorf("its workers have not stopped it; to move it here, "+
				"first run `odradek connect stop %s` with one of them running; to run both, give "+
				"them different names", c.Name))
		}
		if err := revokeRun(p.store, p.connector, placeOf(c.Own)); err != nil {
			return err
		}
		c.Logger.Info("taking over from `connect run`", "group", p.Group)
	}
	return fenceTasks(p.store, c.Name)
}

// takeFrom reports whether the peer had the offsets.
func (c *claim) takeFrom(p place, own *offsets.Snapshot) (bool, error) {
	// Read would wait for the open transaction of a killed task, which only stop aborts.
	theirs, err := offsets.Peek(c.Gateway, p.OffsetTopic, c.Name, offsetReadTimeout)
	if err == nil && !c.isOtherSource(p, own, theirs) {
		if err = c.stop(p); err == nil {
			theirs, err = offsets.Read(c.Gateway, p.OffsetTopic, c.Name, offsetReadTimeout)
		}
	}
	switch {
	case err != nil || !theirs.Held():
		return false, err
	case c.isOtherSource(p, own, theirs):
		c.Logger.Info("not continuing from the offsets of a connector with the same name, because "+
			"it has another class or writes to other topics", "group", p.Group)
		return false, nil
	case p.store == nil:
		return true, c.adopt("topic "+p.OffsetTopic, theirs.All(), theirs.Check())
	}
	return true, c.move(p)
}
