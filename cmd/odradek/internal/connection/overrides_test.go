package connection

import (
	"testing"

	"odradek/cmd/internal/cli"
)

func TestTheProtocolOfAWorkerFileOverridesTheEnvironment(t *testing.T) {
	environment := map[string]string{cli.UserVariable: "alice", "ODRADEK_PASSWORD": "secret"}
	c := &cli.Console{Getenv: func(name string) string { return environment[name] }}
	for protocol, wantSASL := range map[string]bool{"PLAINTEXT": false, "SASL_PLAINTEXT": true} {
		k := &Connector{Console: c, Properties: map[string]string{"security.protocol": protocol}}
		s, err := k.loadSecurity(t.Context())
		if err != nil || (s.SASL != nil) != wantSASL {
			t.Errorf("%s: got %+v, %v", protocol, s, err)
		}
	}
}
