package schemas

import (
	"odradek/cmd/odradek/internal/console/records/display"
	"odradek/internal/schema"
	"odradek/internal/schema/diff"
)

// diffLinesMax bounds the elements that a browser lays out.
const diffLinesMax = 10_000

var lineClasses = map[byte]string{'+': "added", '-': "removed", '@': "hunk"}

// diffPage is the data of diff.html.
type diffPage struct {
	History  history
	From, To schema.Version
	Lines    []diffLine
	Omitted  int
}

type diffLine struct {
	Class string
	display.Field
}

func showDiff(r *request) (err error) {
	var page diffPage
	if page.History, err = r.history(r.subject); err != nil {
		return err
	}
	if page.To, err = r.version(r.subject, "to", page.History.Latest()); err != nil {
		return err
	}
	page.From, err = r.version(r.subject, "from", page.History.Before(page.To.Version))
	if err != nil {
		return err
	}
	lines := diff.Lines(page.From.Definition, page.To.Definition)
	page.Omitted = max(0, len(lines)-diffLinesMax)
	for _, line := range lines[:len(lines)-page.Omitted] {
		page.Lines = append(page.Lines,
			diffLine{lineClasses[line[0]], display.Full([]byte(line), display.Text, textBytesMax)})
	}
	return r.render("diff.html", r.subject, page, nil)
}
