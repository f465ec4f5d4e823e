package task

import (
	"context"
	"maps"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/internal/pipeline"
	"odradek/dev/testkit/suite"
)

func TestSinkThatHidesFieldsLogsNoContents(t *testing.T) {
	plugin := connect.Plugin{Name: "postgres-sink",
		OpenSink: func(context.Context, *connect.Task) (connect.Sink, error) { return nil, nil },
		Settings: []connect.Setting{
			{Name: "primary.key.mode"}, {Name: "insert.mode"},
			{Name: "delete.enabled", Type: connect.Boolean},
			{Name: "field.exclude.list", Type: connect.List},
			{Name: "field.include.list", Type: connect.List}}}
	for _, hiding := range []map[string]string{
		nil,
		{"transforms": "m", "transforms.m.type": "MaskField$Value", "transforms.m.fields": "card"},
		{"field.exclude.list": "card"},
		{"field.include.list": "id"},
	} {
		values := map[string]string{"name": "n", "connector.class": plugin.Name, "topics": "t",
			"errors.log.include.messages": "true"}
		maps.Copy(values, hiding)
		c := Config{Spec: suite.Must(pipeline.Parse(plugin, values, nil))}
		logged := c.sinkRejection(connect.Origin{Value: []byte(`{"card":"SECRET"}`)}, nil).contents
		if strings.Contains(logged, "SECRET") != (hiding == nil) {
			t.Errorf("%v: logged %q", hiding, logged)
		}
	}
}
