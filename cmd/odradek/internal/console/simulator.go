package console

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"time"

	"odradek/cmd/odradek/internal/console/web"
)

// The Simulator section runs `odradek sim run --html` in a child process, and serves the timeline
// at a URL that names the seed, the workload and the node count.
//
// A run is deterministic, so that URL can be shared and its result cached. If the timeline is not
// cached, the URL returns a loading page, whose script requests the run and then reloads. The child
// belongs to that request: it is killed when the visitor leaves or the console shuts down.
//
// The section must never import the simulator, write a file, or pass the console's environment to
// the child.

// SimulatorOptions configures the Simulator section.
type SimulatorOptions struct {
	// Executable is the path of the odradek binary.
	Executable string
	// Workloads are the values that the binary's --workload flag accepts. The first is the default.
	Workloads []SimulatorWorkload
	// Enabled allows runs. Otherwise the page explains how to enable them.
	Enabled bool
}

// SimulatorWorkload is a set of simulated clients.
type SimulatorWorkload struct{ Name, Description string }

type simulatorPages struct {
	SimulatorOptions
	runner *simulationRunner
}

// registerSimulator adds /simulator and the pages below it. A run ends with its request's context,
// so there is nothing to close. Runs do not touch the cluster, so they need no ACL and also work
// with --read-only.
func registerSimulator(router *web.Router, options SimulatorOptions) {
	child := simulatorChild{options.Executable, runTimeout, outputBytesMax}
	p := &simulatorPages{options, newSimulationRunner(child.run)}
	section := newSection(router, "simulator", nil)
	section.Handle("GET /simulator", func(r *web.Request) error { return p.form(r, nil) })
	section.Handle("GET /simulator/run", p.timeline)
	section.Stream("GET /simulator/wait", p.wait)
}

type simulatorForm struct {
	SimulatorOptions
	Seed, Workload, Nodes string
	Suggestions           []suggestion
}

func (p *simulatorPages) form(r *web.Request, err error) error {
	data := simulatorForm{SimulatorOptions: p.SimulatorOptions, Seed: cmp.Or(r.Field("seed"), "1"),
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
func (p *simulatorPages) timeline(r *web.Request) error {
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
func (p *simulatorPages) wait(r *web.Request) error {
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
func (p *simulatorPages) stream(r *web.Request, s runSpec) {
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

func (p *simulatorPages) specOf(r *web.Request) (runSpec, error) {
	if !p.Enabled {
		return runSpec{}, web.Errorf(http.StatusForbidden, "This console does not run simulations.")
	}
	workload := p.workloadOf(r)
	if !p.hasWorkload(workload) {
		return runSpec{}, web.Invalid("Unknown workload %.40q.", workload)
	}
	return parseSpec(r.Field("seed"), workload, cmp.Or(r.Field("nodes"), defaultNodes))
}

func (p *simulatorPages) workloadOf(r *web.Request) string {
	if name := r.Field("workload"); name != "" || len(p.Workloads) == 0 {
		return name
	}
	return p.Workloads[0].Name
}

func (p *simulatorPages) hasWorkload(name string) bool {
	return slices.ContainsFunc(p.Workloads, func(w SimulatorWorkload) bool { return w.Name == name })
}
