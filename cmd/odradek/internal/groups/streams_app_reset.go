package groups

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/client/gateway"
	"odradek/client/manifest"
)

// errAppRunning means that the application's group has members.
var errAppRunning = errors.New("the application is running")

// skippedMark is the metadata of the offsets that a reset has moved to the end. They are the only
// trace that the application writes those inputs, and that it exists.
const skippedMark = "skipped by odradek streams reset"

func isSkipped(o gateway.Offset) bool { return o.Metadata == skippedMark }

const (
	acceptAction        = "accept"
	deleteTopicAction   = "delete topic"
	deleteGroupAction   = "delete group"
	deleteOffsetsAction = "delete offsets"
)

// appResetStep is one action of a reset.
type appResetStep struct {
	Action, Object, Effect string
	run                    func(context.Context) error // nil if nothing changes
}

// appResetScope selects a partial reset. The zero value resets everything.
type appResetScope struct {
	Inputs []string // topics to read again from their beginning
	Stores []string // stores to empty
	// AcceptRestore resets nothing, and lets the application continue after a restore has stopped it.
	AcceptRestore bool
	// AcceptLoss resets nothing, and lets the application continue after deleted input has stopped it.
	AcceptLoss bool
}

// PlanReset returns the steps of a reset. A reset deletes the application's topics, in an order
// that leaves it unable to start until the reset is complete. Without a manifest, it recognizes
// those topics by name.
func (a *streamsApp) PlanReset(scope appResetScope) ([]appResetStep, error) {
	if err := a.checkRestoreFinished(); err != nil {
		return nil, err
	}
	if scope.AcceptRestore {
		return a.planAcceptance()
	}
	if scope.AcceptLoss {
		return a.planGaps()
	}
	if len(scope.Inputs)+len(scope.Stores) > 0 {
		return a.planPartial(scope)
	}
	var steps []appResetStep
	for _, t := range a.topics {
		s, recorded := a.Manifest.Topology.State(t.Name)
		switch {
		case recorded:
			steps = append(steps, a.deleteTopic(t, "the data of "+s.String()+" is lost"))
		case a.foreign[t.Name]:
			steps = append(steps,
				appResetStep{"keep topic", t.Name, "it may belong to another application", nil})
		case a.Manifest.IsDiscarded(t.ID) || slices.Contains(a.unrecorded, t.Name):
			steps = append(steps, a.deleteTopic(t, "the last topology does not use it"))
		}
	}
	steps = append(steps, a.planOffsets()...)
	for _, topic := range a.Manifest.Topology.Outputs {
		steps = append(steps,
			appResetStep{"keep topic", topic, "it receives the reprocessed output as well", nil})
	}
	// The manifest goes last. Until then, it stops an instance that starts after an interrupted reset.
	if t := a.topic(manifest.LogTopic(a.ID)); t.Partitions > 0 {
		steps = append(steps, a.deleteTopic(t, "any topology can be deployed"))
	}
	return steps, nil
}

// planOffsets removes the group's offsets. A topic that the application both writes and reads is
// moved to its end instead, because reprocessing writes its records again.
func (a *streamsApp) planOffsets() (steps []appResetStep) {
	t := &a.Manifest.Topology
	var skipped, others []string
	for _, topic := range t.Inputs {
		if slices.Contains(t.Outputs, topic) && a.topic(topic).Partitions > 0 {
			skipped = append(skipped, topic)
			steps = append(steps, appResetStep{"skip to end", topic,
				"the application writes its records again",
				func(ctx context.Context) error { return a.skipToEnd(ctx, topic) }})
		}
	}
	const effect = "the input is read again from its start position"
	if len(skipped) == 0 {
		return []appResetStep{{deleteGroupAction, a.ID, effect, a.deleteGroup}}
	}
	for _, o := range a.offsets {
		if !slices.Contains(skipped, o.Topic) && a.isInput(o.Topic) {
			others = append(others, o.Topic)
		}
	}
	for _, topic := range slices.Compact(others) {
		steps = append(steps, a.deleteOffsets(topic, effect))
	}
	return steps
}

// isInput reports whether the application reads or has read a user's topic.
func (a *streamsApp) isInput(topic string) bool {
	_, bound := a.Manifest.Binding(topic)
	return !a.isState(topic) && !slices.Contains(a.unrecorded, topic) &&
		!a.Manifest.IsDiscarded(a.topic(topic).ID) && (bound || len(a.offsetsOf(topic)) > 0)
}

