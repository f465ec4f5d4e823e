package migrate

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/units"
	"odradek/core/metadata/config"
)

// verdict describes how Odradek treats one config.
type verdict struct {
	// rejected is the reason why the config is invalid or unsupported.
	rejected error
	// ignored is the reason why an accepted config has no effect.
	ignored string
}

// classifySetting checks one broker setting in isolation.
func classifySetting(name, value string) verdict {
	if d, ok := brokerDefinition(name); ok {
		if name == config.AuthorizerClass && value != "" && value != config.StandardAuthorizer {
			return verdict{rejected: fmt.Errorf("%s=%s: the only supported authorizer is %s", name, value,
				config.StandardAuthorizer)}
		}
		if name == config.RemoteSystemEnable && strings.EqualFold(value, "true") {
			return verdict{rejected: fmt.Errorf("%s enables Kafka's tiered storage, whose remote records"+
				" Odradek cannot read", name)}
		}
		return classifyValue(d, value)
	}
	if config.IsAlias(name) || strings.HasPrefix(name, config.Providers+".") {
		return verdict{}
	}
	_, warnings, err := config.Load(config.Sources{Flags: []config.Entry{{Name: name, Value: value}}})
	if err != nil {
		return verdict{rejected: config.WhyNotServed(name)}
	}
	_, reason, _ := strings.Cut(strings.Join(warnings, "; "), ": ") // strips the source prefix
	return verdict{ignored: reason}
}

func brokerDefinition(name string) (*config.Definition, bool) {
	if d, ok := config.Dynamic(name); ok {
		return d, true
	}
	return config.Broker(name)
}

func classifyValue(d *config.Definition, value string) verdict {
	if value == "" || strings.Contains(value, "${") { // hidden, or a config provider reference
		return verdict{}
	}
	canonical, err := d.Canonical(value)
	if err == nil && d.Inert && canonical != d.Default {
		return verdict{ignored: d.Name + " has no effect"}
	}
	return verdict{rejected: err}
}

// checkBrokerConfigs checks the dynamic and static settings that the Kafka brokers report.
func (c *checker) checkBrokerConfigs() {
	found := grouped{}
	for _, b := range c.cluster.brokers {
		if b.isOdradek() {
			continue
		}
		for _, setting := range b.configs {
			switch setting.Source {
			case kmsg.ConfigSourceStaticBrokerConfig:
				found.add(c.checkStatic(setting), fmt.Sprint(b.id))
			case kmsg.ConfigSourceDynamicBrokerConfig, kmsg.ConfigSourceDynamicDefaultBrokerConfig:
				if c.node == nil || b == c.running() ||
					!c.isMember() && setting.Source == kmsg.ConfigSourceDynamicDefaultBrokerConfig {
					found.add(c.checkDynamic(setting), fmt.Sprint(b.id))
				}
			}
		}
	}
	c.addGrouped("settings", "broker", found)
}

// checkStatic checks a static setting that a running broker reports. This is the only way to check
// other nodes, whose properties files cannot be read from here. An unsupported setting blocks only
// that broker's migration, so it is just a warning when a particular node is being checked. An
// unfinished ZooKeeper migration blocks every node.
func (c *checker) checkStatic(setting kadm.Config) finding {
	name, value := setting.Key, setting.MaybeValue()
	if name == "zookeeper.metadata.migration.enable" && value == "true" {
		return finding{Status: statusBlocker, Summary: "the migration from ZooKeeper is not finished",
			Remedy: "complete Kafka's migration to KRaft"}
	}
	if name == "group.coordinator.rebalance.protocols" && strings.Contains(value, "consumer") &&
		c.cluster.features["group.version"].Level == 0 {
		return finding{Status: statusWarning, Remedy: "switch consumers to group.protocol=classic",
			Summary: "the consumer protocol is enabled, but a mixed cluster needs group.version=1 for it"}
	}
	err := classifySetting(name, value).rejected
	if err == nil || slices.Contains(c.rejected, name) {
		return finding{}
	}
	f := finding{Status: statusWarning, Summary: err.Error(),
		Remedy: "make sure that nothing depends on it, and omit it from the file for Odradek"}
	if c.Sources == nil {
		f.Status = statusBlocker
	}
	return f
}

// checkDynamic checks a setting that the node will find in the cluster metadata.
func (c *checker) checkDynamic(setting kadm.Config) finding {
	name, target := setting.Key, "brokers"
	if setting.Source == kmsg.ConfigSourceDynamicBrokerConfig {
		target = "broker ID"
	}
	d, known := brokerDefinition(name)
	switch v := classifySetting(name, setting.MaybeValue()); {
	case errors.Is(v.rejected, config.ErrUnknownSetting):
		return finding{Status: statusNote,
			Summary: "dynamic config " + name + " is unknown and has no effect"}
	case v.rejected != nil:
		return finding{Status: statusBlocker, Summary: "dynamic config: " + v.rejected.Error(),
			Remedy: fmt.Sprintf("`odradek configs alter %s --unset %s`", target, name)}
	case v.ignored != "":
		return finding{Status: statusNote, Summary: "dynamic config " + v.ignored}
	case known && strings.HasSuffix(name, "store.location") && !c.fileHas(d, setting.MaybeValue()):
		return finding{Status: statusWarning,
			Summary: name + " is set dynamically; that store was not loaded",
			Remedy:  "put the same location and passwords in the file, and repeat the check"}
	case !known || d.Update != config.ReadOnly || c.fileHas(d, setting.MaybeValue()):
		return finding{}
	}
	f := finding{Status: statusWarning, Remedy: "make sure that the file has the same value",
		Summary: name + " is set dynamically, but Odradek reads it only from its startup settings"}
	if c.static != nil {
		if _, set := c.static.Get(name); !set || setting.Value != nil {
			f.Status, f.Remedy = statusBlocker, "copy the value into the file"
		}
	}
	return f
}

