package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/acl"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
)

// aclsExaminedMax limits the total number of entries that one request's filters scan, because other
// decisions wait for the scan.
const aclsExaminedMax = 4 * aclsMax

// DeleteACLs handles a DeleteAcls request, versions 1 to 3.
//
// Each filter's result lists the entries that it deletes. A filter fails with INVALID_REQUEST and
// deletes nothing if it has an unknown value, or if the request would then exceed 10,000 matches or
// aclsExaminedMax scanned entries. Without an authorizer every filter gets SECURITY_DISABLED.
func DeleteACLs(v View, _ *kafka.Caller,
	request *kmsg.DeleteACLsRequest) (records []record.Record, response *kmsg.DeleteACLsResponse) {
	response = request.ResponseKind().(*kmsg.DeleteACLsResponse)
	d := aclDeletion{view: v, disabled: v.checkAuthorizer()}
	removed := map[record.UUID]bool{}
	for _, f := range request.Filters {
		found, problem := d.find(&acl.Filter{Resource: acl.ResourceType(f.ResourceType),
			Type: acl.PatternType(f.ResourcePatternType), Name: f.ResourceName, Principal: f.Principal,
			Host: f.Host, Operation: acl.Operation(f.Operation),
			Permission: acl.Permission(f.PermissionType)})
		result := kmsg.NewDeleteACLsResponseResult()
		result.ErrorCode, result.ErrorMessage = problem.fields()
		for _, one := range found {
			result.MatchingACLs = append(result.MatchingACLs, kmsg.DeleteACLsResponseResultMatchingACL{
				ResourceType: kmsg.ACLResourceType(one.Resource), ResourceName: one.Name,
				ResourcePatternType: kmsg.ACLResourcePatternType(one.Type), Principal: one.Principal,
				Host: one.Host, Operation: kmsg.ACLOperation(one.Operation),
				PermissionType: kmsg.ACLPermissionType(one.Permission)})
			if !removed[one.ID] {
				removed[one.ID] = true
				records = append(records, &record.RemoveAccessControlEntryRecord{ID: one.ID})
			}
		}
		response.Results = append(response.Results, result)
	}
	return records, response
}

// aclDeletion is the state of one DeleteAcls request.
type aclDeletion struct {
	view     View
	disabled *fault
	// examined and matched count entries, over all filters so far.
	examined, matched int
}

func (d *aclDeletion) find(f *acl.Filter) (found []*image.ACL, problem *fault) {
	const code = kafka.ErrInvalidRequest
	switch {
	case d.disabled != nil:
		return nil, d.disabled
	case f.Resource < acl.AnyResource || f.Resource > acl.User ||
		f.Type < acl.AnyPattern || f.Type > acl.Prefixed:
		return nil, faultf(code, "Unknown patternFilter.")
	case f.Operation < acl.AnyOperation || f.Operation > acl.TwoPhaseCommit ||
		f.Permission < acl.AnyPermission || f.Permission > acl.Allow:
		return nil, faultf(code, "Unknown entryFilter.")
	}
	for one := range d.view.candidateACLs(f) {
		if d.examined++; d.examined > aclsExaminedMax {
			return nil, faultf(code,
				"The filters require scanning too many ACLs: send fewer filters per request.")
		}
		if !f.Matches(&one.Entry) {
			continue
		}
		if found = append(found, one); d.matched+len(found) > recordsPerRequestMax {
			return nil, faultf(code, "A request cannot delete more than %d ACLs.", recordsPerRequestMax)
		}
	}
	d.matched += len(found)
	return found, nil
}

// aclDecisions returns the Decisions for CreateAcls and DeleteAcls.
func aclDecisions() (create, remove Decision) {
	create = newDecision(CreateACLs, func(r *kmsg.CreateACLsResponse, each func(*int16)) {
		for i := range r.Results {
			each(&r.Results[i].ErrorCode)
		}
	})
	return create, newDecision(DeleteACLs, func(r *kmsg.DeleteACLsResponse, each func(*int16)) {
		for i := range r.Results {
			each(&r.Results[i].ErrorCode)
			r.Results[i].MatchingACLs = nil
		}
	})
}
