package simulator

import (
	"cmp"
	"embed"
	"fmt"
	"net/http"
	"slices"
	"time"

	"odradek/cmd/odradek/internal/console/web"
)

//go:embed *.html *.js *.css
var files embed.FS

// Options configures the section.
type Options struct {
	// Executable is the path of the odradek binary.
	Executable string
	// Workloads are the values that the binary's --workload flag accepts. The first is the default.
	Workloads []Workload
	// Enabled allows runs. Otherwise the page explains how to enable them.
	Enabled bool
}

// Workload is a set of simulated clients.
type Workload struct{ Name, Description string }

type pages struct {
	Options
	runner *runner
}

// Register adds /simulator and the pages below it. A run ends with its request's context, so there
// is nothing to close.
func Register(router *web.Router, options Options) {
	p := &pages{options, newRunner(child{options.Executable, runTimeout, outputBytesMax}.run)}
	section := router.Section("simulator", files, nil)
	section.Handle("GET /simulator", func(r *web.Request) error { return p.form(r, nil) })
	section.Handle("GET /simulator/run", p.timeline)
	section.Stream("GET /simulator/wait", p.wait)
}

type formData struct {
	Options
	Seed, Workload, Nodes string
	Suggestions           []suggestion
}

func (p *pages) form(r *web.Request, err error) error {
	data := formData{Options: p.Options, Seed: cmp.Or(r.Field("seed"), "1"),
		Workload: p.workloadOf(r), Nodes: cmp.Or(r.Field("nodes"), defaultNodes)}
	for _, s := range suggestions {
		if p.hasWorkload(s.Workload) {
			data.Suggestions = append(data.Suggestions, s)
		}
	}
	return r.Render(web.Page{Template: "form.html", Title: "Simulator", Data: data, Err: err,
		Assets: []string{"simulator/simulator.css"}})
}

// timeline serves a cached timeline, or the loading page.
func (p *pages) timeline(r *web.Request) error {
	s, err := p.specOf(r)
	if err != nil {
		return p.form(r, err)
	}
	if t := p.runner.cached(s); t != nil {
		return t.serve(r.Writer, r.Request)
	}
	return r.Render(web.Page{Template: "loading.html", Title: "Running a simulation", Data: s,
		Assets: []string{"simulator/loading.js", "simulator/simulator.css"}})
}

// wait responds once the timeline is cached.
func (p *pages) wait(r *web.Request) error {
	s, err := p.specOf(r)
	if err == nil && r.Live() {
		p.stream(r, s)
		return nil
	}
	if err == nil {
		err = p.runner.ensure(r.Context(), s)
	}
	if err == nil {
		r.Writer.WriteHeader(http.StatusNoContent)
	}
	return err
}

// stream is wait for loading.js. It writes empty lines, so that a proxy does not time out, and then
// "done" or the reason for a failure.
func (p *pages) stream(r *web.Request, s spec) {
	result := make(chan error)
	go func() { result <- p.runner.ensure(r.Context(), s) }() // ends with the request
	r.Writer.Header().Set("Content-Type", "text/plain; charset=utf-8")
	for {
		r.Flush()
		select {
		case <-time.After(web.KeepAliveInterval):
			fmt.Fprintln(r.Writer)
		case err := <-result:
			if err != nil {
				fmt.Fprint(r.Writer, web.Explain(err).Message)
			} else {
				fmt.Fprint(r.Writer, "done")
			}
			return
		}
	}
}

func (p *pages) specOf(r *web.Request) (spec, error) {
	if !p.Enabled {
		return spec{}, web.Errorf(http.StatusForbidden, "This console does not run simulations.")
	}
	workload := p.workloadOf(r)
	if !p.hasWorkload(workload) {
		return spec{}, web.Invalid("Unknown workload %.40q.", workload)
	}
	return parseSpec(r.Field("seed"), workload, cmp.Or(r.Field("nodes"), defaultNodes))
}

func (p *pages) workloadOf(r *web.Request) string {
	if name := r.Field("workload"); name != "" || len(p.Workloads) == 0 {
		return name
	}
	return p.Workloads[0].Name
}

func (p *pages) hasWorkload(name string) bool {
	return slices.ContainsFunc(p.Workloads, func(w Workload) bool { return w.Name == name })
}
