package authorize

import (
	"odradek/core/acl"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// createDelegationToken denies nothing, because the controller authorizes the request while
// validating it. The call to require serves only to write the audit log.
func (g *Guard) createDelegationToken(*kmsg.CreateDelegationTokenRequest) kmsg.Response {
	return amend(g, func(r *kmsg.CreateDelegationTokenResponse) {
		code := kafka.ErrorCode(r.ErrorCode)
		if !g.Forwarded && (code == kafka.ErrDelegationTokenAuthorizationFailed ||
			code == kafka.None && r.PrincipalName != g.Caller.Principal.Name) {
			g.require(acl.CreateTokens, acl.User, r.PrincipalType+":"+r.PrincipalName)
		}
	})
}

// describeDelegationToken closes the connection if the ACLs are not loaded yet. Otherwise the
// handler would disclose other users' tokens based on the possibly stale ACLs on disk.
func (g *Guard) describeDelegationToken(*kmsg.DescribeDelegationTokenRequest) kmsg.Response {
	if g.notLoaded() {
		return nil
	}
	return g.handle()
}
