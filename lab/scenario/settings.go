package scenario

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"odradek/core/base/units"
	"odradek/core/metadata/config"
	"odradek/sim/cluster"
)

// BrokerSettings returns the settings of every node: those in which a scenario differs from a real
// node, followed by the file's.
func (c *Scope) BrokerSettings() []config.Entry {
	brokers := len(c.Brokers())
	replicas := strconv.Itoa(min(brokers, 3))
	entries := []config.Entry{
		{Name: "offsets.topic.num.partitions", Value: "1"},
		{Name: "offsets.topic.replication.factor", Value: replicas},
		{Name: "transaction.state.log.num.partitions", Value: "1"},
		{Name: "transaction.state.log.replication.factor", Value: replicas},
		{Name: "transaction.state.log.min.isr", Value: strconv.Itoa(min(brokers, 2))},
		{Name: "group.initial.rebalance.delay.ms", Value: "0"},
		{Name: "log.cleaner.dedupe.buffer.size", Value: "2097152"},
	}
	for _, setting := range c.chosenSettings() {
		entries = append(entries, config.Entry(setting))
	}
	return entries
}

// chosenSettings returns the protocol's broker settings, followed by the file's.
func (c *Scope) chosenSettings() []Setting {
	if c.Protocol == nil {
		return c.Settings
	}
	return slices.Concat(c.Protocol.brokerSettings, c.Settings)
}

// checkSettings validates the broker settings together. It rejects those that have no effect.
func checkSettings(scope *Scope) error {
	if len(scope.chosenSettings()) == 0 {
		return nil
	}
	sources := config.Sources{Flags: scope.BrokerSettings(), FlagPrefix: "setting "}
	if len(scope.Nodes) > 1 { // some rules apply only to a member of a cluster
		sources.Flags = append(sources.Flags,
			config.Entry{Name: config.NodeID, Value: "1"},
			config.Entry{Name: config.Listeners, Value: "PLAINTEXT://node:9092,CONTROLLER://node:9093"},
			config.Entry{Name: config.ControllerListenerNames, Value: "CONTROLLER"},
			config.Entry{Name: config.QuorumVoters, Value: "1@node:9093,2@other:9093,3@third:9093"})
	}
	_, warnings, err := config.Load(sources)
	if err == nil && len(warnings) > 0 {
		return errors.New(warnings[0])
	}
	return err
}

// replacedSettings has the statement that takes the place of a broker setting.
var replacedSettings = map[string]string{
	"broker.rack":                "nodes N racks=A,B,C",
	"num.partitions":             "topic NAME partitions=N",
	"default.replication.factor": "topic NAME replicas=N",
	"auto.create.topics.enable":  "topic NAME",
}

func brokerSetting(name, value string) (string, error) {
	if statement := replacedSettings[name]; statement != "" {
		return "", errors.New(name + " does not apply to a scenario; use " + statement)
	}
	if err := cluster.CheckChangeable(name); err != nil {
		return "", err
	}
	if definition, ok := config.Broker(name); ok {
		return settingValue(definition, value)
	}
	_, isTopicSetting := config.Topic(name)
	if names := namesOf(config.Brokers()); !isTopicSetting && closest(name, names) != "" {
		return "", Unknown("setting", name, names)
	}
	return "", config.WhyNotServed(name)
}

func topicSetting(name, value string) (string, error) {
	if strings.HasPrefix(name, "remote.") {
		return "", errors.New(name + " needs an object store, which a scenario does not have")
	}
	if definition, ok := config.Topic(name); ok {
		return settingValue(definition, value)
	}
	if _, ok := config.Broker(name); ok {
		return "", errors.New(name + " is a broker setting; put it in a set statement")
	}
	return "", Unknown("topic setting", name, namesOf(config.Topics()))
}

func namesOf(definitions []config.Definition) (names []string) {
	for _, definition := range definitions {
		names = append(names, definition.Name)
	}
	return names
}

func settingValue(definition *config.Definition, value string) (string, error) {
	value, err := units.ConfigValue(definition.Name, value)
	if err != nil {
		return "", err
	}
	if strings.HasSuffix(definition.Name, ".num.partitions") {
		return Integer(1, PartitionsMax).Parse(value, nil)
	}
	return definition.Canonical(value)
}
