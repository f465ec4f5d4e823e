package main

import (
	"os"
	"testing"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
)

func TestConsumerConfigAppliesOnlyInKafkasSpelling(t *testing.T) {
	suite.LongOnly(t)
	b := startTestBroker(t, "--group.initial.rebalance.delay.ms=0")
	defer b.stop(t)
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"app": "group.id=app\nauto.offset.reset=earliest", "bad": "isolation.level=other",
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	b.runLine(t, "odradek topics create t")
	b.runLine(t, "printf 'a' | odradek produce t")
	const tool = "kafka-console-consumer.sh --topic t --timeout-ms 1"
	for _, step := range []struct{ line, want string }{
		{tool, ""},
		{"odradek consume t --command-config app", "a\n"},
		{tool + " --consumer.config app --property print.offset=true", "Offset:0\ta\n"},
		{"odradek consume t --consumer.config app", ""},
		{"odradek consume t --consumer.config app --partition 0", "a\n"},
	} {
		if got := b.runLine(t, step.line); got != step.want {
			t.Errorf("%s: got %q, want %q", step.line, got, step.want)
		}
	}
	clitest.ExpectText(t, b.runLine(t, tool+" --consumer.config bad --property x=1"),
		`not "other"`, `unsupported property "x"`)
}
