package kraft

import (
	"encoding/binary"
	"net/netip" //tidy:allow banned-import it only parses addresses

	"odradek/core/kafka"
)

// encodePrincipal encodes a principal in Kafka's inter-node format: a version, then a struct of
// compact strings.
//
//	+---------+---------------+---------------+----------------+------+
//	| int16 0 | type, compact | name, compact | token? 1 byte  | tags |
//	+---------+---------------+---------------+----------------+------+
func encodePrincipal(c *kafka.Caller) []byte {
	bytes := []byte{0, 0}
	for _, text := range []string{c.Principal.Type, c.Principal.Name} {
		bytes = binary.AppendUvarint(bytes, uint64(len(text))+1)
		bytes = append(bytes, text...)
	}
	if c.ByToken {
		return append(bytes, 1, 0)
	}
	return append(bytes, 0, 0)
}

// parsePrincipal is the inverse of encodePrincipal.
func parsePrincipal(bytes []byte) (c kafka.Caller, ok bool) {
	if len(bytes) < 2 || bytes[0] != 0 || bytes[1] != 0 {
		return c, false
	}
	bytes = bytes[2:]
	for _, text := range []*string{&c.Principal.Type, &c.Principal.Name} {
		length, n := binary.Uvarint(bytes)
		if n <= 0 || length == 0 || length-1 > uint64(len(bytes)-n) {
			return c, false
		}
		*text = string(bytes[n : n+int(length-1)])
		bytes = bytes[n+int(length-1):]
	}
	c.ByToken = len(bytes) > 0 && bytes[0] != 0
	return c, len(bytes) >= 2
}

// encodeClientHost returns the 4 or 16 bytes of an IP address. A host that is not an IP address is
// encoded as 0.0.0.0.
func encodeClientHost(host string) []byte {
	address, err := netip.ParseAddr(host)
	if err != nil {
		address = netip.IPv4Unspecified()
	}
	return address.Unmap().AsSlice()
}

// parseClientHost is the inverse of encodeClientHost.
func parseClientHost(bytes []byte) (host string, ok bool) {
	address, ok := netip.AddrFromSlice(bytes)
	return address.Unmap().String(), ok
}
