package jepsen

import (
	"io"
	"os"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/dev/testkit/suite"
)

func TestCheckExitStatuses(t *testing.T) {
	example := suite.Must(os.ReadFile("../../../../examples/histories/lost-write.jsonl"))
	t.Chdir(t.TempDir())
	suite.NoError(t,
		os.WriteFile("lost", example, 0o666),
		os.WriteFile("empty", nil, 0o666),
		os.WriteFile("results.edn", []byte("{:valid? true}"), 0o666))
	silent, writer := io.Pipe()
	defer writer.Close()
	for _, test := range []struct {
		args   string
		status int
		output string
	}{
		{"lost --html lost", 2, "would overwrite"},
		{"lost --html page", 1, "lost-write (1)"},
		{"lost --html page --anomaly 2", 2, "no anomaly 2"},
		{"lost --json", 1, `"lines":[4,5,7,8]`},
		{"lost --weak-acks", 0, "lost-write (1, permitted)"},
		{"lost --around 3", 2, "require --html"},
		{"empty", 3, "no operations"},
		{"- --timeout 1ms", 3, "ran out of time"},
		{"missing", 2, "missing"},
		{"results.edn", 2, "line 1: expected an operation"},
	} {
		var output strings.Builder
		c := cli.NewConsole()
		c.In = silent
		c.Out, c.Err = &output, &output
		command := checkCommand(c)
		command.SilenceErrors, command.SilenceUsage = true, true
		command.SetArgs(strings.Fields(test.args))
		status := clierr.Report(&output, "check", command.ExecuteContext(t.Context()))
		if status != test.status || !strings.Contains(output.String(), test.output) {
			t.Errorf("%s: status %d\n%s", test.args, status, &output)
		}
	}
	if page := suite.Must(os.ReadFile("page")); !strings.Contains(string(page), "isolate the leader") {
		t.Error("the page lacks the fault")
	}
}
