package simulation

import (
	"errors"
	"maps"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/sim/testbed"
	"odradek/streams/internal/graph"
)

const (
	// An absence outlasts tombstoneRetention by enough for several passes of the log cleaner.
	tombstoneRetention = 300 * time.Millisecond
	absence            = 3 * time.Second
)

// Incident is a fault that only our own campaign injects.
type Incident struct {
	// Topic is created with Partitions, or grows to that count. Recreate deletes it first.
	Topic      string
	Partitions int32
	Recreate   bool
	// Absence keeps one instance away until compaction has removed tombstones that it has not read.
	Absence bool
	// Down stops all instances while the topic changes, or before an upgrade that Stops. It stops the
	// absent instance, which is otherwise cut off.
	Down bool
	// Stops means that the application must refuse the changed topic. The operator then deploys the
	// upgrade, or rewinds the input if there is none. Without a topic, the application must refuse the
	// upgrade, and the operator withdraws it.
	Stops bool
	// Backlog produces all input before the application starts, and slows the tasks down unequally, so
	// that they work through it during the faults.
	Backlog bool
	// Followers is the number of records at the end of the input that are produced once the others
	// are readable.
	Followers int

	position         int // the number of input records that precede the change of the topic
	formerPartitions int32
	formerID         [16]byte
}

func (i Incident) rejectsUpgrade() bool { return i.Stops && i.Topic == "" }

// Handle is embedded in streamstest.Run, so that the campaign can call Schedule.
type Handle struct{ config *Config }

// Handle returns the handle of c.
func (c *Config) Handle() Handle { return Handle{c} }

func (h Handle) unwrap() *Config { return h.config }

// Schedule adds an incident to a *streamstest.Run. A topic changes between the input that has been
// added so far and the rest.
func Schedule(run interface{ unwrap() *Config }, i Incident) {
	c := run.unwrap()
	if i.position, i.formerPartitions = len(c.Input), c.Partitions[i.Topic]; i.Topic != "" {
		c.Partitions[i.Topic] = i.Partitions
	}
	c.incident = i
}

// when names the state of the application during the incident, for an event.
func (i Incident) when() string {
	if i.Down {
		return ".down"
	}
	return ".running"
}

// changeTopic creates, recreates or grows an input.
func (r *run) changeTopic() {
	i, bed := &r.incident, r.bed
	if r.require("nothing is committed", r.hasWritten); i.Down {
		bed.StopAll()
	}
	i.formerID, r.blocked = bed.Topic(i.Topic).ID, i.Stops
	event := "topic.grown"
	if i.Recreate {
		event = "topic.recreated"
		bed.DeleteTopic(i.Topic)
	} else if i.formerPartitions == 0 {
		event = "topic.created"
	}
	bed.ProvideTopic(gateway.TopicSpec{Name: i.Topic, Partitions: i.Partitions})
	if i.Followers > 0 {
		bed.ReleaseInputExcept(i.Followers)
	}
	if bed.ReleaseInput(); i.Down {
		bed.StartAll(0)
	}
	if i.Stops {
		r.require("the application has not stopped after the change of topic "+i.Topic, r.hasStopped)
		bed.StopAll()
		if r.blocked, r.deployed = false, len(r.Versions)-1; r.deployed == 0 {
			r.rewind()
		}
		bed.StartAll(r.deployed)
	} else {
		r.require("no instance has noticed the change of topic "+i.Topic, r.hasNoticed)
	}
	bed.Reach(event + i.when())
}

// hasStopped reports whether a process has stopped with a conflict, and none has passed its checks.
func (r *run) hasStopped() bool {
	for p := range r.alive {
		if p.engine.Topics() != nil {
			return false
		}
	}
	return r.rejections > 0
}

// hasNoticed reports whether a process runs with the changed topic.
func (r *run) hasNoticed() bool {
	t := r.bed.Topic(r.incident.Topic)
	for p := range r.alive {
		set := p.engine.Topics()
		if set != nil && set.IDs[t.Name] == t.ID && set.Partitions[t.Name] == t.Partitions {
			return true
		}
	}
	return false
}

