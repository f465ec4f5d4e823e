package storage

import (
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin/restore"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/gateway"
)

const (
	// One run of the workload Tiered in restoreOneIn has a restorer.
	restoreOneIn = 3
	// restoredPrefix starts the names of the restorer's topics and transactional IDs.
	restoredPrefix = "restored-"
	// roundsMax limits the deletions in a run.
	roundsMax = 3
	// restorePause is the restorer's backoff.
	restorePause = 50 * time.Millisecond
	// interruptionsMax limits the interruptions of a restore, and writesMax exceeds its writes.
	interruptionsMax, writesMax = 3, 14
)

// restorer is a client that fills a topic, deletes it, and runs the code of `odradek remote
// restore`, during the faults. It retries each step until it succeeds, if need be after the faults.
type restorer struct {
	*harness.Actor
	workload *Tiered
	draw     chance.Stream
	// status describes the current step, and its last error.
	status string

	topic     harness.Topic
	producers [2]transactor
	// paused is set once a request may have set remote.log.copy.disable.
	paused bool
	// visible says for each value whether read_committed must return it. It omits unknown outcomes.
	visible map[string]bool
	// claims holds each partition's state just before a restore took it from the deleted topic.
	claims map[kafka.Partition]*claim
	// ancestors are the topic's earlier IDs, with the ends of their claims.
	ancestors []ancestry.Ancestor

	// writesLeft counts down to the interruption of the running restore, which wake announces.
	writesLeft int
	wake       task.Signal
}

func (w *Tiered) addRestorer() {
	r, draw := w.run, chance.New(w.run.Shape.Seed, "restore")
	share := draw.Fork("share")
	if s := r.Shape; s.Variant != shape.Tiered || r.Bucket.IgnoresConditions || s.BitRot ||
		s.MayLoseRecords() || s.Traits.DeletionDisabled || s.HasFixed() || !share.OneIn(restoreOneIn) {
		return
	}
	r.Ledger.Ignore(func(name string) bool { return strings.HasPrefix(name, restoredPrefix) })
	r.AddActor("restorer", func(a *harness.Actor) harness.Role {
		w.restorer = &restorer{Actor: a, workload: w, draw: draw, visible: map[string]bool{}}
		a.Loop, a.ExpectsErrors, a.ExpectsDelays = w.restorer.loop, true, true
		return nil
	})
	w.restorer.Node.Bucket = r.Bucket.Bucket
}

// AwaitRestore waits until the last restore is complete and checked. The faults must have ended.
func (w *Tiered) AwaitRestore() {
	if w == nil || w.restorer == nil {
		return
	}
	r, c := w.run, w.restorer
	busy := func() bool { return !c.Done && !r.Cluster.FailsToStart() }
	if r.World.RunWhile(r.World.Now().Plus(convergenceTimeout), busy); busy() {
		w.fail(ruleRestore, c.Name, "after %v without faults, it still %s", convergenceTimeout, c.status)
	}
	r.AwaitReplicas()
}

func (c *restorer) loop(t *task.Task) {
	defer c.Client.Close()
	restored := false
	for round := 0; round == 0 || round < roundsMax && !c.Run.Healed; round++ {
		if !restored || c.draw.OneIn(2) { // otherwise a restored topic is restored again
			c.create(t, fmt.Sprint(restoredPrefix, round))
			c.ancestors = nil
		}
		c.fill(t)
		c.claims = map[kafka.Partition]*claim{}
		c.delete(t, c.topic.ID)
		t.Sleep(c.draw.Tail(100 * time.Millisecond))
		if c.draw.OneIn(2) {
			c.createPlaceholder(t)
		}
		topic := c.restore(t)
		if restored = topic != nil; restored {
			c.Run.Sometimes(siteRestored, true)
			c.check(t, topic)
		}
		for i := range c.producers {
			c.end(t, &c.producers[i], false)
		}
	}
	if restored && c.Run.Shape.Allows(fault.ObjectsBadRead) {
		c.loseObject(t)
	}
}

