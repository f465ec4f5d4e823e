package oracle

import (
	"embed"
	"fmt"
	"regexp"
	"strings"
)

// The transcripts of Apache Kafka, one for each script.
//
//go:embed testdata/kafka/*.txt
var kafkaFiles embed.FS

// differencesFile lists the accepted differences from Kafka, with their reasons.
//
//go:embed differences.txt
var differencesFile string

// Settings are the broker settings under which the transcripts were recorded, as
// lines of a properties file.
//
//go:embed settings.properties
var Settings string

// SecureSettings are added to the Settings for the scripts of SecureNames.
//
//go:embed secure.properties
var SecureSettings string

// TieredSettings are added to the Settings for the scripts of TieredNames.
//
//go:embed tiered.properties
var TieredSettings string

// Difference is an exchange whose response differs from Kafka's.
type Difference struct {
	Script   string
	Exchange string   // the request, as written in the script
	Lines    []string // diff lines: "- " for Kafka, "+ " for the tested broker, " " for context
}

// String formats the difference as a diff hunk.
func (d Difference) String() string {
	return fmt.Sprintf("%s: %s\n%s\n", d.Script, d.Exchange, strings.Join(d.Lines, "\n"))
}

// exemption is an accepted difference, one line of differences.txt: `script sign pattern @ exchange
// :: reason`.
type exemption struct {
	script   string // the script's name, or * for any script
	sign     string // "-" for a line only in Kafka's transcript, "+" for an extra line
	pattern  *regexp.Regexp
	exchange *regexp.Regexp // must match the request
	text     string
	seen     bool
}

// Comparison compares the transcripts of several scripts with Kafka's. It tracks which entries of
// differences.txt were needed, so that Stale can report the unused ones.
type Comparison struct {
	allowed  []*exemption
	compared map[string]bool
}

// NewComparison reads differences.txt.
func NewComparison() (*Comparison, error) { return newComparison(differencesFile) }

func newComparison(list string) (*Comparison, error) {
	c := &Comparison{compared: map[string]bool{}}
	for at, line := range strings.Split(list, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		entry, err := parseExemption(line)
		if err != nil {
			return nil, fmt.Errorf("differences.txt:%d: %w", at+1, err)
		}
		c.allowed = append(c.allowed, entry)
	}
	return c, nil
}

func parseExemption(line string) (*exemption, error) {
	rule, reason, ok := strings.Cut(line, " :: ")
	rule, exchange, _ := strings.Cut(rule, " @ ")
	words := strings.SplitN(rule, " ", 3)
	if !ok || reason == "" || len(words) != 3 || words[1] != "-" && words[1] != "+" {
		return nil, fmt.Errorf("%q is not `script sign pattern @ exchange :: reason`", line)
	}
	pattern, err := regexp.Compile(strings.TrimSpace(words[2]))
	if err != nil {
		return nil, err
	}
	where, err := regexp.Compile(strings.TrimSpace(exchange))
	return &exemption{script: words[0], sign: words[1], pattern: pattern, exchange: where,
		text: line}, err
}

// Add compares one script's transcript with Kafka's and returns the differences
// that are not listed.
func (c *Comparison) Add(name, transcript string) ([]Difference, error) {
	recorded, err := Recorded(name)
	if err != nil {
		return nil, err
	}
	c.compared[name] = true
	want, got := exchanges(recorded), exchanges(transcript)
	var out []Difference
	for i := range max(len(want), len(got)) {
		var w, g exchangeText
		if i < len(want) {
			w = want[i]
		}
		if i < len(got) {
			g = got[i]
		}
		d := Difference{Script: name, Exchange: w.head}
		if w.head != g.head {
			d.Lines = []string{"- " + w.head, "+ " + g.head, "(record the transcript again)"}
			return append(out, d), nil
		}
		d.Lines = diffLines(w.lines, g.lines)
		if c.unlisted(d) {
			out = append(out, d)
		}
	}
	return out, nil
}

// unlisted reports whether any differing line has no exemption. It also marks the matching
// exemptions as seen.
func (c *Comparison) unlisted(d Difference) bool {
	found := false
	for _, line := range d.Lines {
		if strings.HasPrefix(line, " ") {
			continue
		}
		allowed := false
		for _, entry := range c.allowed {
			if entry.covers(d, line[:1], line[2:]) {
				entry.seen, allowed = true, true
			}
		}
		found = found || !allowed
	}
	return found
}

func (a *exemption) covers(d Difference, sign, content string) bool {
	return a.sign == sign && (a.script == "*" || a.script == d.Script) &&
		a.pattern.MatchString(content) && a.exchange.MatchString(d.Exchange)
}

// Stale returns the unused entries of differences.txt for the scripts compared so far.
func (c *Comparison) Stale() []string {
	var out []string
	for _, entry := range c.allowed {
		if !entry.seen && (entry.script == "*" || c.compared[entry.script]) {
			out = append(out, entry.text)
		}
	}
	return out
}

// Recorded returns Kafka's transcript of a script.
func Recorded(name string) (string, error) {
	content, err := kafkaFiles.ReadFile("testdata/kafka/" + name + ".txt")
	if err != nil {
		return "", fmt.Errorf("script %s has no Apache Kafka transcript; record one with `go run "+
			"./dev/oracle record`", name)
	}
	return string(content), nil
}

// exchangeText is a request in a transcript, with the lines of its response.
type exchangeText struct {
	head  string
	lines []string
}

// exchanges splits a transcript into exchanges, ignoring comments.
func exchanges(transcript string) []exchangeText {
	var out []exchangeText
	for _, line := range strings.Split(transcript, "\n") {
		switch {
		case line == "" || strings.HasPrefix(line, "#"):
		case !strings.HasPrefix(line, " ") || len(out) == 0:
			out = append(out, exchangeText{head: line})
		default:
			last := &out[len(out)-1]
			last.lines = append(last.lines, line[2:])
		}
	}
	return out
}

// diffLines aligns two lists by their longest common subsequence. Responses are short enough for
// the plain quadratic table.
func diffLines(want, got []string) []string {
	common := make([][]int, len(want)+1)
	for i := range common {
		common[i] = make([]int, len(got)+1)
	}
	for i := len(want) - 1; i >= 0; i-- {
		for j := len(got) - 1; j >= 0; j-- {
			if want[i] == got[j] {
				common[i][j] = common[i+1][j+1] + 1
			} else {
				common[i][j] = max(common[i+1][j], common[i][j+1])
			}
		}
	}
	var out []string
	i, j := 0, 0
	for i < len(want) || j < len(got) {
		switch {
		case i < len(want) && j < len(got) && want[i] == got[j]:
			out = append(out, "  "+want[i])
			i, j = i+1, j+1
		case j == len(got) || i < len(want) && common[i+1][j] >= common[i][j+1]:
			out = append(out, "- "+want[i])
			i++
		default:
			out = append(out, "+ "+got[j])
			j++
		}
	}
	return out
}
