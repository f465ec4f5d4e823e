package kraft

import (
	"fmt"
	"strings"
	"testing"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

func changeLoggerTo(out *strings.Builder) changeLogger {
	return changeLogger{Log: func(_ env.Level, message string, attrs ...any) {
		fmt.Fprintln(out, message, attrs)
	}, before: image.Empty(), after: image.Empty()}
}

func TestSecretsAreHidden(t *testing.T) {
	for name, shown := range map[string]bool{"log.retention.ms": true, "plugin.token": false,
		"ssl.keystore.key": false, "listener.name.a.ssl.key.password": false,
		"listener.name.a.plain.sasl.jaas.config": false} {
		var out strings.Builder
		none := &image.Config{}
		changeLoggerTo(&out).configs(image.ClusterResource(), none, none.With(name, new("4711")))
		if got := out.String(); !strings.Contains(got, name) || strings.Contains(got, "4711") != shown {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestPartitionEvents(t *testing.T) {
	type ids = []kafka.BrokerID
	on := func(id kafka.BrokerID) *image.Partition {
		return &image.Partition{Leader: id, Replicas: ids{id}, ISR: ids{id}}
	}
	moving := &image.Partition{Leader: 1, Replicas: ids{2, 1}, ISR: ids{1}, AddingReplicas: ids{2},
		RemovingReplicas: ids{1}}
	offline := &image.Partition{Leader: kafka.NoBroker, Replicas: ids{1, 2}, ISR: ids{1}}
	for want, change := range map[string][2]*image.Partition{
		"reassignment started":     {on(1), moving},
		"reassignment cancelled":   {moving, on(1)},
		"reassignment completed":   {moving, on(2)},
		"partition leader changed": {moving, on(2)},
		"partition has no leader":  {on(1), offline},
		"records may be lost":      {offline, on(2)},
	} {
		var out strings.Builder
		changeLoggerTo(&out).leadership("a", 0, change[0], change[1])
		changeLoggerTo(&out).reassignment("a", 0, change[0], change[1])
		if !strings.Contains(out.String(), want) {
			t.Errorf("want %s, got %s", want, &out)
		}
	}
}
