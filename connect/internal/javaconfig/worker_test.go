package javaconfig

import (
	"fmt"
	"strings"
	"testing"
)

func TestParseWorker(t *testing.T) {
	for text, want := range map[string]string{
		"group.id=g offset.storage.topic=o":         "Group:g ConfigTopic: OffsetTopic:o",
		"status.storage.replication.factor=2":       "ReplicationFactor:2",
		"session.timeout.ms=7000":                   "SessionTimeout:7s",
		"consumer.max.poll.records=5":               "map[consumer.override.max.poll.records:5]",
		"key.converter.schemas.enable=false":        "map[key.converter.schemas.enable:false]",
		"plugin.path=p producer.acks=1 rest.port=1": "Ignored:[plugin.path producer.acks]} <nil>",
		"sasl.mechanism=A admin.sasl.mechanism=A":   "Ignored:[]} <nil>",
		"sasl.mechanism=A admin.sasl.mechanism=B":   "give sasl.mechanism the same value",
		"producer.bootstrap.servers=other":          "give bootstrap.servers the same value",
		"producer.interceptor.classes=Encrypt":      "cannot run here",
		"worker.id=1 debug=true":                    "Ignored:[debug worker.id]} <nil>",
		"groupid=g":                                 "did you mean group.id?",
	} {
		values := map[string]string{}
		for pair := range strings.FieldsSeq(text) {
			name, value, _ := strings.Cut(pair, "=")
			values[name] = value
		}
		w, err := ParseWorker(values)
		if got := fmt.Sprintf("%+v %v", w, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
