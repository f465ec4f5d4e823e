package registrytest_test

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"

	"odradek/dev/testkit/suite"
	"odradek/sim/simtest"
	"odradek/sim/simtest/registrytest"
)

const (
	avroOrder = `{"type":"record","name":"Order","fields":[{"name":"id","type":"string"},` +
		`{"name":"key","type":"string"},{"name":"amount","type":"long"}]}`
	protoOrder = `syntax = "proto3"; import "google/protobuf/timestamp.proto"; ` +
		`message Order { string id = 1; string key = 2; int32 amount = 3; }`
	jsonOrder = `{"type":"object","properties":{"id":{"type":"string","pattern":"^(?!x)r"}}}`
)

var formats = map[string]string{"AVRO": avroOrder, "PROTOBUF": protoOrder, "JSON": jsonOrder}

func connect(r *registrytest.Registry) *sr.Client {
	return suite.Must(sr.NewClient(sr.URLs(r.URL()), sr.HTTPClient(r.Client())))
}

func TestEachSeedHasItsOwnRegistry(t *testing.T) {
	simtest.Run(t, simtest.Config{Seeds: 2, Nodes: 1}, func(c *simtest.Cluster) error {
		registry := registrytest.New(c)
		c.Inject("kill broker-1")
		client := connect(registry)
		if subjects, err := client.Subjects(c.Context()); err != nil || len(subjects) > 0 {
			return fmt.Errorf("a new registry has the subjects %q: %v", subjects, err)
		}
		for format, text := range formats {
			registry.Register("orders/"+format, format, text)
			got, err := client.SchemaByVersion(c.Context(), "orders/"+format, -1)
			if err != nil || got.Type.String() != format {
				return fmt.Errorf("got %+v and %v, want a schema of the type %s", got, err, format)
			}
		}
		_, err := client.CreateSchema(c.Context(), "invoices-key", sr.Schema{Schema: `"string"`})
		return err
	})
}
