package config_test

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/metadata/config"
)

func TestSettingsThatKafkaStartsWith(t *testing.T) {
	const builder = "principal.builder.class=org.apache.kafka.common.security.authenticator." +
		"DefaultKafkaPrincipalBuilder "
	const controller = "process.roles=controller\nlisteners=CONTROLLER://a:1\n"
	for text, want := range map[string]string{
		"broker.id=7":                          "node 7",
		"broker.id=07\nnode.id=7":              "node 7",
		"broker.id=-1\nnode.id=7":              "node 7",
		"broker.id=6\nnode.id=7":               "remove broker.id",
		"metadata.log.dir=/a/\nlog.dirs=/a":    "node 1 in /a",
		"metadata.log.dir=/b\nlog.dirs=/a":     "node 1 in /b,/a",
		"metadata.log.dir=/b/\nlog.dirs=/a,/b": "node 1 in /b,/a map",
		"log.dirs=/a, /b":                      "node 1 in /a,/b",
		controller + "log.dirs=/a,/b":          "node 1 in /a map",
		controller + "metadata.log.dir=/b":     "node 1 in /b",
		builder:                                "node 1",
		"listener.name.plaintext." + builder:   "node 1",

		"listener.name.plaintext.num.network.threads=2":   "node 1",
		"listener.name.plaintext.ssl.client.aut=required": "unsupported setting",
		"sasl.mechanism=PLAIN\nsecurity.protocol=SSL":     "node 1",
		"ssl.client.authentication=required":              "unsupported setting",
		"KAFKA_SSL_PORT_9093_TCP=tcp://a:9093":            "node 1",
		"KAFKA_SASL_USERNAME=a":                           "node 1",
		"KAFKA_ZOOKEEPER_SERVICE_HOST=a":                  "node 1",
		"KAFKA_SSL_ENGINE_FACTORY_CLASS=a":                "Java class",
		"KAFKA_SSL_CLIENT_AUTHENTICATION=required":        "use ssl.client.auth",
		"KAFKA_LISTENER_NAME_A_PRINCIPAL_BUILDER_CLASS=a": "Java class",
		"group.consumer.assignor.offload.enable=false":    "node 1",
		"max.connections.per.ip.overrides=a:1":            "IP address",

		"max.connections.per.ip=0\n" +
			"max.connections.per.ip.overrides=[0::1]:2, 127.0.0.2:3": "map[127.0.0.2:3 ::1:2]",
	} {
		sources := config.Sources{File: text}
		if strings.HasPrefix(text, config.KafkaEnvironmentPrefix) {
			sources = config.Sources{Environment: []string{text}}
		}
		static, _, err := config.Load(sources)
		got := fmt.Sprint(err)
		if err == nil {
			node, _ := config.StaticLayers(static).Node()
			hosts, _ := config.StaticLayers(static).HostLimits()
			got = fmt.Sprintf("node %d in %s %v", node.NodeID,
				strings.Join(node.Directories(), ","), hosts)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
