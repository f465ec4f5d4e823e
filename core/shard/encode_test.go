package shard

import (
	"bytes"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/wire"
	"odradek/dev/testkit/suite"
)

func TestLargeResponseIsAllocatedOnce(t *testing.T) {
	members := []kmsg.DescribeGroupsResponseGroupMember{
		{MemberID: "member", ClientID: "client", ProtocolMetadata: make([]byte, 100)}}
	response := &kmsg.DescribeGroupsResponse{Groups: []kmsg.DescribeGroupsResponseGroup{
		{Group: "fleet", Members: slices.Repeat(members, 10_000)}}}
	for version := range response.MaxVersion() + 1 {
		var frame []byte
		header := &wire.RequestHeader{Version: version, CorrelationID: 7}
		allocated := suite.AllocatedBytes(func() { frame = EncodeLarge(response, header) })
		if !bytes.Equal(frame, wire.AppendKmsgResponse(nil, response, version, 7)) {
			t.Errorf("version %d: the encodings differ", version)
		}
		if allocated > int64(len(frame))*3/2 {
			t.Errorf("version %d: %d bytes allocated for %d", version, allocated, len(frame))
		}
	}
}
