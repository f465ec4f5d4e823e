package herder

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/connect/internal/control"
	"odradek/connect/internal/pipeline"
)

const (
	connectorsMax  = 4096
	tasksMax       = 256 // of one connector
	configBytesMax = 256 << 10
	requestsMax    = 16 // the maximum length of connector.Requests
	// requestTimeout is how long a request is retried.
	requestTimeout = 15 * time.Second
)

// Store reads and changes connectors, for one goroutine at a time. After an error other than a
// control.Error, a change may or may not have taken effect.
type Store struct{ view view }

// OpenStore returns a Store. It sends no request; the first method call creates the topics.
func OpenStore(g gateway.Gateway, layout Layout) *Store {
	return &Store{view{Layout: layout, gateway: g}}
}

// Close releases the store's connections.
func (s *Store) Close() { s.view.close() }

// List returns all connectors, sorted by name. Their configs must not be modified.
func (s *Store) List() (all []control.Connector, err error) {
	if err := s.refresh(); err != nil {
		return nil, err
	}
	for _, c := range s.view.connectors.Entries() {
		if c.exists() {
			all = append(all, s.view.describe(c))
		}
	}
	return all, nil
}

// Get returns one connector.
func (s *Store) Get(name string) (control.Connector, error) {
	if err := s.refresh(); err != nil {
		return control.Connector{}, err
	}
	c := s.view.connector(name)
	return s.view.describe(c), c.checkExists()
}

// refresh catches up, and reads the topics again if one has been truncated or deleted since.
func (s *Store) refresh() error {
	wasOpen := s.view.reader != nil
	if err := s.view.catchUp(); !wasOpen || s.view.reader != nil || !gateway.Retriable(err) {
		return err
	}
	return s.view.catchUp()
}

// Put stores the spec that edit derives from the current config, which is nil for a new connector.
// An unchanged spec restarts no task.
func (s *Store) Put(
	name string, initial control.State, edit func(current map[string]string) (Spec, error),
) (result control.Connector, created bool, err error) {
	err = s.update(name, func(c *connector, epoch int64) error {
		spec, err := edit(c.Config)
		if err = cmp.Or(err, spec.check()); err != nil {
			return err
		}
		if created = !c.exists(); created {
			if s.view.connectors.Len() >= connectorsMax && !s.view.Foreground {
				return control.Errorf(control.ErrInvalid,
					"the group has the maximum of %d connectors; use another group", connectorsMax)
			}
			c.Deleted, c.Target, c.TopicsEpoch = false, cmp.Or(initial, control.Running), epoch
		}
		if spec.Config[pipeline.GroupSetting] != c.Config[pipeline.GroupSetting] {
			c.TopicsEpoch = epoch // the sink has read nothing with its new group
		}
		if created || !bytes.Equal(encode(spec), encode(c.Spec)) {
			c.replaceTasks(spec, c.Target, epoch)
			s.view.release(c, epoch)
		}
		result = s.view.describe(*c)
		return nil
	}, nil)
	return result, created, err
}

// Delete removes a connector, and keeps its offsets.
func (s *Store) Delete(name string) error {
	existed := false
	return s.update(name, func(c *connector, epoch int64) error {
		if existed = existed || c.exists(); !existed {
			return c.checkExists()
		}
		c.replaceTasks(Spec{}, control.Stopped, epoch)
		c.Deleted = true
		return nil
	}, nil)
}

// SetState sets the target state: Running, Paused or Stopped.
func (s *Store) SetState(name string, target control.State) error {
	return s.update(name, func(c *connector, epoch int64) error {
		if err := c.checkExists(); err != nil {
			return err
		}
		if (target == control.Stopped) != (c.Target == control.Stopped) {
			c.replaceTasks(c.Spec, target, epoch)
		}
		c.Target = target
		if target == control.Running {
			s.view.release(c, epoch)
		}
		return nil
	}, nil)
}

// Restart restarts one task, or control.AllTasks, without backoff, and clears their halts.
func (s *Store) Restart(name string, task int, onlyFailed bool) (d control.Connector, err error) {
	err = s.update(name, func(c *connector, epoch int64) error {
		if c.exists() && (task < control.AllTasks || task >= len(c.Slots)) {
			return control.Errorf(control.ErrNotFound, "Unknown task: %s-%d", name, task)
		}
		d = s.view.describe(*c)
		for i, t := range d.Tasks {
			if (task == i || task == control.AllTasks) && (!onlyFailed || t.State == control.Failed) {
				c.Slots[i].Epoch = epoch
				c.Halts = slices.DeleteFunc(c.Halts, func(h halt) bool { return h.affects(i) })
				d.Tasks[i] = control.Task{State: control.Restarting, Worker: t.Worker}
			}
		}
		return c.checkExists()
	}, nil)
	return d, err
}

