package schemas

import (
	"context"
	"os/exec"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"odradek/cmd/conformance/internal/server"
	"odradek/cmd/conformance/internal/suite"
	"odradek/internal/testing/loopback"
	"odradek/internal/testing/process"
)

// instance is an `odradek registry` process. It keeps its address across restarts.
type instance struct {
	*sr.Client
	url     string
	command []string
	process *process.Process
}

// newInstance configures an instance that stores its schemas in topic. It does not start it.
func newInstance(s *suite.Suite, bootstrap, topic string) (*instance, error) {
	address, err := loopback.FreeAddress()
	if err != nil {
		return nil, err
	}
	i := &instance{url: "http://" + address, command: []string{s.Binary, "registry",
		"--listen", address, "--bootstrap", bootstrap, "--topic", topic}}
	i.Client, err = sr.NewClient(sr.URLs(i.url))
	return i, err
}

func (i *instance) launch() (err error) {
	i.process, err = process.Start(exec.Command(i.command[0], i.command[1:]...),
		process.Options{Name: "the registry"})
	return err
}

func (i *instance) await(ctx context.Context) error {
	return i.process.Await(ctx, 50*time.Millisecond, 3*server.DefaultTimeout,
		func(ctx context.Context) error {
			_, err := i.Subjects(ctx)
			return err
		})
}

// withRegistry runs a case with an empty registry on the suite's broker.
func withRegistry(run func(context.Context, *suite.Suite, *instance) error) suite.Func {
	return func(ctx context.Context, s *suite.Suite) error {
		i, err := newInstance(s, s.Bootstrap, s.TopicName())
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
