package cli

import (
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func TestFlagErrorForAnInteger(t *testing.T) {
	command := new(cobra.Command)
	command.Flags().Int32("n", 0, "")
	for value, want := range map[string]string{
		"3000000000": `--n: "3000000000" is out of range`,
		"1.5":        `--n: "1.5" is not an integer`,
	} {
		if err := FlagError(command, command.Flags().Set("n", value)); err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestFlagUsagesShowsNoValueForASwitch(t *testing.T) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.BoolP("follow", "f", false, "wait")
	if got := FlagUsages([]*pflag.Flag{flags.Lookup("follow")}); got != "  -f, --follow   wait" {
		t.Errorf("got %q", got)
	}
}

func TestSuggest(t *testing.T) {
	known := []string{"topics", "produce", "consume", "offsets", "configs", "bootstrap", "partitions"}
	for given, want := range map[string]string{
		"topcis": "topics", "topic": "topics", "prod": "produce", "consum": "consume",
		"partition": "partitions", "boostrap": "bootstrap", "xyz": "", "": "", "c": "",
		"cofnigs": "configs",
	} {
		if got := Suggest(given, known); got != want {
			t.Errorf("%q: got %q, want %q", given, got, want)
		}
	}
}

func TestUnescape(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "a": "a", `\n\t\r\0\\`: "\n\t\r\x00\\", `\x41b`: "Ab", "ü": "ü",
	} {
		if got, err := Unescape(text); err != nil || got != want {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
	}
	for _, text := range []string{`\`, `\q`, `\x`, `\x4`, `\xzz`} {
		if got, err := Unescape(text); err == nil {
			t.Errorf("%q: got %q, want an error", text, got)
		}
	}
}
