package tail

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"pgregory.net/rapid"

	"odradek/connect"
	"odradek/internal/base/suite"
)

// run interprets commands that are separated by semicolons. In text, | is a newline.
func (f *fixture) run(script string, restart bool) {
	for command := range strings.SplitSeq(script, ";") {
		f.Log(strings.TrimSpace(command))
		words := strings.Fields(command)
		args := append(words[1:], "", "")
		switch text := strings.ReplaceAll(args[1], "|", "\n"); words[0] {
		case "add":
			f.write(args[0], text, os.O_APPEND)
		case "set":
			f.write(args[0], text, os.O_TRUNC)
		case "cp":
			f.write(args[1], f.contents(args[0]), os.O_TRUNC)
		case "mv":
			f.must(os.Rename(args[0], args[1]))
		case "rm":
			f.must(os.Remove(args[0]))
		case "ln":
			f.must(os.Symlink(args[0], args[1]))
		case "mkfifo":
			f.must(syscall.Mkfifo(args[0], 0o600))
		case "gzip":
			f.compress(args[0], func() {})
		case "scan":
			f.scan()
		case "read":
			f.read()
		case "stop":
			f.stop()
		case "wait":
			f.scan()
			f.clock = f.clock.Add(2 * time.Minute)
		case "expect":
			if f.expect(words[1:]...); restart {
				f.stop()
			}
		case "offsets":
			if fmt.Sprint(len(f.offsets)) != args[0] {
				f.Fatalf("offsets: %v", f.offsets)
			}
		case "logged":
			if !strings.Contains(f.log.String(), args[0]) {
				f.Fatalf("log: %s", &f.log)
			}
		default:
			f.Fatal("unknown command")
		}
	}
}

func runScript(t *testing.T, name, pattern, script string, restart bool) {
	t.Run(fmt.Sprintf("%s,%s,restart=%t", name, pattern, restart), func(t *testing.T) {
		t.Chdir(t.TempDir())
		f := newFixture(t, pattern)
		defer f.stop()
		f.run(script, restart)
	})
}

func TestRotation(t *testing.T) {
	for name, script := range map[string]string{
		"rename":       "add a.log 2|; mv a.log a.log.1; add a.log 3|; expect 2 3",
		"any name":     "add a.log 2|; mv a.log other; add a.log 3|; expect 2 3",
		"late write":   "mv a.log a.log.1; set a.log; expect; add a.log.1 2|; expect 2",
		"twice":        "mv a.log a.log.2; add a.log.1 2|; add a.log 3|; expect 2 3",
		"same lines":   "mv a.log a.log.1; add a.log 1|; expect 1",
		"log4j":        "add a.log 2|; mv a.log a-2026-01-31.log; gzip a-2026-01-31.log; expect 2",
		"copytruncate": "add a.log 2|; cp a.log a.log.1; set a.log 3|4|5|; expect 2 3 4 5",
		"short copy":   "cp a.log a.log.1; add a.log 2|; expect 2; set a.log 3|; expect 3",
		"after a scan": "add a.log 2|; scan; cp a.log a.log.1; set a.log 3|4|; read; expect 2 3 4",
		"truncate":     "set a.log; expect; add a.log 1|; expect 1",
		"sparse":       "set a.log \x00\x002|; expect 2",
		"inode reuse":  "mv a.log other; set other x|y|; add a.log 2|; expect 2",
		"rsync":        "set new 1|2|; mv new a.log; expect 2",
		"partial":      "add a.log 2; wait; expect; logged newline; add a.log 3|; expect 23",
		"torn":         "add a.log 2; mv a.log a.log.1; expect; wait; expect 2",
		"delete":       "rm a.log; expect; offsets 1; wait; expect; offsets 0",
		"moved back":   "set d/x; mv a.log d/x; expect; mv d/x a.log; add a.log 2|; expect 2",
	} {
		for _, pattern := range []string{"a.log", "a*"} {
			for _, restart := range []bool{false, true} {
				runScript(t, name, pattern, "expect; add a.log 1|; expect 1;"+script+"; expect", restart)
			}
		}
	}
}

func TestFileCompressedBeforeItsFirstRead(t *testing.T) {
	for _, next := range []string{"read", "read; read", "stop"} {
		runScript(t, next, "a", "set a; expect; add a.2 1|2|3|; add a.1 4|; add a 5|; scan; read;"+
			"gzip a.1;"+next+"; expect 1 2 3 4 5", false)
	}
}

