package course

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
)

// The scripts in testdata check edits of a task's starting point, and show the failed findings:
//
//	accept 1a "OLD -> NEW" ...   replace the first OLD; the result must pass
//	reject 1a "STEPS" ...        put STEPS at the marked place; the result must fail
//
// In both forms, "; " stands for a line break.
func TestAttempts(t *testing.T) {
	tasks := allTasks()
	script.Run(t, "testdata/*.txt", script.Indented(), func(t *testing.T, commands script.Commands) {
		for c := range commands {
			task := tasks[slices.IndexFunc(tasks, func(t Task) bool { return t.ID == c.Arg(0) })]
			honest := c.Name == "accept"
			seeds := uint64(checkedSeeds)
			if honest {
				seeds = suite.Size(1, seeds)
			}
			feedback := task.check(t.Context(), edit(c, task.Start), seeds)
			if feedback.Passed != honest {
				t.Errorf("%v: got %+v", c, feedback)
			}
			for _, finding := range feedback.Findings {
				if !finding.Passed {
					c.Printf("%s", formatFinding(finding))
				}
			}
		}
	})
}

func edit(c *script.Command, text string) string {
	for _, change := range c.Rest() {
		old, replacement, found := strings.Cut(strings.ReplaceAll(change, "; ", "\n"), " -> ")
		if !found {
			old, replacement = gapMarker, old
		}
		if !strings.Contains(text, old) {
			c.Fatalf("the scenario lacks %q", old)
		}
		text = strings.Replace(text, old, replacement, 1)
	}
	return text
}

func formatFinding(f Finding) string {
	text := f.Text
	if f.Line > 0 {
		text = fmt.Sprintf("line %d: %s", f.Line, text)
	}
	if f.Detail != "" {
		text += " (" + f.Detail + ")"
	}
	return text
}

func TestNoGivenLineCanBeDeleted(t *testing.T) {
	for _, task := range allTasks() {
		lines := strings.Split(task.Start, "\n")
		for i, line := range lines {
			name, _, _ := strings.Cut(line, " ")
			freeSetting := name == "set" && len(task.rules.options) > 0
			if name == "" || name == "#" || name == "show" || freeSetting {
				continue
			}
			text := strings.Join(slices.Concat(lines[:i], lines[i+1:]), "\n")
			if _, findings := task.read(text); len(findings) == 0 {
				t.Errorf("%s accepts the deletion of %q", task.ID, line)
			}
		}
	}
}

// The seed chooses the first controller, so pausing a node by name works only with some seeds.
func TestALuckySeedFails(t *testing.T) {
	task := Lessons()[6].Tasks[0]
	lucky := 0
	for id := 1; id <= 3; id++ {
		text := fmt.Sprintf("seed 1\n%spause broker-%d\nwait 5s", task.Start, id)
		feedback := task.Check(t.Context(), text)
		if feedback.Passed {
			t.Errorf("pausing broker-%d passes", id)
		}
		if feedback.Seed > 1 {
			lucky++
		}
	}
	if lucky != 1 {
		t.Errorf("%d attempts work with the first seed, want 1", lucky)
	}
}

func TestAnInterruptedCheckFails(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	task := allTasks()[0]
	if task.Check(ctx, task.Solution).Passed {
		t.Error("the check passes")
	}
}

func FuzzRules(f *testing.F) {
	tasks := allTasks()
	for i, task := range tasks {
		f.Add(uint8(i), task.Solution)
		f.Add(uint8(i+1), task.Solution)
	}
	f.Fuzz(func(t *testing.T, index uint8, text string) {
		task := tasks[int(index)%len(tasks)]
		a, findings := task.read(text)
		if len(findings) == 0 && (len(a.goals) != len(task.goals) || len(a.written) < len(a.given)) {
			t.Errorf("%s accepts a scenario without all its goals and lines", task.ID)
		}
	})
}
