package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
)

func TestCheckedInTableAndChartMatchTheResults(t *testing.T) {
	const root = "../../.."
	all, err := loadResults(root)
	suite.NoError(t, err)
	for name := range all {
		if !slices.Contains(allNames(), name) {
			t.Errorf("no benchmark has the result %s, so the table would omit it", name)
		}
	}
	files, err := all.render(root)
	suite.NoError(t, err)
	for name, want := range files {
		if got, err := os.ReadFile(filepath.Join(root, name)); string(got) != want {
			t.Errorf("%s does not match %s (%v); run make headline-render", name, resultsFile, err)
		}
	}
}

func TestEveryResultHasAFigure(t *testing.T) {
	var shown []string
	for _, f := range figures {
		shown = append(shown, f.result)
	}
	slices.Sort(shown)
	if want := slices.Sorted(slices.Values(allNames())); !slices.Equal(slices.Compact(shown), want) {
		t.Errorf("the figures show %v, want %v", shown, want)
	}
}

func TestLostRowsAreMarked(t *testing.T) {
	lines, err := linesOf(results{
		"bulk": {setup: setup{Kafka: "4.3.0"}, Rows: []row{
			{"measured": "odradek", "mibPerSecond": 1234.5},
			{"measured": "disk", "mibPerSecond": 1500.0},
			{"measured": kafkaName, "mibPerSecond": 2469.0, "fullIsr": false},
			{"measured": "disk direct", "mibPerSecond": 1400.0}}},
		"gzip": {setup: setup{Kafka: "4.4.1"}, Rows: []row{
			{"measured": "odradek", cpuField: 2.0, "limit": 1.5},
			{"measured": kafkaName, cpuField: 10.0, "compilerPercent": 20.0, "limit": 1.6}}},
		"wide": {setup: setup{Kafka: "4.4.1"}, Rows: []row{
			{"measured": "odradek", cpuField: 5.01},
			{"measured": kafkaName, cpuField: 5.0}}},
	})
	suite.NoError(t, err)
	got := table(lines) + chart(lines)
	for _, want := range []string{
		"| 1,230 | 2,470 (Kafka 4.3) | **2.0× worse**; an ISR was not full | 1,500 |\n",
		"| 2 | 8 (Kafka 4.4.1) | 4.0× better | 1.5 |\n",
		"| 5.01 | 5 (Kafka 4.4.1) | equal | - |\n",
		// The axis runs from 1/2 to 4, so a factor of 2 is a third of its 285 pixels.
		`<rect class="lost" x="580" y="80" width="95"`,
		`<rect class="won" x="675" y="102" width="190"`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, got)
		}
	}
}

func TestAFigureWithoutKafkaIsOnlyInItsOwnTable(t *testing.T) {
	lines, err := linesOf(results{
		"gzip-header": {Rows: []row{{"measured": "odradek", cpuField: 0.45}}},
		"tail-10000": {setup: setup{Kafka: "4.4.0"}, Rows: []row{
			{"measured": "odradek", cpuField: 20.0, "enoughFiles": false},
			{"measured": kafkaName, cpuField: 40.0, "enoughFiles": false}}},
	})
	suite.NoError(t, err)
	comparison, separate, _ := strings.Cut(table(lines), "\n\n")
	if !strings.HasSuffix(comparison, "| 20 | 40 | 2.0× better; file limit too low | - |") ||
		!strings.Contains(separate, "=header`, CPU s/GiB | 0.45 |\n") {
		t.Errorf("got\n%s", table(lines))
	}
	if strings.Contains(chart(lines), "gzip") {
		t.Errorf("got\n%s", chart(lines))
	}
}

// newRunner returns a runner in an empty checkout, with a shell script as its binary.
func newRunner(t *testing.T, script string) *runner {
	root := t.TempDir()
	page := filepath.Join(root, pageFile)
	binary := filepath.Join(root, "odradek")
	suite.NoError(t, os.MkdirAll(filepath.Dir(page), 0o755),
		os.WriteFile(page, []byte("before\n"+beginMarker+transactionMarker+"after\n"), 0o644),
		os.WriteFile(binary, []byte(script), 0o755))
	return &runner{root: root, binary: binary, results: results{}, log: t.Output(),
		setup: setup{Machine: "this", Kafka: "4.4.0"}}
}

func TestTheBaselineIsPrintedAndNotStored(t *testing.T) {
	r := newRunner(t, `#!/bin/sh
[ "$6 $7" = "--baseline old-build" ] || exit 2
echo '{"measured":"odradek","cpuSecondsPerGib":3}'
echo '{"measured":"apache-kafka.sh","cpuSecondsPerGib":2}'
echo '{"measured":"baseline","cpuSecondsPerGib":4}'
`)
	var out strings.Builder
	r.baseline = "old-build"
	r.out = &out
	suite.NoError(t, r.runAll(t.Context(), []string{"gzip"}))
	const want = "One node: gzip produce, CPU s/GiB: 3 / 4 of the baseline = 0.75\n"
	if out.String() != want {
		t.Errorf("printed %q, want %q", &out, want)
	}
	for _, name := range []string{resultsFile, pageFile, chartFile} {
		text := string(suite.Must(os.ReadFile(filepath.Join(r.root, name))))
		if strings.Contains(text, baselineName) {
			t.Errorf("%s mentions the baseline:\n%s", name, text)
		}
	}
}

func TestAFailedBenchmarkKeepsItsFinishedRows(t *testing.T) {
	const script = `#!/bin/sh
[ "$2 $3 $4 $5" = "traffic lz4 gzip --against" ] || exit 2
echo '{"row":"lz4","measured":"odradek","cpuSecondsPerGib":3}'
echo '{"row":"lz4","measured":"apache-kafka.sh","cpuSecondsPerGib":2}'
exit 1
`
	r := newRunner(t, script)
	err := r.runAll(t.Context(), []string{"bulk", "gzip", "lz4"})
	if err == nil || !strings.Contains(err.Error(), "odradek bench bulk") {
		t.Errorf("the run did not continue to the second failure: %v", err)
	}
	r.results, err = loadResults(r.root)
	suite.NoError(t, err)
	if len(r.results) != 1 || !r.isRecent("lz4") || r.isRecent("gzip") {
		t.Errorf("saved %+v", r.results)
	}
	text, err := os.ReadFile(filepath.Join(r.root, pageFile))
	suite.NoError(t, err)
	for _, want := range []string{"before\n", "Kafka 4.4 |", "| 3 | 2 | **1.5× worse** |", "after\n"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}
	if r.setup.Kafka = "4.5.0"; r.isRecent("lz4") {
		t.Error("a result of another Kafka counts as recent")
	}
}

func TestKafkaVersion(t *testing.T) {
	dir := t.TempDir()
	for _, classPath := range []string{"", dir + "/*"} {
		if _, err := kafkaVersion(classPath); !errors.Is(err, errNoKafka) {
			t.Errorf("%q: got %v", classPath, err)
		}
	}
	suite.NoError(t, os.WriteFile(dir+"/kafka_2.13-4.4.0.jar", nil, 0o644))
	if version, err := kafkaVersion("/missing:" + dir + "/*"); version != "4.4.0" {
		t.Errorf("got %q, %v", version, err)
	}
}

func TestUnknownRowAndMissingMarker(t *testing.T) {
	if _, err := parseNames("lz4,lz5"); err == nil || !strings.Contains(err.Error(), `"lz5"`) {
		t.Errorf("got %v", err)
	}
	if _, err := replaceTable(transactionMarker+beginMarker, ""); err == nil {
		t.Error("accepted markers in the wrong order")
	}
}
