package topics

import (
	"cmp"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
)

// observation holds the arguments of manifest.Reconcile for one round.
type observation struct {
	manifest.Cluster
	Setup
	last     *manifest.Manifest
	instance manifest.Instance
	set      *Set
	required graph.Partitions
	offsets  []gateway.Offset
	// suspicious is set if the previous round has found a conflict.
	suspicious bool
	err        error // the first error in a callback of Cluster
	foreign    error // the first result of checkOrigin
}

// observe reads the manifest, then the topics and then the offsets. In that order, nothing that the
// manifest records is missing from the others.
func (s Setup) observe(suspicious bool) (o *observation, err error) {
	last, err := s.readManifest()
	if err != nil {
		return nil, s.explainUnreadable(err)
	}
	if s.Graph, err = s.variant(last); err != nil {
		return nil, err
	}
	o = &observation{Setup: s, last: last, suspicious: suspicious, instance: manifest.Instance{
		Application: s.Graph.Application, Topology: s.Graph.Describe(),
		Declarations: s.Graph.Declarations}}
	if o.set, err = s.describe(); err != nil {
		return nil, err
	}
	if err := s.describeAncestry(o.set); err != nil {
		return nil, err
	}
	if *s.Existing == nil {
		*s.Existing = slices.DeleteFunc(slices.Clone(o.set.names),
			func(name string) bool { return o.set.Partitions[name] == 0 })
	}
	if err := s.checkSources(o.set); err != nil {
		return nil, err
	}
	if err := s.followRestore(o.set); err != nil {
		return nil, err
	}
	if o.required, err = s.required(o.set, o.last); err != nil {
		return nil, err
	}
	former, err := s.formerTopics(o.last)
	if err != nil {
		return nil, err
	}
	o.fillCluster(former)
	if err := o.peekOffsets(former); err != nil {
		return nil, err
	}
	if o.last == nil {
		o.last = manifest.Adopt(s.Graph.Application, former, o.offsets)
	}
	if o.set.IDs[s.logTopic()] != s.Log.ID {
		// The topic is missing or has just appeared, so nothing can be appended in this round.
		o.set.Partitions[s.logTopic()] = 0
	}
	o.instance.Deploys, err = o.deploys()
	return o, err
}

// readManifest returns the latest manifest, or nil if there is none.
func (s Setup) readManifest() (*manifest.Manifest, error) {
	found, err := s.Gateway.DescribeTopics([]string{s.logTopic()})
	// A missing topic that was read before is either deleted or unknown to one broker. Creating it
	// shows which.
	if err == nil && found[0].Partitions > 0 {
		err = s.Log.Refresh(found[0].ID)
	}
	return s.Log.Latest, err
}

// formerTopics returns the existing internal topics that an earlier topology may have used.
func (s Setup) formerTopics(last *manifest.Manifest) (found []gateway.Topic, err error) {
	if last == nil {
		found, err = s.Gateway.ListTopics()
	} else if len(last.Topology.States) > 0 {
		var names []string
		for _, state := range last.Topology.States {
			names = append(names, state.Topic)
		}
		found, err = s.Gateway.DescribeTopics(names)
	}
	return slices.DeleteFunc(found, func(t gateway.Topic) bool {
		return t.Partitions == 0 || !manifest.IsInternal(s.Graph.Application, t.Name)
	}), err
}

func (o *observation) fillCluster(former []gateway.Topic) {
	o.Cluster = manifest.Cluster{
		Topics: map[string]gateway.Topic{}, Matched: map[string][]string{},
		Needs: map[string]manifest.Need{}, Committed: map[gateway.TopicPartition]bool{},
		Unread: map[string]bool{}, Atomic: !o.AtLeastOnce,
		HasData: o.hasData, StartOffsets: o.startOffsets,
	}
	for _, t := range former {
		o.Topics[t.Name] = t
	}
	for _, name := range o.set.names {
		if delete(o.Topics, name); o.set.Partitions[name] > 0 {
			o.Topics[name] = gateway.Topic{
				Name: name, ID: o.set.IDs[name], Partitions: o.set.Partitions[name]}
		}
	}
	for _, t := range o.Graph.Topics {
		if t.IsPattern() {
			o.Matched[t.Name] = o.set.Partitions.Names(t)
		} else if t.Repartition {
			o.Needs[t.Name] = manifest.Need{Partitions: o.required[t.Name], Keyed: o.required[t.Name]}
		}
	}
	for _, s := range o.Graph.Stores {
		o.Needs[s.Changelog] = manifest.Need{
			Partitions: o.required[s.Changelog], Keyed: o.Graph.KeyPartitions(o.required, s)}
	}
}

