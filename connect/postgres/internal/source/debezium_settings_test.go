package source

import (
	"strings"
	"testing"

	"odradek/connect/postgres/internal/source/catalog"
	"odradek/dev/testkit/suite"
)

func TestOlderSettings(t *testing.T) {
	for prefix, want := range map[string]string{"": "old", "new": "new"} {
		values, err := configure(strings.Fields("topic.prefix=" + prefix + ` database.server.name=old
			table.whitelist=s.a column.blacklist=s.a.card plugin.name=wal2json sanitize.field.names=true
			database.history.kafka.topic=h toasted.value.placeholder=hex:3f truncate.handling.mode=include
			provide.transaction.metadata=true transaction.topic=tx.${database.server.name}`)...)
		h := harness{TB: t}
		suite.NoError(h, err)
		c, _ := parseConfig(values)
		other, e := catalog.Name{Schema: "s", Table: "b"}, c.events
		h.equal([]any{e.Prefix, e.TransactionTopic, e.Modes.Placeholder, e.Naming.Fields.Field("a b"),
			e.Skipped.Truncate, c.captures(other, other), c.columns.allows("s.a.card")},
			[]any{want, "tx." + want, "?", "a_b", false, false, false})
	}
}

func TestSettingsThatCannotBeIgnored(t *testing.T) {
	for _, setting := range []string{"topic.prefix=", "topic.delimiter=/", "converters=c",
		"after.state.only=true", "database.ssl=true",
		"topic.naming.strategy=Mine", "column.mask.with.x.chars=a",
		"column.mask.hash.MD2.with.salt.s=a", "column.truncate.to.1.chars=("} {
		name, _, _ := strings.Cut(setting, "=")
		_, err := configure(setting)
		(&harness{TB: t}).contains(err, name+": ")
	}
}

func TestSettingsAreDeclaredOnce(t *testing.T) {
	seen := map[string]bool{}
	for _, s := range Plugin().Settings {
		for _, name := range append([]string{s.Name}, s.Aliases...) {
			if seen[name] {
				t.Error(name)
			}
			seen[name] = true
		}
	}
}
