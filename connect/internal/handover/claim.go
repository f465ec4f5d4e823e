package handover

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"odradek/connect"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/offsets"
	"odradek/internal/gateway"
)

// RunSuffix turns the name of a worker group into that of the corresponding group of runs.
const RunSuffix = "-run"

// Claim takes a connector over from its peers.
type Claim struct {
	Gateway gateway.Gateway
	Logger  *slog.Logger
	Name    string
	Source  bool
	Own     herder.Layout
	Peers   []herder.Layout
	// OffsetFile, if set, is the path of a Java standalone worker's offsets.
	OffsetFile string
	// CheckImport, if set, validates the offsets of a Java worker.
	CheckImport func([]connect.SourceOffset) error
	// Altering is set if an operator is about to change the offsets. That is the remedy for
	// conflicting or unusable ones, so they are not errors.
	Altering bool
}

// Needed reports whether Take could have any effect for a worker. It is much cheaper.
func (c *Claim) Needed() (bool, error) {
	for _, l := range c.Peers {
		if found, err := exist(c.Gateway, l.OffsetTopic); found || err != nil {
			return found, err
		}
	}
	return c.Source && c.OffsetFile != "", nil
}

// Take stops the connector in its peers, and moves a source's offsets unless it has some already.
// The caller must have stored the connector in Own, and fenced its predecessor there. Take can be
// repeated after any error, and returns a *connect.HaltError if an operator must act first.
func (c *Claim) Take() error {
	if !c.Source {
		return c.eachPeer(nil, c.stop)
	}
	own, err := offsets.ReadFinal(c.Gateway, c.Own.OffsetTopic, c.Name, readTimeout)
	if err != nil {
		return err
	}
	if own.Held() {
		c.logUnusedFile()
		return c.checkConflict(own)
	}
	_, moved := own.MovedTo()
	taken := false
	err = c.eachPeer(own, func(p place) (err error) {
		if !taken {
			taken, err = c.takeFrom(p)
		}
		return err
	})
	if err != nil || taken || moved { // a task does not start while its offsets are elsewhere
		return err
	}
	fromFile, err := c.readFile()
	return c.adopt(c.OffsetFile, fromFile, err)
}

// Offsets returns the offsets from which a source would continue. It changes nothing.
func (c *Claim) Offsets() ([]connect.SourceOffset, error) {
	var found *offsets.Snapshot
	read := func(p place) (err error) {
		if found == nil || !found.Held() {
			found, err = offsets.Read(c.Gateway, p.OffsetTopic, c.Name, readTimeout)
		}
		return err
	}
	err := visit(c.Gateway, c.Own, c.Name, read)
	if err == nil && c.Own.Foreground {
		err = visit(c.Gateway, SeparateLayout(c.Own.Group, c.Name), c.Name, read)
	}
	if err == nil && (found == nil || !found.Held()) {
		err = c.eachPeer(found, read)
	}
	if err != nil {
		return nil, err
	} else if found != nil && found.Held() {
		return found.All(), nil
	}
	return c.readFile()
}

// eachPeer visits the place to which own's offsets have moved, if any, and then the peers. It skips
// those that this principal may not read.
func (c *Claim) eachPeer(own *offsets.Snapshot, f func(place) error) error {
	peers := c.Peers
	if own != nil {
		if to, moved := own.MovedTo(); moved {
			peers = slices.Concat([]herder.Layout{layoutOf(to)}, peers)
		}
	}
	for _, l := range peers {
		if l.OffsetTopic == c.Own.OffsetTopic {
			continue
		}
		readable := false
		err := visit(c.Gateway, l, c.Name, func(p place) error { readable = true; return f(p) })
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
func (c *Claim) stop(p place) error {
	if p.store == nil {
		return nil
	}
	if len(p.connector.Tasks) > 0 && p.connector.Source == c.Source {
		if !p.Foreground {
			return connect.Halt(fmt.Errorf("its workers have not stopped it; to move it here, "+
				"first run `odradek connect stop %s` with one of them running; to run both, give "+
				"them different names", c.Name))
		}
		if err := revoke(p.store, p.connector, placeOf(c.Own)); err != nil {
			return err
		}
		c.Logger.Info("taking over from `connect run`", "group", p.Group)
	}
	return fence(p.store, c.Name)
}

// takeFrom reports whether the peer had the offsets.
func (c *Claim) takeFrom(p place) (bool, error) {
	if err := c.stop(p); err != nil {
		return false, err
	}
	theirs, err := offsets.Read(c.Gateway, p.OffsetTopic, c.Name, readTimeout)
	if err != nil || !theirs.Held() {
		return false, err
	} else if p.store == nil {
		return true, c.adopt("topic "+p.OffsetTopic, theirs.All(), theirs.Check())
	}
	return true, c.move(p)
}

// checkConflict halts if the corresponding workers or runs have continued the same work from
// offsets of their own, which version 0.3 allowed.
func (c *Claim) checkConflict(own *offsets.Snapshot) error {
	if c.Altering {
		return nil
	}
	ours, theirs := "", " --run"
	if c.Own.Foreground {
		ours, theirs = theirs, ours
	}
	for _, l := range c.Peers {
		if l.Group != c.Own.Group+RunSuffix && l.Group+RunSuffix != c.Own.Group {
			continue
		}
		if found, err := exist(c.Gateway, l.OffsetTopic); !found {
			return err
		}
		other, err := offsets.Peek(c.Gateway, l.OffsetTopic, c.Name, readTimeout)
		if err != nil || !other.Supersedes(own) {
			return unlessDenied(err)
		}
		return connect.Halt(fmt.Errorf("connector %[1]q has offsets in topic %[2]s, and more "+
			"recent ones in topic %[3]s; stop it on the workers (or create it with --stopped), "+
			"then continue from the recent ones with `odradek connect offsets show %[1]s --json%[4]s "+
			"| odradek connect offsets alter %[1]s -%[5]s`, or alter them to any other position",
			c.Name, c.Own.OffsetTopic, l.OffsetTopic, theirs, ours))
	}
	return nil
}
