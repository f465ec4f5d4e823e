package migrate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"odradek/broker"
	"odradek/client/admin"
)

// kafkaLevelMin is the highest metadata.version of Kafka 3.9, the oldest supported peer.
const kafkaLevelMin = 21

// checkVersions applies the controller's rule for registration: a node must support every finalized
// feature level. It infers a broker's release from the highest metadata.version that it supports.
func (c *checker) checkVersions() {
	supported := map[string]admin.Feature{}
	for _, f := range broker.Features() {
		supported[f.Name] = admin.Feature{Min: f.Min, Max: f.Max}
	}
	var levels []string
	for _, name := range slices.Sorted(maps.Keys(c.cluster.features)) {
		level, ours := c.cluster.features[name].Level, supported[name]
		text := name + "=" + cmp.Or(admin.LevelName(name, level), fmt.Sprint(level))
		switch {
		case level > ours.Max:
			c.add(statusBlocker, "versions", "%s is above the highest supported level, %d", text, ours.Max).
				fix("use a newer Odradek, or try `odradek features downgrade`")
		case level < ours.Min:
			c.add(statusBlocker, "versions", "%s is below the lowest supported level, %d", text, ours.Min).
				fix("raise it with `odradek features upgrade`")
		case name == admin.MetadataVersion && level < kafkaLevelMin:
			c.add(statusWarning, "versions", "%s is untested in a mixed cluster", text).
				fix("before you start, run `odradek features upgrade metadata.version=3.9`")
		case level > 0:
			levels = append(levels, text)
		}
	}
	if len(levels) > 0 {
		c.add(statusOK, "versions", "supported feature levels: %s", strings.Join(levels, ", "))
	}
	releases, newest := grouped{}, supported[admin.MetadataVersion].Max
	for _, b := range c.cluster.brokers {
		level := b.features[admin.MetadataVersion].Max
		f := finding{Status: statusOK, Summary: "Apache Kafka " + release(level)}
		switch {
		case b.features == nil:
			continue
		case b.isOdradek():
			f.Summary = "Odradek"
		case level == 0:
			f = finding{Status: statusBlocker, Summary: "ZooKeeper mode is not supported",
				Remedy: "complete Kafka's migration to KRaft"}
		case level < kafkaLevelMin:
			f.Status, f.Remedy = statusBlocker, "upgrade to Kafka "+release(kafkaLevelMin)+" or later"
		case level > newest:
			f = finding{Status: statusWarning, Summary: "newer than Apache Kafka " + release(newest),
				Remedy: "this combination is untested; rehearse the migration on a test cluster"}
		case b.configs == nil:
			f.Summary += " or compatible"
		}
		releases.add(f, fmt.Sprint(b.id))
	}
	c.addGrouped("versions", "broker", releases)
}

func release(level int16) string {
	name, _, _ := strings.Cut(admin.LevelName(admin.MetadataVersion, level), "-")
	return cmp.Or(name, "before 3.3")
}
