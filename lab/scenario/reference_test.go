package scenario

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
	"odradek/lab/protocols"
)

func TestExamplesAreValid(t *testing.T) {
	for _, form := range slices.Concat(Statements(), Conditions()) {
		text := cast + "do\nwait 1s\n" + form.Example
		if form.declaration {
			text = form.Example
		} else if form.Yields != 0 {
			text = cast + "expect " + form.Example
		}
		_, err := Parse(form.Name, text, nil)
		if err != nil || !strings.Contains(form.Example, form.Name) {
			t.Errorf("example of %s: %v", form.Name, err)
		}
	}
}

func TestReferencePage(t *testing.T) {
	const path = "../../docs/reference/scenarios.md"
	const marker = "<!-- The rest is generated: go test ./lab/scenario -rewrite -->\n"
	head, _, _ := strings.Cut(string(suite.Must(os.ReadFile(path))), marker)
	var page strings.Builder
	describedBy := map[string]string{}
	for _, section := range statementSections {
		fmt.Fprintf(&page, "\n## %s\n", section.Title)
		for _, form := range section.Forms {
			writeStatement(&page, form, describedBy)
		}
	}
	page.WriteString("\n## Variants\n\n| Name | Protocol |\n|---|---|\n")
	for _, v := range protocols.All() {
		writeRow(&page, "`"+v.Name+"`", v.Summary)
	}
	for _, section := range conditionSections {
		fmt.Fprintf(&page, "\n## %s\n\n| Subject | Value | Example |\n|---|---|---|\n", section.Title)
		for _, form := range section.Forms {
			writeRow(&page, "`"+form.Usage()+"`", conditionSummary(form), "`"+form.Example+"`")
		}
	}
	script.Check(t, path, head+marker+page.String())
}

func conditionSummary(form *Form) string {
	if choices := form.Values.Name; strings.Contains(choices, "|") {
		return form.Summary + " One of " + strings.ReplaceAll(choices, "|", ", ") + "."
	}
	return form.Summary
}

// writeStatement describes only the fields that no earlier statement has. describedBy maps each
// description to the first statement that has it.
func writeStatement(page *strings.Builder, form *Form, describedBy map[string]string) {
	short := *form
	isOptional := func(f Field) bool { return !f.Required }
	short.Options = slices.DeleteFunc(slices.Clone(form.Options), isOptional)
	fmt.Fprintf(page, "\n### %s\n\n`%s`\n\n%s Example: `%s`\n",
		form.Name, short.Usage(), form.Summary, form.Example)
	var list strings.Builder
	shared := map[string][]string{}
	describe := func(field Field, name, usage string) {
		item := fieldItem(field, usage)
		if first, ok := describedBy[item]; ok {
			shared[first] = append(shared[first], "`"+name+"`")
			return
		}
		describedBy[item] = form.Name
		list.WriteString(item)
	}
	for _, arg := range form.Args {
		if arg.Summary != "" {
			name := strings.ToUpper(arg.Name)
			describe(arg, name, name)
		}
	}
	for _, option := range form.Options {
		describe(option, option.Name+"=", option.Usage())
	}
	for _, first := range sortedKeys(shared) {
		fmt.Fprintf(&list, "- %s: as for [%s](#%s)\n", strings.Join(shared[first], ", "), first, first)
	}
	if list.Len() > 0 {
		page.WriteString("\n" + list.String())
	}
}

func fieldItem(field Field, usage string) string {
	item := "- `" + usage + "`"
	if field.Overridable {
		item += "†"
	}
	if field.Default != "" {
		item += " (default " + field.Default + ")"
	}
	item += ": " + field.Summary
	if field.Alias != "" {
		item += " (also `" + field.Alias + "=`)"
	}
	return item + "\n"
}

func writeRow(page *strings.Builder, cells ...string) {
	for _, cell := range cells {
		page.WriteString("| " + strings.ReplaceAll(cell, "|", `\|`) + " ")
	}
	page.WriteString("|\n")
}
