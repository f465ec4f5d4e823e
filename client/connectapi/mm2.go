package connectapi

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// The properties file of a dedicated MirrorMaker 2 is translated into connector configurations with
// the precedence of Kafka's MirrorMakerConfig. The translation does no I/O and leaves references
// such as ${env:NAME} unresolved. See docs/guides/connectors/mirror.md.
//
// A key with the prefix SOURCE->TARGET overrides the top-level one. Connectors are named
// mm2-SOURCE-TARGET-source, -checkpoint and -heartbeat, and TARGET.group.id replaces "mm2". The
// heartbeat of a flow that is not enabled also has the first enabled flow in its name. Another file
// may enable that flow, and a run would take a connector of the same name over.

// mm2ClustersMax bounds the flows, of which there is one for each ordered pair of clusters.
const mm2ClustersMax = 64

// MM2Plan is a translated file.
type MM2Plan struct {
	Flows []MM2Flow
	// Unused lists the file's keys that have no effect, in order.
	Unused []string
}

// MM2Flow holds the connectors that run in the cluster Target for the cluster Source. A flow that
// is not enabled has only a heartbeat connector.
type MM2Flow struct {
	Source, Target string
	// Client holds the Java client properties that connect to Target.
	Client map[string]string
	// Connectors have names that are unique in the plan, and depend only on the aliases and on the
	// target's group.id. That of a lone heartbeat, which has no offsets, also names another flow.
	Connectors []map[string]string
}

// RecognizeMM2 reports whether properties configure a dedicated MirrorMaker. Such files and those
// of single connectors often have stray keys of the other kind.
func RecognizeMM2(values map[string]string) bool {
	_, clusters := values["clusters"]
	flows := slices.ContainsFunc(slices.Collect(maps.Keys(values)),
		func(key string) bool { return strings.Contains(key, "->") })
	if values["connector.class"] == "" {
		return clusters || flows
	}
	return clusters && flows && values["source.cluster.bootstrap.servers"] == ""
}

// TranslateMM2 returns the flows of a file, in the order of its clusters.
func TranslateMM2(values map[string]string) (MM2Plan, error) {
	f := mm2File{values: values, unused: maps.Clone(values)}
	var aliases []string
	for alias := range strings.SplitSeq(f.get("clusters"), ",") {
		if alias = strings.TrimSpace(alias); alias != "" && !slices.Contains(aliases, alias) {
			aliases = append(aliases, alias)
		}
	}
	if len(aliases) < 2 || len(aliases) > mm2ClustersMax {
		return MM2Plan{}, fmt.Errorf("clusters must list 2 to %d aliases, separated by commas",
			mm2ClustersMax)
	}
	var plan MM2Plan
	for _, source := range aliases {
		for _, target := range aliases {
			if source == target {
				continue
			}
			if flow := f.flow(source, target); len(flow.Connectors) > 0 {
				plan.Flows = append(plan.Flows, flow)
			}
		}
	}
	if f.err != nil {
		return MM2Plan{}, f.err
	} else if f.firstEnabled == "" {
		return MM2Plan{}, fmt.Errorf("no flow is enabled; add a line such as %s->%s.enabled=true",
			aliases[0], aliases[1])
	}
	for _, config := range f.loneHeartbeats {
		config["name"] += "-for-" + f.firstEnabled
	}
	plan.Unused = slices.Sorted(maps.Keys(f.unused))
	return plan, nil
}

// mm2File is the state of a translation.
type mm2File struct {
	values, unused map[string]string
	firstEnabled   string              // SOURCE-TARGET
	loneHeartbeats []map[string]string // of the flows that are not enabled
	err            error               // the first problem
}

