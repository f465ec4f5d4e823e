package groups

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/client/manifest"
)

// errUnknownApp means that the cluster has no trace of a streams application with the given ID.
var errUnknownApp = errors.New("unknown streams application")

// streamsApp is a snapshot of an application of package streams, taken from the outside, given only
// its ID. It relies on the manifest, or else on the stamps of the committed offsets.
type streamsApp struct {
	ID      string
	Members int
	// Manifest is the latest revision. If Recorded is false, it is inferred from the offsets.
	Manifest *manifest.Manifest
	Recorded bool

	client  *kgo.Client
	admin   *kadm.Client
	gateway *franz.Gateway
	log     manifest.Log
	topics  []gateway.Topic  // all topics of the cluster, sorted
	offsets []gateway.Offset // all committed offsets of the group, sorted
	// unrecorded lists the topics that are named like internal ones, but that Manifest lacks. foreign
	// holds those among them that the library has not created, or that are also named like another
	// group's.
	unrecorded []string
	foreign    map[string]bool
}

// listStreamsApps returns the IDs of the applications that have a manifest.
func listStreamsApps(ctx context.Context, client *kgo.Client) (ids []string, err error) {
	topics, err := kadm.NewClient(client).ListTopics(ctx)
	for _, name := range topics.Names() {
		if id, ok := strings.CutSuffix(name, manifest.LogTopic("")); ok && id != "" {
			ids = append(ids, id)
		}
	}
	return ids, err
}

// openStreamsApp reads an application. It connects with the options of client. The caller closes
// the result.
func openStreamsApp(ctx context.Context, client *kgo.Client, id string) (*streamsApp, error) {
	g, err := franz.New(ctx, slog.New(slog.DiscardHandler), client.Opts()...)
	if err != nil {
		return nil, err
	}
	a := &streamsApp{ID: id, client: client, admin: kadm.NewClient(client), gateway: g,
		foreign: map[string]bool{}, log: manifest.Log{Gateway: g, Application: id, Writer: "admin"}}
	if err := a.load(ctx); err != nil {
		g.Close()
		return nil, err
	}
	return a, nil
}

// Close closes the connections.
func (a *streamsApp) Close() { a.gateway.Close() }

func (a *streamsApp) load(ctx context.Context) (err error) {
	if a.topics, err = a.gateway.ListTopics(); err != nil {
		return err
	}
	if t := a.topic(manifest.LogTopic(a.ID)); t.Partitions > 0 {
		if err := a.log.Refresh(t.ID); err != nil {
			return err
		}
	}
	if a.Members, err = a.gateway.CountMembers(a.ID); err != nil {
		return err
	}
	committed, err := a.admin.FetchOffsets(ctx, a.ID)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return fmt.Errorf("fetch the offsets of group %s: %w", a.ID, err)
	}
	for _, o := range committed.Sorted() {
		if o.Err != nil {
			return fmt.Errorf("fetch the offset of %s-%d: %w", o.Topic, o.Partition, o.Err)
		}
		p := gateway.TopicPartition{Topic: o.Topic, Partition: o.Partition}
		a.offsets = append(a.offsets,
			gateway.Offset{TopicPartition: p, Offset: o.At, Metadata: o.Metadata})
	}
	if a.Manifest, a.Recorded = a.log.Latest, a.log.Latest != nil; !a.Recorded {
		if err := a.inferManifest(ctx); err != nil {
			return err
		}
		if slices.ContainsFunc(a.offsets, isSkipped) && !slices.ContainsFunc(a.offsets, isOurs) {
			return nil // a reset has completed, so the topics that it kept are not internal
		}
	}
	if err := a.findUnrecorded(ctx); err != nil {
		return err
	}
	return a.checkKnown()
}

func (a *streamsApp) inferManifest(ctx context.Context) error {
	a.Manifest = manifest.Adopt(a.ID, a.topics, a.offsets)
	t := &a.Manifest.Topology
	var states []manifest.State
	for _, s := range t.States {
		// A stamp has the ID of a changelog, but an input can be named like a repartition topic.
		created, err := a.createdByLibrary(ctx, s.Topic)
		if err != nil {
			return err
		}
		if s.IsStore() || created {
			states = append(states, s)
		}
	}
	t.States = states
	for _, o := range a.offsets {
		if !a.isState(o.Topic) {
			t.Inputs = slices.Compact(append(t.Inputs, o.Topic))
		}
		if isSkipped(o) {
			t.Outputs = slices.Compact(append(t.Outputs, o.Topic))
		}
	}
	return nil
}

