package learn

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"odradek/cmd/internal/cli"
)

// columns is the width to which the course's text is wrapped.
const columns = 80

// printMarkdown prints paragraphs of the course. It indents code blocks, and wraps the rest.
func printMarkdown(c *cli.Console, paragraphs ...string) error {
	fence := regexp.MustCompile("(?m)^```.*")
	var blocks []string
	for i, part := range fence.Split(strings.Join(paragraphs, "\n\n"), -1) {
		if inCode := i%2 == 1; inCode {
			blocks = append(blocks, formatCode(part))
		} else {
			blocks = append(blocks, formatProse(part)...)
		}
	}
	_, err := fmt.Fprintln(c.Out, strings.Join(blocks, "\n\n"))
	return err
}

func formatCode(code string) string {
	return regexp.MustCompile(`.+`).ReplaceAllString(strings.Trim(code, "\n"), "    $0")
}

// formatProse formats paragraphs, lists and tables. It omits what only a browser can use.
func formatProse(text string) (blocks []string) {
	linkOrComment := regexp.MustCompile(`\[([^]]+)\]\([^)\s]+\)|<!--.*-->`)
	for block := range strings.SplitSeq(linkOrComment.ReplaceAllString(text, "$1"), "\n\n") {
		block = strings.TrimSpace(block)
		if strings.HasPrefix(block, "|") {
			blocks = append(blocks, formatTable(block))
		} else if block != "" {
			blocks = append(blocks, formatParagraph(block))
		}
	}
	return blocks
}

// formatParagraph wraps a paragraph, or each item of a list.
func formatParagraph(text string) string {
	bullet := regexp.MustCompile(`(?m)^(-|\d+\.) `)
	items := bullet.Split(text, -1)
	if items[0] != "" {
		return wrap("", text)
	}
	var lines []string
	for i, prefix := range bullet.FindAllString(text, -1) {
		lines = append(lines, wrap(prefix, items[i+1]))
	}
	return strings.Join(lines, "\n")
}

// formatTable aligns the columns of a table, and wraps the last one.
func formatTable(text string) string {
	var rows [][]string
	widths := map[int]int{}
	for line := range strings.SplitSeq(text, "\n") {
		if strings.HasPrefix(line, "|-") {
			continue
		}
		cells := strings.Split(strings.Trim(line, "|"), "|")
		cells[0] = strings.ReplaceAll(cells[0], "`", "")
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
			widths[i] = max(widths[i], utf8.RuneCountInString(cells[i]))
		}
		rows = append(rows, cells)
	}
	var lines []string
	for _, cells := range rows {
		last := len(cells) - 1
		prefix := "  "
		for i, cell := range cells[:last] {
			prefix += fmt.Sprintf("%-*s  ", widths[i], cell)
		}
		lines = append(lines, wrap(prefix, cells[last]))
	}
	lines[0] = strings.ToUpper(lines[0])
	return strings.Join(lines, "\n")
}

// wrap fills lines with text. The first starts with prefix, and the others are indented as far.
// Inline code stays on one line so that it can be copied, and a time stays with its unit.
func wrap(prefix, text string) string {
	unbreakable := regexp.MustCompile("(`[^`]*`|\\d m?s\\b|\\S)+")
	indent := utf8.RuneCountInString(prefix)
	var lines []string
	for _, word := range unbreakable.FindAllString(strings.Join(strings.Fields(text), " "), -1) {
		last := len(lines) - 1
		if last >= 0 && indent+utf8.RuneCountInString(lines[last]+" "+word) <= columns {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return prefix + strings.Join(lines, "\n"+strings.Repeat(" ", indent))
}

func codeBlock(code string) string { return "```\n" + strings.TrimRight(code, "\n") + "\n```" }

func printJSON(c *cli.Console, value any) error {
	text, err := cli.EncodeJSON(value)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(c.Out, text)
	return err
}
