package controller

import (
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// DescribeACLs handles a DescribeAcls request, versions 1 to 3. It returns the entries that match
// the filter, grouped by pattern, or SECURITY_DISABLED if there is no authorizer.
func DescribeACLs(v View, _ *kafka.Caller,
	request *kmsg.DescribeACLsRequest) *kmsg.DescribeACLsResponse {
	response := request.ResponseKind().(*kmsg.DescribeACLsResponse)
	if v.Authorizer() == nil {
		response.ErrorCode, response.ErrorMessage = faultf(kafka.ErrSecurityDisabled,
			"No Authorizer is configured on the broker").fields()
		return response
	}
	response.ErrorMessage = new(string) // empty rather than null, as in Kafka
	filter := acl.Filter{Resource: acl.ResourceType(request.ResourceType),
		Type: acl.PatternType(request.ResourcePatternType), Name: request.ResourceName,
		Principal: request.Principal, Host: request.Host, Operation: acl.Operation(request.Operation),
		Permission: acl.Permission(request.PermissionType)}
	var last *image.ACL
	for one := range v.candidateACLs(&filter) {
		if !filter.Matches(&one.Entry) {
			continue
		}
		if last == nil || last.Pattern != one.Pattern {
			response.Resources = append(response.Resources, kmsg.DescribeACLsResponseResource{
				ResourceType: kmsg.ACLResourceType(one.Resource), ResourceName: one.Name,
				ResourcePatternType: kmsg.ACLResourcePatternType(one.Type)})
		}
		last = one
		resource := &response.Resources[len(response.Resources)-1]
		resource.ACLs = append(resource.ACLs, kmsg.DescribeACLsResponseResourceACL{
			Principal: one.Principal, Host: one.Host, Operation: kmsg.ACLOperation(one.Operation),
			PermissionType: kmsg.ACLPermissionType(one.Permission)})
	}
	return response
}

// candidateACLs yields, in order, the entries that may match a filter. It uses an index if the
// filter has a resource name or a principal.
func (v View) candidateACLs(f *acl.Filter) iter.Seq[*image.ACL] {
	all := v.Image.ACLs()
	switch {
	case f.Name != nil && (f.Type != acl.Match || len(*f.Name) <= kafka.TopicNameMax):
		return aclsOfPatterns(all, candidatePatterns(f), f.Principal)
	case f.Principal != nil:
		return aclsOfPrincipal(all, *f.Principal)
	}
	return all.From(acl.Entry{})
}

// candidatePatterns returns, in order, the patterns that a filter with a name may match.
func candidatePatterns(f *acl.Filter) (patterns []acl.Pattern) {
	name := *f.Name
	literals := []string{name}
	shortest := len(name)
	if f.Type == acl.Match {
		literals = slices.Compact([]string{min(name, acl.Wildcard), max(name, acl.Wildcard)})
		shortest = 0
	}
	first, last := f.Resource, f.Resource
	if f.Resource == acl.AnyResource {
		first, last = acl.Topic, acl.User
	}
	for i := range last - first + 1 {
		for _, literal := range literals {
			patterns = append(patterns, acl.Pattern{Resource: first + i, Type: acl.Literal, Name: literal})
		}
		for n := shortest; n <= len(name); n++ {
			patterns = append(patterns, acl.Pattern{Resource: first + i, Type: acl.Prefixed, Name: name[:n]})
		}
	}
	return patterns
}

// aclsOfPatterns yields the entries of the patterns, for all principals if principal is nil.
func aclsOfPatterns(all *image.ACLs, patterns []acl.Pattern,
	principal *string) iter.Seq[*image.ACL] {
	return func(yield func(*image.ACL) bool) {
		for _, pattern := range patterns {
			first := acl.Entry{Pattern: pattern}
			if principal != nil {
				first.Principal = *principal
			}
			for one := range all.From(first) {
				if one.Pattern != pattern || (principal != nil && one.Principal != *principal) {
					break
				}
				if !yield(one) {
					return
				}
			}
		}
	}
}

func aclsOfPrincipal(all *image.ACLs, principal string) iter.Seq[*image.ACL] {
	return func(yield func(*image.ACL) bool) {
		var last *acl.Entry
		for e := range all.OfPrincipal(principal) {
			if last != nil && last.Pattern == e.Pattern {
				continue
			}
			last = e
			for one := range aclsOfPatterns(all, []acl.Pattern{e.Pattern}, &principal) {
				if !yield(one) {
					return
				}
			}
		}
	}
}
