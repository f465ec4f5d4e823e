package learn

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/lab/course"
)

func predictCommand(c *cli.Console) *cobra.Command {
	return &cobra.Command{
		Use:   "predict LESSON [CHOICE]",
		Short: "Predict the outcome of a lesson's scenario, and run it",
		Long: `Without a choice, print the lesson's question. With one, run the scenario and explain its
outcome. Predictions are not graded, so a wrong one is no error.`,
		Example: cli.Examples("odradek learn predict 1", "odradek learn predict 1 2"),
		Args:    cli.Args(1, 2, "a lesson, such as 1"),
		RunE: func(command *cobra.Command, args []string) error {
			lesson, ok := findLesson(args[0])
			if !ok {
				return errUnknown("lesson", args[0])
			}
			if len(args) == 1 {
				return printMarkdown(c, question(lesson))
			}
			choice, err := parseNumber("choice", args[1], len(lesson.Prediction.Choices))
			if err != nil {
				return err
			}
			return reveal(command.Context(), c, lesson, choice-1)
		},
	}
}

// question returns a lesson's scenario, question and choices.
func question(lesson course.Lesson) string {
	var out strings.Builder
	fmt.Fprintf(&out, "## Prediction\n\n%s\n\n", codeBlock(lesson.Scenario))
	fmt.Fprintf(&out, "%s\n\n", lesson.Prediction.Question)
	for i, choice := range lesson.Prediction.Choices {
		fmt.Fprintf(&out, "%d. %s\n", i+1, choice)
	}
	fmt.Fprintf(&out, "\nChoose a number, and run: odradek learn predict %d NUMBER", lesson.Number)
	return out.String()
}

// reveal runs a lesson's scenario, and compares its outcome with the choice at an index.
func reveal(ctx context.Context, c *cli.Console, lesson course.Lesson, choice int) error {
	story, err := lesson.Story(ctx)
	if err != nil {
		return err
	}
	p := lesson.Prediction
	verdict := "Your prediction is right: " + p.Choices[choice]
	if choice != p.Answer {
		verdict = fmt.Sprintf("You predicted: %s\nWhat happened: %s",
			p.Choices[choice], p.Choices[p.Answer])
	}
	fmt.Fprintf(c.Out, "%s\n%s\n\n", story, verdict)
	return printMarkdown(c, p.Explanation, "Next: odradek learn start "+lesson.Tasks[0].ID)
}
