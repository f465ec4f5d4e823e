package acl

import (
	"net/netip" //tidy:allow banned-import it only parses addresses
	"strconv"
	"strings"
)

// IsNetwork reports whether the host of an entry is meant as a CIDR range (KIP-1276).
func IsNetwork(host string) bool { return strings.Contains(host, "/") }

// ParseNetwork parses a CIDR range. It also accepts the spellings that only Apache Kafka accepts,
// such as leading zeros, because a DENY entry that Kafka stored must keep its effect.
func ParseNetwork(host string) (network netip.Prefix, ok bool) {
	text, length, found := strings.Cut(host, "/")
	if !found {
		return netip.Prefix{}, false
	}
	bits, err := strconv.Atoi(length)
	if err != nil {
		return netip.Prefix{}, false
	}
	var address netip.Addr
	if !strings.Contains(text, ":") {
		address = parseIPv4(text)
	} else if address, err = netip.ParseAddr(strings.Trim(text, "[]")); err != nil {
		return netip.Prefix{}, false
	}
	network = netip.PrefixFrom(address, bits)
	return network.Masked(), network.IsValid() && !address.Is4In6()
}

// parseIPv4 parses four decimal numbers, and returns the zero address for other text.
func parseIPv4(text string) netip.Addr {
	var octets [4]byte
	for i := range octets {
		part, rest, more := strings.Cut(text, ".")
		n, err := strconv.ParseUint(part, 10, 8)
		if err != nil || more != (i < len(octets)-1) {
			return netip.Addr{}
		}
		octets[i], text = byte(n), rest
	}
	return netip.AddrFrom4(octets)
}

// inNetwork reports whether host is a CIDR range that contains the subject's address.
func (s *Subject) inNetwork(host string) bool {
	if !IsNetwork(host) {
		return false
	}
	network, ok := ParseNetwork(host)
	return ok && network.Contains(s.address)
}

// networks visits the ACLs of a pattern and a principal whose CIDR range contains the subject.
func (s *search) networks(pattern Pattern, principal string) {
	e := s.entries.After(Entry{Pattern: pattern, Principal: principal})
	for ; e != nil && e.Pattern == pattern && e.Principal == principal; e = s.entries.After(*e) {
		if s.subject.inNetwork(e.Host) {
			s.entry(e)
		}
	}
}
