package tail

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
)

// model writes and rotates a log, and lets the source run or crash between any two steps.
type model struct {
	*fixture
	t          *rapid.T
	live       string
	generation int
	packs      bool // the scheme compresses
	backsUp    bool
	writer     string // how lines get into the file
	position   int
	want       []string
}

// schemes has the steps of one rotation by each tool.
var schemes = map[string]func(*model){
	"logrotate":              func(m *model) { m.logrotate("d/a.log.%d", m.chance("copytruncate")) },
	"logrotate extension":    func(m *model) { m.logrotate("d/a.%d.log", false) },
	"copytruncate":           func(m *model) { m.logrotate("d/a.log.%d", true) },
	"copytruncate extension": func(m *model) { m.logrotate("d/a.%d.log", true) },
	"delaycompress": func(m *model) {
		if _, err := os.Stat("d/a.log.1"); err == nil {
			m.compress("d/a.log.1", m.worker)
		}
		m.shift("d/a.log.%d")
		m.renameLive("d/a.log.1")
	},
	"renamecopy": func(m *model) {
		m.shift("d/a.log.%d")
		m.renameLive("d/a.log.tmp")
		m.writeSlowly("d/a.log.1", m.contents("d/a.log.tmp"), m.worker)
		suite.NoError(m, os.Remove("d/a.log.tmp"))
	},
	"dateext":     func(m *model) { m.renameAndPack("d/a.log-202601%02d") },
	"log4j":       func(m *model) { m.renameAndPack("d/a-%d.log") },
	"log4j dated": func(m *model) { m.renameAndPack("d/a-01-31-2026-%d.log") },
	"lumberjack":  func(m *model) { m.renameAndPack("d/a-2026-01-31T12-00-%02d.000.log") },
	"logback": func(m *model) {
		name := fmt.Sprintf("d/a.2026-01-31.%d.log", m.generation)
		m.renameLive(name + "123456789012.tmp")
		m.pack(name+"123456789012.tmp", name+m.choose("format", ".zip", ".gz"), m.worker)
		suite.NoError(m, os.Remove(name+"123456789012.tmp"))
	},
	"docker": func(m *model) {
		m.shift("d/a.log.%d")
		m.renameLive("d/a.log.1")
		m.archive("d/a.log.1", ".gz")
	},
	"kubelet": func(m *model) {
		m.archive(fmt.Sprintf("d/a.log.20260131-1200%02d", m.generation-1), ".tmp")
		m.renameLive(fmt.Sprintf("d/a.log.20260131-1200%02d", m.generation))
	},
	"retarget": func(m *model) {
		old := m.live
		m.live = fmt.Sprintf("d/%d.log", m.generation)
		m.create()
		m.link(m.live, "hop")
		m.archive(old, ".gz")
	},
}

func (m *model) chance(label string) bool { return rapid.Bool().Draw(m.t, label) }

func (m *model) choose(label string, values ...string) string {
	return rapid.SampledFrom(values).Draw(m.t, label)
}

func (m *model) worker() {
	if m.source == nil && m.choose("down", "stay", "stay", "stay", "start") == "stay" {
		return
	}
	switch action := m.choose("worker", "idle", "poll", "scan", "read", "stop", "crash"); {
	case action == "poll" || m.source == nil:
		m.scan()
		m.read()
	case action == "scan":
		m.scan()
	case action == "read":
		m.read()
	case action == "crash": // the batch is not committed
		m.source.readBatch(m.t.Context())
		m.stop()
	case action == "stop":
		m.stop()
	}
}

func (m *model) shift(format string) {
	for i := m.generation; i > 0; i-- {
		for _, format := range []string{format, format + ".gz"} {
			if os.Rename(fmt.Sprintf(format, i), fmt.Sprintf(format, i+1)) == nil {
				m.worker()
			}
		}
	}
}

func (m *model) logrotate(format string, copytruncate bool) {
	m.shift(format)
	first := fmt.Sprintf(format, 1)
	if position := m.position; copytruncate {
		m.writeSlowly(first, m.contents(m.live), m.worker)
		if m.create(); m.writer == "keeps its position" {
			m.position = position
		}
	} else {
		m.renameLive(first)
	}
	if m.packs {
		m.compress(first, m.worker)
	}
}

