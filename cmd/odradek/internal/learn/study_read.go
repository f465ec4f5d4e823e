package learn

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/lab/course"
)

func listCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:     "list",
		Short:   "List the lessons, tasks and code labs",
		Example: "odradek learn list",
		Args:    cli.Args(0, 0, ""),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(*cobra.Command, []string) error {
		forReader := c.OutTerminal && !*asJSON
		indent := ""
		if forReader {
			indent = "  "
		}
		table := &cli.Table{Columns: []string{"id", "kind", "title"}}
		for _, lesson := range course.Lessons() {
			table.Add(strconv.Itoa(lesson.Number), "lesson", lesson.Title)
			for _, task := range lesson.Tasks {
				table.Add(task.ID, "task", indent+task.Title)
			}
		}
		for _, lab := range course.Labs() {
			table.Add(lab.ID, "lab", lab.Title)
		}
		if err := c.Print(table, *asJSON); err != nil || !forReader {
			return err
		}
		_, err := fmt.Fprintln(c.Out, "\nBegin with: odradek learn show 1")
		return err
	}
	return command
}

func showCommand(c *cli.Console) *cobra.Command {
	return &cobra.Command{
		Use:     "show LESSON|TASK",
		Short:   "Print a lesson, a task or a code lab",
		Example: cli.Examples("odradek learn show 1", "odradek learn show 1a"),
		Args:    cli.Args(1, 1, "a lesson or a task, such as 1 or 1a"),
		RunE: func(_ *cobra.Command, args []string) error {
			if lesson, ok := findLesson(args[0]); ok {
				title := fmt.Sprintf("# Lesson %d: %s", lesson.Number, lesson.Title)
				return printMarkdown(c, title, lesson.Summary, lesson.Text, question(lesson))
			}
			a, err := findAssignment(args[0])
			if err != nil {
				return err
			}
			return printMarkdown(c, describeAssignment(a),
				"Create this file with: odradek learn start "+a.ID)
		},
	}
}

// describeAssignment returns an assignment's text and starting point.
func describeAssignment(a assignment) string {
	return fmt.Sprintf("# %s: %s\n\n%s\n\n%s", a.ID, a.Title, a.Text, codeBlock(a.Start))
}

func hintCommand(c *cli.Console) *cobra.Command {
	return &cobra.Command{
		Use:     "hint TASK [NUMBER]",
		Short:   "Print a hint; later hints reveal more",
		Example: cli.Examples("odradek learn hint 1a", "odradek learn hint 1a 2"),
		Args:    cli.Args(1, 2, "a task, such as 1a"),
		RunE: func(_ *cobra.Command, args []string) error {
			a, err := findAssignment(args[0])
			if err != nil {
				return err
			}
			number := 1
			if len(args) == 2 {
				if number, err = parseNumber("hint", args[1], len(a.Hints)); err != nil {
					return err
				}
			}
			next := fmt.Sprintf("Another hint: odradek learn hint %s %d", a.ID, number+1)
			if number == len(a.Hints) {
				next = "The solution: odradek learn solution " + a.ID
			}
			hint := fmt.Sprintf("Hint %d of %d: %s", number, len(a.Hints), a.Hints[number-1])
			return printMarkdown(c, hint, next)
		},
	}
}

// parseNumber parses a number in [1, last].
func parseNumber(noun, text string, last int) (int, error) {
	number, err := strconv.Atoi(text)
	if err != nil || number < 1 || number > last {
		return 0, cli.Usagef("invalid %s %q; expected a number from 1 to %d", noun, text, last)
	}
	return number, nil
}

func solutionCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "solution TASK",
		Short: "Print a solution and its explanation",
		Example: cli.Examples(
			"odradek learn solution 1a",
			"odradek learn solution 1a --raw > solved.scenario",
		),
		Args: cli.Args(1, 1, "a task, such as 1a"),
	}
	raw := command.Flags().Bool("raw", false, "print only the file, without the explanation")
	command.RunE = func(_ *cobra.Command, args []string) error {
		a, err := findAssignment(args[0])
		if err != nil {
			return err
		}
		if *raw {
			_, err := fmt.Fprint(c.Out, a.Solution)
			return err
		}
		title := fmt.Sprintf("# Solution of %s: %s", a.ID, a.Title)
		return printMarkdown(c, title, codeBlock(a.Solution), a.Explanation)
	}
	return command
}

func exercisesCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "exercises [SUBJECT]",
		Short: "List or print the exercises on the broker's internals",
		Example: cli.Examples(
			"odradek learn exercises",
			"odradek learn exercises storage --answers",
		),
		Args: cli.Args(0, 1, ""),
	}
	answers := command.Flags().Bool("answers", false, "also print the answers")
	command.RunE = func(_ *cobra.Command, args []string) error {
		if len(args) == 1 {
			return printExercises(c, args[0], *answers)
		}
		if *answers {
			return cli.Usagef("--answers requires a subject, such as storage")
		}
		table := &cli.Table{Columns: []string{"subject", "title"}}
		for _, set := range course.Exercises() {
			table.Add(set.ID, set.Title)
		}
		return c.Print(table, false)
	}
	return command
}

func printExercises(c *cli.Console, subject string, withAnswers bool) error {
	for _, set := range course.Exercises() {
		if !strings.EqualFold(set.ID, subject) {
			continue
		}
		end := "The answers: odradek learn exercises " + set.ID + " --answers"
		if withAnswers {
			end = "## Answers\n\n" + set.Answers
		}
		return printMarkdown(c, "# "+set.Title, set.Text, end)
	}
	return cli.Usagef("unknown subject %q; `odradek learn exercises` lists them", subject)
}
