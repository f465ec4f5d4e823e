package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

func TestMoveBetweenLogDirs(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	one, two := t.TempDir(), t.TempDir()
	b := startTestBrokerAt(t, one+","+two, "127.0.0.1:0")
	paths := strings.NewReplacer("ONE", one, "TWO", two)
	expect := func(line, want string) {
		t.Helper()
		clitest.ExpectText(t, b.runLine(t, paths.Replace(line)), paths.Replace(want))
	}
	const move = "odradek log-dirs move --broker 1 "
	expect("odradek topics create a -p 4", "created a")
	expect(`printf 'hello\n' | odradek produce a --partition 2`, "")
	expect(move+"a --to ONE/", "completed")
	expect(move+"a:4 --to TWO", "no online replica of a-4")
	expect(move+"a-2 --to TWO", `no online replica of topic "a-2"`)
	expect(move+"a --to /elsewhere", "use one of ONE, TWO")

	// A rate of 0 pauses the move.
	expect("odradek configs alter brokers "+config.AlterLogDirsRate+"=0", "")
	expect(move+"a:2 --to TWO --no-wait", "ONE\tTWO")
	expect("odradek log-dirs a --json", `"future":true`)
	expect(move+"--cancel", "cancelled 1 move")
	expect("odradek log-dirs", "TWO\t0\t")

	// A restart resumes both a move that Odradek started and one that Apache Kafka started.
	expect(move+"a:2 --to TWO --no-wait", "ONE\tTWO")
	b.stop(t)
	if err := os.Mkdir(filepath.Join(two, "a-3.0123456789abcdef-future"), 0o700); err != nil {
		t.Fatal(err)
	}
	b = startTestBrokerAt(t, b.dir, "127.0.0.1:0")
	defer b.stop(t)
	expect("odradek configs alter brokers --unset "+config.AlterLogDirsRate, "")
	expect("odradek log-dirs", "TWO\t2\t")

	expect(move+"--from ONE", "completed")
	expect("odradek log-dirs", "ONE\t0\t")
	expect("odradek consume a", "hello")
}
