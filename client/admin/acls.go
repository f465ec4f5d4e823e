package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/acl"
	"odradek/core/metadata/config"
)

// ErrUnknownACL means that an ACL to delete does not exist.
var ErrUnknownACL = errors.New("ACL not found")

// ListACLs returns the ACLs that name a principal, or all ACLs if it is nil, sorted. Without an
// authorizer, the error wraps kerr.SecurityDisabled.
func ListACLs(ctx context.Context, broker kmsg.Requestor, principal *string) ([]acl.Entry, error) {
	q := kmsg.DescribeACLsRequest{ResourceType: kmsg.ACLResourceTypeAny, Principal: principal,
		ResourcePatternType: kmsg.ACLResourcePatternTypeAny, Operation: kmsg.ACLOperationAny,
		PermissionType: kmsg.ACLPermissionTypeAny}
	response, err := q.RequestWith(ctx, broker)
	if err != nil {
		return nil, wrap("list ACLs", err)
	}
	var entries []acl.Entry
	for _, r := range response.Resources {
		pattern := acl.Pattern{Resource: acl.ResourceType(r.ResourceType),
			Type: acl.PatternType(r.ResourcePatternType), Name: r.ResourceName}
		for _, a := range r.ACLs {
			entries = append(entries, acl.Entry{Pattern: pattern, Principal: a.Principal, Host: a.Host,
				Operation: acl.Operation(a.Operation), Permission: acl.Permission(a.PermissionType)})
		}
	}
	slices.SortFunc(entries, func(a, b acl.Entry) int { return a.Compare(&b) })
	return entries, ResponseError("list ACLs", response.ErrorCode, response.ErrorMessage)
}

// CreateACLs creates ACLs. It returns the result of each entry, nil for success, or an error if the
// whole request failed.
func CreateACLs(ctx context.Context, broker kmsg.Requestor, entries []acl.Entry) ([]error, error) {
	const op = "add ACLs"
	if err := checkNetworks(ctx, broker, entries); err != nil {
		return nil, err
	}
	var q kmsg.CreateACLsRequest
	for _, e := range entries {
		q.Creations = append(q.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: kmsg.ACLResourceType(e.Resource), ResourceName: e.Name,
			ResourcePatternType: kmsg.ACLResourcePatternType(e.Type), Principal: e.Principal, Host: e.Host,
			Operation: kmsg.ACLOperation(e.Operation), PermissionType: kmsg.ACLPermissionType(e.Permission)})
	}
	response, err := q.RequestWith(ctx, broker)
	if err != nil {
		return nil, wrap(op, err)
	}
	if len(response.Results) != len(entries) {
		return nil, wrap("change ACLs", ErrMissingResult)
	}
	results := make([]error, len(entries))
	for i, r := range response.Results {
		results[i] = ResponseError(op, r.ErrorCode, r.ErrorMessage)
	}
	return results, nil
}

// DeleteACLs deletes the ACLs that equal the entries, which must not contain the filter values ANY
// and MATCH. It returns the result of each entry, or an error if the whole request failed. A result
// is nil for success, and ErrUnknownACL if no such ACL exists.
func DeleteACLs(ctx context.Context, broker kmsg.Requestor, entries []acl.Entry) ([]error, error) {
	const op = "remove ACLs"
	var q kmsg.DeleteACLsRequest
	for _, e := range entries {
		q.Filters = append(q.Filters, kmsg.DeleteACLsRequestFilter{
			ResourceType: kmsg.ACLResourceType(e.Resource), ResourceName: &e.Name,
			ResourcePatternType: kmsg.ACLResourcePatternType(e.Type), Principal: &e.Principal, Host: &e.Host,
			Operation: kmsg.ACLOperation(e.Operation), PermissionType: kmsg.ACLPermissionType(e.Permission)})
	}
	response, err := q.RequestWith(ctx, broker)
	if err != nil {
		return nil, wrap(op, err)
	}
	if len(response.Results) != len(entries) {
		return nil, wrap("change ACLs", ErrMissingResult)
	}
	results := make([]error, len(entries))
	for i, r := range response.Results {
		results[i] = ResponseError(op, r.ErrorCode, r.ErrorMessage)
		for _, match := range r.MatchingACLs {
			results[i] = cmp.Or(results[i], ResponseError(op, match.ErrorCode, match.ErrorMessage))
		}
		if results[i] == nil && len(r.MatchingACLs) == 0 {
			results[i] = ErrUnknownACL
		}
	}
	return results, nil
}

// AuthorizerSettings returns a broker's super users and its rule for resources without ACLs.
// reported is false if the broker omits them.
func AuthorizerSettings(ctx context.Context, client kmsg.Requestor, id int32) (
	settings acl.Settings, reported bool, err error) {
	described, err := DescribeConfigs(ctx, client, kmsg.ConfigResourceTypeBroker, fmt.Sprint(id))
	if len(described) > 0 && errors.Is(described[0].Err, kerr.ClusterAuthorizationFailed) {
		err = described[0].Err
	}
	if err != nil {
		return settings, false, wrap("describe "+config.SuperUsers, err)
	}
	values := map[string]string{}
	for _, broker := range described {
		for _, setting := range broker.Configs {
			values[setting.Key] = setting.MaybeValue()
		}
	}
	settings.SuperUsers = acl.ParseSuperUsers(values[config.SuperUsers])
	settings.AllowIfNoACL = values[config.AllowIfNoACL] == "true"
	return settings, values[config.AllowIfNoACL] != "", nil
}

// networkACLsFrom is the first metadata.version with CIDR ranges as hosts, 4.4-IV1.
const networkACLsFrom = 32

// HasNetworks reports whether the host of any entry is a CIDR range.
func HasNetworks(entries []acl.Entry) bool {
	return slices.ContainsFunc(entries, func(e acl.Entry) bool { return acl.IsNetwork(e.Host) })
}

// IgnoresNetworks reports whether a broker with these features stores ACLs with CIDR ranges but
// never matches them, as Apache Kafka before 4.4 does.
func IgnoresNetworks(features map[string]Feature) bool {
	return features[MetadataVersion].Max < networkACLsFrom
}

// checkNetworks rejects CIDR ranges in a cluster that may not enforce them. Brokers before Apache
// Kafka 4.4 would store such an ACL without an error.
func checkNetworks(ctx context.Context, broker kmsg.Requestor, entries []acl.Entry) error {
	if !HasNetworks(entries) {
		return nil
	}
	features, err := DescribeFeatures(ctx, broker)
	if err == nil && features[MetadataVersion].Level < networkACLsFrom {
		return errors.New("add ACLs: a CIDR range requires metadata.version 4.4-IV1; raise it with " +
			"`odradek features upgrade metadata.version=4.4 --yes`, which cannot be undone")
	}
	return err
}
