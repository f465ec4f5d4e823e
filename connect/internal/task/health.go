package task

import (
	"errors"
	"maps"
	"slices"
	"sync"

	"odradek/connect"
	"odradek/connect/internal/control"
)

// health logs the failed parts of a task and reports them to its owner. It is safe for concurrent
// use.
type health struct {
	config *Config

	mutex   sync.Mutex // never held while blocking
	session int
	// The runner and the connector may both have stopped a part. The runner's cause is then shown.
	suspended, reported map[string]control.Part
}

func newHealth(c *Config) *health {
	return &health{config: c,
		suspended: map[string]control.Part{}, reported: map[string]control.Part{}}
}

// newTask returns the Task with which to open a source or sink. Its reports of failed parts last
// until endSession.
func (h *health) newTask() connect.Task {
	task, session := h.config.Task, h.session
	task.OnPart = func(name string, cause error) {
		h.mutex.Lock()
		defer h.mutex.Unlock()
		if session == h.session && h.update(h.reported, name, cause) {
			h.config.Owner.CountFailure()
		}
	}
	return task
}

func (h *health) endSession() {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.session++
	for _, name := range slices.Sorted(maps.Keys(h.reported)) {
		delete(h.reported, name)
		h.publish(name)
	}
}

// set records why the runner has stopped a part. A nil cause means that it has recovered.
func (h *health) set(name string, cause error) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.update(h.suspended, name, cause)
}

// update reports whether cause is a new failure.
func (h *health) update(parts map[string]control.Part, name string, cause error) bool {
	previous, failed := parts[name]
	logger := h.config.Task.Logger
	if cause == nil {
		if failed {
			delete(parts, name)
			logger.Info("part of the task has recovered", "part", name)
			h.publish(name)
		}
		return false
	}
	redact := h.config.Redact
	p := control.Part{Name: redact(name), Error: redact(cause.Error()), Halted: isHalt(cause)}
	if p == previous {
		return false
	}
	message := "part of the task failed; the rest continues"
	if p.Halted {
		message = "part of the task halted until an operator acts; the rest continues"
	}
	logger.Error(message, "part", name, "error", cause)
	parts[name] = p
	h.publish(name)
	return true
}

func (h *health) publish(name string) {
	if p, failed := h.suspended[name]; failed {
		h.config.Owner.FailPart(p)
	} else if p, failed := h.reported[name]; failed {
		h.config.Owner.FailPart(p)
	} else {
		h.config.Owner.RecoverPart(h.config.Redact(name))
	}
}

func isHalt(err error) bool { return errors.As(err, new(*connect.HaltError)) }
