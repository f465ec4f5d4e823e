package page

import (
	"embed"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"odradek/sim"
	"odradek/sim/story"
)

//go:embed page.html page.css model.js view.js draw.js page.js
var files embed.FS

// Marks in page.html that stand for the other files and the events.
const (
	styleMark  = "/* page.css */"
	scriptMark = "/* scripts */"
	dataMark   = "{/* events */}"
	titleMark  = "<!-- title -->"
)

// Run is what a page shows.
type Run struct {
	// Report has a Recording.
	Report *sim.Report
	// Shape says what the run was made of.
	Shape  string
	Events []story.Event
	// Story is that of a failure, or nil.
	Story *story.Story
}

// Write writes the page of a run.
func Write(w io.Writer, run *Run) error {
	events, err := json.Marshal(newData(run)) // "<" is escaped, so no text can end the script
	if err != nil {
		return fmt.Errorf("encode events of seed %d: %w", run.Report.Seed, err)
	}
	scripts := read("model.js") + read("view.js") + read("draw.js") + read("page.js")
	_, err = strings.NewReplacer(
		titleMark, fmt.Sprintf("Seed %d: %s", run.Report.Seed, run.Report.Verdict()),
		styleMark, read("page.css"), scriptMark, scripts, dataMark, string(events),
	).WriteString(w, read("page.html"))
	return err
}

// read returns an embedded file.
func read(name string) string {
	text, err := files.ReadFile(name)
	if err != nil {
		panic(err) // the build put it there
	}
	return string(text)
}
