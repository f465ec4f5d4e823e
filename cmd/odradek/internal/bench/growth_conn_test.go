package bench

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestDecodeFindsNestedErrorCodes(t *testing.T) {
	request := &kmsg.ProduceRequest{Version: 8}
	partitions := []kmsg.ProduceResponseTopicPartition{
		{},
		{ErrorCode: kerr.InvalidRecord.Code},
		{ErrorCode: kerr.PolicyViolation.Code, ErrorMessage: new("too many producers")},
	}
	response := kmsg.ProduceResponse{
		Version: 8, Topics: []kmsg.ProduceResponseTopic{{}, {Partitions: partitions}}}
	frame := response.AppendTo(make([]byte, 4))
	for want, tolerated := range map[string][]*kerr.Error{
		"Produce: INVALID_RECORD":                       nil,
		"Produce: POLICY_VIOLATION: too many producers": {kerr.InvalidRecord},
	} {
		if _, err := decodeChecked(request, frame, tolerated...); err == nil || err.Error() != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	if _, err := decodeChecked(request, frame, kerr.InvalidRecord, kerr.PolicyViolation); err != nil {
		t.Error(err)
	}
	if _, err := decodeChecked(request, nil); err == nil {
		t.Error("accepted a missing response")
	}
}
