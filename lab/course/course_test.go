package course

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/lab/player"
	"odradek/lab/scenario"
)

func allTasks() (tasks []Task) {
	for _, lesson := range Lessons() {
		tasks = append(tasks, lesson.Tasks...)
	}
	return tasks
}

func play(t *testing.T, text string, seed uint64) *player.Result {
	t.Helper()
	file, err := scenario.Parse("lesson", text, nil)
	suite.NoError(t, err)
	result, err := player.Play(t.Context(), file, player.Options{Seed: seed})
	suite.NoError(t, err, result.Err)
	if len(result.Missed) > 0 {
		t.Errorf("seed %d: faults without effect: %v", seed, result.Missed)
	}
	return result
}

func TestMayEndWithWaitAgreesWithTheRules(t *testing.T) {
	for _, task := range allTasks() {
		start, err := scenario.Parse(task.FileName, task.Start, nil)
		suite.NoError(t, err)
		longer, err := scenario.Parse(task.FileName, task.Start+"wait 123ms\n", nil)
		suite.NoError(t, err)
		violations := task.rules.compare(start, longer).violations()
		if task.MayEndWithWait != (len(violations) == 0) {
			t.Errorf("%s: MayEndWithWait is %v, with the violations %v",
				task.ID, task.MayEndWithWait, violations)
		}
	}
}

func TestOnlyTheCorrectPredictionHolds(t *testing.T) {
	for _, lesson := range Lessons() {
		t.Run(lesson.ID, func(t *testing.T) {
			p := lesson.Prediction
			text := lesson.Scenario + "expect " + strings.Join(p.conditions, "\nexpect ")
			for seed := range suite.Size[uint64](1, 20) {
				results := play(t, text, seed+1).Expectations
				if len(results) != len(p.Choices) || p.Answer < 0 || p.Answer >= len(results) {
					t.Fatalf("%d results for the choices %q, answer %d", len(results), p.Choices, p.Answer)
				}
				for i, e := range results {
					if e.Unknown || e.OK != (i == p.Answer) {
						t.Fatalf("seed %d: %s is %v: actual %s", seed+1, e.Text, e.OK, e.Actual)
					}
				}
			}
		})
	}
}

func TestScenariosInTheTextFailOnlyUnderTheirVariant(t *testing.T) {
	variant := regexp.MustCompile(`(?m)^variant .*\n`)
	for _, lesson := range Lessons() {
		if !strings.Contains(lesson.Text, "```scenario") {
			continue
		}
		t.Run(lesson.ID, func(t *testing.T) {
			earlier, _ := cutCode(lesson.Text, "scenario")
			today := variant.ReplaceAllString(earlier, "")
			for seed := range suite.Size[uint64](1, 20) {
				for text, fails := range map[string]bool{earlier: true, today: false} {
					result := play(t, text, seed+1)
					if result.Outcome != player.Passed || result.Expectations[0].Inverted != fails {
						t.Errorf("seed %d, %s: %s %q", seed+1, result.Variant, result.Outcome, result.Failures())
					}
				}
			}
		})
	}
}

// The long suite uses more seeds than a check does, so that no solution passes by luck.
func TestSolutionsPassAndStartingPointsFail(t *testing.T) {
	for _, task := range allTasks() {
		t.Run(task.ID, func(t *testing.T) {
			t.Parallel()
			feedback := task.check(t.Context(), task.Solution, suite.Size[uint64](1, 20))
			if !feedback.Passed || len(feedback.Findings) < len(task.goals) {
				t.Errorf("the solution gets %+v", feedback)
			}
			// The starting point must run to its end, and only miss a goal.
			feedback = task.Check(t.Context(), task.Start)
			last := feedback.Findings[len(feedback.Findings)-1]
			if feedback.Passed || last.Text != task.goals[len(task.goals)-1].text {
				t.Errorf("the starting point gets %+v", feedback)
			}
		})
	}
}

func TestMaterialIsComplete(t *testing.T) {
	var assignments []Assignment
	for _, lesson := range Lessons() {
		for _, heading := range []string{"## In Apache Kafka", "## In the code"} {
			if !strings.Contains(lesson.Text, heading) {
				t.Errorf("lesson %d lacks %s", lesson.Number, heading)
			}
		}
		if len(lesson.Tasks) == 0 || lesson.Prediction.Explanation == "" {
			t.Errorf("lesson %d lacks tasks or an explanation", lesson.Number)
		}
		for i, task := range lesson.Tasks {
			if want := strconv.Itoa(lesson.Number) + string(rune('a'+i)); task.ID != want {
				t.Errorf("task %s should be %s", task.ID, want)
			}
			assignments = append(assignments, task.Assignment)
		}
	}
	for _, lab := range Labs() {
		assignments = append(assignments, lab.Assignment)
	}
	for _, a := range assignments {
		if len(a.Hints) < 2 || a.Explanation == "" {
			t.Errorf("%s lacks hints or an explanation", a.ID)
		}
	}
}

func TestEveryExerciseHasAnAnswer(t *testing.T) {
	for _, set := range Exercises() {
		before, questions := cutNumbered(set.Text)
		_, answers := cutNumbered(set.Answers)
		if len(answers) == 0 || len(answers) != len(questions) {
			t.Errorf("%s has %d questions and %d answers", set.ID, len(questions), len(answers))
		}
		if strings.Contains(before, "?") {
			t.Errorf("%s has a question outside its numbered list", set.ID)
		}
	}
}

func TestStatementsAndOptionsAreIntroducedBeforeUse(t *testing.T) {
	statementOrOption := regexp.MustCompile(`(?m)^([a-z-]+)|([a-z.-]+)=`)
	taught := ""
	for _, lesson := range Lessons() {
		taught += lesson.Text
		used := lesson.Scenario
		for _, task := range lesson.Tasks {
			used += task.Start + task.Solution + strings.Join(task.rules.additions, "\n") + "\n"
		}
		for _, match := range statementOrOption.FindAllStringSubmatch(used, -1) {
			word := match[1] + match[2]
			if !strings.Contains(taught, "`"+word) && !strings.Contains(taught, " "+word+"=") {
				t.Errorf("lesson %d uses %s, which no lesson has introduced", lesson.Number, word)
			}
		}
	}
}

func BenchmarkStory(b *testing.B) {
	for _, lesson := range Lessons() {
		b.Run(lesson.ID, func(b *testing.B) {
			for b.Loop() {
				suite.Must(lesson.Story(b.Context()))
			}
		})
	}
}

func BenchmarkCheck(b *testing.B) {
	for _, task := range allTasks() {
		b.Run(task.ID, func(b *testing.B) {
			for b.Loop() {
				task.Check(b.Context(), task.Solution)
			}
		})
	}
}
