package impact

import (
	"fmt"
	"slices"
	"strings"

	"odradek/client/admin"
	"odradek/core/acl"
	"odradek/core/metadata/config"
)

// ACLPolicy holds a cluster's ACLs and authorizer settings, as far as the caller can read them.
type ACLPolicy struct {
	Entries  []acl.Entry
	Settings acl.Settings
	// Reported is false if the broker does not reveal its settings.
	Reported bool
	// Self is the principal of the caller, or empty if it is unknown.
	Self string
}

// ACLImpact is the predicted effect of an ACL change, apart from the access that it grants. It is
// advisory, because the brokers make all authorization decisions.
type ACLImpact struct {
	// Lockout is a warning that the caller may be unable to undo the change.
	Lockout  string
	Warnings []string
	// Restricts is set by Adding if the new ACLs may take access away.
	Restricts bool
}

func (i *ACLImpact) warnf(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(i.Warnings, text) {
		i.Warnings = append(i.Warnings, text)
	}
}

// Adding predicts the effect of creating ACLs.
func (p ACLPolicy) Adding(added []acl.Entry) ACLImpact {
	result := ACLImpact{Lockout: p.lockout(slices.Concat(p.Entries, added), added)}
	for _, e := range added {
		result.Restricts = result.Restricts || e.Permission == acl.Deny
		switch {
		case slices.Contains(p.Settings.SuperUsers, e.Principal):
			result.warnf("%s is a super user, to which ACLs do not apply.", e.Principal)
		case e.Permission == acl.Deny:
			result.warnf("DENY overrides every ALLOW. It applies immediately to %s on %s.",
				principalText(e.Principal), patternText(e.Pattern))
		}
		if deniesDottedPrefix(e) {
			result.warnf("The dot is literal: “%[1]s.*” does not match “%[1]s” or “%[1]s-1”.",
				strings.TrimSuffix(e.Name, "."))
		}
		if p.mayBeOpen() && !covered(p.Entries, e.Pattern) {
			result.Restricts = true
			result.warnf("This is the first ACL for %s. %s, users without an ALLOW ACL lose access.",
				patternText(e.Pattern), p.openClause())
		}
	}
	return result
}

// Deleting predicts the effect of deleting ACLs together.
func (p ACLPolicy) Deleting(deleted ...acl.Entry) ACLImpact {
	rest := slices.DeleteFunc(slices.Clone(p.Entries), func(e acl.Entry) bool {
		return slices.Contains(deleted, e)
	})
	result := ACLImpact{Lockout: p.lockout(rest, deleted)}
	for _, e := range deleted {
		before, after := p.allowed(p.Entries, e), p.allowed(rest, e)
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
	}
	return result
}

// lockout returns a warning if the caller can lose the permissions to manage ACLs. It
// assumes the worst case if the principal, its address or the settings are unknown.
func (p ACLPolicy) lockout(after, changed []acl.Entry) string {
	const manage = 1<<acl.Alter | 1<<acl.Describe
	p.Settings.AllowIfNoACL = p.mayBeOpen()
	before := p
	p.Settings.AllowIfNoACL = p.Reported && p.Settings.AllowIfNoACL
	for _, e := range changed {
		if e.Resource != acl.Cluster || !e.Covers(acl.ClusterName) {
			continue
		}
		e.Pattern = acl.Pattern{Resource: acl.Cluster, Type: acl.Literal, Name: acl.ClusterName}
		for _, probe := range p.candidates(e) {
			if before.allowed(p.Entries, probe)&^p.allowed(after, probe)&manage != 0 {
				return "You may lose ALTER or DESCRIBE on the cluster, which you need to manage ACLs. " +
					"A super user or another administrator would then have to undo this change."
			}
		}
	}
	return ""
}

// candidates returns the probes for a lockout check: entries with e's pattern, one for each
// combination of principal and host that the caller's connections may have.
func (p ACLPolicy) candidates(e acl.Entry) (all []acl.Entry) {
	// candidatesMax bounds the work for a cluster resource with very many ACLs.
	const candidatesMax = 64
	other := acl.Entry{Pattern: e.Pattern, Principal: acl.EveryUser, Host: acl.Wildcard}
	for _, x := range append([]acl.Entry{e, other}, relevant(p.Entries, e.Pattern)...) {
		probe := acl.Entry{Pattern: e.Pattern, Principal: x.Principal, Host: x.Host}
		if p.Self != "" {
			probe.Principal = p.Self
		}
		if len(all) < candidatesMax && !slices.Contains(all, probe) {
			all = append(all, probe)
		}
	}
	return all
}

// allowed returns the bit set of the operations that e's principal and host have on e's pattern.
func (p ACLPolicy) allowed(entries []acl.Entry, e acl.Entry) int32 {
	authorizer := acl.Authorizer{Settings: p.Settings, Entries: acl.List(relevant(entries, e.Pattern))}
	subject := acl.NewSubject(admin.ParsePrincipal(e.Principal), e.Host)
	return authorizer.Operations(&subject, e.Resource, sampleName(e.Pattern))
}

func (p ACLPolicy) mayBeOpen() bool { return p.Settings.AllowIfNoACL || !p.Reported }

func (p ACLPolicy) openClause() string {
	if p.Reported {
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
		return ResourceNoun(p.Resource) + "s that start with “" + p.Name + "”"
	case p.Name == acl.Wildcard:
		return "all " + ResourceNoun(p.Resource) + "s"
	}
	return ResourceNoun(p.Resource) + " “" + p.Name + "”"
}
