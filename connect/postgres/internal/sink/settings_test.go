package sink

import (
	"strings"
	"testing"
)

func TestInvalidSettings(t *testing.T) {
	const valid = "connection.user=u connection.url=jdbc:postgresql://db.invalid/shop?password=secret"
	if _, err := Plugin().Configure(properties(valid + "&ssl=true&currentSchema=a")); err != nil {
		t.Fatal(err)
	}
	for suffix, want := range map[string]string{
		"&passfile=x":                          "unsupported parameter;",
		"&sslmode=maybe":                       "sslmode must be one of",
		"%zz":                                  "percent-encoded",
		" connection.url=jdbc:mysql://secret":  "expected jdbc:postgresql",
		" connection.url=postgres:///shop":     "Unix sockets are not supported",
		" connection.user=":                    "a user name",
		" insert.mode=upsert":                  "insert.mode: upsert and update need a key",
		" delete.enabled=true":                 "requires primary.key.mode=record_key",
		" pk.mode=kafka pk.fields=a":           "key.fields: must name three",
		" pk.mode=kafka primary.key.mode=none": "is the same setting as pk.mode",
		" table.name.format=${key}":            "name.format: the supported variables",
		" collection.name.format=a.b.c":        "expected TABLE or SCHEMA.TABLE",
		" batch.size=-1":                       "batch.size: must not be negative",
		" db.timezone=Mars":                    "the name of a time zone",
		" column.naming.strategy=a.B":          "ReplaceField",
		" hibernate.default_schema=a":          "put the schema in",
	} {
		_, err := Plugin().Configure(properties(valid + suffix))
		if expectError(t, err, want); err != nil && strings.Contains(err.Error(), "secret") {
			t.Errorf("the error reveals the password: %v", err)
		}
	}
}

func TestJavaSettings(t *testing.T) {
	config, err := Plugin().Configure(properties(`connection.url=jdbc:postgresql://db.invalid/shop
		connection.user=u table.name.format=shop.public."T" insert.mode=MULTI max.retries=3
		hibernate.dialect=x connection.pool.max_size=1 database.time_zone=Asia/Seoul dialect.name=
		table.naming.strategy=io.debezium.connector.jdbc.naming.DefaultTableNamingStrategy
		wal_level=logical`))
	if err != nil || len(config.Ignored()) != 5 {
		t.Error(config.Ignored(), err)
	}
}

func FuzzNameFormat(f *testing.F) {
	f.Add("${source.schema}.copy_${topic}$")
	f.Fuzz(func(t *testing.T, text string) {
		format, err := parseNameFormat(text, false)
		joined := strings.Join(format.schema, "") + "." + strings.Join(format.table, "")
		if err == nil && strings.TrimPrefix(joined, ".") != text {
			t.Errorf("parsed as %q", joined)
		}
	})
}