// restore repeats the command until it succeeds. It returns nil if a purge has come first.
func (c *restorer) restore(t *task.Task) *restore.Topic {
	c.status = "restores topic " + c.topic.Name
	for interruptions := c.draw.Below(interruptionsMax + 1); ; t.Sleep(restorePause) {
		if c.writesLeft = -1; interruptions > 0 {
			c.writesLeft, interruptions = 1+int(c.draw.Below(writesMax)), interruptions-1
		}
		var result task.Future[*restore.Topic]
		command := t.Loop().Spawn("restore", func(t *task.Task) {
			result.Resolve(c.command(t))
			c.wake.Notify()
		})
		_ = c.wake.Wait(t, kafka.Never, "the restore") // it has no deadline
		topic, err := result.Await(t, t.Now().Plus(c.draw.Tail(2*time.Millisecond)), "the restore")
		c.Run.Sometimes(siteInterrupted, !result.Done())
		if command.Cancel(); err == nil {
			return topic
		}
		c.status = fmt.Sprintf("fails to restore topic %s: %v", c.topic.Name, err)
		c.TraceEvent("a restore fails", err.Error(), 0, 0)
		if state := c.workload.topic(remote.TopicPrefix(c.topic.ID)).State; len(c.claims) == 0 &&
			(state == remote.Purging || state == "") && c.Run.Shape.IsShort(shape.RemoteGracePeriod) {
			return nil
		}
		// A placeholder cannot be replaced once a delayed record or marker has reached it.
		if other := c.Run.NewestImage().Topic(c.topic.Name); other != nil && result.Done() &&
			!remote.SharesDirectory(other.ID, c.topic.ID) {
			c.delete(t, other.ID)
		}
	}
}

// command is one run of `odradek remote restore TOPIC --id ID`.
func (c *restorer) command(t *task.Task) (*restore.Topic, error) {
	bucket := &remote.Bucket{Store: countedStore{c.World.Objects, c}, Random: c.World.Random}
	command := restore.Client{Bucket: bucket, Cluster: c, Now: c.World.Clock.Wall}
	plan, err := command.Plan(t, restore.Options{Topics: []string{c.topic.Name}, ID: c.topic.ID,
		Wait: 10 * time.Second})
	if err != nil {
		return nil, err
	} else if plan.Topics[0].ID() == c.topic.ID {
		return nil, fmt.Errorf("a broker still lists the deleted topic %v", c.topic.ID)
	}
	return plan.Topics[0], plan.Apply(t)
}

func (c *restorer) countWrite() {
	if c.writesLeft--; c.writesLeft == 0 {
		c.wake.Notify()
	}
}

// countedStore lets the restorer aim its interruptions at writes.
type countedStore struct {
	env.ObjectStore
	restorer *restorer
}

// Put implements env.ObjectStore.
func (s countedStore) Put(t *task.Task, q env.PutRequest) (env.ObjectVersion, error) {
	s.restorer.countWrite()
	s.restorer.workload.sent[q.Key] = s.restorer.Run.World.Now()
	return s.ObjectStore.Put(t, q)
}

// Request implements restore.Cluster.
func (c *restorer) Request(t *task.Task, broker kafka.BrokerID, q kmsg.Request) (
	kmsg.Response, error) {
	link := gateway.RestoreLink{Options: c.Options(), Address: c.address, BeforeSend: c.countCreation}
	return link.Request(t, broker, q)
}

func (c *restorer) address(broker kafka.BrokerID) env.Address {
	if n := c.Run.Cluster.Node(broker); n != nil {
		return n.Address()
	}
	return c.DrawBroker(&c.draw)
}

func (c *restorer) countCreation(q kmsg.Request) {
	if creation, ok := q.(*kmsg.CreateTopicsRequest); ok && !creation.ValidateOnly {
		c.countWrite()
	}
}
