package simulation

import (
	"errors"
	"fmt"
	"time"

	"odradek/client/gateway"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/offsets"
	"odradek/sim/testbed"
	"odradek/sim/trace"
)

const (
	tasksMax      = 4
	actionGapMax  = 2 * time.Second
	retryInterval = 100 * time.Millisecond
)

// operator changes the connectors during the fault phase. Each action leaves them running.
type operator struct {
	*run
	gateway gateway.Gateway
	store   *herder.Store
	strict  map[string]bool // the connectors that tolerate no bad record
}

func (r *run) spawnOperator(act func(*operator) error) (done func() bool) {
	return r.bed.Spawn("operator", func(g gateway.Gateway) error {
		o := &operator{run: r, gateway: g, store: herder.OpenStore(g, r.layout),
			strict: map[string]bool{}}
		defer o.store.Close()
		return act(o)
	})
}

func (r *run) awaitOperator(problem string, act func(*operator) error) {
	r.await(problem, r.spawnOperator(act))
}

func (o *operator) operate() error {
	r, backup := o.run, o.target.backup()
	o.configure(sourceName)
	o.configure(sinkName)
	for o.sleep(actionGapMax); !r.calm; o.sleep(actionGapMax) {
		switch name := []string{sourceName, sourceName, sinkName}[r.below(3)]; r.below(12) {
		case 0:
			o.setState(name, control.Paused)
			o.sleep(testbed.SessionTimeout)
			o.setState(name, control.Running)
		case 1:
			o.restart(name)
		case 2:
			if r.latest {
				name = sourceName // a new sink may skip the records of a topic without offsets
			}
			o.delete(name)
			o.sleep(testbed.SessionTimeout)
			o.configure(name)
		case 3, 4:
			o.setState(sourceName, control.Stopped)
			o.seek(r.below(shardCount))
			o.setState(sourceName, control.Running)
		case 5:
			o.halt([]string{sourceName, sinkName}[r.below(2)])
		case 6:
			r.broken = !r.broken
		case 7, 8:
			if next := r.target.backup(); r.target.kind == table {
				o.restore(backup)
				backup = next
			}
		case 9:
			if !r.latest && r.inputDeleted {
				o.skipDeleted()
			}
		default:
			o.configure(name)
		}
	}
	for _, name := range []string{sourceName, sinkName} {
		if o.strict[name] {
			o.configure(name)
		}
	}
	return nil
}

func (o *operator) restart(name string) {
	o.request("restart", name, func() error {
		_, err := o.store.Restart(name, control.AllTasks, false)
		return err
	})
}

func (o *operator) sleep(upTo time.Duration) {
	// Sleep fails only on a stop request, which the operator never gets
	_ = o.gateway.Sleep(o.random.Between(0, upTo))
}

// request retries a request until it succeeds. All requests are valid, so a rejection fails the
// run.
func (o *operator) request(action, connector string, attempt func() error) {
	w := o.bed.World
	w.Trace().Alarm(trace.Note{At: w.Now(), Who: "operator", Kind: action + " " + connector})
	for err := attempt(); err != nil; err = attempt() {
		if _, rejected := errors.AsType[*control.Error](err); rejected || !gateway.Retriable(err) {
			o.fail(ruleOperator, "%s %s: %v", action, connector, err)
		}
		o.sleep(retryInterval)
	}
	o.reached["operator."+action]++
}

func (o *operator) setState(name string, state control.State) {
	o.request(string(state), name, func() error { return o.store.SetState(name, state) })
}

func (o *operator) delete(name string) {
	attempts := 0
	o.request("delete", name, func() error {
		attempts++
		if err := o.store.Delete(name); attempts == 1 || !errors.Is(err, control.ErrNotFound) {
			return err
		}
		return nil
	})
}

// configure creates or replaces a connector, with a random number of tasks.
func (o *operator) configure(name string) { o.configureTasks(name, 1+o.below(tasksMax)) }

func (o *operator) configureTasks(name string, tasks int) {
	o.revision++
	c := map[string]string{"revision": fmt.Sprint(o.revision), "errors.tolerance": "all",
		"errors.retry.timeout": fmt.Sprint(1000 * o.below(2)), "key.converter": "StringConverter"}
	if o.strict[name] = o.injectFault("errors.tolerance.none", 6); o.strict[name] {
		c["errors.tolerance"] = "none"
	}
	if name == sourceName {
		c["value.converter"] = "ByteArrayConverter"
		c["topic.creation.default.partitions"] = fmt.Sprint(partitionCount)
	} else {
		c["value.converter.schemas.enable"] = "false"
		c["consumer.override.max.poll.interval.ms"] = "2000"
		c["errors.deadletterqueue.topic.name"] = deadLetterTopic
		c["errors.deadletterqueue.context.headers.enable"] = "true"
		if o.random.OneIn(2) {
			c["topics.regex"] = `events\d`
		} else {
			c["topics"] = topicName(0) + "," + topicName(1) + "," + changingTopic
		}
		if o.latest {
			c["consumer.override.auto.offset.reset"] = "latest"
		}
	}
	spec := herder.Spec{Source: name == sourceName, Tasks: tasks, Config: c}
	o.request("configure", name, func() error {
		_, _, err := o.store.Put(name, control.Running,
			func(map[string]string) (herder.Spec, error) { return spec, nil })
		return err
	})
}

// seek moves or deletes the offset of a shard, and records the offset that it replaces.
func (o *operator) seek(shard int) {
	change := seek{from: -1, to: max(o.available()-int64(o.below(30)), 0)}
	offset := item{shard, change.to}.offset()
	if o.random.OneIn(4) {
		change.to, offset.Offset = 0, nil
	}
	prepare := func(herder.Spec) (herder.OffsetChange, error) {
		stored, err := offsets.ReadFinal(o.gateway, o.layout.OffsetTopic, sourceName, time.Second)
		if err != nil {
			return herder.OffsetChange{}, err
		}
		if change.from < 0 { // read it only once: a retry may find the new offset already stored
			change.from = storedPosition(stored.All(), shard)
		}
		to, record, err := stored.Encode(offset)
		record.Timestamp = o.gateway.Now().UnixMilli()
		return herder.OffsetChange{Writes: []herder.Write{{Partition: to, Record: record}}}, err
	}
	o.request("seek", sourceName,
		func() error { return o.store.ChangeOffsets(sourceName, prepare) })
	o.origin.seeks[shard] = append(o.origin.seeks[shard], change)
}
