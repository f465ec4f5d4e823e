package mirror

import (
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/javaconfig"
)

// javaSettings are the settings of MirrorMaker 2 that are not implemented.
var javaSettings = slices.Concat(
	ignored("ACLs are not copied; create them in the target cluster.",
		"sync.topic.acls.enabled sync.topic.acls.interval.seconds"),
	ignored("Offset maps are always stored, in the target cluster.",
		"offset-syncs.topic.location emit.offset-syncs.enabled emit.offset-syncs.interval.seconds"),
	ignored("Settings are always altered incrementally.", "use.incremental.alter.configs"),
	ignored("There are no JMX metrics.", "metric.reporters metric.names.formats "+
		"add.source.alias.to.metrics auto.include.jmx.reporter"),
	ignored("Other client properties only tune Java's clients.",
		"source.cluster. source.consumer. source.producer. source.admin. "+
			"target.cluster. target.consumer. target.producer. target.admin. consumer. producer. admin."),
	ignored("As in MirrorMaker, this has an effect only after source.cluster.",
		"security.protocol ssl. sasl."),
	ignored("As in MirrorMaker, this has an effect only in an mm2.properties file.", "clusters"),
	[]connect.Setting{
		defaultClass("topic.filter.class", javaPackage+"DefaultTopicFilter",
			"express the filter in topics and topics.exclude"),
		defaultClass("group.filter.class", javaPackage+"DefaultGroupFilter",
			"express the filter in groups and groups.exclude"),
		defaultClass("config.property.filter.class", javaPackage+"DefaultConfigPropertyFilter",
			"express the filter in config.properties.exclude"),
		defaultClass("forwarding.admin.class", "org.apache.kafka.clients.admin.ForwardingAdmin",
			"create the target topics in advance, and set sync.topic.configs.enabled=false"),
		{Name: "topics.regex", Aliases: []string{"topics.include", "topics.whitelist", "topic.whitelist"},
			Doc: "Not a setting of MirrorMaker 2.", Unsupported: "list these patterns in topics instead"},
	},
)

var ignored = javaconfig.Ignored

func defaultClass(name, class, remedy string) connect.Setting {
	return connect.Setting{Name: name, Type: connect.Class, Default: class,
		Doc: "Only the default is built in.", Unsupported: "Java classes cannot run here; " + remedy}
}

// withSiblings adds the settings of the other mirror connectors as ignored, because one set of
// properties is commonly given to all three.
func withSiblings(settings []connect.Setting) []connect.Setting {
	for _, s := range slices.Concat(linkSettings, sourceSettings, checkpointSettings,
		heartbeatSettings) {
		covered := slices.ContainsFunc(settings, func(own connect.Setting) bool {
			return own.Name == s.Name || own.Prefix && strings.HasPrefix(s.Name, own.Name)
		})
		if !covered {
			settings = append(settings, connect.Setting{Name: s.Name, Aliases: s.Aliases, Ignored: true,
				Doc: "A setting of another mirror connector."})
		}
	}
	return settings
}
