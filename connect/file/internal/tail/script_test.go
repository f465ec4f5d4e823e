package tail

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
)

// runScript runs a script in an empty directory. Each loss and failure must be expected by it.
func runScript(t *testing.T, name, pattern, script string, restart bool, set ...func(*Options)) {
	t.Run(fmt.Sprintf("%s,%s,restart=%t", name, pattern, restart), func(t *testing.T) {
		t.Chdir(t.TempDir())
		f := newFixture(t, pattern)
		defer f.stop()
		for _, change := range set {
			change(&f.options)
		}
		if f.run(script+"; wait; expect; lost 0", restart); len(f.failed) > 0 {
			t.Fatal(f.failed)
		}
	})
}

// run interprets commands that are separated by semicolons. In text, | is a newline.
func (f *fixture) run(script string, restart bool) {
	for command := range strings.SplitSeq(script, ";") {
		f.Log(strings.TrimSpace(command))
		words := strings.Fields(command)
		for i := range words {
			words[i] = strings.ReplaceAll(words[i], "|", "\n")
		}
		switch args := append(words[1:], "", ""); words[0] {
		case "scan":
			f.scan()
		case "read":
			f.read()
		case "stop":
			f.stop()
		case "alter":
			f.alter(args[0], suite.Must(strconv.ParseInt(args[1], 10, 64)), args[2])
		case "pattern":
			f.options.Pattern = args[0]
		case "wait":
			f.scan()
			f.clock = f.clock.Add(2 * time.Minute)
		case "expect":
			if f.expect(words[1:]...); restart {
				f.stop()
			}
		case "offsets":
			f.check(fmt.Sprint(len(f.offsets)) == args[0], f.offsets)
		case "logged":
			f.check(strings.Contains(f.log.String(), args[0]), &f.log)
		case "quiet":
			f.check(!strings.Contains(f.log.String(), "WARN"), &f.log)
		case "lost":
			f.settle()
			f.check(fmt.Sprint(f.losses) == args[0], &f.log)
			f.losses = 0
		case "failed":
			f.check(len(f.failed) == 1 && strings.Contains(fmt.Sprint(f.failed), args[0]), f.failed)
			clear(f.failed)
		default:
			f.change(words[0], args)
		}
	}
}

func (f *fixture) check(ok bool, got any) {
	if f.Helper(); !ok {
		f.Fatalf("got %v", got)
	}
}

func (f *fixture) change(command string, args []string) {
	switch command {
	case "add":
		f.write(args[0], args[1], os.O_APPEND)
	case "set":
		f.write(args[0], args[1], os.O_TRUNC)
	case "at":
		position, _ := strconv.Atoi(args[2])
		f.writeAt(args[0], args[1], position)
	case "cp":
		f.write(args[1], f.contents(args[0]), os.O_TRUNC)
	case "mv":
		suite.NoError(f, os.Rename(args[0], args[1]))
	case "rm":
		suite.NoError(f, os.RemoveAll(args[0]))
	case "ln":
		f.link(args[0], args[1])
	case "mkfifo":
		suite.NoError(f, syscall.Mkfifo(args[0], 0o600))
	case "gzip":
		f.compress(args[0], func() {})
	case "pack":
		f.pack(args[0], args[1], func() {})
	case "sh":
		suite.NoError(f, exec.Command("sh", "-c", strings.Join(args, " ")).Run())
	default:
		f.Fatal("unknown command")
	}
}