// rewind binds the manifest to the recreated input, as the command line does.
func (r *run) rewind() {
	r.withManifest(func(log *manifest.Log) error {
		next := log.Latest.Clone()
		next.Rewind(r.bed.Topic(r.incident.Topic))
		won, err := log.Append(next)
		if err == nil && !won {
			return errors.New("the manifest has changed meanwhile")
		}
		return err
	})
}

func (r *run) withManifest(use func(*manifest.Log) error) {
	r.bed.Do("use the manifest", func(g gateway.Gateway) error {
		log := &manifest.Log{Gateway: g, Application: r.graph().Application, Writer: "operator"}
		if err := log.Refresh(r.bed.Topic(manifest.LogTopic(log.Application)).ID); err != nil {
			return err
		} else if log.Latest == nil {
			return errors.New("the broker has no manifest yet")
		}
		return use(log)
	})
}

// attemptUpgrade deploys an incompatible upgrade until a process has refused it, and then returns
// to the first version. The other checks show that the state is intact.
func (r *run) attemptUpgrade() {
	rejected := func() bool { return r.rejections > 0 }
	r.require("no store has data", func() bool {
		for l := range r.written() {
			if r.isChangelog(l.Topic) {
				return true
			}
		}
		return false
	})
	if r.incident.Down {
		r.bed.StopAll()
		r.bed.StartAll(1)
	} else {
		r.bed.Roll(1, rejected)
	}
	r.require("the upgrade has not stopped", rejected)
	r.bed.Roll(0, nil)
	r.withManifest(func(log *manifest.Log) error {
		if first := r.graph().Describe(); r.failure == nil &&
			(log.Latest.Topology.Hash() != first.Hash() || len(log.Latest.Previous) > 0) {
			r.failure = failf(ruleChange, causeLibrary, "the refused upgrade has changed the manifest")
		}
		return nil
	})
	r.bed.Reach("deploy.refused" + r.incident.when())
}

// isCompactedInput reports whether a topic of the user loses its tombstones during the run.
func (r *run) isCompactedInput(topic string) bool {
	loads := func(s *graph.Store) bool { return s.Changelog == topic }
	return r.incident.Absence && slices.ContainsFunc(r.graph().Globals, loads)
}

// outlastTombstones keeps the instance with the most local entries away. It records an event for
// each kind of store in which the instance has a key that the store's topic no longer mentions.
func (r *run) outlastTombstones() {
	var absent *testbed.Process
	var keys map[string][]string // by topic
	r.require("no instance has local state", func() bool {
		most := 0
		for p := range r.alive {
			local, count := map[string][]string{}, 0
			for s := range p.engine.Stores {
				entries := contentsOf(s.Committed())
				local[s.Spec.Changelog] = slices.AppendSeq(local[s.Spec.Changelog], maps.Keys(entries))
				count += len(entries)
			}
			if count > most {
				absent, keys, most = p.Process, local, count
			}
		}
		return most > 0
	})
	if absent == nil {
		return
	}
	restore := r.bed.Withdraw(absent, !r.incident.Down)
	if !r.incident.Down { // until then, no other instance can write its changelogs
		r.bed.Wait(testbed.SessionTimeout + testbed.TransactionTimeout)
	}
	r.bed.Wait(absence)
	for _, topic := range slices.Sorted(maps.Keys(keys)) {
		for i := range r.bed.Topic(topic).Partitions {
			for _, record := range r.bed.Reread(gateway.TopicPartition{Topic: topic, Partition: i}) {
				keys[topic] = slices.DeleteFunc(keys[topic],
					func(key string) bool { return key == string(record.Key) })
			}
		}
		if len(keys[topic]) > 0 && r.isChangelog(topic) {
			r.bed.Reach("tombstone.missed.changelog" + r.incident.when())
		} else if len(keys[topic]) > 0 {
			r.bed.Reach("tombstone.missed.global" + r.incident.when())
		}
	}
	restore()
}
