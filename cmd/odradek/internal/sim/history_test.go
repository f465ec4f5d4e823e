package sim

import (
	"io"
	"os"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
)

func TestHistoriesOfARange(t *testing.T) {
	suite.LongOnly(t)
	t.Chdir(t.TempDir())
	run := func(flags string) error {
		c := cli.NewConsole()
		c.Out, c.Err = io.Discard, io.Discard
		command := runCommand(c)
		command.SetOut(io.Discard)
		command.SetErr(io.Discard)
		command.SetArgs(strings.Fields("--nodes 1 --seeds 1-2 " + flags))
		return command.ExecuteContext(t.Context())
	}
	read := func(path string) string { return string(suite.Must(os.ReadFile(path))) }
	suite.NoError(t, run("--history last"), run("--history {seed}"))
	if read("last") != read("2") || read("1") == read("2") {
		t.Error("the single file does not have the last seed's history")
	}
	suite.NoError(t, os.Mkdir("dir1", 0o755))
	clitest.ExpectText(t, run("--history dir{seed}/h").Error(), "write the history of seed 2")
	clitest.ExpectText(t, run("--history h --workload requests").Error(), "records no history")
}
