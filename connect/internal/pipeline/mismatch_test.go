package pipeline

import (
	"bytes"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"testing"

	"odradek/connect"
	"odradek/dev/testkit/suite"
	"odradek/schema"
	"odradek/schema/client"
	"odradek/schema/registry/registrytest"
	"odradek/schema/serde"
)

// TestAdviceForAnotherFormatWorks adds the settings in each error to those that have caused it.
func TestAdviceForAnotherFormatWorks(t *testing.T) {
	url := registrytest.Start(t)
	registry := suite.Must(client.New(client.Config{URLs: url}))
	for i, d := range []schema.Definition{{Text: `"string"`},
		{Type: schema.JSON, Text: `{"type": "object", "properties": {"a": {"type": "integer"}}}`}} {
		suite.Must(registry.Register(t.Context(), fmt.Sprint("s", i), d, false))
	}
	access := suite.Must(connect.NewAccess(nil, []string{strings.TrimPrefix(url, "http://")}))
	const (
		plain    = "X=JsonConverter; X.schemas.enable=false"
		envelope = "X=JsonConverter; X.schemas.enable=true"
		avro     = "X=AvroConverter; X.schema.registry.url=URL"
		id       = "\x00\x00\x00\x00\x01"
	)
	advised := regexp.MustCompile(`(key|value)\.converter[a-z.]*=\w+`)
	for _, c := range []struct{ settings, data, header, want string }{
		{envelope, id + "\x02a", "", "=AvroConverter"},
		{plain, id + "\x02a", "", "=AvroConverter"},
		{plain, "\x02a", id, "=AvroConverter"},
		{plain, id + "\x04ab", "", "=LongConverter"},
		{"X=IntegerConverter", id + "\x02a", "", "=AvroConverter"},
		{"X=StringConverter", id + "\x02a", "", "=AvroConverter"},
		{plain, "\x00\x00\x00\x00\x02{\"a\":1}", "", "=JsonSchemaConverter"},
		{plain, id + "\x06{ }", "", "=AvroConverter"},
		{plain, "\x00\x00\x00\x07", "", "no schema ID"},
		{envelope, "\x00\x00\x00\x00\x00\x00\x00\x07", "", "no schema ID"},
		{plain, "\x00H\x00i\x00!", "", "no schema ID"},
		{envelope, `{"a":1}`, "", "schemas.enable=false"},
		{envelope, "text", "", "=StringConverter"},
		{avro, `{"a":1}`, "", "schemas.enable=false"},
		{avro, `{"schema":{"type":"int8"},"payload":1}`, "", "schemas.enable=true"},
		{avro, "text", "", "=StringConverter"},
	} {
		for _, part := range []string{"key", "value"} {
			origin := connect.Origin{Value: []byte(c.data)}
			if part == "key" {
				origin = connect.Origin{Key: []byte(c.data)}
			}
			if c.header != "" {
				name := serde.HeaderName(part == "key")
				origin.Headers = []connect.Header{{Key: name, Value: []byte(c.header)}}
			}
			complaint := func(settings string) string {
				settings = strings.NewReplacer("X", part+".converter", "URL", url).Replace(settings)
				p := suite.Must(Parse(testSink, pairs("topics=t; "+settings), nil)).New()
				var log bytes.Buffer
				p.Logger = slog.New(slog.NewTextHandler(&log, nil))
				suite.NoError(t, p.Open(access))
				defer p.Close()
				_, err := p.Decode(t.Context(), &connect.SinkRecord{Origin: origin})
				if err == nil {
					return log.String()
				} else if !IsMismatch(err) || !Tolerable(err) {
					t.Errorf("%s of %q: %v is no tolerable mismatch", part, c, err)
				}
				return err.Error()
			}
			advice := complaint(c.settings)
			if !strings.Contains(advice, c.want) {
				t.Errorf("%s of %q: got %q", part, c, advice)
			}
			if strings.Contains(advice, "tolerance") == strings.Contains(advice, "registry") {
				t.Errorf("%s of %q: only data without an ID can be one bad record: %s", part, c, advice)
			}
			for alternative := range strings.SplitSeq(advice, "; if it is") {
				pasted := strings.Join(advised.FindAllString(alternative, -1), "; ")
				if again := complaint(c.settings + "; " + pasted); again != "" {
					t.Errorf("%s of %q with %s: %s", part, c, pasted, again)
				}
			}
		}
	}
}

func TestMalformedJSONNeedsNoOtherConverter(t *testing.T) {
	for _, enable := range []string{"true", "false"} {
		settings := "topics=t; value.converter=JsonConverter; value.converter.schemas.enable=" + enable
		p := suite.Must(Parse(testSink, pairs(settings), nil)).New()
		for _, value := range []string{`{"a":`, "{\"a\":\"caf\xe9", "{\"a\":1}\x00"} {
			record := connect.SinkRecord{Origin: connect.Origin{Value: []byte(value)}}
			if _, err := p.Decode(t.Context(), &record); err == nil || IsMismatch(err) {
				t.Errorf("%q with schemas.enable=%s: got %v", value, enable, err)
			}
		}
	}
}
