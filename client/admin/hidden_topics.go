package admin

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/acl"
	"odradek/core/protocol/healing"
)

// A Metadata response for all topics omits those that the caller may not describe, without an
// error. It therefore never proves that a broker has no replicas.

// HiddenTopicsRemedy is the advice for a caller that may not describe some topics.
const HiddenTopicsRemedy = "run the command as a user with Describe on all topics"

// DeniedTopics returns the names that the caller may not describe, sorted. They need not exist.
func DeniedTopics(ctx context.Context, broker kmsg.Requestor, names []string) (
	denied []string, err error) {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	for chunk := range slices.Chunk(names, configResourcesMax) {
		metadata, err := ReadMetadata(ctx, broker, chunk...)
		if err != nil {
			return nil, err
		}
		for _, name := range chunk {
			if errors.Is(metadata.Topics[name].Err, kerr.TopicAuthorizationFailed) {
				denied = append(denied, name)
			}
		}
	}
	return denied, nil
}

// SeesAllTopics reports whether the caller is known to have Describe on every existing topic.
func SeesAllTopics(ctx context.Context, broker kmsg.Requestor) bool {
	allows := func(names []string, err error) bool {
		if err != nil {
			return false
		}
		denied, err := DeniedTopics(ctx, broker, names)
		return err == nil && len(denied) == 0
	}
	return allows(representativeNames(ctx, broker)) || allows(unfilteredTopics(ctx, broker))
}

// representativeNames returns one name for each set of topic names that the ACLs treat alike.
// Brokers authorize a name before they validate it, so an asterisk can stand for any other suffix.
func representativeNames(ctx context.Context, broker kmsg.Requestor) ([]string, error) {
	entries, err := ListACLs(ctx, broker, nil)
	if errors.Is(err, kerr.SecurityDisabled) {
		return nil, nil
	}
	names := []string{"*"}
	for _, e := range entries {
		switch {
		case e.Resource != acl.Topic:
		case e.Type == acl.Prefixed:
			names = append(names, e.Name+"*")
		default:
			names = append(names, e.Name)
		}
	}
	return names, err
}

// unfilteredTopics lists all topics. It needs KIP-1142, and DescribeConfigs on the cluster.
func unfilteredTopics(ctx context.Context, broker kmsg.Requestor) (names []string, err error) {
	q := kmsg.NewPtrListConfigResourcesRequest()
	q.ResourceTypes = []int8{int8(kmsg.ConfigResourceTypeTopic)}
	response, err := q.RequestWith(ctx, broker)
	if err != nil {
		return nil, err
	}
	if response.Version < 1 {
		return nil, kerr.UnsupportedVersion
	}
	for _, r := range response.ConfigResources {
		names = append(names, r.Name)
	}
	return names, kerr.ErrorForCode(response.ErrorCode)
}

// SeesAllReplicas reports whether the metadata is known to list all replicas of a registered broker
// that is down. The status may be nil.
func SeesAllReplicas(ctx context.Context, broker kmsg.Requestor, s *healing.Status, id int32) bool {
	listsAbsences := s != nil && s.State != healing.Off && s.State != healing.Starting
	hasReplicas := func(a healing.Absence) bool { return int32(a.Broker) == id }
	if listsAbsences && !slices.ContainsFunc(s.Absences, hasReplicas) {
		return true
	}
	return SeesAllTopics(ctx, broker)
}
