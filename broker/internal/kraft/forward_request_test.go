package kraft

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/wire"
)

func TestEnvelopeCarriesTheCaller(t *testing.T) {
	for host, binary := range map[string]string{
		"10.0.0.7": "\x0a\x00\x00\x07", "::ffff:10.0.0.7": "\x0a\x00\x00\x07",
		"fe80::1%eth0": string([]byte{0xfe, 0x80, 15: 1}), "": "\x00\x00\x00\x00",
	} {
		caller := &kafka.Caller{Principal: kafka.User("alice"), ByToken: true, Host: host}
		e := newEnvelope(caller, &kmsg.DescribeQuorumRequest{}, 0)
		if string(e.ClientHostAddress) != binary ||
			string(e.RequestPrincipal) != "\x00\x00\x05User\x06alice\x01\x00" {
			t.Errorf("%s: %q at %q", host, e.RequestPrincipal, e.ClientHostAddress)
		}
	}
}

func TestFeatureErrorOfAnOlderControllerReachesTheClient(t *testing.T) {
	const code = int16(kafka.ErrInvalidUpdateVersion)
	q := &kmsg.UpdateFeaturesRequest{Version: 2}
	header, _, err := wire.ParseRequestHeader(newEnvelope(&kafka.Caller{}, q, 1).RequestData)
	if err != nil || header.Version != 1 {
		t.Fatalf("forwarded version %d: %v", header.Version, err)
	}
	frame := wire.AppendKmsgResponse(nil, &kmsg.UpdateFeaturesResponse{
		Results: []kmsg.UpdateFeaturesResponseResult{{}, {ErrorCode: code}}}, 1, 0)
	response, err := openEnvelope(q, 1, &kmsg.EnvelopeResponse{ResponseData: frame[4:]})
	if err != nil || response.(*kmsg.UpdateFeaturesResponse).ErrorCode != code {
		t.Errorf("response %+v, error %v", response, err)
	}
}
