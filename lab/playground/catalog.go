package playground

import (
	"embed"
	"slices"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"

	"odradek/core/assert"
	"odradek/lab/course"
	"odradek/lab/protocols"
	"odradek/lab/scenario"
)

//go:embed examples
var exampleFiles embed.FS

// catalog is the page's fixed content.
type catalog struct {
	Help []helpSection `json:"help"`
	// Examples starts with the scenario of a new tab.
	Examples []example `json:"examples"`
	// Variants starts with the broker's own protocol.
	Variants []variant `json:"variants"`
	// Lessons have HTML instead of Markdown.
	Lessons []course.Lesson `json:"lessons"`
}

type helpSection struct {
	Title string `json:"title"`
	// Conditions is set if the forms follow wait or expect.
	Conditions bool       `json:"conditions"`
	Forms      []formHelp `json:"forms"`
}

type formHelp struct {
	Name    string       `json:"name"`
	Usage   string       `json:"usage"`
	Summary string       `json:"summary"`
	Example string       `json:"example"`
	Options []optionHelp `json:"options"`
}

type optionHelp struct {
	Name    string `json:"name"`
	Default string `json:"default"`
	Usage   string `json:"usage"`
	Summary string `json:"summary"`
}

type variant struct {
	Name    string `json:"name"`
	Summary string `json:"summary"`
}

type example struct {
	Name    string `json:"name"`
	Title   string `json:"title"`
	Summary string `json:"summary"`
	Text    string `json:"text"`
}

func newCatalog() *catalog {
	return &catalog{
		Help:     helpSections(),
		Examples: examples(),
		Variants: variants(),
		Lessons:  renderedLessons(),
	}
}

func variants() (all []variant) {
	for _, v := range protocols.All() {
		all = append(all, variant{Name: v.Name, Summary: v.Summary})
	}
	return all
}

func helpSections() (sections []helpSection) {
	for _, s := range scenario.Sections() {
		section := helpSection{Title: s.Title}
		section.Conditions = slices.Contains(scenario.Conditions(), s.Forms[0])
		for _, form := range s.Forms {
			section.Forms = append(section.Forms, newFormHelp(form))
		}
		sections = append(sections, section)
	}
	return sections
}

func newFormHelp(f *scenario.Form) formHelp {
	options := []optionHelp{}
	for _, field := range f.Options {
		options = append(options, optionHelp{
			Name: field.Name, Default: field.Default, Usage: field.Usage(), Summary: field.Summary,
		})
	}
	return formHelp{
		Name: f.Name, Usage: f.Usage(), Summary: f.Summary, Example: f.Example, Options: options,
	}
}

func examples() []example {
	return []example{
		readExample("lost-write", "A lost write", "An isolated leader acknowledges records."),
		readExample("messages", "One message at a time", "Follow a record until it is committed."),
		readExample("election", "A controller election", "The quorum replaces its leader."),
		readExample("group", "A consumer group", "A member crashes before it commits."),
		readExample("transaction", "A transaction", "A consumer sees a commit, but not an abort."),
		readExample("variant", "An older protocol", "Kafka before 0.11 loses a committed record."),
		readExample("blank", "A blank page", "Three brokers, a topic, two clients and no steps."),
	}
}

func readExample(name, title, summary string) example {
	text, err := exampleFiles.ReadFile("examples/" + name + ".scenario")
	assert.That(err == nil, "every example is embedded")
	return example{Name: name, Title: title, Summary: summary, Text: string(text)}
}

func renderedLessons() []course.Lesson {
	// The page's content security policy forbids the style attributes that align cells by default.
	tables := extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignNone))
	markdown := goldmark.New(goldmark.WithExtensions(tables))
	lessons := append([]course.Lesson{}, course.Lessons()...)
	for i := range lessons {
		for _, text := range proseOf(&lessons[i]) {
			var html strings.Builder
			err := markdown.Convert([]byte(*text), &html)
			assert.That(err == nil, "writing to memory succeeds")
			*text = html.String()
		}
	}
	return lessons
}

// proseOf returns the fields that hold Markdown.
func proseOf(lesson *course.Lesson) []*string {
	prediction := &lesson.Prediction
	texts := []*string{&lesson.Text, &prediction.Question, &prediction.Explanation}
	for i := range prediction.Choices {
		texts = append(texts, &prediction.Choices[i])
	}
	for i := range lesson.Tasks {
		task := &lesson.Tasks[i]
		texts = append(texts, &task.Text, &task.Explanation)
		for j := range task.Hints {
			texts = append(texts, &task.Hints[j])
		}
	}
	return texts
}