func TestPatterns(t *testing.T) {
	for _, c := range [][3]string{
		{"new directory", "d/**/*.log", "expect; add d/e/a.log 1|; ln .. d/e/up; add d/x 2|; expect 1"},
		{"identical files", "*.log", "add a.log 1|; add b.log 1|; expect 1 1"},
		{"numbered files", "*.log", "add a.log 1|; add a-2.log 1|2|; expect 1 1 2"},
		{"two names", "*.log", "add a.log 1|; ln a.log b.log; expect 1; add a.log 2|; expect 2"},
		{"brackets", "a[1].log", "add a[1].log 1|; expect 1"},
		{"history", "a*", "add a.2 1|2; gzip a.2; add a.1 3|; add a 4|; expect 1 2 3 4; expect"},
		{"no history", "a", "add a.1 1|; add a 2|; expect 2; mv a.1 a.2; mv a a.1; expect"},
		{"truncated early", "a", "add a 1|; scan; cp a a.1; set a 2|; read; expect 1 2"},
		{"hidden", "*", "add .a.swp x|; add a 1|; expect 1"},
		{"pipe", "*", "mkfifo p; add a 1|; expect 1; logged pipes"},
		{"zip", "*", "add z PK\x03\x04|; add a 1|; expect 1; logged compression"},
		{"corrupt", "*", "add z \x1f\x8b|; add a 1|; expect 1; logged corrupt"},
		{"deleted early", "a", "add a 1|; expect 1; add a 2|3; rm a; expect 2; wait; expect 3"},
		{"unmounted", "d/*", "add d/a 1|; expect 1; mv d e; wait; expect; mv e d; expect"},
	} {
		runScript(t, c[0], c[1], c[2], false)
	}
}

func TestLongLinesAndPartialTimeout(t *testing.T) {
	t.Chdir(t.TempDir())
	f := newFixture(t, "*")
	defer f.stop()
	f.options.PartialTimeout = time.Second
	long := strings.Repeat("x", f.options.MaxLineBytes)
	f.write("a", long+"\r\n"+long+"y\nz", 0)
	f.run("cp a b; gzip b; wait", false)
	f.expect(long, long, "y", "z", long, long, "y", "z")
}

func TestOffsetsFromKafkaOrAnOperator(t *testing.T) {
	t.Chdir(t.TempDir())
	f := newFixture(t, "./a")
	for _, name := range []string{"./a", "unrelated"} {
		partition := map[string]any{"filename": name}
		f.offsets[fmt.Sprint(partition)] = connect.SourceOffset{
			Partition: partition, Offset: map[string]any{"position": int64(2)}}
	}
	f.run("add unrelated x|y|; expect; add a 1|2|3|; expect 2 3; offsets 2", true)
	f.offsets["map[filename:a]"].Offset["position"] = int64(4)
	f.run("expect 3", true)
}

// rotate works like logrotate, and calls midway between its steps.
func (f *fixture) rotate(generations int, copytruncate, compress bool, midway func()) {
	for i := generations; i > 0; i-- {
		for _, format := range []string{"a.log.%d", "a.log.%d.gz"} {
			if os.Rename(fmt.Sprintf(format, i), fmt.Sprintf(format, i+1)) == nil {
				midway()
			}
		}
	}
	if copytruncate {
		f.writeSlowly("a.log.1", f.contents("a.log"), midway)
	} else {
		f.must(os.Rename("a.log", "a.log.1"))
		midway()
	}
	f.write("a.log", "", os.O_TRUNC)
	if midway(); compress {
		f.compress("a.log.1", midway)
	}
}

func TestEveryLineArrivesOnceAndInOrder(outer *testing.T) {
	suite.QuickChecks(outer, 20)
	outer.Chdir(outer.TempDir())
	rapid.Check(outer, func(t *rapid.T) {
		f := newFixture(t, rapid.SampledFrom([]string{"a.log*", "a.log"}).Draw(t, "pattern"))
		defer f.stop()
		files, err := os.ReadDir(".")
		f.must(err)
		for _, file := range files {
			f.must(os.RemoveAll(file.Name()))
		}
		f.run("set a.log; expect", false)
		worker := func() {
			switch rapid.SampledFrom([]string{"idle", "poll", "read", "crash"}).Draw(t, "worker") {
			case "poll":
				f.run("scan; read", false)
			case "read":
				if f.source != nil {
					f.read()
				}
			case "crash":
				f.stop()
			}
		}
		var want []string
		for generation := range rapid.IntRange(1, 4).Draw(t, "rotations") {
			for range rapid.IntRange(0, 8).Draw(t, "lines") {
				line := fmt.Sprint(len(want), strings.Repeat(".", rapid.IntRange(0, 700).Draw(t, "size")))
				want = append(want, line)
				f.write("a.log", line+"\n", os.O_APPEND)
				if rapid.Bool().Draw(t, "pause") {
					worker()
				}
			}
			f.rotate(generation,
				rapid.Bool().Draw(t, "copytruncate"), rapid.Bool().Draw(t, "compress"), worker)
		}
		f.expect(want...)
	})
}
