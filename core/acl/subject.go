package acl

import (
	"net/netip" //tidy:allow banned-import it only parses addresses
	"slices"
	"strings"

	"odradek/core/kafka"
)

// Node returns the principal of a node's internal requests, which is always allowed. No client in
// another process can obtain it, because its authentication only yields principals of type User.
func Node() kafka.Principal { return kafka.Principal{Type: "Node", Name: "THIS_NODE"} }

// Subject is the principal and host of a request, in the forms that entries use.
type Subject struct {
	principal string
	// hosts holds the values of Entry.Host that match the subject: Wildcard, the subject's address as
	// given, and that address in Java's format.
	hosts []string
	// address is matched against CIDR ranges. It is the zero address, which no range contains, if
	// the host is unknown.
	address netip.Addr
	node    bool
}

// NewSubject returns the Subject for a principal that connects from an IP address. A CIDR range
// stands for its first address.
func NewSubject(principal kafka.Principal, host string) Subject {
	host, _, _ = strings.Cut(host, "%") // drop the zone of a link-local address, as in fe80::1%eth0
	address, _ := netip.ParseAddr(host)
	if network, ok := ParseNetwork(host); ok {
		address = network.Addr()
	}
	return Subject{principal: principal.Type + ":" + principal.Name, node: principal == Node(),
		hosts: slices.Compact([]string{Wildcard, host, javaAddress(host)}), address: address.Unmap()}
}

// javaAddress formats an address as Java does, to match ACLs created for Apache Kafka: IPv6 with
// all eight groups, and an IPv4-mapped address as IPv4.
func javaAddress(host string) string {
	if mapped, ok := strings.CutPrefix(host, "::ffff:"); ok && strings.Contains(mapped, ".") {
		return mapped
	}
	before, after, short := strings.Cut(host, "::")
	if !short {
		return host
	}
	colon := func(r rune) bool { return r == ':' }
	head, tail := strings.FieldsFunc(before, colon), strings.FieldsFunc(after, colon)
	zeros := slices.Repeat([]string{"0"}, max(0, 8-len(head)-len(tail)))
	return strings.Join(slices.Concat(head, zeros, tail), ":")
}
