package simserve

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/jepsen/process"
	"odradek/sim/apprun"
	"odradek/sim/apprun/bridge"
)

const appName = "app"

// appInstance is what an instance of the command keeps across its restarts. It implements
// apprun.Program for its latest process.
type appInstance struct {
	*process.Child // nil until the first process has started
	name, dir      string
	// quoted is set if errors quote the output, because it does not go to stderr.
	quoted bool
	// lastOutput quotes the latest process that has ended and had any output.
	lastOutput string
	startedAt  time.Time
}

// outdatedAfter is how long a process must run to make the output of earlier ones irrelevant.
const outdatedAfter = 10 * time.Second

// Exited implements apprun.Program.
func (i *appInstance) Exited() (bool, error) {
	select {
	case <-i.Done():
	default:
		return false, nil
	}
	output := i.collectOutput()
	if i.State().Success() {
		return true, nil
	}
	return true, errors.New(i.State().String() + output)
}

// collectOutput waits for the latest process, and returns the lines to add to an error.
func (i *appInstance) collectOutput() string {
	tail := i.Tail()
	if time.Since(i.startedAt) > outdatedAfter {
		i.lastOutput = ""
	}
	if tail == "" || !i.quoted {
		return ""
	}
	i.lastOutput = quote(i.name, tail)
	return i.lastOutput
}

// quote returns the lines that add the end of a program's output to an error, if it had any.
func quote(program, output string) string {
	if output == "" {
		return ""
	}
	return "\nThe output of " + program + " ends with:" +
		strings.ReplaceAll("\n"+output, "\n", "\n    ")
}

// launch is a apprun.Launcher.
func (r *seedRun) launch(number int, p *bridge.Process) (apprun.Program, error) {
	if number > len(r.started) {
		dir := filepath.Join(r.dir, p.Name)
		if err := os.Mkdir(dir, 0o700); err != nil {
			return nil, err
		}
		r.started = append(r.started, &appInstance{name: p.Name, dir: dir, quoted: !r.logsToStderr()})
	}
	i := r.started[number-1]
	r.listeners[number].owner.Store(p)
	command := exec.Command(r.command[0], r.command[1:]...)
	command.Env = append(r.environment(r.listeners[number]),
		fmt.Sprint("ODRADEK_SIM_INSTANCE=", number),
		"ODRADEK_SIM_DIR="+i.dir,
	)
	started, err := process.StartChild(command, r.log.Writer(r.logPrefix(p.Name)))
	if err != nil {
		return nil, err
	}
	i.Child = started
	i.startedAt = time.Now()
	return i, nil
}

// environment returns the variables of a command that connects through the given listener.
func (r *seedRun) environment(l *serveListener) []string {
	variables := append(inheritedEnvironment(),
		cli.BootstrapVariable+"="+l.bootstrap(),
		fmt.Sprint("ODRADEK_SIM_SEED=", r.seed),
		"ODRADEK_SIM_API="+r.apiURL,
		"ODRADEK_SIM_SHARED="+r.sharedDir(),
	)
	return append(variables, r.schemas.environment()...)
}

// inheritedEnvironment omits the profile and the credentials of the user's real cluster, with which
// odradek's own commands could not connect to the simulated one.
func inheritedEnvironment() []string {
	return slices.DeleteFunc(os.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return slices.Contains(connection.CredentialVariables, name)
	})
}

func (s *serveSetup) logsToStderr() bool {
	return s.appLog == "-" || (s.appLog == "" && s.plan == nil)
}

func (r *seedRun) logPrefix(name string) string {
	switch {
	case r.appLog == "" && r.instances == 1 && r.jobs == 1:
		return ""
	case r.first != r.last:
		return fmt.Sprintf("seed %d %s | ", r.seed, name)
	}
	return name + " | "
}

func (r *seedRun) sharedDir() string { return filepath.Join(r.dir, "shared") }

// createDirs creates the directories that all commands of the seed use.
func (r *seedRun) createDirs() (err error) {
	if r.dir, err = os.MkdirTemp("", "odradek-sim-"); err != nil {
		return err
	}
	return os.Mkdir(r.sharedDir(), 0o700)
}

// removeInstances waits for the processes, which apprun.Run.Close has killed, and deletes their
// files.
func (r *seedRun) removeInstances() {
	for _, i := range r.started {
		if i.Child != nil {
			i.collectOutput()
		}
	}
	if err := os.RemoveAll(r.dir); err != nil {
		fmt.Fprintf(r.console.Err, "warning: %v\n", err)
	}
}

// explain adds the application's output and any known remedy to the error of an inconclusive run.
func (r *seedRun) explain(err error) error {
	quoted := func(i *appInstance) bool {
		return i.lastOutput != "" && strings.Contains(err.Error(), i.lastOutput)
	}
	if !slices.ContainsFunc(r.started, quoted) && !errors.Is(err, apprun.ErrUnfit) {
		for _, i := range r.started {
			err = fmt.Errorf("%w%s", err, i.lastOutput)
		}
	}
	if errors.Is(err, apprun.ErrNotConnected) {
		err = fmt.Errorf("%w\nhint: the application must take bootstrap.servers from $%[2]s, and use "+
			`neither TLS nor SASL; to pass it as an argument, use sh -c 'PROGRAM "$%[2]s"'`,
			err, cli.BootstrapVariable)
	}
	return r.schemas.explain(err, r.check.Inputs)
}
