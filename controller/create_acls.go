package controller

import (
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// aclsMax limits the number of ACLs, because every node keeps them all in memory.
const aclsMax = 1_000_000

// networkACLsFrom is the first metadata.version with CIDR ranges as ACL hosts, 4.4-IV1 (KIP-1276).
const networkACLsFrom = 32

// CreateACLs handles a CreateAcls request, versions 1 to 3.
//
// Each entry is created or fails with INVALID_REQUEST or POLICY_VIOLATION, or with
// UNSUPPORTED_VERSION for a CIDR range that some node might ignore. An existing entry succeeds
// without a record. A value that is valid only in filters, such as ANY or MATCH, fails the whole
// request with UNKNOWN_SERVER_ERROR, as in Kafka. Without an authorizer every entry gets
// SECURITY_DISABLED.
func CreateACLs(v View, _ *kafka.Caller,
	request *kmsg.CreateACLsRequest) ([]record.Record, *kmsg.CreateACLsResponse) {
	requestErr := v.checkAuthorizer()
	if requestErr == nil && slices.ContainsFunc(request.Creations, isFilter) {
		requestErr = &fault{code: kafka.ErrUnknownServerError}
	}
	var records []record.Record
	var size recordsSize
	faults, created := make([]*fault, len(request.Creations)), map[acl.Entry]bool{}
	for i := 0; i < len(faults) && requestErr == nil; i++ {
		e := CreatedACL(&request.Creations[i])
		if faults[i] = v.checkACL(&e); faults[i] != nil || created[e] || v.hasACL(e) {
			continue
		}
		if v.Image.ACLs().Len()+len(records) >= aclsMax { //sim:unreached requires a million ACLs
			faults[i] = faultf(kafka.ErrPolicyViolation, "The limit of %d ACLs has been reached.", aclsMax)
			continue
		}
		created[e] = true
		records = append(records, &record.AccessControlEntryRecord{ID: randomUUID(v.Random),
			ResourceType: int8(e.Resource), ResourceName: e.Name, PatternType: int8(e.Type),
			Principal: e.Principal, Host: e.Host, Operation: int8(e.Operation),
			PermissionType: int8(e.Permission)})
		requestErr = size.check(records)
	}
	response := request.ResponseKind().(*kmsg.CreateACLsResponse)
	for _, problem := range faults {
		if requestErr != nil {
			problem, records = requestErr, nil
		}
		result := kmsg.NewCreateACLsResponseResult()
		if result.ErrorCode, result.ErrorMessage = problem.fields(); problem == nil {
			result.ErrorMessage = new(string) // empty rather than null, as in Kafka
		}
		response.Results = append(response.Results, result)
	}
	return records, response
}

// CreatedACL converts one creation of a CreateAcls request to an entry.
func CreatedACL(c *kmsg.CreateACLsRequestCreation) acl.Entry {
	pattern := acl.Pattern{Resource: acl.ResourceType(c.ResourceType),
		Type: acl.PatternType(c.ResourcePatternType), Name: c.ResourceName}
	return acl.Entry{Pattern: pattern, Principal: c.Principal, Host: c.Host,
		Operation: acl.Operation(c.Operation), Permission: acl.Permission(c.PermissionType)}
}

// checkAuthorizer rejects ACL changes if no authorizer is configured.
func (v View) checkAuthorizer() *fault {
	if v.Authorizer() == nil {
		return faultf(kafka.ErrSecurityDisabled, "No Authorizer is configured.")
	}
	return nil
}

func isFilter(c kmsg.CreateACLsRequestCreation) bool {
	e := CreatedACL(&c)
	return e.Resource == acl.AnyResource || e.Type == acl.AnyPattern || e.Type == acl.Match ||
		e.Operation == acl.AnyOperation || e.Permission == acl.AnyPermission
}

func (v View) checkACL(e *acl.Entry) *fault {
	const code = kafka.ErrInvalidRequest
	switch {
	case e.Resource == acl.Cluster && e.Name != acl.ClusterName:
		return faultf(code, "The only valid name for the CLUSTER resource is %s", acl.ClusterName)
	case e.Name == "":
		return faultf(code, "Invalid empty resource name")
	case e.Resource < acl.Topic || e.Resource > acl.User:
		return faultf(code, "Invalid resourceType %s", e.Resource)
	case e.Type != acl.Literal && e.Type != acl.Prefixed:
		return faultf(code, "Invalid patternType %s", e.Type)
	case e.Operation < acl.All || e.Operation > acl.TwoPhaseCommit:
		return faultf(code, "Invalid operation %s", e.Operation)
	case e.Permission != acl.Allow && e.Permission != acl.Deny:
		return faultf(code, "Invalid permissionType %s", e.Permission)
	case !strings.Contains(e.Principal, ":"):
		return faultf(code, "Could not parse principal from `%s` (no colon is present separating the"+
			" principal type from the principal name)", e.Principal)
	case max(len(e.Name), len(e.Principal), len(e.Host)) > configValueBytesMax:
		return faultf(code, "The resource name, principal or host is longer than %d bytes.",
			configValueBytesMax)
	}
	return v.checkACLHost(e.Host)
}

func (v View) checkACLHost(host string) *fault {
	level, _ := v.Image.Feature(MetadataVersionFeature)
	switch {
	case host == "":
		return faultf(kafka.ErrInvalidRequest, "Host pattern cannot be null or empty")
	case !acl.IsNetwork(host):
		return nil
	case level < networkACLsFrom:
		return faultf(kafka.ErrUnsupportedVersion,
			"CIDR-based ACL host patterns require metadata version 4.4-IV1 or higher.")
	}
	if _, ok := acl.ParseNetwork(host); !ok {
		return faultf(kafka.ErrInvalidRequest,
			"Invalid CIDR notation '%s': Could not parse [%[1]s]", host)
	}
	return nil
}

// CheckNetworkACLs returns an error if ACLs with a CIDR range exist below the metadata.version that
// can create them. They were stored by a version that never matched them, so an upgrade changes
// who has access. Apache Kafka 4.4 also applies them at any level.
func (v View) CheckNetworkACLs() error {
	level, _ := v.Image.Feature(MetadataVersionFeature)
	if level >= networkACLsFrom || !v.Image.ACLs().HasNetworks() {
		return nil
	}
	return errors.New("ACLs with a CIDR range as their host apply on this node, but Apache Kafka " +
		"before 4.4 and Odradek 0.3 ignored them; review them with `odradek acls list`")
}

func (v View) hasACL(e acl.Entry) bool {
	for first := range v.Image.ACLs().From(e) {
		return first.Entry == e
	}
	return false
}
