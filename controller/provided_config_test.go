package controller_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/metadata/config"
)

// keyResolver resolves each reference to its key.
type keyResolver struct{}

func (keyResolver) Resolve(value string) (string, error) {
	return config.ReplaceReferences(value, func(r config.Reference) string { return r.Key }), nil
}

func TestClientsCannotReadThroughConfigProviders(t *testing.T) {
	static, _, err := config.Load(config.Sources{File: `config.providers=p
		broker.rack=${p:rack-7}
		listener.name.plaintext.ssl.key.password=${p:hush}
		sasl.oauthbearer.jwks.endpoint.url=https://a:${p:hush}@issuer`,
		Providers: func(map[string]string) (config.Resolver, error) { return keyResolver{}, nil }})
	if err != nil {
		t.Fatal(err)
	}
	view := newNode(t).view
	view.Static = static
	shown, _ := json.Marshal(controller.DescribeConfigs(view, client(), &kmsg.DescribeConfigsRequest{
		IncludeSynonyms: true, Resources: []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1"}}}))
	if strings.Contains(string(shown), "hush") || !strings.Contains(string(shown), `"rack-7"`) {
		t.Errorf("%s", shown)
	}
	for name, value := range map[string]string{"config.providers": "q",
		"config.providers.q.class":                  "a",
		"listener.name.plaintext.ssl.cipher.suites": "${p:/file:key}"} {
		records, response := controller.AlterConfigs(view, client(), &kmsg.AlterConfigsRequest{
			Resources: []kmsg.AlterConfigsRequestResource{{
				ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1",
				Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: name, Value: &value}}}}})
		if len(records) > 0 || response.Resources[0].ErrorCode == 0 {
			t.Errorf("%s=%s is accepted", name, value)
		}
	}
}
