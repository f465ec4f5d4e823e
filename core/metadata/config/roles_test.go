package config_test

import (
	"strings"
	"testing"

	"odradek/core/metadata/config"
)

func TestRoles(t *testing.T) {
	const voters = "controller.quorum.voters=1@a:9093 "
	for settings, wantErr := range map[string]string{
		"process.roles=controller listeners=CONTROLLER://a:9093 " + voters: "",
		"process.roles=controller listeners=CONTROLLER://:9093":            "",
		"process.roles=broker node.id=2 " + voters:                         "",
		"process.roles=broker controller.quorum.bootstrap.servers=a:9093":  "",
		"process.roles=broker":           "requires controllers",
		"process.roles=broker " + voters: "cannot be a voter",
		"process.roles=controller " +
			voters: "cannot have client listeners",
		"process.roles=controller node.id=2 listeners=CONTROLLER://b:1 " + voters: "must be a voter",
		"process.roles=broker node.id=2 listeners=PLAINTEXT://b:1,CONTROLLER://b:2 " +
			voters: "cannot have a controller listener",
		"process.roles=observer": "broker, controller",
	} {
		var flags []config.Entry
		for _, one := range strings.Fields(settings) {
			name, value, _ := strings.Cut(one, "=")
			flags = append(flags, config.Entry{Name: name, Value: value})
		}
		static, _, err := config.Load(config.Sources{Flags: flags})
		if wantErr != "" || err != nil {
			if wantErr == "" || err == nil || !strings.Contains(err.Error(), wantErr) {
				t.Errorf("%s: %v, want %q", settings, err, wantErr)
			}
			continue
		}
		node, err := config.StaticLayers(static).Node()
		broker := flags[0].Value == config.RoleBroker
		if want := (config.Roles{Broker: broker, Controller: !broker}); err != nil ||
			node.Cluster == nil || node.Cluster.Roles != want || broker != (len(node.Listeners) > 0) {
			t.Errorf("%s: %+v, %v", settings, node.Cluster, err)
		}
	}
}
