package course

import (
	"embed"
	"fmt"
	"strings"

	"odradek/core/assert"
)

//go:embed lessons labs answers exercises
var material embed.FS

// Lessons returns the lessons in order.
func Lessons() (lessons []Lesson) {
	for i, name := range pageNames("lessons") {
		lesson := parseLesson(readPage("lessons", name), readPage("answers", name))
		lesson.Number = i + 1
		_, lesson.ID, _ = strings.Cut(name, "-")
		lessons = append(lessons, lesson)
	}
	return lessons
}

// Labs returns the code labs in order.
func Labs() (labs []Lab) {
	for _, name := range pageNames("labs") {
		labs = append(labs, parseLab(name, readPage("labs", name), readPage("answers", name)))
	}
	return labs
}

// Exercises returns the exercises for the manual's pages, sorted by ID.
func Exercises() (sets []ExerciseSet) {
	for _, name := range pageNames("exercises") {
		p := readPage("exercises", name)
		sets = append(sets, ExerciseSet{
			ID:      name,
			Title:   p.title,
			Text:    p.before("Answers"),
			Answers: p.body("Answers"),
		})
	}
	return sets
}

func pageNames(dir string) (names []string) {
	entries, err := material.ReadDir(dir)
	assert.That(err == nil, "the directory is embedded")
	for _, entry := range entries {
		if name, ok := strings.CutSuffix(entry.Name(), ".md"); ok {
			names = append(names, name)
		}
	}
	return names
}

func readPage(dir, name string) page {
	text, err := material.ReadFile(dir + "/" + name + ".md")
	assert.That(err == nil, "every lesson and lab has a page of answers")
	return parsePage(string(text))
}

func parseLesson(p, answers page) Lesson {
	summary, text, _ := strings.Cut(p.before("Prediction"), "\n\n")
	code, question := cutCode(p.body("Prediction"), "scenario")
	lesson := Lesson{
		Title:      p.title,
		Summary:    oneLine(summary),
		Text:       text,
		Scenario:   code,
		Prediction: parsePrediction(question, answers.body("Prediction")),
	}
	for _, s := range p.sections {
		if strings.HasPrefix(s.heading, "Task ") {
			lesson.Tasks = append(lesson.Tasks, parseTask(s, answers))
		}
	}
	return lesson
}

func parsePrediction(text, answer string) Prediction {
	verdict, explanation, _ := strings.Cut(answer, "\n\n")
	var number int
	_, err := fmt.Sscanf(verdict, "Choice %d is correct.", &number)
	assert.That(err == nil, "an answer starts with the number of the correct choice")
	question, items := cutNumbered(text)
	p := Prediction{Question: question, Answer: number - 1, Explanation: explanation}
	for _, item := range items {
		choice := parseGoal(item)
		p.Choices = append(p.Choices, choice.text)
		p.conditions = append(p.conditions, choice.condition)
	}
	return p
}

func parseTask(s section, answers page) Task {
	var t Task
	t.ID, t.Title, _ = strings.Cut(strings.TrimPrefix(s.heading, "Task "), ": ")
	t.FileName = t.ID + ".scenario"
	t.Start, t.Text = cutCode(s.body, "scenario")
	_, t.Hints = cutNumbered(answers.body("Hints for " + t.ID))
	t.Solution, t.Explanation = cutCode(answers.body("Solution of "+t.ID), "scenario")
	t.rules.additions = labelledCode(t.Text, "You may add")
	t.rules.options = labelledCode(t.Text, "You may set")
	t.MayEndWithWait = t.rules.mayEndWithWait(t.Start)
	for _, item := range labelled(t.Text, "Goal") {
		t.goals = append(t.goals, parseGoal(item))
	}
	return t
}

func parseLab(name string, p, answers page) Lab {
	var lab Lab
	lab.ID = name
	lab.Title = p.title
	lab.FileName = name + ".go"
	lab.Start, lab.Text = cutCode(p.introduction, "go")
	_, lab.Hints = cutNumbered(answers.body("Hints"))
	lab.Solution, lab.Explanation = cutCode(answers.body("Solution"), "go")
	lab.Source = labelledCode(lab.Text, "Replaces a function in")[0]
	lab.FirstTest = labelledCode(lab.Text, "First test")[0]
	return lab
}
