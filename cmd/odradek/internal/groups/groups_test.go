package groups

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
	_ "odradek/dev/testkit/suite/fixedseed"
)

func TestResetRule(t *testing.T) {
	now := time.Date(2026, 1, 31, 18, 0, 0, 0, time.UTC)
	at := func(text string) int64 {
		when, err := units.ParseTime(text, now)
		if err != nil {
			t.Fatal(err)
		}
		return when
	}
	for _, c := range []struct {
		flags   string
		want    admin.ResetRule
		wantErr string
	}{
		{flags: "--to earliest", want: admin.ResetRule{Kind: admin.ResetToEarliest}},
		{flags: "--to latest", want: admin.ResetRule{Kind: admin.ResetToLatest}},
		{flags: "--to current", want: admin.ResetRule{Kind: admin.ResetToCurrent}},
		{flags: "--to 4711", want: admin.ResetRule{Kind: admin.ResetToOffset, Value: 4711}},
		{flags: "--to -10", want: admin.ResetRule{Kind: admin.ResetToTail, Value: 10}},
		{flags: "--to @-2h", want: admin.ResetRule{Kind: admin.ResetToTime,
			Value: at("2026-01-31T16:00:00Z")}},
		{flags: "--to @2026-01-01",
			want: admin.ResetRule{Kind: admin.ResetToTime, Value: at("2026-01-01")}},
		{flags: "--shift-by 5", want: admin.ResetRule{Kind: admin.ResetByShift, Value: 5}},
		{flags: "--shift-by -5", want: admin.ResetRule{Kind: admin.ResetByShift, Value: -5}},
		{flags: "--by-duration 2h",
			want: admin.ResetRule{Kind: admin.ResetToTime, Value: at("2026-01-31T16:00:00Z")}},
		{flags: "--by-duration P1DT1H",
			want: admin.ResetRule{Kind: admin.ResetToTime, Value: at("2026-01-30T17:00:00Z")}},
		{flags: "--to-earliest", want: admin.ResetRule{Kind: admin.ResetToEarliest}},
		{flags: "--to-latest", want: admin.ResetRule{Kind: admin.ResetToLatest}},
		{flags: "--to-current", want: admin.ResetRule{Kind: admin.ResetToCurrent}},
		{flags: "--to-offset 7", want: admin.ResetRule{Kind: admin.ResetToOffset, Value: 7}},
		{flags: "--to-datetime 2026-01-02T03:04:05.678",
			want: admin.ResetRule{Kind: admin.ResetToTime, Value: at("2026-01-02T03:04:05.678Z")}},
		{flags: "--from-file f", want: admin.ResetRule{Kind: admin.ResetToListed}},
		{flags: "", wantErr: "specify the new offsets"},
		{flags: "--to earliest --shift-by 5", wantErr: "--to and --shift-by are mutually exclusive"},
		{flags: "--to noon", wantErr: `--to: invalid value "noon"`},
		{flags: "--to @noon", wantErr: `--to: "noon" is not a time`},
		{flags: "--to-datetime noon", wantErr: `--to-datetime: "noon" is not a time`},
		{flags: "--to-offset -1", wantErr: "--to-offset must not be negative"},
		{flags: "--by-duration soon", wantErr: `--by-duration: "soon" is not a duration`},
	} {
		command := resetOffsetsCommand(&connection.Connector{Console: cli.NewConsole()})
		var got admin.ResetRule
		o := &resetOptions{}
		command.ResetFlags()
		o.register(command)
		err := command.ParseFlags(strings.Fields(c.flags))
		if err == nil {
			got, err = o.flags.rule(command.Flags().Changed, now)
		}
		var usage *cli.UsageError
		switch {
		case c.wantErr == "" && (err != nil || got != c.want):
			t.Errorf("%s: got %v, %v, want %v", c.flags, got, err, c.want)
		case c.wantErr != "" && (!errors.As(err, &usage) || !strings.HasPrefix(usage.Message, c.wantErr)):
			t.Errorf("%s: got %v, %v, want %s", c.flags, got, err, c.wantErr)
		}
	}
}

