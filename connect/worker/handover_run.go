package worker

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"odradek/client/gateway"
	"odradek/connect/internal/control"
	"odradek/connect/internal/herder"
	"odradek/connect/internal/offsets"
)

const (
	// runKey has the random ID of a run in its stored spec. A new ID counts as a reconfiguration,
	// which revokes the tasks of all earlier runs.
	runKey = "run"
	// offsetTopicKey has the offset topic in a run's stored spec, if it is not the one from runLayout.
	offsetTopicKey = "offset.topic"
	// successorKey has the offsets.Place that last revoked a run, as JSON.
	successorKey = "successor"
	// exitTimeout is how long a revoked task may take to commit and exit. Its process may be dead.
	exitTimeout         = 2 * time.Second
	topicSuffixBytesMax = 200
)

var notInTopicName = regexp.MustCompile(`[^a-zA-Z0-9]`)

// runLayout returns the default topics for the runs of a connector. Each connector has its own
// offset topic, because the open transaction of a killed run delays all readers of that topic.
func runLayout(group, connector string) herder.Layout {
	name := notInTopicName.ReplaceAllString(connector, "-")
	return herder.Layout{Group: group, Foreground: true, ConfigTopic: group + "-configs",
		StatusTopic: group + "-status",
		OffsetTopic: group + "-offsets-" + name[:min(len(name), topicSuffixBytesMax)]}
}

// separateLayout is runLayout for a connector whose default offset topic is another connector's.
func separateLayout(group, connector string) herder.Layout {
	l, sum := runLayout(group, connector), sha256.Sum256([]byte(connector))
	l.OffsetTopic += fmt.Sprintf(".%x", sum[:4])
	return l
}

// registerRun stores the spec of a run, fences earlier runs, and returns the run's offset topic. It
// may add to spec.Config.
func registerRun(
	g gateway.Gateway, store *herder.Store, l herder.Layout, name string, spec herder.Spec,
) (offsetTopic string, _ error) {
	isDefault := l.OffsetTopic == runLayout(l.Group, name).OffsetTopic
	_, created, err := store.Put(name, control.Running,
		func(current map[string]string) (herder.Spec, error) {
			if delete(spec.Config, offsetTopicKey); current[offsetTopicKey] != "" && isDefault {
				spec.Config[offsetTopicKey] = current[offsetTopicKey]
			}
			if successor := current[successorKey]; successor != "" {
				spec.Config[successorKey] = successor
			}
			return spec, nil
		})
	if err == nil && created && isDefault && spec.Source {
		err = separateOffsets(g, store, l, name, spec)
	}
	if err == nil {
		err = fenceTasks(store, name)
	}
	return cmp.Or(spec.Config[offsetTopicKey], l.OffsetTopic), err
}

// separateOffsets gives a new source another offset topic if its name differs only in punctuation
// from that of an existing connector. All others keep the topic in which version 0.3 looks for
// offsets.
func separateOffsets(
	g gateway.Gateway, store *herder.Store, l herder.Layout, name string, spec herder.Spec,
) error {
	own := separateLayout(l.Group, name).OffsetTopic
	all, listErr := store.List()
	described, describeErr := g.DescribeTopics([]string{own})
	if err := cmp.Or(listErr, unlessDenied(describeErr)); err != nil || describeErr != nil {
		return err
	}
	collides := slices.ContainsFunc(all, func(c control.Connector) bool {
		return c.Name != name && runLayout(l.Group, c.Name).OffsetTopic == l.OffsetTopic
	})
	// If the config topic has been deleted, a connector that seems new has offsets in either topic.
	if !collides && described[0].Partitions == 0 {
		return nil
	}
	shared, err := offsets.Peek(g, l.OffsetTopic, name, offsetReadTimeout)
	if err != nil || shared.Held() {
		return err
	}
	_, _, err = store.Put(name, control.Running,
		func(current map[string]string) (herder.Spec, error) {
			if current[runKey] != spec.Config[runKey] {
				return spec, herder.ErrReplaced
			}
			spec.Config[offsetTopicKey] = own
			return spec, nil
		})
	return err
}

// revokeRun makes the latest run of a connector exit, by storing a spec without tasks.
func revokeRun(store *herder.Store, c control.Connector, successor offsets.Place) error {
	encoded, _ := json.Marshal(successor) // strings and booleans always encode
	_, _, err := store.Put(c.Name, control.Running,
		func(current map[string]string) (herder.Spec, error) {
			config := map[string]string{}
			maps.Copy(config, current)
			config[successorKey] = string(encoded)
			return herder.Spec{Source: c.Source, Config: config}, nil
		})
	return err
}

// successors returns the group that last took a connector over from its runs, if there is one.
// spec must have been registered.
func successors(spec herder.Spec) []herder.Layout {
	var successor offsets.Place
	if json.Unmarshal([]byte(spec.Config[successorKey]), &successor) != nil {
		return nil
	}
	return []herder.Layout{layoutOf(successor)}
}

// fenceTasks lets a connector's revoked tasks commit and exit, and then fences those of a source.
func fenceTasks(store *herder.Store, name string) error {
	if err := store.AwaitExit(name, exitTimeout); err != nil {
		return err
	}
	return store.Fence(name)
}