func (a *streamsApp) planPartial(scope appResetScope) (steps []appResetStep, err error) {
	if !a.Recorded && len(scope.Stores) > 0 {
		return nil, fmt.Errorf("application %q has no manifest yet, so its stores can only be reset "+
			"together; omit --store and --input", a.ID)
	}
	next := a.Manifest.Clone()
	for _, topic := range scope.Inputs {
		if !a.isInput(topic) {
			return nil, fmt.Errorf("%q is not an input; the inputs are %q", topic, next.Topology.Inputs)
		} else if a.topic(topic).Partitions == 0 {
			return nil, fmt.Errorf("topic %q does not exist; create it first", topic)
		}
		next.Rewind(a.topic(topic))
		steps = append(steps,
			a.deleteOffsets(topic, "it is read from its beginning, into the existing state"))
	}
	stores := slices.DeleteFunc(slices.Clone(next.Topology.States),
		func(s manifest.State) bool { return !s.IsStore() })
	for _, name := range scope.Stores {
		i := slices.IndexFunc(stores, func(s manifest.State) bool { return s.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("there is no store %q; the application has %v", name, stores)
		}
		for _, s := range stores {
			if slices.Contains(s.Needs, stores[i].Topic) && !slices.Contains(scope.Stores, s.Name) {
				return nil, fmt.Errorf("%s is derived from the rows of %s, and would never remove them; "+
					"add --store %s", s, stores[i], s.Name)
			}
		}
		t := a.topic(stores[i].Topic)
		next.Discard(t)
		steps = append(steps, a.deleteTopic(t, stores[i].String()+" continues without its data"))
	}
	if !a.Recorded {
		return steps, nil
	}
	record := a.updateManifest(next, "instances accept the changes below")
	return append([]appResetStep{record}, steps...), nil
}

func (a *streamsApp) updateManifest(next *manifest.Manifest, effect string) appResetStep {
	record := func(context.Context) error {
		won, err := a.log.Append(next)
		if !won && err == nil {
			return fmt.Errorf("%w: an instance has just changed the manifest", errAppRunning)
		}
		return err
	}
	return appResetStep{"update manifest", manifest.LogTopic(a.ID), effect, record}
}

// Impact describes the steps of a reset, and returns the state to verify before they run.
func (a *streamsApp) Impact(ctx context.Context, client *kgo.Client, steps []appResetStep) (
	impact.Impact, impact.Snapshot, error) {
	var deleted, observed []string
	for _, step := range steps {
		if step.Action == deleteTopicAction && step.Object != manifest.LogTopic(a.ID) {
			deleted = append(deleted, step.Object)
		}
	}
	for _, o := range a.offsets {
		observed = append(observed, o.Topic)
	}
	observed = slices.Concat(observed, deleted, []string{manifest.LogTopic(a.ID)})
	slices.Sort(observed)
	snapshot := impact.Observe(ctx, client, slices.Compact(observed), a.ID)
	topics, _, err := impact.FindTopics(ctx, client, deleted)
	if err != nil {
		return impact.Impact{}, snapshot, err
	}
	found := impact.Impact{Effects: []string{"reset application " + a.ID + " as listed"}}
	if steps[0].Action == acceptAction {
		found.Effects = []string{"let application " + a.ID + " continue with the listed differences"}
	}
	found.Add(impact.OfTopicDeletion(ctx, client, topics))
	objections, err := a.objectToLostRows(deleted)
	found.Add(impact.Impact{Objections: objections})
	return found, snapshot, err
}

// CheckPermission fails if the steps would delete the state and then be denied the group's offsets.
func (a *streamsApp) CheckPermission(ctx context.Context, client *kgo.Client,
	steps []appResetStep) error {
	if !slices.ContainsFunc(steps, func(s appResetStep) bool {
		return s.Action == deleteGroupAction || s.Action == deleteOffsetsAction
	}) {
		return nil
	}
	groups, _ := admin.DescribeCommitted(ctx, client, []string{a.ID})
	if groups[a.ID] == nil {
		return nil // the coordinator decides
	}
	return admin.CheckGroupDeletion(a.ID, groups[a.ID].Authorized)
}

// Equal reports whether two steps have the same description.
func (s appResetStep) Equal(other appResetStep) bool {
	return s.Action == other.Action && s.Object == other.Object && s.Effect == other.Effect
}

// Reset runs the steps, and calls done after each one that changes something. It fails with
// errAppRunning if the group has or gets a member. After an error, a new reset can complete the
// work.
func (a *streamsApp) Reset(ctx context.Context, steps []appResetStep,
	done func(appResetStep)) (err error) {
	for _, step := range steps {
		if step.run == nil {
			continue
		}
		if a.Members, err = a.gateway.CountMembers(a.ID); err != nil {
			return err
		} else if a.Members > 0 {
			return errAppRunning
		}
		if err := step.run(ctx); err != nil {
			return fmt.Errorf("%s %s: %w", step.Action, step.Object, err)
		}
		done(step)
	}
	return nil
}

func (a *streamsApp) deleteTopic(t gateway.Topic, effect string) appResetStep {
	return appResetStep{deleteTopicAction, t.Name, effect, func(context.Context) error {
		if t.Partitions == 0 {
			return nil
		}
		return a.gateway.DeleteTopics([][16]byte{t.ID})
	}}
}

func (a *streamsApp) deleteGroup(ctx context.Context) error {
	_, err := a.admin.DeleteGroup(ctx, a.ID)
	if errors.Is(err, kerr.GroupIDNotFound) {
		return nil
	}
	return err
}

func (a *streamsApp) deleteOffsets(topic, effect string) appResetStep {
	return appResetStep{deleteOffsetsAction, topic, effect, func(ctx context.Context) error {
		set := kadm.TopicsSet{}
		for _, o := range a.offsetsOf(topic) {
			set.Add(topic, o.Partition)
		}
		if len(set) == 0 {
			return nil
		}
		responses, err := a.admin.DeleteOffsets(ctx, a.ID, set)
		responses.EachError(func(_ string, _ int32, failure error) { err = failure })
		return err
	}}
}

func (a *streamsApp) skipToEnd(ctx context.Context, topic string) error {
	partitions := a.topic(topic).All()
	ends, err := a.gateway.ListOffsets(gateway.HighWatermark, partitions)
	if err != nil {
		return err
	}
	var offsets kadm.Offsets
	for i, p := range partitions {
		offsets.Add(kadm.Offset{
			Topic: topic, Partition: p.Partition, At: ends[i], LeaderEpoch: -1, Metadata: skippedMark})
	}
	return a.admin.CommitAllOffsets(ctx, a.ID, offsets)
}