// fileHas reports whether the node's startup settings give setting d the given value.
func (c *checker) fileHas(d *config.Definition, value string) bool {
	if _, static := config.Broker(d.Name); !static || c.static == nil {
		return false
	}
	ours, _, _ := config.StaticLayers(c.static).BrokerValue(d.Name)
	theirs, err := d.Canonical(value)
	return err == nil && d.Type != config.Password && ours == theirs
}

// compareRunningSettings finds the settings that change when Odradek replaces the running broker.
func (c *checker) compareRunningSettings() {
	b := c.running()
	if b == nil {
		return
	}
	var changed, defaults []string
	for _, setting := range b.configs {
		name, value := setting.Key, setting.MaybeValue()
		d, known := config.Broker(name)
		if !known || d.Inert || value == "" || c.fileHas(d, value) || slices.Contains(c.rejected, name) {
			continue
		}
		switch _, set := c.static.Get(name); {
		case name == config.AuthorizerClass && c.node.Authorization == nil:
			c.add(statusBlocker, "security", "the running broker has an authorizer, but these settings "+
				"would give every client full access").fix("set " + name + "=" + config.StandardAuthorizer)
		// Ignore a value that equals the default. Kafka also reports the default for a setting that a
		// dynamic synonym overrides.
		case value == d.Default:
		case setting.Source == kmsg.ConfigSourceStaticBrokerConfig:
			changed = append(changed, name)
		case setting.Source == kmsg.ConfigSourceDefaultConfig && !set && d.Default != "" &&
			name != config.LogDir:
			defaults = append(defaults, name)
		}
	}
	if len(changed) > 0 {
		c.add(statusWarning, "settings", "the running broker was started with other values for %s",
			strings.Join(changed, ", ")).fix("unless this is intended, copy Kafka's --override " +
			"arguments and environment into the file")
	}
	if len(defaults) > 0 {
		c.add(statusNote, "settings", "Odradek has other defaults for %s", strings.Join(defaults, ", ")).
			fix("`odradek serve --settings` shows them")
	}
}

func (c *checker) checkTopicConfigs() {
	found := grouped{}
	for _, t := range c.cluster.topics {
		if t.Err != nil {
			found.add(c.unreadable("the configs", t.Err), t.Name)
		}
		for _, setting := range t.Configs {
			if setting.Source == kmsg.ConfigSourceDynamicTopicConfig {
				found.add(c.checkTopicConfig(setting.Key, setting.MaybeValue()), t.Name)
			}
		}
	}
	c.addGrouped("topics", "topic", found)
	if n := len(c.cluster.topics); n > 0 && len(found) == 0 {
		c.add(statusOK, "topics", "the configs of %s are supported", units.Plural(int64(n), "topic"))
	}
}

func (c *checker) checkTopicConfig(name, value string) finding {
	d, known := config.Topic(name)
	if !known {
		return finding{Status: statusWarning, Summary: name + " is unknown and has no effect",
			Remedy: "`odradek configs alter topic NAME --unset " + name + "`"}
	}
	switch v := classifyValue(d, value); {
	case name == config.RemoteStorageEnable && strings.EqualFold(value, "true"):
		return c.checkTieredTopic()
	case v.rejected != nil:
		return finding{Status: statusBlocker,
			Summary: "the default would apply instead: " + v.rejected.Error(),
			Remedy:  "set a supported value with `odradek configs alter topic NAME`"}
	case v.ignored != "":
		return finding{Status: statusNote, Summary: v.ignored}
	}
	return finding{}
}

// checkTieredTopic reports a tiered topic. Odradek tiers only in a cluster without Kafka brokers.
func (c *checker) checkTieredTopic() finding {
	const remedy = "copy the records that you need to a local topic, then disable " +
		config.RemoteStorageEnable
	switch {
	case slices.ContainsFunc(c.cluster.brokers, func(b *runningBroker) bool { return !b.isOdradek() }):
		return finding{Status: statusBlocker, Summary: "records in tiered storage would be unreadable",
			Remedy: remedy}
	case c.node != nil && !c.node.Remote.Enabled:
		return finding{Status: statusBlocker, Summary: "tiered, but these settings have no object store",
			Remedy: "set " + config.RemoteStorageURL + " as on the other nodes"}
	}
	return finding{Status: statusWarning,
		Summary: "tiered by Odradek, which prevents going back to Kafka",
		Remedy:  "before you go back, " + remedy}
}
