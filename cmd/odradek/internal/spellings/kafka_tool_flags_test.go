package spellings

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
		args, err := translateTool("kafka-configs", strings.Fields("--alter --add-config a=1 "+flags))
		got := strings.Join(args, " ")
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q", flags, got)
		}
	}
}

func TestFlagsAreTranslatedOrExplained(t *testing.T) {
	for given, want := range map[string]string{
		"console-producer --broker-list a":               "produce --bootstrap a",
		"console-producer --property parse.key=True":     "--key-separator",
		"console-producer --property parse.headers=true": "parse.headers is not supported",
		"console-producer --producer-property a=b":       "--command-config FILE",
		"configs --describe --all --topic t":             "describe topic t --all",
		"configs --alter --entity-type users":            "odradek users add",
		"acls --add --allow-principal User:a":            "this tool is not supported",
	} {
		words := strings.Fields("kafka-" + given)
		args, err := translateTool(words[0], words[1:])
		got := strings.Join(args, " ")
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q", given, got)
		}
	}
}