func (m *model) renameAndPack(format string) {
	m.renameLive(fmt.Sprintf(format, m.generation))
	m.archive(fmt.Sprintf(format, m.generation), ".gz")
}

func (m *model) renameLive(to string) {
	suite.NoError(m, os.Rename(m.live, to))
	m.worker()
	m.create()
}

func (m *model) archive(path, extension string) {
	if _, err := os.Stat(path); err == nil && m.packs {
		m.pack(path, path+extension, m.worker)
		suite.NoError(m, os.Rename(path+extension, path+".gz"))
		m.worker()
		suite.NoError(m, os.Remove(path))
	}
}

func (m *model) create() {
	m.write(m.live, "", os.O_TRUNC)
	if m.position = 0; m.writer == "preallocates" {
		m.write(m.live, strings.Repeat("\x00", 20_000), 0)
	}
	m.worker()
}

func (m *model) writeLine(line string) {
	m.t.Logf("write %.20q", line)
	if last := len(m.want) - 1; line[0] == '+' && last >= 0 {
		m.want[last] += "\n" + line
	} else {
		m.want = append(m.want, line)
	}
	m.writeAt(m.live, line+"\n", m.position)
	m.position += len(line) + 1
	m.worker()
}

// backUp copies the live file over its previous backup.
func (m *model) backUp() {
	m.write(m.live+".bak", m.contents(m.live), os.O_TRUNC)
	m.worker()
}

// expire deletes the generations once they have been read.
func (m *model) expire() {
	m.settle()
	names, _ := filepath.Glob("d/*")
	for _, name := range names {
		if name != m.live {
			suite.NoError(m, os.Remove(name))
			m.worker()
		}
	}
	m.drain() // an outage in which all known generations vanish counts as a possible loss
}

func (m *model) fill(header string) {
	if header != "" {
		m.writeLine(header)
	}
	// A generation with only the header cannot be told from a copy of the next one.
	for i := range rapid.IntRange(min(len(header), 1), 5).Draw(m.t, "lines") {
		line := fmt.Sprint(m.generation, ".", i,
			strings.Repeat(".", rapid.IntRange(0, 1500).Draw(m.t, "size")), m.generation)
		if m.options.Grouping.Pattern != nil && m.chance("continues") {
			line = "+" + line
		}
		m.writeLine(line)
		if m.backsUp && i > 0 && m.chance("backup") {
			m.backUp()
		}
	}
}

func checkScheme(t *rapid.T, scheme string) {
	m := &model{fixture: newFixture(t, "links/*"), t: t, live: "d/0.log"}
	defer m.stop()
	suite.NoError(m, os.RemoveAll("d"))
	if scheme != "retarget" {
		m.live, m.options.Pattern = "d/a.log", m.choose("pattern", "d/a.log", "d/*", "d/*.log", "links/*")
	}
	m.link(m.live, "hop")
	m.link("../hop", "links/a")
	m.packs = m.chance("packs")
	m.backsUp = m.chance("backs up")
	m.writer = m.choose("writer", "appends", "preallocates", "keeps its position")
	multiline := m.chance("multiline")
	if multiline {
		groupByPlus(&m.options)
		m.options.Grouping.MaxLines = 100
	}
	header := strings.Repeat("h", rapid.SampledFrom([]int{0, 6, 5000}).Draw(t, "header"))
	m.create()
	m.drain()
	for range rapid.IntRange(1, 5).Draw(t, "rotations") {
		m.fill(header)
		m.generation++
		t.Log("rotate")
		schemes[scheme](m)
		if !multiline && m.choose("retention", "keep", "keep", "keep", "expire") == "expire" {
			m.expire()
		}
	}
	m.fill(header)
	m.settle()
	m.clock = m.clock.Add(time.Hour)
	m.expect(m.want...)
	m.run("stop; lost 0; expect", false)
	m.check(len(m.failed) == 0, m.failed)
}

func TestEveryRecordArrivesOnceAndInOrder(t *testing.T) {
	suite.QuickChecks(t, 1)
	for _, scheme := range slices.Sorted(maps.Keys(schemes)) {
		t.Run(scheme, func(t *testing.T) {
			t.Chdir(t.TempDir())
			rapid.Check(t, func(t *rapid.T) { checkScheme(t, scheme) })
		})
	}
}
