package simserve

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"odradek/cmd/internal/cli"
	"odradek/core/base/readable"
	"odradek/sim/apprun"
)

// junitSuites is the root of the file of --junit. The format has no standard; these elements and
// attributes are those that Ant, Maven and pytest have in common.
type junitSuites struct {
	XMLName xml.Name   `xml:"testsuites"`
	Suite   junitSuite `xml:"testsuite"`
}

type junitSuite struct {
	Name     string      `xml:"name,attr"`
	Tests    int         `xml:"tests,attr"`
	Failures int         `xml:"failures,attr"`
	Errors   int         `xml:"errors,attr"`
	Skipped  int         `xml:"skipped,attr"`
	Seconds  string      `xml:"time,attr"`
	Cases    []junitCase `xml:"testcase"`
}

// junitCase has at most one of Failure, Error and Skipped.
type junitCase struct {
	seed   uint64
	wallMs int64

	Name      string        `xml:"name,attr"`
	ClassName string        `xml:"classname,attr"`
	Seconds   string        `xml:"time,attr"`
	Failure   *junitProblem `xml:"failure"`
	Error     *junitProblem `xml:"error"`
	Skipped   *junitProblem `xml:"skipped"`
	Output    string        `xml:"system-out,omitempty"`
}

type junitProblem struct {
	Type    string `xml:"type,attr,omitempty"`
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// addJUnitCase keeps a seed's outcome, if --junit is set. It requires c.mu.
func (c *campaign) addJUnitCase(o *outcome) {
	if c.junit == "" {
		return
	}
	seed := o.Report.Seed
	rerun := "To run this seed again (client timing rules out exact replay):\n  " + c.commandLine(seed)
	test := junitCase{
		seed:   seed,
		wallMs: o.wall.Milliseconds(),
		Name:   fmt.Sprint("seed ", seed),
		Output: junitText(o.Summary() + "\n" + rerun),
	}
	switch {
	case o.Verdict == apprun.Pass:
	case o.Verdict == apprun.Fail:
		rule := string(apprun.Fail) // the command's own exit status has no rule
		if v, ok := errors.AsType[*apprun.Violation](o.Err); ok {
			rule = v.Rule
		}
		test.Failure = newJUnitProblem(rule, o.Err.Error()+"\n\n"+rerun)
	case o.Verdict == apprun.Inconclusive && errors.Is(o.Err, errOtherSeed):
		test.Skipped = &junitProblem{Message: errOtherSeed.Error()}
	default:
		test.Error = newJUnitProblem(string(o.Verdict), o.Err.Error()+"\n\n"+rerun)
	}
	c.junitCases = append(c.junitCases, test)
}

func newJUnitProblem(kind, text string) *junitProblem {
	text = junitText(text)
	message, _, _ := strings.Cut(text, "\n")
	return &junitProblem{Type: kind, Message: message, Text: text}
}

// junitText spells out control characters and invalid UTF-8, which XML cannot hold.
func junitText(text string) string { return readable.Escape(text, "\n\t") }

// reportJUnit writes the file of --junit, after all seeds have ended.
func (c *campaign) reportJUnit() {
	if c.junit == "" {
		return
	}
	if err := cli.WriteOutput(c.junit, c.junitReport().write); err != nil {
		c.fail(fmt.Errorf("write the JUnit report: %w", err))
		return
	}
	c.out.text(fmt.Sprintf("The JUnit report is in %s.", c.junit))
}

func (c *campaign) junitReport() junitSuites {
	c.mu.Lock()
	defer c.mu.Unlock()
	cases := c.junitCases
	slices.SortFunc(cases, func(a, b junitCase) int { return cmp.Compare(a.seed, b.seed) })
	if c.err != nil { // for example, a cluster that has not started has no outcome
		problem := newJUnitProblem(string(apprun.Inconclusive), c.err.Error())
		cases = append(cases, junitCase{Name: "simulator", Error: problem})
	}
	suite := junitSuite{Name: "odradek sim serve", Tests: len(cases)}
	var wallMs int64
	for _, test := range cases {
		// The command tells the seeds of several applications apart, when CI merges their reports.
		test.ClassName = junitText(cli.Quote(c.command...))
		test.Seconds = junitSeconds(test.wallMs)
		wallMs += test.wallMs
		switch {
		case test.Failure != nil:
			suite.Failures++
		case test.Error != nil:
			suite.Errors++
		case test.Skipped != nil:
			suite.Skipped++
		}
		suite.Cases = append(suite.Cases, test)
	}
	suite.Seconds = junitSeconds(wallMs)
	return junitSuites{Suite: suite}
}

func junitSeconds(ms int64) string { return fmt.Sprintf("%d.%03d", ms/1000, ms%1000) }

func (s junitSuites) write(out io.Writer) error {
	encoded, err := xml.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "%s%s\n", xml.Header, encoded)
	return err
}
