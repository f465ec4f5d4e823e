package learn

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/lab/course"
)

const root = "../../../.."

// mustGradeLab returns whether a text passes, and the details of the last finding.
func mustGradeLab(t *testing.T, lab course.Lab, text string) (bool, string) {
	t.Helper()
	feedback, err := gradeLab(t.Context(), ".", lab, labAnswer{Path: "my work/mine.go", Text: text})
	suite.NoError(t, err)
	detail := feedback.Findings[len(feedback.Findings)-1].Detail
	t.Log(detail)
	return feedback.Passed, detail
}

// realFunction returns the text of the function that a lab replaces.
func realFunction(t *testing.T, lab course.Lab) string {
	source := string(suite.Must(os.ReadFile(filepath.Join(root, lab.Source))))
	file := suite.Must(parseGo(lab.Source, source))
	function := suite.Must(parseStub(lab.Start)).find(file)
	if function == nil {
		t.Fatalf("%s lacks the function of %s", lab.Source, lab.ID)
	}
	return source[function.Pos()-file.FileStart : function.End()-file.FileStart]
}

func TestLabsNameExistingFunctions(t *testing.T) {
	for _, lab := range course.Labs() {
		realFunction(t, lab)
	}
}

func TestSolutionsPassAndStubsFail(t *testing.T) {
	suite.LongOnly(t)
	for _, lab := range course.Labs() {
		t.Run(lab.ID, func(t *testing.T) {
			if passed, _ := mustGradeLab(t, lab, lab.Solution); !passed {
				t.Error("the solution fails")
			}
			header, _, _ := strings.Cut(lab.Start, "\nfunc ")
			original := fmt.Sprintf("%s\nimport \"slices\"\nvar _ = slices.Max[[]int]\n%s",
				header, realFunction(t, lab))
			if passed, _ := mustGradeLab(t, lab, original); !passed {
				t.Error("the real function fails")
			}
			passed, detail := mustGradeLab(t, lab, lab.Start)
			if passed || !strings.Contains(detail, ", want ") {
				t.Error("the stub does not fail a test")
			}
		})
	}
}

// Each mistake is an edit of a lab's solution.
func TestMistakesAreExplained(t *testing.T) {
	suite.LongOnly(t)
	const own = "own := n.Log.Durable()"
	for _, c := range []struct {
		lab                int
		old, new, feedback string
	}{
		{1, "FlushedEndOffset", "LogEndOffset", "commits what it has flushed"},
		{1, " || slices.Contains(r.elr, f.id)", "", "an ELR member can be elected"},
		{1, "r.proposal.has(f.id)", "false", "proposed expansion"},
		{1, "electable || proposed", "(electable || proposed) && f.end >= 0", "has not fetched"},
		{1, "max(least, r.highWatermark)", "least", "does not lower"},
		{1, "r.proposal != nil && ", "", "nil pointer dereference\nat my work/mine.go:16"},
		{2, "q.Last.Epoch != own.Epoch", "false", "a later last epoch wins"},
		{2, ">= own.End", "> own.End", "is up to date"},
		{2, "n.state.Voted.Is(q.Candidate)", "false", "gets the vote again"},
		{2, "n.state.Voted != NoVoter()", "false", "one vote per epoch"},
		{3, "committed <= l.epochStart", "false", "an earlier epoch"},
		{3, "<= l.epochStart", "< l.epochStart", "ends at epochStart"},
		{3, "len(ends)/2 + 1", "(len(ends) + 1) / 2", "2 of 4 voters"},
		{3, "n.Log.Durable().End", "n.Log.End()", "unflushed records"},
		{3, "n.isVoter()", "true", "a removed leader"},
		{3, "l.settleChange(n)", "", "reports:"},

		{2, own, "own := durable", "my work/mine.go:15:9: undefined: durable"},
		{2, own, "own := )", "my work/mine.go:15:9: expected operand"},
		{2, "*Vote) bool", "*Vote) int", "declare func (*Node) mayVote(*Vote) bool"},
		{2, own, own + "; println(4711); own.End++", "your code printed:\n4711"},
		{2, own, own + "; for { println(1) }", "endless loop"},
		{2, own, own + "; for s := [][]byte{}; ; { s = append(s, make([]byte, 9999)) }", "endless loop"},
		{2, own, own + "; n.mayVote(q)", "stack overflow\nat my work/mine.go:"},
		{2, "// mayVote", "import \"os\"\nfunc init() { os.Exit(0) }\n//", "exited before"},
	} {
		t.Run(c.feedback, func(t *testing.T) {
			lab := course.Labs()[c.lab-1]
			passed, detail := mustGradeLab(t, lab, strings.Replace(lab.Solution, c.old, c.new, 1))
			if passed || !strings.Contains(detail, c.feedback) {
				t.Errorf("replacing %q by %q: passed is %v", c.old, c.new, passed)
			}
		})
	}
}

func TestGradingNeedsACheckout(t *testing.T) {
	lab := course.Labs()[0]
	_, err := gradeLab(t.Context(), t.TempDir(), lab, labAnswer{Text: lab.Solution})
	if err == nil || !strings.Contains(err.Error(), "source checkout") {
		t.Errorf("got %v, want an error about the checkout", err)
	}
}
