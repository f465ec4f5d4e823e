package frames

import (
	"fmt"

	"odradek/core/metadata/config"
	scripts "odradek/jepsen/oracle"
	"odradek/sim/model"
)

// Broker returns the model of a fresh broker with the settings of jepsen/oracle.
func Broker() (model.Broker, error) {
	b := model.Broker{ID: 1}
	settings, err := config.ParseProperties(scripts.Settings)
	for _, s := range settings {
		b.Static = append(b.Static, model.Setting{Name: s.Key, Value: s.Value})
	}
	return b, err
}

// Apache is like Broker, but models an Apache Kafka broker. Kafka's storage format tool sets a
// cluster-wide min.insync.replicas, so the model has that default too.
func Apache() (model.Broker, error) {
	b, err := Broker()
	b.Apache, b.Defaults = true, []model.Setting{{Name: config.MinInsyncReplicas, Value: "1"}}
	return b, err
}

// Play resets the judge and runs a script. tag is passed to scripts.RunAgain.
func Play(script scripts.Script, tag string, over *Transport) (transcript string, err error) {
	prefix := script.Name + "-"
	if tag != "" {
		prefix += tag + "-"
	}
	over.Check.Reset(prefix)
	wrong := over.Wrong
	over.Wrong = func(err error) { wrong(fmt.Errorf("%s: %w", script.Name, err)) }
	defer func() { over.Wrong = wrong }()
	return scripts.RunAgain(script, tag, over)
}
