package connection

import (
	"testing"

	"odradek/cmd/odradek/internal/cli/console"
)

func TestTheProtocolOfAWorkerFileOverridesTheEnvironment(t *testing.T) {
	environment := map[string]string{userVariable: "alice", "ODRADEK_PASSWORD": "secret"}
	c := &console.Console{Getenv: func(name string) string { return environment[name] }}
	for protocol, wantSASL := range map[string]bool{"PLAINTEXT": false, "SASL_PLAINTEXT": true} {
		k := &Connector{Console: c, Properties: map[string]string{"security.protocol": protocol}}
		s, err := k.loadSecurity(t.Context())
		if err != nil || (s.SASL != nil) != wantSASL {
			t.Errorf("%s: got %+v, %v", protocol, s, err)
		}
	}
}
