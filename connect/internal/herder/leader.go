package herder

import (
	"errors"
	"slices"
	"time"

	"odradek/client/gateway"
)

// fencing is the leader's progress in fencing a connector's old tasks, which the given version of
// the connector has replaced.
type fencing struct {
	version int64
	since   time.Time
	done    bool
}

// lead fences revoked tasks, and records a new assignment if one is needed.
func (h *Herder) lead() error {
	if !h.group.leader || !h.group.stable() || !h.view.changed && len(h.fencing) == 0 {
		return nil
	}
	failure := h.fenceRevoked()
	if len(h.plan(0)) == 0 {
		h.view.changed = false
		return failure
	}
	err := h.view.transact(h.config.Only, h.group.generation, func(t *transaction) error {
		if h.replaced() {
			return ErrReplaced
		}
		changed := h.plan(t.epoch)
		if slices.ContainsFunc(changed, h.view.lacksOffsetTopic) {
			if err := h.view.identify(); err != nil {
				return err
			}
		}
		for _, c := range changed {
			if name := h.view.OffsetTopic; h.view.lacksOffsetTopic(c) {
				c.OffsetTopic = identity{name, h.view.topicIDs[name]}
			}
			t.put(c)
		}
		return nil
	})
	return errors.Join(failure, err)
}

// fenceRevoked fences revoked tasks, after giving those on live workers time to commit and exit.
func (h *Herder) fenceRevoked() (failure error) {
	pending := map[string]fencing{}
	for name, c := range h.view.connectors.Entries() {
		if c.Unfenced == 0 || !h.manages(name) {
			continue
		}
		f := h.fencing[name]
		if f.version != c.Version {
			f = fencing{version: c.Version, since: h.gateway.Now()}
		}
		if !f.done && !gateway.Retriable(failure) && h.handedOff(name, f.since) {
			err := h.view.fence(c)
			f.done, failure = err == nil, errors.Join(failure, err)
		}
		pending[name] = f
	}
	if h.fencing = pending; failure != nil {
		// hide the error's type: a missing ACL must not stop the worker
		return errors.New(failure.Error())
	}
	return nil
}

// plan computes the assignment, and returns the connector records that it changes.
func (h *Herder) plan(epoch int64) []connector {
	var all []connector
	for name, c := range h.view.connectors.Entries() {
		if f := h.fencing[name]; f.done && f.version == c.Version {
			c.Unfenced = 0
		}
		if h.manages(name) {
			all = append(all, c.clone())
		}
	}
	assign(all, h.group.members, epoch)
	return slices.DeleteFunc(all, func(c connector) bool {
		stored := h.view.connector(c.Name)
		return c.Unfenced == stored.Unfenced && slices.Equal(c.Slots, stored.Slots)
	})
}
