package page

import (
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"regexp"
	"strings"

	"odradek/sim"
	"odradek/sim/page/pagekit"
	"odradek/sim/story"
)

//go:embed page.html *.css *.js
var files embed.FS

// Placeholders in page.html.
const (
	styleMark  = "/* page.css */"
	scriptMark = "/* scripts */"
	dataMark   = "{/* events */}"
	policyMark = "{policy}"
	titleMark  = "<!-- title -->"
)

// Run is the content of a page.
type Run struct {
	// Report must include a Recording.
	Report *sim.Report
	// Shape describes the run's configuration.
	Shape  string
	Events []story.Event
	// Story explains the failure, or is nil.
	Story *story.Story
	// Analysis adds the likelihood of the failure over time, or is nil.
	Analysis *Analysis
	// Title names the run. The default names its seed.
	Title string
}

func (r *Run) title() string {
	return cmp.Or(r.Title, fmt.Sprintf("Seed %d", r.Report.Seed))
}

// Write writes the page of a run.
func Write(w io.Writer, run *Run) error {
	// Marshal escapes "<", so no text can close the script tag
	events, err := json.Marshal(newData(run))
	if err != nil {
		return fmt.Errorf("encode events of seed %d: %w", run.Report.Seed, err)
	}
	style := read("theme.css") + read("page.css") + read("replicas.css") + read("partition.css")
	script := bundle()
	policy := fmt.Sprintf("default-src 'none'; script-src %s; style-src %s; base-uri 'none'; "+
		"form-action 'none'", hashSource(script), hashSource(style))
	_, err = strings.NewReplacer(
		titleMark, html.EscapeString(run.title())+": "+run.Report.Verdict(),
		policyMark, policy, styleMark, style, scriptMark, script, dataMark, string(events),
	).WriteString(w, read("page.html"))
	return err
}

// bundle joins the modules, in dependency order, into one script without imports and exports.
func bundle() string {
	var script strings.Builder
	for _, name := range []string{"dom.js", "logs.js", "replicas.js", "model.js", "history.js",
		"view.js", "likelihood.js", "draw.js", "axis.js", "partition.js", "page.js"} {
		script.WriteString(read(name))
	}
	linkage := regexp.MustCompile(`(?m)^import [^;]*;|^/\*\* @import .*|^export `)
	return linkage.ReplaceAllString(script.String(), "")
}

// hashSource returns the content security policy source that allows an inline script or style.
func hashSource(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// read returns a file of this package or of pagekit.
func read(name string) string {
	text, err := files.ReadFile(name)
	if err != nil {
		text, err = pagekit.Files.ReadFile(name)
	}
	if err != nil {
		panic(err) // cannot happen: the files are embedded at build time
	}
	return string(text)
}
