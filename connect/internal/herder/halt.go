package herder

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/client/gateway"
	"odradek/connect/internal/control"
)

const (
	// These keep a connector's record within one record batch. Causes are shortened once its halts
	// take haltBytesMax, and further parts stay halted only while their task runs.
	haltBytesMax   = 64 << 10
	shortCauseMax  = 200
	haltedPartsMax = 256
)

// halt is a danger to data, stored in the connector's record until an operator acts.
// It survives pauses, rebalances and worker restarts. Restarting, reconfiguring or stopping the
// connector clears it.
type halt struct {
	Task int `json:"task"`
	// Part is empty if the whole task has halted. A part is halted for all tasks, because a sink's
	// partitions move between them.
	Part  string `json:"part,omitempty"`
	Cause string `json:"cause"`
}

func (h halt) affects(task int) bool { return h.Part != "" || h.Task == task }

// haltOf returns the cause for which a whole task has halted.
func (c connector) haltOf(task int) (cause string, halted bool) {
	for _, h := range c.Halts {
		if h.Part == "" && h.Task == task {
			return h.Cause, true
		}
	}
	return "", false
}

func (c *connector) addHalt(h halt) {
	same := func(other halt) bool { return other.Part == h.Part && other.affects(h.Task) }
	if slices.ContainsFunc(c.Halts, same) || h.Part != "" && len(c.Halts) >= haltedPartsMax {
		return
	}
	if len(encode(c.Halts)) > haltBytesMax {
		h.Cause = shorten(h.Cause, shortCauseMax)
	}
	c.Halts = append(c.Halts, h)
}

// storeHalts adds new halts to their connectors' records. It drops those of a revoked task, which
// an operator may have restarted since; its successor detects them again.
func (h *Herder) storeHalts() error {
	for key, o := range h.owned.Entries() {
		if len(o.newHalts) == 0 || o.revoked {
			continue
		}
		h.nextRestoreCheck = time.Time{} // the task may have halted because the cluster is empty
		if err := h.checkRestore(); err != nil {
			return err
		}
		err := h.view.transact(h.config.Only, gateway.Generation{}, func(t *transaction) error {
			if c := h.view.connector(key.Connector).clone(); !h.view.obsolete(key) {
				for _, added := range o.newHalts {
					c.addHalt(added)
				}
				t.put(c)
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("store the halt of connector %q: %w", key.Connector, err)
		}
		o.newHalts = nil
	}
	return nil
}

// checkHalted returns an error that wraps ErrHalted if all tasks of Config.Only have halted.
func (h *Herder) checkHalted() error {
	c := h.view.connector(h.config.Only)
	var first error
	for i := range c.Slots {
		cause, halted := c.haltOf(i)
		if !halted {
			return nil
		} else if i == 0 {
			first = fmt.Errorf("%w: %s", ErrHalted, cause)
		}
	}
	return first
}

// showHalt updates the status of a task that has halted.
func showHalt(t *control.Task, cause string) {
	t.State, t.Halted, t.Error = control.Failed, true, cause
}

func shorten(text string, bytesMax int) string {
	return strings.ToValidUTF8(text[:min(len(text), bytesMax)], "?")
}
