package config

import (
	"strings"
	"testing"

	"odradek/core/protocol/healing/healingconfig"
)

func TestARestrictedConfluentBalancerMeansPlan(t *testing.T) {
	for file, want := range map[string]string{
		"confluent.balancer.enable=FALSE":                                 healingconfig.Plan,
		"confluent.balancer.heal.broker.failure.threshold.ms=-1":          healingconfig.Plan,
		"confluent.balancer.exclude.topic.prefixes=logs":                  healingconfig.Plan,
		"confluent.balancer.exclude.topic.names=":                         healingconfig.Repair,
		"confluent.balancer.topic.replication.factor=1":                   healingconfig.Repair,
		"confluent.balancer.enable=false\nconfluent.balancer.enable=true": healingconfig.Repair,
		"cluster.healing.mode=balance\nconfluent.balancer.enable=false":   healingconfig.Balance,
	} {
		static, warnings, err := Load(Sources{File: file})
		if err != nil {
			t.Fatal(err)
		}
		mode, _, _ := StaticLayers(static).BrokerValue(healingconfig.Mode)
		warned := strings.Contains(strings.Join(warnings, "\n"), "moves no replicas")
		if mode != want || warned != (want == healingconfig.Plan) {
			t.Errorf("%q: the mode is %s, want %s; warnings: %q", file, mode, want, warnings)
		}
	}
}
