package course

import (
	"regexp"
	"strings"

	"odradek/core/assert"
)

// The material is embedded and tested, so these functions assert that it is well formed.

// page is a Markdown file, divided at its second-level headings.
type page struct {
	title, introduction string
	sections            []section
}

type section struct{ heading, body string }

func parsePage(text string) page {
	text = strings.ReplaceAll(text, "\r\n", "\n") // Git can convert line endings on Windows
	parts := strings.Split(text, "\n## ")
	first := parseSection(strings.TrimPrefix(parts[0], "# "))
	p := page{title: first.heading, introduction: first.body}
	for _, part := range parts[1:] {
		p.sections = append(p.sections, parseSection(part))
	}
	return p
}

func parseSection(text string) section {
	heading, body, _ := strings.Cut(text, "\n")
	return section{heading, strings.TrimSpace(body)}
}

// body returns the text under a heading, or "" if there is no such heading.
func (p page) body(heading string) string {
	for _, s := range p.sections {
		if s.heading == heading {
			return s.body
		}
	}
	return ""
}

// before returns the text between the title and a heading, or else the end of the page.
func (p page) before(heading string) string {
	parts := []string{p.introduction}
	for _, s := range p.sections {
		if s.heading == heading {
			break
		}
		parts = append(parts, "## "+s.heading, s.body)
	}
	return strings.Join(parts, "\n\n")
}

// cutCode separates the code block of a language from the text around it.
func cutCode(text, language string) (code, rest string) {
	before, after, opened := strings.Cut(text, "```"+language+"\n")
	code, after, closed := strings.Cut(after, "```")
	assert.That(opened && closed, "the section has a code block")
	return code, strings.TrimSpace(before + strings.TrimSpace(after))
}

// cutNumbered separates the numbered list that ends a text from what precedes it.
func cutNumbered(text string) (before string, items []string) {
	parts := regexp.MustCompile(`(?m)^\d+\. `).Split(text, -1)
	for _, item := range parts[1:] {
		items = append(items, oneLine(item))
	}
	return strings.TrimSpace(parts[0]), items
}

// labelled returns the values of the list items of the form "- LABEL: VALUE".
func labelled(text, label string) (values []string) {
	item := regexp.MustCompile(`(?m)^- ` + label + `: (.*(?:\n  .*)*)`)
	for _, match := range item.FindAllStringSubmatch(text, -1) {
		values = append(values, oneLine(match[1]))
	}
	return values
}

// labelledCode returns the inline code in the list items that have a label.
func labelledCode(text, label string) (spans []string) {
	for _, value := range labelled(text, label) {
		parts := strings.Split(value, "`")
		for i := 1; i < len(parts); i += 2 {
			spans = append(spans, parts[i])
		}
	}
	return spans
}

// parseGoal parses "TEXT (`CONDITION`)".
func parseGoal(item string) goal {
	text, rest, opened := strings.Cut(item, " (`")
	condition, closed := strings.CutSuffix(rest, "`)")
	assert.That(opened && closed, "a goal or a choice ends with its condition")
	return goal{text, condition}
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }
