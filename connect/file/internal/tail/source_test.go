package tail

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"odradek/connect"
	"odradek/connect/file/internal/logfile"
	"odradek/dev/testkit/suite"
)

func TestRotation(t *testing.T) {
	for name, script := range map[string]string{
		"rename":        "add a.log 2|; mv a.log a.log.1; add a.log 3|; expect 2 3",
		"any name":      "add a.log 2|; mv a.log other; add a.log 3|; expect 2 3",
		"late write":    "mv a.log a.log.1; set a.log; expect; add a.log.1 2|; expect 2",
		"twice":         "mv a.log a.log.2; add a.log.1 2|; add a.log 3|; expect 2 3",
		"same lines":    "mv a.log a.log.1; add a.log 1|; expect 1",
		"log4j":         "add a.log 2|; mv a.log a-2026-01-31.log; gzip a-2026-01-31.log; expect 2",
		"copytruncate":  "add a.log 2|; cp a.log a.log.1; set a.log 3|4|5|; expect 2 3 4 5",
		"short copy":    "cp a.log a.log.1; add a.log 2|; expect 2; set a.log 3|; expect 3",
		"after a scan":  "add a.log 2|; scan; cp a.log a.log.1; set a.log 3|4|; read; expect 2 3 4",
		"truncate":      "scan; set a.log; expect; add a.log 1|; expect 1; logged truncated",
		"sparse":        "cp a.log a.log.1; set a.log \x00\x002|; expect 2",
		"inode reuse":   "scan; mv a.log other; set other x|y|; add a.log 2|; expect 2",
		"extension":     "add a.log 2|; mv a.log a.2.log; add a.1.log 3|; add a.log 4|; expect 2 3 4",
		"torn in order": "add a.log 2; mv a.log a.log.1; add a.log 3|; expect; wait; expect 2 3",
		"only a header": "mv a.log a.log.2; add a.log.1 1|; add a.log 1|2|; expect 1 1 2",
		"backup": "cp a.log a.log.bak; add a.log 2|; expect 2; wait; wait; wait; expect;" +
			"mv a.log a.log.1; add a.log 3|; expect 3; rm a.log.1",
		"staged": "set a.log.tmp 1|2|; expect; mv a.log.tmp a.log; expect 2",
		"gunzip": "mv a.log a.log.1; cp a.log.1 x; gzip a.log.1; expect; cp x a.log.1; expect;" +
			"rm a.log.1.gz",
		"late archive": "mv a.log a.log.3; add a.log.2 2|; add a.log.1 3|; pack a.log.2 a.log.2.gz;" +
			"rm a.log.2; add a.log 4|; expect 2 3 4",
		"older version": "add a.log 2|; expect 2; sh cp -p a.log x; add a.log 3|; expect 3;" +
			"mv x a.log; expect; add a.log 4|; expect 4",
		"out of order": "sh truncate -s 99 a.log; at a.log 3| 4; expect; at a.log 2| 2; expect 2 3",
		"unfilled":     "sh truncate -s 300000 a.log; at a.log 2| 200000; wait; expect 2",
		"mapped": "sh truncate -s 99 a.log; expect; sh cp -p a.log x; at a.log 2| 2;" +
			"sh touch -r x a.log; expect 2",
		"rsync":      "set new 1|2|; mv new a.log; expect 2",
		"partial":    "add a.log 2; wait; expect; logged newline; add a.log 3|; expect 23",
		"torn":       "add a.log 2; mv a.log a.log.1; expect; wait; expect 2",
		"delete":     "scan; rm a.log; expect; wait; expect; add a.log 1|; expect 1",
		"moved back": "set d/x; mv a.log d/x; expect; mv d/x a.log; add a.log 2|; expect 2",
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
		{"equal start", "*.log", "add a.log 1|2|; add a-2.log 1|; expect 1 2; wait; expect 1"},
		{"equal history", "a*", "add a.1 1|; add a 1|2|; wait; expect 1 1 2"},
		{"other instance", "a.log", "add a.log 1|; expect 1; add a-2.log 1|x|; add a.log 2|;" +
			"mv a.log a.log.1; add a-2.log y|; add a.log 3|; expect 2 3"},
		{"numbered history", "*.log*", "add a.1.log 1|; add a.log 2|; expect 1 2; stop;" +
			"mv a.1.log a.2.log; gzip a.2.log; mv a.log a.1.log; add a.log 3|; expect 3"},
		{"only archives", "*.gz", "add a.1 1|; gzip a.1; expect 1; mv a.1.gz a.2.gz; add a.1 2|;" +
			"gzip a.1; expect 2"},
		{"identical generations", "a", "add a 1|; expect 1; mv a a.1; gzip a.1; add a 1|; expect 1;" +
			"rm a.1.gz; mv a a.1; gzip a.1; add a 1|; expect 1"},
		{"inode of an archive", "a", "add a 1|; expect 1; mv a a.1; gzip a.1; expect; stop;" +
			"mv a.1.gz a; set a 1|; expect 1"},
		{"java.util.logging", "a.0", "add a.0 1|; expect 1; stop; mv a.0 a.2; add a.1 2|; add a.0 3|;" +
			"expect 2 3"},
		{"new pod", "c/*", "add p/0 1|; ln ../p/0 c/p; expect 1; stop; add q/0.1 2|; add q/0 3|;" +
			"ln ../q/0 c/q; expect 2 3"},
		{"link and target", "**", "add p/0 1|; ln p/0 c; expect 1; mv p/0 p/0.1; add p/0 2|; expect 2"},
		{"linked directory", "c/a", "add p/a 1|; ln p c; expect 1; stop; add p/a 2|; add q/a 3|;" +
			"ln q c; expect 2 3"},
		{"link cycle", "*", "ln b b; add a 1|; expect 1; failed links; rm b; expect"},
		{"link outside", "*", "ln .. b; add a 1|; expect 1; failed allow-dir"},
		{"moved directory", "*/a", "add d/a 1|; expect 1; mv d/a d/a.1; add d/a 2|; expect 2; stop;" +
			"mv d e; add e/a 3|; expect 3"},
		{"moved pattern", "d/*", "add d/a 1|; expect 1; stop; sh cp -r d e; rm d; pattern e/*;" +
			"add e/a 2|; expect 2; offsets 1"},
		{"restored", "d/*", "add d/a.1 1|; gzip d/a.1; add d/a 2|; expect 1 2; sh cp -r d e; rm d;" +
			"wait; expect; wait; mv e d; add d/a 3|; expect 3"},
		{"empty mount point", "d/*", "add d/a 1|; expect 1; stop; mv d e; sh mkdir d; wait; expect;" +
			"stop; add e/a 2|; rm d; mv e d; expect 2"},
		{"olddir in the pattern", "**", "add a 1|; expect 1; add a 2|; pack a old/a.1.gz; rm a;" +
			"add a 3|; expect 2 3"},
		{"archive next to its original", "*.gz", "expect; add a 1|; pack a a.gz; expect 1; rm a"},
		{"slow restore", "a", "add a 1|2|3|; expect 1 2 3; set a 1|2|; expect; add a 3|4|; expect 4"},
		{"backup with a new time", "a", "add a 1|2|3|; expect 1 2 3; set a 1|2|; lost 0; expect 1 2;" +
			"logged backup"},
		{"two names", "*.log", "add a.log 1|; ln a.log b.log; expect 1; add a.log 2|; expect 2"},
		{"brackets", "a[1].log", "add a[1].log 1|; expect 1"},
		{"history", "a*", "add a.2 1|2; gzip a.2; add a.1 3|; add a 4|; expect 1 2 3 4; expect"},
		{"no history", "a", "add a.1 1|; add a 2|; expect 2; mv a.1 a.2; mv a a.1; expect"},
		{"truncated early", "a", "add a 1|; scan; cp a a.1; set a 2|; read; expect 1 2"},
		{"hidden", "*", "add .a.swp x|; add a 1|; expect 1"},
		{"pipe", "*", "mkfifo p; add a 1|; expect 1; logged pipe"},
		{"rotated while empty", "a", "set a; expect; mv a a.1; gzip a.1; set a; expect; quiet"},
		{"briefly absent", "a", "add a 1|; expect 1; rm a; expect; quiet; wait; expect; logged matches"},
		{"svlogd", "current", "add current 1|; expect 1; stop; mv current @400000006b348a0a1f.s;" +
			"add @400000006b348b77c0.s 2|; add current 3|; expect 2 3"},
		{"months", "a", "add a 1|; expect 1; stop; mv a a-31-Jan; add a-01-Feb 2|; add a 3|; expect 2 3"},
		{"unusual names", "a1", "add a1 1|; expect 1; stop; mv a1 b1; add b2 2|; add a1 3|; expect 3;" +
			"lost 1; logged b2"},
		{"archived series", "*.log", "add 0.log x|; gzip 0.log; add 1.log 1|; expect 1; stop;" +
			"gzip 1.log; add 2.log 2|; gzip 2.log; add 3.log 3|; pack 3.log copy.log.gz; expect 2 3; stop"},
		{"archive with a reused inode", "*.log", "add 1.log 1|; expect 1; stop; pack 1.log 1.log.gz;" +
			"add 2.log 2|; gzip 2.log; sh cp -p 2.log.gz 1.log; mv 1.log 2.log.gz; expect 2"},
		{"decompressed", "*.log", "add a.log 1|2|; expect 1 2; gzip a.log; expect; add a.log 1|;" +
			"expect; add a.log 2|; sh touch -r a.log.gz a.log; wait; expect; rm a.log.gz; expect"},
		{"new after compression", "a", "add a 1|; expect 1; gzip a; expect; add a 1|; wait; expect 1"},
		{"expired series", "*", "add a-20200101 1|; sh touch -t 202001010000 a-20200101;" +
			"add a-20200109 2|; expect 1 2; stop; rm a-20200101; lost 0; stop; rm a-20200109; lost 1"},
		{"zip", "*", "add z PK\x03\x04|; add a 1|; wait; expect 1; failed zip"},
		{"corrupt", "*", "add z \x1f\x8b|; add a 1|; wait; expect 1; failed corrupt"},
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

func TestLossesAndBadFiles(t *testing.T) {
	for name, script := range map[string]string{
		"deleted while down":    "stop; add a 2|; rm a; lost 1; stop",
		"truncated while down":  "stop; add a 2|; set a 3|; expect 3; stop; lost 1",
		"truncated unread":      "add a 2|; scan; set a 3|; read; expect 3; lost 1; logged least",
		"deleted, then a crash": "add a 2|3|4|5|; rm a; scan; read; stop; expect 2 3 4; lost 1",
		"retention":             "stop; rm a; add a.1 3|; add a 4|; expect 3 4; lost 1",
		"retention in a stall":  "add a 2|; rm a; add a.1 4|; add a 5|; expect 2 4 5; lost 1",
		"retention when empty": "mv a a.1; set a; expect; stop; rm a; rm a.1; add a.2 3|; add a.1 4|;" +
			"expect 3 4; lost 1",
		"short copy": "cp a a.1; add a 2|; scan; set a 3|; expect 3; lost 1",
		"edited":     "add a x|3|; scan; set a 1|3|; expect 3; lost 1",
		"written after compression": "set d/x; sh ln -f a d/x; mv a a.1; gzip a.1; expect; add d/x 2|;" +
			"rm d/x; expect 2; stop",
		"corrupt archive": "stop; mv a a.2; add a.1 2|; gzip a.1; cp a.1.gz d/x; at a.1.gz z 15;" +
			"add a 3|; wait; expect 3; failed corrupt; mv d/x a.1.gz; expect 2",
		"own archive corrupt": "stop; add a 2|; mv a a.1; gzip a.1; cp a.1.gz d/x; at a.1.gz z 15;" +
			"add a 3|; wait; expect 3; failed corrupt; wait; lost 0; mv d/x a.1.gz; expect 2",
		"corrupt archive removed": "mv a a.2; add a.1.gz \x1f\x8bnot-deflate; add a 3|; wait;" +
			"expect 3; rm a.1.gz; lost 1",
		"truncated archive": "mv a a.2; add a.1 2|; gzip a.1; sh truncate -s -4 a.1.gz; add a.1.gz;" +
			"add a 3|; wait; expect 2 3; failed EOF",
	} {
		runScript(t, name, "a", "add a 1|; expect 1;"+script, false)
	}
}

func TestRotatedPaths(t *testing.T) {
	for pattern, prefix := range map[string]string{"old": "old/a.", "20*/x*": "2026/x"} {
		runScript(t, pattern, "a", fmt.Sprintf("add a 1|; expect 1; add a 2|; pack a %s2.gz; rm a;"+
			"add %[1]s1 3|; add old/b.1 x|; add a 4|; expect 2 3 4", prefix), true,
			func(o *Options) { o.RotatedPaths = []string{pattern} })
	}
}

func TestSuspendedLogIsFollowedButNotRead(t *testing.T) {
	t.Chdir(t.TempDir())
	f := newFixture(t, "?")
	defer f.stop()
	f.run("add a 1|; expect 1; add a 2|; scan", false)
	f.suspended = []string{f.source.readBatch(t.Context()).Part(0)}
	f.run("stop; add b x|; mv a a.1; add a 3|; expect x; gzip a.1; wait; expect", true)
	f.suspended = nil
	f.run("expect 2 3; lost 0", false)
}

func TestOffsetsWithoutTheSeenField(t *testing.T) {
	for text, script := range map[string]string{
		"1\n": "add d/a 2|; mv d/a d/a.2; gzip d/a.2;" +
			"add d/a.1 3|; add d/a 4|; expect 2 3 4",
		"1\n\x00\x00\x00\x00": "expect; at d/a 2| 2; expect 2",
	} {
		t.Chdir(t.TempDir())
		f := newFixture(t, "a")
		f.write("d/a", text, 0)
		f.link("d/a", "a")
		info, err := os.Stat("a")
		suite.NoError(f, err)
		e := newEntry("a", info)
		f.offsets["map[filename:a]"] = connect.SourceOffset{Partition: map[string]any{"filename": "a"},
			Offset: map[string]any{"position": e.size, "identity": fmt.Sprintf("%d:1:%d:%d:0:2:%x:%x",
				e.size, e.id.inode, e.modified,
				logfile.Checksum([]byte("1\n")), logfile.Checksum([]byte(text)))}}
		f.run(script+"; lost 0; expect", true)
	}
}

func TestDescriptorLimit(t *testing.T) {
	t.Chdir(t.TempDir())
	f := newFixture(t, "*.log")
	defer f.stop()
	var want []string
	for i := range 60 {
		want = append(want, fmt.Sprint(i))
		f.write(want[i]+".log", want[i]+"\n", 0)
	}
	var limit syscall.Rlimit
	suite.NoError(f, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	setLimit := func(n uint64) {
		changed := syscall.Rlimit{Cur: n, Max: limit.Max}
		suite.NoError(f, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &changed))
	}
	defer setLimit(limit.Cur)
	setLimit(40)
	f.expect(want...)
	f.run("add 1.log a|; mv 1.log 1.log.1; add 1.log b|", false)
	setLimit(0)
	f.run("wait; lost 0", false)
	f.check(strings.Contains(fmt.Sprint(f.failed), "ulimit"), f.failed)
	setLimit(40)
	f.run("expect a b; lost 0", false)
	f.check(len(f.failed) == 0, f.failed)
}

func TestOffsetsOfDeletedFilesAreBounded(t *testing.T) {
	t.Chdir(t.TempDir())
	f := newFixture(t, "*")
	defer f.stop()
	for i := range int64(maxMissing + 5) {
		o := (&cursor{key: key{"b", i + 1}, state: state{origin: "b", head: logfile.Mark{Position: 1}}}).
			encodeOffset()
		f.offsets[fmt.Sprint(o.Partition)] = o
	}
	f.run(fmt.Sprint("add a 1|; wait; expect 1; offsets ", maxMissing+1), false)
}

func FuzzOffset(f *testing.F) {
	f.Add(int64(2), "2:1:3:4:0:2:a:b", "4:c:1:0:9", "abcd")
	f.Fuzz(func(t *testing.T, position int64, identity, seen, opening string) {
		c, err := decodeOffset(connect.SourceOffset{Partition: map[string]any{"filename": "a"},
			Offset: map[string]any{
				"position": position, "identity": identity, "seen": seen, "opening": opening}})
		if err != nil || c.unverified {
			return
		}
		c.sharedOpening([]byte("1\n2\n"))
		if again, err := decodeOffset(c.encodeOffset()); err != nil || again.state != c.state {
			t.Fatalf("%+v became %+v, %v", c, again, err)
		}
	})
}

func TestReportsThatNoFileMatches(t *testing.T) {
	for _, pattern := range []string{"a.log", "*.log"} {
		t.Chdir(t.TempDir())
		f := newFixture(t, pattern)
		f.expect()
		if !strings.Contains(f.waiting, pattern) || len(f.failed) > 0 {
			t.Errorf("%s: waiting for %q, failed %v", pattern, f.waiting, f.failed)
		}
		suite.NoError(t, os.WriteFile("a.log", []byte("1\n"), 0o600))
		f.expect("1")
		if f.waiting != "" {
			t.Errorf("%s: still waiting for %q", pattern, f.waiting)
		}
		f.stop()
	}
}
