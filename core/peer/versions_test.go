package peer

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/wire"
)

func TestVersionsForKafka39(t *testing.T) {
	p := &Peer{apis: []kmsg.ApiVersionsResponseApiKey{{ApiKey: wire.KeyFetch, MaxVersion: 17},
		{ApiKey: wire.KeyVote, MaxVersion: 1}, {ApiKey: wire.KeyProduce, MaxVersion: 11},
		{ApiKey: wire.KeyAlterPartitionReassignments}}}
	const unsupported = -1
	for name, test := range map[string]struct {
		request kmsg.Request
		want    int16
	}{
		"newer":       {&kmsg.FetchRequest{Version: 18}, 17},
		"older":       {&kmsg.FetchRequest{Version: 12}, 12},
		"missing API": {&kmsg.ReadShareGroupStateRequest{}, unsupported},
		"topic IDs":   {&kmsg.ProduceRequest{Version: 13}, unsupported},
		"vote":        {&kmsg.VoteRequest{Version: 2}, 1},
		"pre-vote": {&kmsg.VoteRequest{Version: 2, Topics: []kmsg.VoteRequestTopic{{
			Partitions: []kmsg.VoteRequestTopicPartition{{PreVote: true}}}}}, unsupported},
		"fixed replication factor": {&kmsg.AlterPartitionAssignmentsRequest{Version: 1}, unsupported},
		"any replication factor": {&kmsg.AlterPartitionAssignmentsRequest{Version: 1,
			AllowReplicationFactorChange: true}, 0},
	} {
		got, err := p.VersionFor(test.request)
		if errors.Is(err, ErrUnsupported) {
			got = unsupported
		}
		if got != test.want {
			t.Errorf("%s: version %d, want %d", name, got, test.want)
		}
	}
}

func TestSoftwareWithoutTheTag(t *testing.T) {
	for name, test := range map[string]struct {
		version int16
		keys    []int16
		want    Software
	}{
		"Kafka 3.9 broker":       {4, []int16{wire.KeyProduce}, Kafka},
		"later Kafka broker":     {5, []int16{wire.KeyProduce, wire.KeyShareFetch}, Kafka},
		"later Kafka controller": {5, []int16{wire.KeyEnvelope}, Kafka},
		"legacy broker":          {5, []int16{wire.KeyProduce}, Legacy},
		"legacy controller":      {5, []int16{wire.KeyProduce, wire.KeyEnvelope}, Legacy},
	} {
		p := &Peer{}
		for _, key := range test.keys {
			p.apis = append(p.apis, kmsg.ApiVersionsResponseApiKey{ApiKey: key})
		}
		if got := p.softwareOf(&kmsg.ApiVersionsResponse{Version: test.version}); got != test.want {
			t.Errorf("%s: %d, want %d", name, got, test.want)
		}
	}
}