// createdByLibrary reports whether a topic itself sets all configs of an internal topic.
func (a *streamsApp) createdByLibrary(ctx context.Context, topic string) (bool, error) {
	described, err := a.admin.DescribeTopicConfigs(ctx, topic)
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("describe the configs of topic %s: %w", topic, err)
	}
	missing := manifest.InternalConfigs()
	for _, resource := range described {
		for _, c := range resource.Configs {
			if c.Source == kmsg.ConfigSourceDynamicTopicConfig {
				set := gateway.TopicConfig{Name: c.Key, Value: c.MaybeValue()}
				missing = slices.DeleteFunc(missing, func(m gateway.TopicConfig) bool { return m == set })
			}
		}
	}
	return len(missing) == 0, nil
}

func isOurs(o gateway.Offset) bool { return manifest.IsOurs(o.Metadata) }

// findUnrecorded looks for internal topics that an application without a manifest has left behind.
func (a *streamsApp) findUnrecorded(ctx context.Context) error {
	for _, t := range a.topics {
		if manifest.IsInternal(a.ID, t.Name) && !a.isState(t.Name) && !a.isUsers(t.Name) &&
			!a.Manifest.IsDiscarded(t.ID) && !strings.HasSuffix(t.Name, manifest.LogTopic("")) {
			a.unrecorded = append(a.unrecorded, t.Name)
		}
	}
	if len(a.unrecorded) == 0 {
		return nil
	}
	groups, err := a.admin.ListGroups(ctx)
	if err != nil {
		return fmt.Errorf("list groups: %w", err)
	}
	others := groups.Groups()
	for _, t := range a.topics {
		if id, ok := strings.CutSuffix(t.Name, manifest.LogTopic("")); ok {
			others = append(others, id)
		}
	}
	for _, topic := range a.unrecorded {
		created, err := a.createdByLibrary(ctx, topic)
		if err != nil {
			return err
		}
		a.foreign[topic] = !created || slices.ContainsFunc(others,
			func(id string) bool { return id != a.ID && manifest.IsInternal(id, topic) })
	}
	return nil
}

func (a *streamsApp) isState(topic string) bool {
	_, ok := a.Manifest.Topology.State(topic)
	return ok
}

// isUsers reports whether a topic is or was an input, or is an output or a global table. Such a
// topic may well be named like an internal one.
func (a *streamsApp) isUsers(topic string) bool {
	t := &a.Manifest.Topology
	_, bound := a.Manifest.Binding(topic)
	return bound && !a.isState(topic) ||
		slices.Contains(slices.Concat(t.Inputs, t.Outputs, t.Globals), topic)
}

// checkKnown rejects a misspelled ID, and the group of any other kind of client.
func (a *streamsApp) checkKnown() error {
	owned := func(topic string) bool { return !a.foreign[topic] }
	switch {
	case a.log.ID != manifest.ID{}, slices.ContainsFunc(a.offsets, isOurs):
		return nil
	case len(a.offsets) > 0:
		return fmt.Errorf("%w %q: it has no manifest, and another client has committed the offsets of "+
			"its group", errUnknownApp, a.ID)
	case slices.ContainsFunc(a.unrecorded, owned):
		return nil
	}
	return fmt.Errorf("%w %q", errUnknownApp, a.ID)
}

// topic describes a topic, which has 0 partitions if it does not exist.
func (a *streamsApp) topic(name string) gateway.Topic {
	byName := func(t gateway.Topic, name string) int { return strings.Compare(t.Name, name) }
	if i, found := slices.BinarySearchFunc(a.topics, name, byName); found {
		return a.topics[i]
	}
	return gateway.Topic{Name: name}
}

func (a *streamsApp) offsetsOf(topic string) []gateway.Offset {
	first := gateway.TopicPartition{Topic: topic}
	start, _ := slices.BinarySearchFunc(a.offsets, first, gateway.Offset.Compare)
	end := start
	for end < len(a.offsets) && a.offsets[end].Topic == topic {
		end++
	}
	return a.offsets[start:end]
}
