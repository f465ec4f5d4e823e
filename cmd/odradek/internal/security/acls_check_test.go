package security

import (
	"context"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/core/acl"
	"odradek/core/kafka"
)

// brokerUpTo is a broker that supports metadata.version up to this level.
type brokerUpTo int16

func (b brokerUpTo) Request(context.Context, kmsg.Request) (kmsg.Response, error) {
	return &kmsg.ApiVersionsResponse{SupportedFeatures: []kmsg.ApiVersionsResponseSupportedFeature{
		{Name: admin.MetadataVersion, MaxVersion: int16(b)}}}, nil
}

func TestCheckAppliesRangesOnlyIfTheBrokerDoes(t *testing.T) {
	for broker, want := range map[brokerUpTo]bool{30: false, 33: true} {
		entries := []acl.Entry{{Pattern: admin.ParseACLPattern(acl.Topic, "a"), Principal: "User:ann",
			Host: "10.0.0.0/8", Operation: acl.Read, Permission: acl.Allow}}
		var notes strings.Builder
		err := disableIgnoredRanges(t.Context(), &cli.Console{Err: &notes}, broker, 1, entries)
		authorizer := acl.Authorizer{Entries: acl.List(entries),
			Settings: acl.Settings{AllowIfNoACL: true}}
		ann := acl.NewSubject(kafka.User("ann"), "10.0.0.1")
		got := authorizer.Authorize(&ann, acl.Action{Operation: acl.Read, Resource: acl.Topic, Name: "a"})
		if err != nil || got.Allowed != want || (notes.Len() == 0) != want {
			t.Errorf("level %d: %s, notes %q, error %v", broker, got.Why(), notes.String(), err)
		}
	}
}
