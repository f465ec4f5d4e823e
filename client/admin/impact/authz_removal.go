package impact

import (
	"cmp"
	"fmt"
	"slices"

	"odradek/client/admin"
	"odradek/core/acl"
)

// UserRemovalEffect describes what follows from deleting a user's SCRAM credentials.
const UserRemovalEffect = "Clients and brokers can no longer authenticate with this user's " +
	"password or delegation tokens. Its ACLs and quotas are kept, and apply to any new user with " +
	"the same name. Apache Kafka also keeps the tokens."

// ACLRemoval selects stored ACLs. It validates no name, so that it can select invalid ACLs too.
type ACLRemoval struct {
	// User and Host are as typed. User may be a principal of any type.
	User, Host string
	Permission acl.Permission
	Operations []acl.Operation
	Patterns   []acl.Pattern
}

// Select returns the selected ACLs that are stored, and an error that wraps admin.ErrUnknownACL if
// any is not. An operation that does not apply to a resource need not be stored for it, provided
// that both are part of another selected ACL.
func (r ACLRemoval) Select(stored []acl.Entry) (found []acl.Entry, err error) {
	var absent []acl.Entry
	for _, operation := range r.Operations {
		for _, p := range r.Patterns {
			e := acl.Entry{Pattern: p, Principal: admin.ParsePrincipal(r.User).String(), Host: r.Host,
				Operation: operation, Permission: r.Permission}
			verbatim := e
			verbatim.Principal = r.User
			matches := equivalent(stored, e)
			if matches == nil {
				matches = equivalent(stored, verbatim)
			}
			if matches == nil {
				absent = append(absent, e)
			} else if !slices.Contains(found, matches[0]) {
				found = append(found, matches...)
			}
		}
	}
	for _, e := range absent {
		unknown := fmt.Errorf("%w: %s", admin.ErrUnknownACL, e)
		if e.Operation == acl.All || slices.Contains(e.Resource.Operations(), e.Operation) {
			return found, unknown
		}
		if !slices.ContainsFunc(found, func(x acl.Entry) bool { return x.Pattern == e.Pattern }) ||
			!slices.ContainsFunc(found, func(x acl.Entry) bool { return x.Operation == e.Operation }) {
			err = cmp.Or(err, unknown)
		}
	}
	return found, err
}

// equivalent returns the ACLs that equal e, apart from the spelling of an IPv6 host.
func equivalent(stored []acl.Entry, e acl.Entry) (found []acl.Entry) {
	host := admin.PortableACLHost(e.Host)
	for _, x := range stored {
		if e.Host = x.Host; x == e && admin.PortableACLHost(x.Host) == host {
			found = append(found, x)
		}
	}
	return found
}
