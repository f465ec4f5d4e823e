package sim

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
)

// outputOf runs `odradek sim` with space-separated arguments.
func outputOf(t *testing.T, arguments string) (string, error) {
	var out strings.Builder
	c := cli.NewConsole()
	c.Out, c.Err = &out, io.Discard
	command := Command(c)
	command.SetArgs(strings.Fields(arguments))
	command.SetOut(io.Discard)
	command.SetErr(io.Discard)
	err := command.ExecuteContext(t.Context())
	return out.String(), err
}

func TestIneffectiveFlagsAreRejected(t *testing.T) {
	for arguments, want := range map[string]string{
		"run --seed 1 --history=":                     "--history must not be empty",
		"why --seed 1 --jobs -1":                      "--jobs must not be negative",
		"run --seed 1 --unsafe":                       "--unsafe requires --set",
		"run --seed 1 --workload healing --nodes 1":   "at least 3 brokers",
		"run --seed 1 --set max.connections=1":        "add --unsafe",
		"run --seeds 1-9 --set min.insync.replicas=2": "use --nodes 3",
		"why --replay f --set log.roll.ms=1s":         "--replay cannot be used with --set",
	} {
		if _, err := outputOf(t, arguments); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("sim %s: got %v, want %q", arguments, err, want)
		}
	}
}

// Scripts pass unset variables, as in --html "$HTML".
func TestEmptyFlagsSelectTheirDefaults(t *testing.T) {
	const flags = "--html= --without= --nodes 0 --jobs -1"
	if _, err := outputOf(t, "run --seeds 3-4 --workload model --intensity 0 "+flags); err != nil {
		t.Error(err)
	}
}

func TestIntensityZeroInjectsNothing(t *testing.T) {
	finding := filepath.Join(t.TempDir(), "finding.json")
	text := `{"format": 1, "seed": 1, "nodes": 1, "workload": "replication", "intensity": 0}`
	if err := os.WriteFile(finding, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	for _, flags := range []string{"--replay " + finding,
		"--seed 1 --nodes 1 --workload replication --intensity 0"} {
		out, err := outputOf(t, "run "+flags)
		if err != nil || !strings.Contains(out, "with 0 injected faults") {
			t.Errorf("%s: %v\n%s", flags, err, out)
		}
	}
}
