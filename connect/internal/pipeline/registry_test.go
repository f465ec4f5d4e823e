package pipeline

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestCredentialsStayWithTheirRegistry(t *testing.T) {
	prefixed := func(text string) map[string]string {
		values := map[string]string{}
		for name, value := range pairs(text) {
			values["key.converter."+name] = value
		}
		return values
	}
	worker := prefixed("schema.registry.url=w; basic.auth.user.info=u:p; " +
		"schema.registry.ssl.keystore.location=k; schema.registry.ssl.truststore.location=t")
	worker["key.converter"] = "AvroConverter"
	for connector, want := range map[string]string{
		"normalize.schemas=true": "k t true u:p w",
		"schema.registry.url=w":  "k t u:p w",
		"schema.registry.url=c":  "c t",
		"bearer.auth.token=b":    "b k t w",
	} {
		values := prefixed(connector)
		values["topics"] = "t"
		spec, err := Parse(testSink, values, worker)
		if err != nil {
			t.Fatal(err)
		}
		maps.DeleteFunc(spec.values,
			func(name, _ string) bool { return !strings.HasPrefix(name, "key.converter.") })
		if got := strings.Join(slices.Sorted(maps.Values(spec.values)), " "); got != want {
			t.Errorf("%s: got %s, want %s", connector, got, want)
		}
	}
}

func TestSecretsOfConverters(t *testing.T) {
	for name, want := range map[string]bool{
		"basic.auth.user.info": true, "schema.registry.basic.auth.user.info": true,
		"bearer.auth.token": true, "bearer.auth.client.secret": true,
		"schema.registry.ssl.keystore.key": true, "schema.registry.ssl.key.password": true,
		"basic.auth.credentials.source": false, "schema.registry.url": false,
	} {
		if Secret(testSink, "value.converter."+name) != want {
			t.Errorf("%s: want %t", name, want)
		}
	}
}
