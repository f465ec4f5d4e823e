package checker

import (
	_ "embed"
	"errors"
	"fmt"
	"html/template"
	"io"
	"math"
	"strings"

	"odradek/core/base/readable"
)

//go:embed page.html
var pageTemplate string

// View selects what a page draws. The zero value selects the first anomaly or, without one, the
// operations around the first fault in the busiest partition.
type View struct {
	// Anomaly is the number of an anomaly in the report's text.
	Anomaly int
	// Line selects the operations around the one that is nearest to a line of the file.
	Line int
}

// WritePage writes the default View.
func (r *Report) WritePage(out io.Writer) error { return r.WriteView(out, View{}) }

// WriteView writes Porcupine's self-contained page, with the report around its drawing.
func (r *Report) WriteView(out io.Writer, view View) error {
	f, err := r.figureFor(view)
	if err != nil {
		return err
	}
	var drawing strings.Builder
	if err := f.draw(&drawing); err != nil {
		return err
	}
	// Porcupine escapes "<" in its data, so these tags are its own.
	head, rest, hasHead := strings.Cut(drawing.String(), "</head>")
	_, rest, hasBody := strings.Cut(rest, "<body>")
	body, _, hasEnd := strings.Cut(rest, "</body>")
	if !hasHead || !hasBody || !hasEnd {
		return errors.New("the page of Porcupine has an unexpected structure")
	}
	page, err := template.New("page").Parse(pageTemplate)
	if err != nil {
		return err
	}
	return page.Execute(out, map[string]any{
		"Head":     template.HTML(head),
		"Drawing":  template.HTML(body),
		"Result":   r.Result,
		"Headline": r.Headline(),
		"Details":  r.details(),
		"Source":   readable.Escape(shorten(r.recording.source, 200), ""),
		"Caption":  f.Caption,
		"Faults":   f.listFaults(),
		"Rows":     f.Rows,
		"Moments":  f.Moments,
	})
}

func (r *Report) figureFor(view View) (*figure, error) {
	examples := r.examples()
	lines := r.recording.lines
	switch {
	case view.Anomaly < 0 || view.Anomaly > len(examples):
		return nil, fmt.Errorf("there is no anomaly %d: the report lists %d", view.Anomaly, len(examples))
	case view.Line < 0 || view.Line > int(lines[len(lines)-1]):
		return nil, fmt.Errorf("the history has no line %d", view.Line)
	case view.Line > 0:
		return r.excerptNear(view.Line, r.analyses), nil
	case len(examples) > 0:
		return counterexampleFigure(examples[max(view.Anomaly, 1)-1]), nil
	}
	var busiest []*analysis
	for _, a := range r.analyses {
		if busiest == nil || len(a.claims) > len(busiest[0].claims) {
			busiest = []*analysis{a}
		}
	}
	line := 0
	if faults := r.recording.faults; len(faults) > 0 {
		line = int(lines[faults[0].from])
	}
	return r.excerptNear(line, busiest), nil
}

func (r *Report) excerptNear(line int, analyses []*analysis) *figure {
	var nearest *analysis
	center := 0
	best := math.MaxInt
	for _, a := range analyses {
		for i, c := range a.claims {
			for _, at := range []moment{c.call, c.ret} {
				if at == never {
					continue
				}
				if distance := max(int(a.lines[at])-line, line-int(a.lines[at])); distance < best {
					best = distance
					nearest, center = a, i
				}
			}
		}
	}
	if nearest != nil {
		return nearest.excerptFigure(center)
	}
	empty := &analysis{run: &run{recording: r.recording}}
	return &figure{problem: &problem{analysis: empty}, Caption: []string{"No operation can be drawn."}}
}
