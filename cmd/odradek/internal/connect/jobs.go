package connect

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/connect"
	"odradek/connect/worker"
	"odradek/core/metadata/config"
)

// job is a connector for `connect run`.
type job struct {
	definition
	worker worker.Config
	// flow and providers are set for a connector from a MirrorMaker file.
	flow      *connectapi.MM2Flow
	providers map[string]string
}

// readJobs reads the files of connectors, of MirrorMaker and of at most one worker, in any order.
func (f *runtimeFlags) readJobs(paths []string) (jobs []job, _ error) {
	for _, path := range paths {
		more, err := f.readFile(path)
		if err != nil {
			return nil, err
		}
		jobs = append(jobs, more...)
	}
	shared, err := f.runConfig()
	names := connectorNames{}
	for i, j := range jobs {
		if jobs[i].worker = shared; j.flow != nil {
			jobs[i].worker.Properties = j.providers
		}
		jobs[i].worker.Files = j.worker.Files
		if j.flow == nil && f.workerFile != "" {
			jobs[i].worker.Files += " --worker-config " + cli.Quote(f.workerFile)
		}
		err = cmp.Or(err, names.add(j.definition))
	}
	return jobs, err
}

// runConfig is workerConfig, but allows everything unless an --allow flag is given.
func (f *runtimeFlags) runConfig() (worker.Config, error) {
	c, err := f.workerConfig()
	if !f.given("allow-dir") && !f.given("allow-host") && !f.given("allow-env") {
		c.Access = connect.UnrestrictedAccess()
		c.SecretDirs, c.SecretVariables = []string{"/"}, []string{"*"}
	}
	return c, err
}

func (f *runtimeFlags) readFile(path string) ([]job, error) {
	text, file, err := cli.ReadText(f.Console.In, path, cli.ConfigBytesMax)
	if err != nil {
		return nil, err
	}
	switch values, err := connectapi.ParseProperties(text); {
	case err != nil || looksLikeJSON(text):
	case connectapi.RecognizeMM2(values):
		return f.mirrorJobs(file, values)
	case values["connector.class"] == "" && configuresWorker(values):
		f.workerFile = path
		return nil, f.useWorkerFile(file, values)
	}
	d, err := parseDefinition(text, file)
	if !isConfigFile(path) {
		path = "./" + path
	}
	return []job{{definition: d, worker: worker.Config{Files: cli.Quote(path)}}}, err
}

func (f *runtimeFlags) mirrorJobs(file string, values map[string]string) (jobs []job, _ error) {
	plan, err := connectapi.TranslateMM2(values)
	if err != nil {
		return nil, clierr.Wrap(file, err)
	}
	f.ignored[file] = slices.DeleteFunc(plan.Unused,
		func(key string) bool { return strings.HasPrefix(key, config.Providers) })
	for _, flow := range plan.Flows {
		for _, settings := range flow.Connectors {
			request := connectapi.CreateRequest{Name: settings["name"], Config: settings}
			jobs = append(jobs, job{flow: &flow, providers: providerSettings(values),
				worker:     worker.Config{Files: cli.Quote(request.Name, "--worker-config", file)},
				definition: definition{request, fmt.Sprintf("%s (%s)", file, request.Name)}})
		}
	}
	return jobs, nil
}

// selectTargets removes the flows to other clusters, unless targets is empty.
func selectTargets(jobs []job, targets []string) ([]job, error) {
	for _, target := range targets {
		selected := func(j job) bool { return j.flow != nil && j.flow.Target == target }
		if !slices.ContainsFunc(jobs, selected) {
			return nil, cli.Usagef("--clusters: no MirrorMaker file has a flow to %q", target)
		}
	}
	return slices.DeleteFunc(jobs, func(j job) bool {
		return len(targets) > 0 && j.flow != nil && !slices.Contains(targets, j.flow.Target)
	}), nil
}

// connectJobs fills in the client options. The target of a flow need not be reachable, since the
// other flows must run while it is down.
func (f *runtimeFlags) connectJobs(ctx context.Context, jobs []job) (err error) {
	var shared []kgo.Opt
	if slices.ContainsFunc(jobs, func(j job) bool { return j.flow == nil }) {
		if shared, err = f.clientOptions(ctx); err != nil {
			return err
		}
	}
	for i, j := range jobs {
		if jobs[i].worker.ClientOptions = shared; j.flow == nil {
			continue
		}
		properties, err := resolve(j.flow.Client, j.providers)
		if err == nil {
			jobs[i].worker.ClientOptions, err = f.OptionsFor(ctx, properties)
		}
		if err != nil {
			return clierr.Wrap(j.file+": cluster "+j.flow.Target, err)
		}
	}
	return nil
}
