package storage

import (
	"strings"
	"testing"

	"odradek/core/metadata/record"
)

func TestMetadataShowsNullableStrings(t *testing.T) {
	setting := func(name string, value *string) any {
		return &record.ConfigRecord{ResourceType: record.BrokerResource, Name: name, Value: value}
	}
	for want, entry := range map[string]any{
		"replicas Value:2}":        setting("min.insync.replicas", new("2")),
		"password Value:<nil>}":    setting("ssl.key.password", nil),
		"password Value:[hidden]}": setting("listener.name.a.ssl.key.password", new("x")),
		"plugin Value:[hidden]}":   setting("plugin", new("x")),
		"{Entity:[{Type:user Name:ann}] ": &record.ClientQuotaRecord{
			Entity: []record.QuotaEntity{{Type: "user", Name: new("ann")}}},
	} {
		if got := fieldsOf(entry); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
