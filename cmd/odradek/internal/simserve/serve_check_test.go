package simserve

import (
	"os"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
)

func TestUserCheck(t *testing.T) {
	suite.LongOnly(t)
	t.Chdir(t.TempDir())
	suite.NoError(t, os.WriteFile("lines", []byte("a:1\na:2\nb:3\n"), 0o600))
	const flags = "--nodes 1 --faults none --instances 1 --input in --output out --time 200ms " +
		"--settle 300ms --records-file lines -k :"
	const setUp = `echo setup > "$ODRADEK_SIM_SHARED/log"`
	for _, c := range []struct {
		name, setup, check string
		status             int
		want               []string
	}{
		{"pass", setUp, `test "$(cat "$ODRADEK_SIM_SHARED/log")" = "$(printf 'setup\napp')" &&
			grep -q '"id":"r3","topic":"in".*"key":"b","value":"3"' "$ODRADEK_SIM_INPUT" &&
			test "$(grep -c '"topic":"out"' "$ODRADEK_SIM_OUTPUT")" = 2`, 0, []string{"seed 1: pass"}},
		{"violation", setUp, "echo first; echo record r3 has no output; exit 1", cli.ExitFailed,
			[]string{"check is violated: record r3 has no output", "    first",
				`What happened to record "r3"`, "fetches it"}},
		{"other status", setUp, "echo no database; exit 2", exitInconclusive,
			[]string{"exit status 2", "no database"}},
		{"failed setup", "echo locked; false", "true", exitInconclusive,
			[]string{"--setup has failed", "locked"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			args := []string{"--setup", c.setup, "--check", c.check}
			args = append(args, shell(`echo app >> "$ODRADEK_SIM_SHARED/log"; exec "$0" b`)...)
			startServe(t, flags, args...).expect(c.status, c.want...)
		})
	}
}
