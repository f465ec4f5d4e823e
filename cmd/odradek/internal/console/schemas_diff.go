package console

import (
	"odradek/cmd/odradek/internal/console/records"
	"odradek/schema"
	"odradek/schema/formats"
)

// diffLinesMax bounds the elements that a browser lays out.
const diffLinesMax = 10_000

var lineClasses = map[byte]string{'+': "added", '-': "removed", '@': "hunk"}

// diffPage is the data of diff.html.
type diffPage struct {
	History  versionHistory
	From, To schema.Version
	Lines    []diffLine
	Omitted  int
}

type diffLine struct {
	Class string
	records.Field
}

func showDiff(r *schemaRequest) (err error) {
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
	lines := formats.DiffLines(page.From.Definition, page.To.Definition)
	page.Omitted = max(0, len(lines)-diffLinesMax)
	for _, line := range lines[:len(lines)-page.Omitted] {
		text := records.DisplayFull([]byte(line), records.FormatText, textBytesMax)
		page.Lines = append(page.Lines, diffLine{lineClasses[line[0]], text})
	}
	return r.render("diff.html", r.subject, page, nil)
}