func TestParsePlan(t *testing.T) {
	want := []plannedOffset{{"orders", 0, 11}, {"orders", 2, 0}}
	for _, text := range []string{
		"orders,0,11\norders,2,0\n", "orders,0,11\r\norders,2,0",
		"# a comment\norders, 0, 11\n\norders,2,0",
		"g,orders,0,11\ng,orders,2,0\n", "other,orders,0,9\ng,orders,0,11\ng,orders,2,0\n",
		"\"orders\",\"0\",11\norders,2,0\n",
		// Spreadsheet exports.
		"orders;0;11\norders;2;0\n", "orders\t0\t11\t\t\norders\t2\t0\n",
		"g;orders;0;11;;\ng;orders;2;0;;\n;;;;;\n", "sep=;\norders;0;11\norders;2;0\n",
		"\nTopic,Partition,Offset\norders,0,11\norders,2,0\n",
		"offset;lag;topic;partition;group\n11;;orders;0;g\n9;;orders;0;other\n0;5;orders;2;g\n",
	} {
		got, err := parsePlan(text, "g")
		if diff := cmp.Diff(want, got, cmp.AllowUnexported(plannedOffset{})); err != nil || diff != "" {
			t.Errorf("%q: %v\n%s", text, err, diff)
		}
	}
	for text, want := range map[string]string{
		"":                             "no offsets found",
		"# nothing\n":                  "no offsets found",
		"orders,0\n":                   `line 1: "orders,0" has 2 fields`,
		"orders,0,1\norders,x,1\n":     `line 2: invalid partition "x"`,
		"orders;x;1\n":                 `line 1: invalid partition "x"`,
		"orders,0,-1\n":                `line 1: invalid offset "-1"`,
		"orders,0,1.5\n":               `line 1: invalid offset "1.5"`,
		",0,1\n":                       "line 1: the topic is empty",
		"orders,0,1.2E+11\n":           `invalid offset "1.2E+11": a spreadsheet may have rounded it`,
		"\"or\nders\",0,1\n":           `line 1: invalid topic name "or\nders"`,
		"orders,,1\n":                  "line 1: the partition is empty",
		"a title\n\norders,0,1\n":      `line 1: "a title" has 1 field`,
		"topic,offset\norders,1\n":     `line 1: "topic,offset" has 2 fields`,
		"orders,0,1\norders,0,2\n":     "line 2: orders partition 0 is listed twice",
		"a,orders,0,1\nb,orders,0,1\n": "no offsets found for group g, only for a, b",
		"orders,0,\"1\n":               `extraneous or missing " in quoted-field`,
	} {
		got, err := parsePlan(text, "g")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, %v, want %s", text, got, err, want)
		}
	}
}

// --from-file reads the output of --export.
func TestPlanRoundTrip(t *testing.T) {
	dir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		var plan []plannedOffset
		seen := map[string]bool{}
		for range rapid.IntRange(1, 5).Draw(t, "lines") {
			topic := rapid.StringMatching(`[a-zA-Z0-9_-][a-zA-Z0-9._-]{0,19}`).Draw(t, "topic")
			if !seen[topic] {
				plan = append(plan, plannedOffset{topic, rapid.Int32Range(0, 1<<31-1).Draw(t, "partition"),
					rapid.Int64Range(0, 1<<63-1).Draw(t, "offset")})
			}
			seen[topic] = true
		}
		var stderr bytes.Buffer
		c := &cli.Console{Err: &stderr}
		path := filepath.Join(dir, "plan.csv")
		if err := exportPlan(c, path, plan); err != nil {
			t.Fatal(err)
		}
		got, err := readPlan(c, path, "g")
		if diff := cmp.Diff(plan, got, cmp.AllowUnexported(plannedOffset{})); err != nil || diff != "" {
			t.Fatalf("%v\n%s", err, diff)
		}
	})
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 {
		t.Errorf("export left %v behind, %v", left, err)
	}
}

func TestParseSelections(t *testing.T) {
	for _, c := range []struct {
		texts []string
		want  string
	}{
		{[]string{"orders"}, "orders"},
		{[]string{"orders:3"}, "orders:3"},
		{[]string{"orders:4,0,2-3,3"}, "orders:0,2-4"},
		{[]string{"orders:0", "refunds", "orders:1-2"}, "orders:0-2 refunds"},
		{[]string{"orders:0", "orders"}, "orders"},
		{[]string{"orders:0,1"}, "orders:0,1"},
	} {
		got, err := selection.ParseTopicFlags(c.texts)
		if err != nil || admin.Assignment(got).String() != c.want {
			t.Errorf("%q: got %v, %v, want %s", c.texts, got, err, c.want)
		}
	}
	for _, text := range []string{"", ":0", "orders:", "orders:x", "orders:-1", "orders:2-1",
		"orders:0,,1", "orders:0-", "orders:0-2147483647", "orders:2147483648"} {
		if got, err := selection.ParseTopicFlags([]string{text}); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}
