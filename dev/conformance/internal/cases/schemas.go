package cases

import (
	"context"
	"os/exec"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
	"odradek/jepsen/process"
	"odradek/netio/loopback"
)

// installTimeout limits a case whose first run installs a client.
const installTimeout = 8 * time.Minute

// schemaCases test `odradek registry`.
//
// Confluent's Python and JavaScript serializers, the KafkaJS registry client and franz-go's sr each
// register schemas with references and exchange records with the CLI. The case kill-9 checks that
// three instances never give one ID two schemas while they and their brokers are killed.
func schemaCases() []suite.Case {
	client := func(name string, p serializerProgram) suite.Case {
		return suite.Case{Name: "schemas/" + name, Timeout: installTimeout, Run: withRegistry(p.exchange)}
	}
	return []suite.Case{
		client("confluent-python", serializerProgram{"confluent.py", tools.InstallPythonSerializers, 8}),
		client("confluent-javascript",
			serializerProgram{"confluent.js", tools.InstallNodeSerializers, 8}),
		client("kafkajs", serializerProgram{"kafkajs.js", tools.InstallNodeSerializers, 2}),
		{Name: "schemas/franz-go", Run: withRegistry(franzSubjects)},
		{Name: "schemas/kill-9", Run: runSchemasKill},
	}
}

// registryInstance is an `odradek registry` process. It keeps its address across restarts.
type registryInstance struct {
	*sr.Client
	url     string
	command []string
	process *process.Process
}

// newRegistryInstance configures, but does not start, an instance that stores schemas in topic.
func newRegistryInstance(s *suite.Suite, bootstrap, topic string) (*registryInstance, error) {
	address, err := loopback.FreeAddress()
	if err != nil {
		return nil, err
	}
	i := &registryInstance{url: "http://" + address, command: []string{s.Binary, "registry",
		"--listen", address, "--bootstrap", bootstrap, "--topic", topic}}
	i.Client, err = sr.NewClient(sr.URLs(i.url))
	return i, err
}

func (i *registryInstance) launch() (err error) {
	i.process, err = process.Start(exec.Command(i.command[0], i.command[1:]...),
		process.Options{Name: "the registry"})
	return err
}

func (i *registryInstance) await(ctx context.Context) error {
	return i.process.Await(ctx, 50*time.Millisecond, server.DefaultTimeout,
		func(ctx context.Context) error {
			_, err := i.Subjects(ctx)
			return err
		})
}

// withRegistry runs a case with an empty registry on the suite's broker.
func withRegistry(run func(context.Context, *suite.Suite, *registryInstance) error) suite.Func {
	return func(ctx context.Context, s *suite.Suite) error {
		i, err := newRegistryInstance(s, s.Bootstrap, s.TopicName())
		if err != nil {
			return err
		}
		if err := i.launch(); err != nil {
			return err
		}
		defer i.process.Kill()
		if err := i.await(ctx); err != nil {
			return err
		}
		return run(ctx, s, i)
	}
}
