package kafkatool

import (
	"strings"
	"testing"
)

func TestConfigsApplyOnlyToTheNamedEntity(t *testing.T) {
	for flags, want := range map[string]string{
		"--entity-type brokers --entity-default": "alter brokers a=1",
		"--entity-type brokers --entity-name=":   "alter broker a=1", // an invalid ID
		"--entity-type users --entity-default":   "--entity-default is not supported",
		"--topic a --topic b":                    "--topic is repeated",
	} {
		args, err := Translate("kafka-configs", strings.Fields("--alter --add-config a=1 "+flags))
		got := strings.Join(args, " ")
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q", flags, got)
		}
	}
}
