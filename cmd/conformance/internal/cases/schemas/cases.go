package schemas

import (
	"context"
	"time"

	"odradek/cmd/conformance/internal/install"
	"odradek/cmd/conformance/internal/suite"
)

// installTimeout limits a case whose first run installs a client.
const installTimeout = 8 * time.Minute

// Cases returns the schemas/* cases.
func Cases() []suite.Case {
	client := func(name string, p program) suite.Case {
		return suite.Case{Name: "schemas/" + name, Timeout: installTimeout, Run: withRegistry(p.exchange)}
	}
	return []suite.Case{
		client("confluent-python", program{"confluent.py", install.PythonSerializers, 8}),
		client("confluent-javascript", program{"confluent.js", install.NodeSerializers, 8}),
		client("kafkajs", program{"kafkajs.js", install.NodeSerializers, 2}),
		{Name: "schemas/franz-go", Run: withRegistry(franz)},
		{Name: "schemas/kill-9", Run: func(ctx context.Context, s *suite.Suite) error {
			return RunKill(ctx, s, 10)
		}},
	}
}
