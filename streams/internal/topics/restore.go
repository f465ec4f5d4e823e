package topics

import (
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/core/protocol/ancestry"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/recovery"
)

const (
	errUnfinished recovery.Wait = "the cluster is being restored; if `odradek remote restore --all` " +
		"was interrupted, run it again"
	errClusterLost recovery.Wait = "the cluster has lost all topics of the application; restore " +
		"them with `odradek remote restore --all`, or restart this instance to begin without state"
)

// outdated ends a round whose observation no longer describes the cluster.
type outdated struct{}

func (outdated) Error() string { return "the application's topics have just changed" }

// explainUnreadable returns the error of reading the manifest, unless a restore is the cause.
func (s Setup) explainUnreadable(cause error) error {
	report, err := s.Gateway.DescribeAncestry([]string{s.logTopic()})
	if err == nil && report.Unfinished {
		return errUnfinished
	}
	return cause
}

// describeAncestry fills set.History. It fails with a recovery.Wait until a restore has finished.
func (s Setup) describeAncestry(set *Set) error {
	report, err := s.Gateway.DescribeAncestry(set.names)
	if err != nil {
		return err
	}
	if report.Unfinished {
		return errUnfinished
	}
	set.History = s.historyOf(set.names, report)
	for _, name := range set.names {
		if set.Ancestry[name].ID != set.IDs[name] {
			return outdated{}
		}
	}
	if s.Known == nil || len(s.Known.Topics) == 0 || set.restored {
		return nil
	}
	exists := func(b manifest.Binding) bool { return set.Ancestry[b.Topic].Continues(b.ID) }
	if set.IDs[s.logTopic()] != s.KnownLog && !slices.ContainsFunc(s.Known.Topics, exists) {
		return errClusterLost
	}
	return nil
}

func (s Setup) historyOf(names []string, report ancestry.Report) History {
	h := History{Ancestry: map[string]ancestry.Topic{}, HasStore: report.HasStore,
		OffsetLosses: report.Offsets.LossesOf(s.Graph.Application)}
	h.losses = len(h.OffsetLosses)
	for i, t := range report.Topics {
		h.Ancestry[names[i]] = t
		h.restored = h.restored || len(t.Ancestors) > 0
		h.losses += len(t.Losses)
	}
	return h
}

func isRouted(sub *graph.Subtopology) bool {
	_, routed := recovery.OutputsOf(sub, "")
	return routed
}

// followRestore makes the offsets and the manifest refer to the restored topics, if there are any.
func (s Setup) followRestore(set *Set) error {
	// The set lacks the topics that this or an earlier topology has chosen per record.
	hasOthers := set.HasStore && s.Log.Latest != nil &&
		(len(s.Routed) > 0 || slices.ContainsFunc(s.Graph.Subtopologies, isRouted))
	if !set.restored && set.losses == 0 && !hasOthers {
		return nil
	}
	log := s.logTopic()
	if set.Partitions[log] == 0 {
		spec := gateway.TopicSpec{Name: log, Partitions: 1, Configs: s.configs(log)}
		if err := s.create([]gateway.TopicSpec{spec}); err != nil {
			return err
		}
		return outdated{}
	}
	if set.IDs[log] != s.Log.ID {
		return outdated{}
	}
	check := recovery.Check{Gateway: s.Gateway, Graph: s.Graph, DeadLetterTopic: s.DeadLetterTopic,
		AtLeastOnce: s.AtLeastOnce, Logger: s.Logger, Timeout: s.RepairTimeout, Log: s.Log,
		Names: set.names, Partitions: set.Partitions, Ancestry: set.Ancestry,
		Routed: s.Routed, OffsetLosses: set.OffsetLosses}
	changed, err := check.Run()
	if changed && err == nil {
		return outdated{}
	}
	return err
}

// checkOrigin fails for an offset that was committed under another manifest and in an unrelated
// topic. Deleting a topic deletes its offsets, so a restore without an ancestry has copied it.
func (o *observation) checkOrigin(offset gateway.Offset) error {
	_, stamp := manifest.CutStamp(offset.Metadata)
	_, recreated := stamp.Input(o.Topics[offset.Topic].ID)
	deployment, _ := stamp.Deployment(o.Log.ID, "")
	if !recreated || deployment >= 0 || o.Graph.Reader(offset.Topic) == nil {
		return nil
	}
	return &manifest.ConflictError{Application: o.Graph.Application, Conflicts: []manifest.Conflict{{
		Subject: fmt.Sprintf("topic %q", offset.Topic),
		Difference: "its committed offsets come from another cluster, and it is unknown how much of " +
			"the state and the output was restored with them"}}}
}
