package learn

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/lab/course"
)

// studyCommands returns the subcommands of `odradek learn`.
func studyCommands(c *cli.Console) []*cobra.Command {
	return []*cobra.Command{
		listCommand(c), showCommand(c), predictCommand(c), startCommand(c), checkCommand(c),
		hintCommand(c), solutionCommand(c), exercisesCommand(c),
	}
}

// assignment is a task of a lesson, or else a code lab.
type assignment struct {
	course.Assignment
	// lesson is the number of the task's lesson.
	lesson int
	task   *course.Task
	lab    *course.Lab
}

// assignments returns all tasks, followed by the labs.
func assignments() (all []assignment) {
	for _, lesson := range course.Lessons() {
		all = append(all, tasksOf(lesson)...)
	}
	for _, lab := range course.Labs() {
		all = append(all, assignment{Assignment: lab.Assignment, lab: &lab})
	}
	return all
}

func tasksOf(lesson course.Lesson) (all []assignment) {
	for _, task := range lesson.Tasks {
		all = append(all, assignment{Assignment: task.Assignment, lesson: lesson.Number, task: &task})
	}
	return all
}

// findLesson accepts a lesson's number or its ID.
func findLesson(name string) (course.Lesson, bool) {
	number, _ := strconv.Atoi(name) // no lesson has the number 0
	for _, lesson := range course.Lessons() {
		if lesson.Number == number || strings.EqualFold(lesson.ID, name) {
			return lesson, true
		}
	}
	return course.Lesson{}, false
}

func findAssignment(name string) (assignment, error) {
	for _, a := range assignments() {
		if strings.EqualFold(a.ID, name) {
			return a, nil
		}
	}
	if lesson, ok := findLesson(name); ok {
		return assignment{}, cli.Usagef("%s is a lesson; name one of its tasks, such as %s",
			name, lesson.Tasks[0].ID)
	}
	return assignment{}, errUnknown("lesson, task or lab", name)
}

// rejectSecondTask keeps the name of a task or a lesson from being taken for the argument FILE.
func rejectSecondTask(_ *cobra.Command, args []string) error {
	if len(args) < 2 {
		return nil
	}
	_, isLesson := findLesson(args[1])
	if _, err := findAssignment(args[1]); err == nil || isLesson {
		return cli.Usagef("name one lesson or task at a time; if %s is a file, write ./%[1]s", args[1])
	}
	return nil
}

func errUnknown(noun, name string) error {
	return cli.Usagef("unknown %s %q; `odradek learn list` shows the course", noun, name)
}

// commandAfter returns the command with which the course continues after an assignment.
func commandAfter(done assignment) string {
	all := assignments()
	for i, next := range all[1:] {
		if all[i].ID != done.ID {
			continue
		}
		if next.lesson > done.lesson {
			return fmt.Sprintf("odradek learn show %d", next.lesson)
		}
		return "odradek learn start " + next.ID
	}
	return "odradek learn exercises"
}
