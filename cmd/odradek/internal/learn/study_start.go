package learn

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/lab/course"
)

func startCommand(c *cli.Console) *cobra.Command {
	return &cobra.Command{
		Use:   "start TASK|LESSON [FILE]",
		Short: "Create the file in which you solve a task",
		Long: `Print a task or a code lab, and write its starting point to a new file. For a lesson, write
the scenario of its prediction. An existing file is never replaced. FILE - prints only the file.`,
		Example: cli.Examples(
			"odradek learn start 1a     # creates 1a.scenario",
			"odradek learn start lab1   # creates lab1.go",
		),
		Args: cobra.MatchAll(rejectSecondTask, cli.Args(1, 2, "a task, such as 1a")),
		RunE: func(_ *cobra.Command, args []string) error {
			path := ""
			if len(args) == 2 {
				path = args[1]
			}
			if lesson, ok := findLesson(args[0]); ok {
				return startLesson(c, lesson, path)
			}
			a, err := findAssignment(args[0])
			if err != nil {
				return err
			}
			return startAssignment(c, a, cmp.Or(path, a.FileName))
		},
	}
}

func startLesson(c *cli.Console, lesson course.Lesson, path string) error {
	path = cmp.Or(path, fmt.Sprintf("%d.scenario", lesson.Number))
	if err := createFile(c, path, lesson.Scenario); err != nil || path == "-" {
		return err
	}
	name := cli.Escape(cli.Quote(path))
	fmt.Fprintf(c.Out, "Created %s, the scenario of lesson %d.\n", name, lesson.Number)
	fmt.Fprintf(c.Out, "Read the lesson: odradek learn show %d\n", lesson.Number)
	fmt.Fprintf(c.Out, "Run the file:    odradek sim play %s\n", name)
	fmt.Fprintf(c.Out, "The first task:  odradek learn start %s\n", lesson.Tasks[0].ID)
	return nil
}

func startAssignment(c *cli.Console, a assignment, path string) error {
	if err := createFile(c, path, a.Start); err != nil || path == "-" {
		return err
	}
	if err := printMarkdown(c, describeAssignment(a)); err != nil {
		return err
	}
	name := cli.Escape(cli.Quote(path))
	fmt.Fprintf(c.Out, "\nCreated %s for you to edit.\n", name)
	if a.task != nil {
		fmt.Fprintf(c.Out, "Run it:   odradek sim play %s\n", name)
	}
	arguments := a.ID
	if path != a.FileName {
		arguments += " " + name
	}
	fmt.Fprintf(c.Out, "Check it: odradek learn check %s\n", arguments)
	if a.lab != nil {
		fmt.Fprintln(c.Out, "That needs Go and Odradek's source. Outside a checkout, add --checkout DIR.")
	}
	return nil
}

// createFile writes a file that does not exist yet, or stdout for "-".
func createFile(c *cli.Console, path, text string) error {
	if path == "-" {
		_, err := fmt.Fprint(c.Out, text)
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if errors.Is(err, fs.ErrExist) {
		return &cli.Error{Message: path + " already exists, and was left unchanged", Cause: err,
			Hint: "continue in that file, or add another file name to the command to start again"}
	}
	if err != nil {
		return cli.FileError(err)
	}
	_, err = file.WriteString(text)
	if err := cmp.Or(err, file.Close()); err != nil {
		return errors.Join(cli.FileError(err), os.Remove(path))
	}
	return nil
}
