package topics

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
)

// configured is a cluster that has the configs of some topics, and denies access to the others.
type configured struct {
	gateway.Gateway
	topics map[string]string
	denied int
}

func (c *configured) DescribeConfigs(names []string) (all [][]gateway.TopicConfig, _ error) {
	for _, name := range names {
		settings, allowed := c.topics[name]
		if !allowed {
			c.denied++
			return nil, gateway.ErrAuthorization
		}
		var configs []gateway.TopicConfig
		for setting := range strings.FieldsSeq(settings) {
			name, value, _ := strings.Cut(setting, "=")
			configs = append(configs, gateway.TopicConfig{Name: name, Value: value})
		}
		all = append(all, configs)
	}
	return all, nil
}

func setupOf(cluster *configured) Setup {
	global := &graph.Store{Changelog: "global", Global: true}
	return Setup{Gateway: cluster, Graph: &graph.Graph{Application: "app",
		Topics:  []*graph.Topic{{Name: "repartition", Repartition: true}},
		Stores:  []*graph.Store{{Changelog: "changelog"}, global},
		Globals: []*graph.Store{global}}}
}

func TestUnsafeConfigs(t *testing.T) {
	const compact, keep = "cleanup.policy=compact", "cleanup.policy=delete retention.ms=-1"
	for _, c := range []struct{ topic, configs, fix string }{
		{"changelog", compact + " retention.ms=1", ""},
		{"changelog", keep + " retention.bytes=-1", ""},
		{"changelog", keep + " retention.bytes=0", compact},
		{"changelog", "cleanup.policy=compact,delete retention.ms=1", compact},
		{"changelog", "message.timestamp.type=LogAppendTime", "message.timestamp.type=CreateTime"},
		{manifest.LogTopic("app"), "cleanup.policy=delete retention.ms=1", compact},
		{"repartition", keep, ""},
		{"repartition", compact, keep + " retention.bytes=-1"},
		{"repartition", "cleanup.policy=delete retention.ms=1", keep + " retention.bytes=-1"},
		{"global", "cleanup.policy=delete retention.ms=1 message.timestamp.type=LogAppendTime", ""},
		{"input", "cleanup.policy=delete retention.ms=1", ""},
	} {
		setup := setupOf(&configured{topics: map[string]string{c.topic: c.configs}})
		err := setup.loadConfigs(&Set{names: []string{c.topic}})
		command := fmt.Sprintf("`odradek configs alter topic %s %s`", c.topic, c.fix)
		if c.fix == "" && err != nil ||
			c.fix != "" && !(errors.Is(err, ErrConfig) && strings.Contains(err.Error(), command)) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestDeniedAndAlteredConfigs(t *testing.T) {
	cluster := &configured{topics: map[string]string{"global": "delete.retention.ms=5"}}
	setup, set := setupOf(cluster), &Set{names: []string{"changelog", "global"}}
	err := setup.loadConfigs(set)
	if c := set.Configs; err != nil || len(c.Warnings) != 1 || c.TombstoneMillis("global") != 5 ||
		c.TombstoneMillis("changelog") != gateway.TombstoneMillisDefault {
		t.Fatalf("loaded %+v, %v", c, err)
	}
	cluster.denied = 0
	for _, want := range []bool{false, true} {
		if got, err := setup.CheckConfigs(set); got != want || err != nil || cluster.denied > 0 {
			t.Errorf("changed: %v, want %v; error %v; %d denied requests", got, want, err, cluster.denied)
		}
		cluster.topics["global"] = "delete.retention.ms=6"
	}
}
