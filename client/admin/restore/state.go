package restore

import (
	"slices"
	"strings"

	"odradek/core/metadata/config"
	"odradek/core/protocol/statetopic"
	"odradek/core/remote"
)

// Brokers back up state topics without remote.storage.enable. Those of services are restored like
// tiered topics. The brokers' own are only read; see mirror.go.

func (topic *Topic) kind() statetopic.Kind {
	return statetopic.Of(topic.Name, topic.directory.Topic.Configs[statetopic.Setting])
}

// isImplicit reports whether the topic was in the store only because it is a state topic.
func (topic *Topic) isImplicit() bool {
	stored := &topic.directory.Topic
	enabled := strings.TrimSpace(stored.Configs[config.RemoteStorageEnable])
	return topic.kind().IsBackedUp() && stored.Name != "" && !strings.EqualFold(enabled, "true")
}

// isMirror reports whether a topic holds the state of coordinators.
func isMirror(name string) bool { return statetopic.Of(name, "").IsBrokers() }

// reportLeftBehind warns of the lost state topics that a restore by name omits.
func (p *Plan) reportLeftBehind() {
	if !slices.ContainsFunc(p.pending(), p.isForeign) {
		return
	}
	var others []string
	for _, d := range p.directories {
		topic := &Topic{Name: d.Topic.Name, directory: d}
		switch kind := topic.kind(); {
		case kind == "" || kind.IsBrokers() || d.Topic.State != remote.Live || !p.isForeign(topic):
		case p.isRestored(topic.Name) || slices.Contains(p.options.Topics, topic.Name):
		case kind == statetopic.Schemas:
			p.warnf("the schemas in topic %s are not restored, so records that refer to them cannot be "+
				"decoded, or get the wrong schema from another registry; name it too, or pass --all",
				topic.Name)
		default:
			others = append(others, topic.Name)
		}
	}
	if len(others) > 0 {
		p.warnf("the state of services in %s is not restored; pass --all for that", listNames(others))
	}
}

// listNames joins the first names of a list.
func listNames(names []string) string {
	const shownMax = 10
	if len(names) > shownMax {
		return strings.Join(names[:shownMax], ", ") + ", ..."
	}
	return strings.Join(names, ", ")
}