// peekOffsets fetches the committed offsets of all topics that this or an earlier topology reads,
// except for earlier inputs, to which the application may have lost access.
func (o *observation) peekOffsets(former []gateway.Topic) (err error) {
	names := slices.DeleteFunc(slices.Clone(o.set.names),
		func(name string) bool { return o.Graph.Reader(name) == nil })
	for _, t := range former {
		if manifest.IsRepartition(t.Name) && !slices.Contains(names, t.Name) {
			names = append(names, t.Name)
		}
	}
	var partitions []gateway.TopicPartition
	for _, name := range names {
		partitions = append(partitions, o.Topics[name].All()...)
	}
	o.offsets, err = o.Gateway.PeekOffsets(o.Graph.Application, partitions)
	exists := func(offset gateway.Offset) bool { return offset.Offset != gateway.NoOffset }
	if err == nil && o.suspicious && !slices.ContainsFunc(o.offsets, exists) {
		// The first transaction may have reached a changelog, but not yet the group's coordinator.
		o.offsets, err = o.Gateway.FetchOffsets(o.Graph.Application, partitions)
	}
	for _, offset := range o.offsets {
		o.foreign = cmp.Or(o.foreign, o.checkOrigin(offset))
	}
	o.offsets = slices.DeleteFunc(o.offsets, func(offset gateway.Offset) bool {
		_, stamp := manifest.CutStamp(offset.Metadata)
		_, recreated := stamp.Input(o.Topics[offset.Topic].ID)
		return !exists(offset) || recreated
	})
	for _, offset := range o.offsets {
		o.Committed[offset.TopicPartition] = true
		unread, seen := o.Unread[offset.Topic]
		o.Unread[offset.Topic] = offset.Offset == 0 && (unread || !seen)
		o.Unstamped = o.Unstamped || !manifest.IsOurs(offset.Metadata)
	}
	return err
}

// deploys reports whether the instance may record its topology.
func (o *observation) deploys() (bool, error) {
	if o.Mode != Start || !o.last.Supersedes(o.instance) {
		return o.Mode != Follow, nil
	}
	members, err := o.Gateway.CountMembers(o.Graph.Application)
	return members == 0, err
}

// hasData implements manifest.Cluster.HasData. It reads the topic, since the unprocessed offsets
// may hold only transaction markers and aborted records.
func (o *observation) hasData(topic string) (found bool) {
	partitions := o.Topics[topic].All()
	starts, err := o.Gateway.ListOffsets(gateway.LogStartOffset, partitions)
	if o.err = cmp.Or(o.err, err); o.err != nil {
		return true
	}
	ends, err := o.Gateway.ListOffsets(gateway.HighWatermark, partitions)
	if o.err = err; err != nil {
		return true
	}
	for _, offset := range o.offsets {
		if offset.Topic == topic {
			starts[offset.Partition] = max(starts[offset.Partition], offset.Offset)
		}
	}
	var ranges []gateway.Range
	for i, p := range partitions {
		ranges = append(ranges, gateway.Range{TopicPartition: p, Start: starts[i], End: ends[i]})
	}
	o.err = manifest.Scan(o.Gateway, ranges, func(gateway.Record) bool {
		found = true
		return false
	})
	return found
}

// startOffsets implements manifest.Cluster.StartOffsets.
func (o *observation) startOffsets(source, topic string) (offsets []int64) {
	// If the instance has waited for the topic, all its records are newer than the instance.
	awaited := !slices.Contains(*o.Existing, topic)
	switch position := o.Graph.StartPosition(source); {
	case o.err != nil:
	case (position == graph.Earliest || position == graph.Latest) && awaited:
	case position == graph.Earliest && o.Graph.FillsTable(topic):
		// The table needs offset 0, so its tasks stop if that is gone.
	case position == graph.Earliest:
		offsets, o.err = o.Gateway.ListOffsets(gateway.LogStartOffset, o.Topics[topic].All())
	case position == graph.Latest:
		offsets, o.err = o.Gateway.ListOffsets(gateway.LastStableOffset, o.Topics[topic].All())
	default:
		offsets, o.err = o.Gateway.OffsetsAt(position, o.Topics[topic].All())
	}
	return offsets
}