// ResetTopics empties a connector's list of active topics.
func (s *Store) ResetTopics(name string) error {
	return s.update(name, func(c *connector, epoch int64) error {
		c.TopicsEpoch = epoch
		return c.checkExists()
	}, nil)
}

// AwaitExit waits until a connector's revoked tasks have exited. Reaching the timeout is not an
// error, because their worker may be dead.
func (s *Store) AwaitExit(name string, timeout time.Duration) error {
	v := &s.view
	err := v.catchUp()
	deadline := v.gateway.Now().Add(timeout)
	for err == nil && len(v.stopping(name)) > 0 && v.gateway.Now().Before(deadline) {
		err = v.poll()
	}
	return err
}

// Write is a record and its destination.
type Write struct {
	Partition gateway.TopicPartition
	Record    gateway.Record
}

// OffsetChange is what ChangeOffsets commits.
type OffsetChange struct {
	Writes []Write
	// ResetTopics empties the list of active topics, so that a sink's missing offsets are not taken
	// for expired ones, and a source accepts recreated topics.
	ResetTopics bool
}

// ChangeOffsets fences the tasks of a stopped connector and then calls prepare. The change that
// prepare returns commits atomically, and only if the connector has remained stopped and unchanged.
func (s *Store) ChangeOffsets(name string, prepare func(Spec) (OffsetChange, error)) error {
	if err := s.AwaitExit(name, handoffTimeout); err != nil {
		return err
	}
	stopped := s.view.connector(name)
	if err := stopped.checkExists(); err != nil {
		return err
	}
	if len(stopped.Slots) > 0 {
		return control.Errorf(control.ErrInvalid, "Connectors must be in the STOPPED state before "+
			"their offsets can be modified. Stop connector %s first.", name)
	}
	if !stopped.Source && s.view.isHeld(stopped) { // a sink may store offsets in its target
		return control.Errorf(control.ErrInvalid, "%s", heldCause(name))
	}
	if err := s.retry(func() error { return s.view.fence(stopped) }); err != nil {
		return err
	}
	if err := s.retry(s.view.identify); err != nil {
		return err
	}
	change, err := prepare(stopped.Spec)
	if err != nil {
		return err
	}
	return s.update(name, func(c *connector, epoch int64) error {
		if c.Version != stopped.Version {
			return control.Errorf(control.ErrConflict, "connector %s was resumed or changed during "+
				"the request; stop it, check its offsets and retry", name)
		}
		c.Unfenced, c.OffsetTopic = 0, identity{}
		if change.ResetTopics {
			c.TopicsEpoch = epoch
		}
		return nil
	}, change.Writes)
}

// update applies change to one connector, and commits the result atomically with the records in
// also. It may call change several times.
func (s *Store) update(name string, change func(*connector, int64) error, also []Write) error {
	v := &s.view
	var sent int64 // the epoch of the last attempt that may have committed
	return s.retry(func() error {
		if err := v.catchUp(); err != nil {
			return err
		}
		if sent == 0 { // try the change first, so that an invalid one fences no other writer
			if err := change(new(v.connector(name).clone()), v.configOffset); err != nil {
				return rejection{err}
			}
		}
		return v.transact(name, gateway.Generation{}, func(t *transaction) error {
			c := v.connector(name).clone()
			if slices.Contains(c.Requests, sent) {
				return nil
			}
			if err := change(&c, t.epoch); err != nil {
				return rejection{err}
			}
			sent = t.epoch
			c.Requests = append(c.Requests[max(len(c.Requests)-requestsMax+1, 0):], sent)
			t.put(c)
			for _, w := range also {
				t.producer.Send(w.Partition, w.Record)
			}
			return nil
		})
	})
}

// rejection marks an error that must not be retried.
type rejection struct{ error }

func (s *Store) retry(attempt func() error) error {
	clock := s.view.gateway
	for start, failures := clock.Now(), 1; ; failures++ {
		err := attempt()
		if r, ok := errors.AsType[rejection](err); ok {
			return r.error
		}
		if !gateway.Retriable(err) || clock.Now().Sub(start) > requestTimeout {
			return err
		}
		if err := clock.Sleep(retryDelay(failures, clock.Now())); err != nil {
			return err
		}
	}
}

func (c connector) checkExists() error {
	if !c.exists() {
		return control.Errorf(control.ErrNotFound, "Connector %s not found", c.Name)
	}
	return nil
}

func (s Spec) check() error {
	if s.Tasks < 0 || s.Tasks > tasksMax {
		return control.Errorf(control.ErrInvalid,
			"the connector has %d tasks; set tasks.max to at most %d", s.Tasks, tasksMax)
	}
	if size := len(encode(s.Config)); size > configBytesMax {
		return control.Errorf(control.ErrInvalid, "the config has %d bytes, and the maximum is %d; "+
			"read large values through a config provider", size, configBytesMax)
	}
	return nil
}
