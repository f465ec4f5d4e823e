package admin

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"odradek/core/acl"
	"odradek/core/kafka"
)

// ParsePrincipal parses a user name with an optional "User:" prefix.
func ParsePrincipal(user string) kafka.Principal {
	return kafka.User(strings.TrimPrefix(user, kafka.UserType+":"))
}

// ParseACLHost returns the canonical form of an IP address, a CIDR range or "*". ok is false for
// other text, and for a range with host bits, which covers more than it appears to.
func ParseACLHost(text string) (host string, ok bool) {
	if address, err := netip.ParseAddr(text); err == nil {
		return address.String(), !strings.Contains(address.Zone(), "/") // fe80::%eth0/64 is a range
	}
	if network, err := netip.ParsePrefix(text); err == nil && !network.Addr().Is4In6() {
		return network.String(), network == network.Masked()
	}
	return text, text == acl.Wildcard
}

// PortableACLHost writes an IPv6 address with all eight groups, because Apache Kafka compares the
// host of an ACL with Java's text form of the client's address. It writes a CIDR range in its
// canonical form.
func PortableACLHost(host string) string {
	if network, err := netip.ParsePrefix(host); err == nil {
		return network.String()
	}
	address, err := netip.ParseAddr(host)
	if err != nil {
		return host
	}
	if address = address.Unmap().WithZone(""); address.Is4() {
		return address.String()
	}
	groups := strings.Split(address.StringExpanded(), ":")
	for i, group := range groups {
		groups[i] = cmp.Or(strings.TrimLeft(group, "0"), "0")
	}
	return strings.Join(groups, ":")
}

// ParseACLPattern parses a literal name, a prefix followed by "*", or "*" for all resources.
func ParseACLPattern(resource acl.ResourceType, name string) acl.Pattern {
	if prefix, ok := strings.CutSuffix(name, acl.Wildcard); ok && prefix != "" {
		return acl.Pattern{Resource: resource, Type: acl.Prefixed, Name: prefix}
	}
	return acl.Pattern{Resource: resource, Type: acl.Literal, Name: name}
}

// ExpandACLs returns a copy of base for each combination of an operation and a pattern whose
// resource type supports that operation. It fails if an operation or a pattern is in no such
// combination. patterns must not be empty.
func ExpandACLs(base acl.Entry, operations []string, patterns ...acl.Pattern) ([]acl.Entry, error) {
	var all []acl.Entry
	for _, word := range operations {
		operation, err := acl.ParseOperation(word)
		if err != nil {
			return nil, err
		}
		before := len(all)
		for _, p := range patterns {
			if operation == acl.All || slices.Contains(p.Resource.Operations(), operation) {
				base.Pattern, base.Operation = p, operation
				all = append(all, base)
			}
		}
		if len(all) == before {
			return nil, unsupportedOperation(word, patterns[0].Resource)
		}
	}
	for _, p := range patterns {
		if !slices.ContainsFunc(all, func(e acl.Entry) bool { return e.Pattern == p }) {
			return nil, unsupportedOperation(strings.Join(operations, ","), p.Resource)
		}
	}
	return all, nil
}

func unsupportedOperation(word string, resource acl.ResourceType) error {
	return fmt.Errorf("invalid operation %s for resource type %v; valid operations: %v",
		word, resource, resource.Operations())
}
