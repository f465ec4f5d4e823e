package learn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/lab/course"
	"odradek/lab/scenario"
)

// The statuses of a grade.
const (
	statusPassed  = "passed"
	statusFailed  = "failed"
	statusMissing = "missing"
	// statusError means that the file exists but could not be graded.
	statusError = "error"
)

// studyGrade is the result for one assignment, and a line of the JSON output.
type studyGrade struct {
	ID     string `json:"id"`
	Title  string `json:"title"`
	File   string `json:"file"`
	Status string `json:"status"`
	course.Feedback
	Error string `json:"error,omitempty"`
}

// checker is a run of `odradek learn check`.
type checker struct {
	*cli.Console
	dir, checkout string
	// file is the FILE argument, or "".
	file         string
	labs, asJSON bool
}

func checkCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "check [LESSON|TASK] [FILE]",
		Short: "Check your solutions",
		Long: `Check one task or code lab, the tasks of a lesson, or all tasks. A scenario must keep to
its task's rules, and reach the goals with several seeds. The exit status is 0 only if all pass.

A code lab needs Go and a source checkout, which stays unchanged. Its code runs with your
permissions, so it is checked only if you name it or pass --labs. It may have imports and helper
functions, and a failure shows the first lines that it has printed.

--json prints one line per task: id, title, file, status, passed and findings. The status is passed,
failed, missing or error. A link or another special file is an error, with the reason in the field
error. findings lists the broken rules, or else the goals, or for a missing file similar names. Each
has passed and text, and may have detail and line. seed is that of the run that failed.`,
		Example: cli.Examples(
			"odradek learn check 1a                   # checks 1a.scenario",
			"odradek learn check 1a other.scenario",
			"odradek learn check                      # your progress",
			"odradek learn check --dir alice --json   # grade a student's directory",
		),
		Args: cobra.MatchAll(rejectSecondTask, cli.Args(0, 2, "")),
	}
	k := checker{Console: c}
	flags := command.Flags()
	flags.StringVar(&k.dir, "dir", "", "the `DIR` with the solutions, if not the working directory")
	flags.StringVar(&k.checkout, "checkout", "",
		"the `DIR` of the source checkout for code labs, if not the working directory")
	flags.BoolVar(&k.labs, "labs", false, "include the code labs when checking all tasks")
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		k.asJSON = *asJSON
		selected, err := k.selectAssignments(args)
		if err != nil {
			return err
		}
		if k.file != "" && k.dir != "" {
			return cli.Usagef("give either a file or --dir")
		}
		if _, err := os.ReadDir(cmp.Or(k.dir, ".")); err != nil {
			return cli.FileError(err)
		}
		return k.run(command.Context(), selected)
	}
	return command
}

// selectAssignments interprets the arguments. A file with its usual name implies its assignment.
func (k *checker) selectAssignments(args []string) (selected []assignment, err error) {
	if len(args) == 0 {
		for _, a := range assignments() {
			if a.task != nil || k.labs {
				selected = append(selected, a)
			}
		}
		return selected, nil
	}
	if k.labs {
		return nil, cli.Usagef("--labs applies only when all tasks are checked")
	}
	if len(args) == 2 {
		k.file = args[1]
	} else if lesson, ok := findLesson(args[0]); ok {
		return tasksOf(lesson), nil
	}
	for _, a := range assignments() {
		if len(args) == 1 && a.FileName == filepath.Base(args[0]) {
			k.file = args[0]
			return []assignment{a}, nil
		}
	}
	a, err := findAssignment(args[0])
	if err != nil && filepath.Ext(args[0]) != "" {
		return nil, cli.Usagef("name the task before the file, as in: odradek learn check 1a %s",
			cli.Quote(args[0]))
	}
	return []assignment{a}, err
}

// run prints each grade as soon as it is known.
func (k *checker) run(ctx context.Context, selected []assignment) error {
	passed := 0
	for _, a := range selected {
		g := k.grade(ctx, a)
		if ctx.Err() != nil {
			return cli.ErrInterrupted
		}
		if g.Passed {
			passed++
		}
		if err := k.report(a, g, len(selected) == 1); err != nil {
			return err
		}
	}
	k.reportTotal(passed, len(selected))
	if passed < len(selected) {
		return cli.ErrLogged
	}
	return nil
}

func (k *checker) grade(ctx context.Context, a assignment) studyGrade {
	g := studyGrade{ID: a.ID, Title: a.Title, File: cmp.Or(k.file, filepath.Join(k.dir, a.FileName))}
	g.Findings = []course.Finding{}
	if _, err := os.Lstat(g.File); g.File != "-" && errors.Is(err, fs.ErrNotExist) {
		g.Status = statusMissing
		g.Findings = append(g.Findings, findMisnamed(g.File)...)
		return g
	}
	feedback, err := k.checkFile(ctx, a, g.File)
	if err != nil {
		g.Status = statusError
		g.Error = clierr.Format(err)
		return g
	}
	g.Feedback = feedback
	g.Status = statusFailed
	if feedback.Passed {
		g.Status = statusPassed
	}
	return g
}

// findMisnamed reports the files whose names differ from a missing one's in case or extension.
func findMisnamed(path string) (findings []course.Finding) {
	wanted := filepath.Base(path)
	wantedStem, _, _ := strings.Cut(wanted, ".")
	entries, _ := os.ReadDir(filepath.Dir(path)) // the file is reported as missing in any case
	for _, entry := range entries {
		stem, _, _ := strings.Cut(entry.Name(), ".")
		if strings.EqualFold(stem, wantedStem) {
			text := fmt.Sprintf("if %s is the solution, rename it to %s", entry.Name(), wanted)
			findings = append(findings, course.Finding{Text: text})
		}
	}
	return findings
}

func (k *checker) checkFile(ctx context.Context, a assignment,
	path string) (course.Feedback, error) {
	// In a submission, a named pipe would block the grading, and a link could lead to a classmate.
	if info, err := os.Lstat(path); k.file == "" && err == nil && !info.Mode().IsRegular() {
		return course.Feedback{}, &cli.Error{Message: path + " is not a regular file"}
	}
	text, name, err := cli.ReadTextContext(ctx, k.In, path, scenario.FileBytesMax)
	if err != nil {
		return course.Feedback{}, err
	}
	progress := cli.NewProgress(k.Console)
	progress.Show(func() string { return "checking " + a.ID })
	defer progress.Clear()
	if a.lab != nil {
		return gradeLab(ctx, k.checkout, *a.lab, labAnswer{Path: name, Text: text})
	}
	return a.task.Check(ctx, text), nil
}
