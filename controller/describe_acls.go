package controller

import (
	"iter"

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

// candidateACLs yields the entries that may match a filter: those of its resource pattern if it
// names exactly one, and otherwise all entries.
func (v View) candidateACLs(f *acl.Filter) iter.Seq[*image.ACL] {
	if f.Resource == acl.AnyResource || f.Type < acl.Literal || f.Name == nil {
		return v.Image.ACLs().From(acl.Entry{})
	}
	pattern := acl.Pattern{Resource: f.Resource, Type: f.Type, Name: *f.Name}
	return func(yield func(*image.ACL) bool) {
		for one := range v.Image.ACLs().From(acl.Entry{Pattern: pattern}) {
			if one.Pattern != pattern || !yield(one) {
				return
			}
		}
	}
}
