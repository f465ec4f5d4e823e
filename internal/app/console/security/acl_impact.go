package security

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/acl"
	"odradek/core/metadata/config"
	"odradek/internal/app/admin"
)

// policy holds a cluster's ACLs and authorizer settings, as far as the console can read them.
type policy struct {
	entries  []acl.Entry
	settings acl.Settings
	// reported is false if the broker does not reveal its settings.
	reported bool
	// self is the principal of the console's user, or empty if it is unknown.
	self string
}

// impact is the predicted effect of an ACL change, apart from the access that it grants.
type impact struct {
	// Lockout is a warning that the console's user may be unable to undo the change.
	Lockout  string
	Warnings []string
}

func (i *impact) warnf(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(i.Warnings, text) {
		i.Warnings = append(i.Warnings, text)
	}
}

// adding predicts the effect of creating ACLs.
func (p policy) adding(added []acl.Entry) impact {
	result := impact{Lockout: p.lockout(slices.Concat(p.entries, added), added)}
	for _, e := range added {
		switch {
		case slices.Contains(p.settings.SuperUsers, e.Principal):
			result.warnf("%s is a super user, to which ACLs do not apply.", e.Principal)
		case e.Permission == acl.Deny:
			result.warnf("DENY overrides every ALLOW. It applies immediately to %s on %s.",
				principalText(e.Principal), patternText(e.Pattern))
		}
		if p.mayBeOpen() && !covered(p.entries, e.Pattern) {
			result.warnf("This is the first ACL for %s. %s, users without an ALLOW ACL lose access.",
				patternText(e.Pattern), p.openClause())
		}
	}
	return result
}

// deleting predicts the effect of deleting an ACL.
func (p policy) deleting(e acl.Entry) impact {
	rest := slices.DeleteFunc(slices.Clone(p.entries), func(x acl.Entry) bool { return x == e })
	result := impact{Lockout: p.lockout(rest, []acl.Entry{e})}
	before, after := p.allowed(p.entries, e), p.allowed(rest, e)
	if lost := before &^ after; lost != 0 {
		result.warnf("This revokes %s on %s from %s, also for connected clients.",
			operationsText(e.Resource, lost), patternText(e.Pattern), principalText(e.Principal))
	}
	if e.Permission == acl.Deny {
		result.warnf("Any ALLOW ACLs that this DENY overrides take effect.")
	}
	if p.mayBeOpen() && !covered(rest, e.Pattern) {
		result.warnf("This is the last ACL for %s. %s, resources without ACLs are open to all users.",
			patternText(e.Pattern), p.openClause())
	}
	return result
}

// lockout returns a warning if the console's user can lose the permissions to manage ACLs. It
// assumes the worst case if the principal, its address or the settings are unknown.
func (p policy) lockout(after, changed []acl.Entry) string {
	const manage = 1<<acl.Alter | 1<<acl.Describe
	p.settings.AllowIfNoACL = p.mayBeOpen()
	before := p
	p.settings.AllowIfNoACL = p.reported && p.settings.AllowIfNoACL
	for _, e := range changed {
		if e.Resource != acl.Cluster || !e.Covers(acl.ClusterName) {
			continue
		}
		e.Pattern = acl.Pattern{Resource: acl.Cluster, Type: acl.Literal, Name: acl.ClusterName}
		for _, probe := range p.candidates(e) {
			if before.allowed(p.entries, probe)&^p.allowed(after, probe)&manage != 0 {
				return "You may lose ALTER or DESCRIBE on the cluster, which you need to manage ACLs. " +
					"A super user or another administrator would then have to undo this change."
			}
		}
	}
	return ""
}

// candidates returns the probes for a lockout check: entries with e's pattern, one for each
// combination of principal and host that the console's connections may have.
func (p policy) candidates(e acl.Entry) (all []acl.Entry) {
	// candidatesMax bounds the work for a cluster resource with very many ACLs.
	const candidatesMax = 64
	other := acl.Entry{Pattern: e.Pattern, Principal: acl.EveryUser, Host: acl.Wildcard}
	for _, x := range append([]acl.Entry{e, other}, relevant(p.entries, e.Pattern)...) {
		probe := acl.Entry{Pattern: e.Pattern, Principal: x.Principal, Host: x.Host}
		if p.self != "" {
			probe.Principal = p.self
		}
		if len(all) < candidatesMax && !slices.Contains(all, probe) {
			all = append(all, probe)
		}
	}
	return all
}

// allowed returns the bit set of the operations that e's principal and host have on e's pattern.
func (p policy) allowed(entries []acl.Entry, e acl.Entry) int32 {
	authorizer := acl.Authorizer{Settings: p.settings, Entries: acl.List(relevant(entries, e.Pattern))}
	subject := acl.NewSubject(admin.ParsePrincipal(e.Principal), e.Host)
	return authorizer.Operations(&subject, e.Resource, sampleName(e.Pattern))
}

func (p policy) mayBeOpen() bool { return p.settings.AllowIfNoACL || !p.reported }

func (p policy) openClause() string {
	if p.reported {
		return "Because " + config.AllowIfNoACL + " is true"
	}
	return "If the brokers set " + config.AllowIfNoACL
}

func covered(entries []acl.Entry, pattern acl.Pattern) bool {
	return len(relevant(entries, pattern)) > 0
}

// relevant returns the ACLs that cover every resource of a pattern.
func relevant(entries []acl.Entry, pattern acl.Pattern) (found []acl.Entry) {
	name := sampleName(pattern)
	for _, e := range entries {
		if e.Resource == pattern.Resource && e.Covers(name) {
			found = append(found, e)
		}
	}
	return found
}

// sampleName returns a resource name that the pattern covers and that no narrower pattern does.
func sampleName(pattern acl.Pattern) string {
	if pattern.Type == acl.Prefixed {
		return pattern.Name + "\x00"
	}
	return pattern.Name
}

func operationsText(resource acl.ResourceType, bits int32) string {
	var names []string
	for _, operation := range resource.Operations() {
		if bits&(1<<operation) != 0 {
			names = append(names, operation.String())
		}
	}
	return strings.Join(names, ", ")
}

func principalText(principal string) string {
	if principal == acl.EveryUser {
		return "all users except super users"
	}
	return principal
}

func patternText(p acl.Pattern) string {
	switch {
	case p.Resource == acl.Cluster:
		return "the cluster"
	case p.Type == acl.Prefixed:
		return noun(p.Resource) + "s that start with “" + p.Name + "”"
	case p.Name == acl.Wildcard:
		return "all " + noun(p.Resource) + "s"
	}
	return noun(p.Resource) + " “" + p.Name + "”"
}