func (f *mm2File) flow(source, target string) MM2Flow {
	flow, prefix := MM2Flow{Source: source, Target: target}, source+"->"+target+"."
	heartbeats := f.flag(prefix+"emit.heartbeats.enabled", f.flag("emit.heartbeats.enabled", true))
	// Without heartbeats, MirrorMaker starts a flow only if the flow itself is enabled.
	enabled := f.flag(prefix+"enabled", heartbeats && f.flag("enabled", false))
	var kinds []string
	if enabled {
		kinds = []string{"Source", "Checkpoint"}
		f.firstEnabled = cmp.Or(f.firstEnabled, source+"-"+target)
	}
	if heartbeats {
		kinds = append(kinds, "Heartbeat")
	}
	for _, kind := range kinds {
		config := f.connector(source, target, kind)
		config["connector.class"] = "org.apache.kafka.connect.mirror.Mirror" + kind + "Connector"
		config["name"] = strings.Join([]string{
			cmp.Or(f.get(target+".group.id"), "mm2"), source, target, strings.ToLower(kind)}, "-")
		if !enabled {
			f.loneHeartbeats = append(f.loneHeartbeats, config)
		}
		flow.Client, flow.Connectors = f.connection(target, "producer."), append(flow.Connectors, config)
	}
	return flow
}

// connector collects a connector's settings, in increasing order of precedence.
func (f *mm2File) connector(source, target, kind string) map[string]string {
	config := map[string]string{"source.cluster.alias": source, "target.cluster.alias": target}
	add := func(prefix string, values map[string]string) {
		for key, value := range values {
			config[prefix+key] = value
		}
	}
	if kind == "Source" {
		config["mirrormaker.group.id"] = cmp.Or(f.get(target+".group.id"), source+"-mm2")
		config["mirrormaker.offsets.topics"] = cmp.Or(f.get("offset.storage.topic"),
			f.get(target+".offset.storage.topic"), "mm2-offsets."+source+".internal")
	}
	add("", f.under(target+".", converterKey))
	add("", f.under("", converterKey))
	add("", f.under("", connectorKey))
	add("source.cluster.", f.under(source+".", aliasKey))
	add("target.cluster.", f.under(target+".", aliasKey))
	add("producer.override.", f.under("producer.override.", producerKey))
	add("producer.override.", f.under(target+".producer.", producerKey))
	if kind != "Heartbeat" {
		connection := f.connection(source, "consumer.")
		add("source.cluster.", connection)
		add("source.consumer.", connection)
		add("source.consumer.", f.under(source+".consumer.", anyKey))
	}
	add("", f.under(source+"->"+target+".", anyKey))
	delete(config, "enabled")
	for kinds, keys := range owners {
		if !strings.Contains(kinds, kind) {
			maps.DeleteFunc(config, func(key, _ string) bool { return keys.MatchString(key) })
		}
	}
	for _, list := range []string{"topics", "groups", "config.properties"} {
		if _, replaced := config[list+".exclude"]; replaced {
			delete(config, list+".blacklist")
		}
	}
	return config
}

// connection returns the properties with which one kind of client connects to a cluster.
func (f *mm2File) connection(alias, client string) map[string]string {
	values := f.under("", connectionKey)
	maps.Copy(values, f.under(alias+".", connectionKey))
	maps.Copy(values, f.under(alias+"."+client, connectionKey))
	if strings.TrimSpace(values["bootstrap.servers"]) == "" {
		f.err = cmp.Or(f.err, fmt.Errorf("%s.bootstrap.servers is required, because clusters lists %q",
			alias, alias))
	}
	return values
}

// under returns the properties whose keys consist of prefix and a match, without the prefix.
func (f *mm2File) under(prefix string, pattern *regexp.Regexp) map[string]string {
	values := map[string]string{}
	for key, value := range f.values {
		if rest, ok := strings.CutPrefix(key, prefix); ok && pattern.MatchString(rest) &&
			!inventedSwitch.MatchString(rest) {
			values[rest] = value
			delete(f.unused, key)
		}
	}
	return values
}

func (f *mm2File) get(key string) string {
	delete(f.unused, key)
	return strings.TrimSpace(f.values[key])
}

// flag reads a boolean. MirrorMaker takes all but "true" for false, even "true # comment"; that is
// an error here unless the value starts with "false".
func (f *mm2File) flag(key string, fallback bool) bool {
	value := strings.ToLower(f.get(key))
	if value != "" && value != "true" && !strings.HasPrefix(value, "false") {
		f.err = cmp.Or(f.err, errors.New(key+" must be true or false, without quotes or a comment"))
	}
	return value == "true" || value == "" && fallback
}
