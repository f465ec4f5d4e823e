package cluster

import (
	"encoding/binary"
	"net/netip" //tidy:allow banned-import it only parses addresses

	"odradek/core/kafka"
)

// encodePrincipal writes a principal as Kafka's nodes send it to each other: a version, then a
// struct of compact strings.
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

// parsePrincipal reads what encodePrincipal wrote.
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

// encodeClientHost returns the 4 or 16 bytes of an IP address, or its text for a legacy controller.
// A caller without an IP address gets the unspecified one.
func encodeClientHost(host string, legacy bool) []byte {
	if legacy {
		return []byte(host)
	}
	address, err := netip.ParseAddr(host)
	if err != nil {
		address = netip.IPv4Unspecified()
	}
	return address.Unmap().AsSlice()
}

// parseClientHost reads what encodeClientHost wrote. The length does not tell the forms apart:
// "1::1" is also the bytes of 49.58.58.49. Only a sender that skipped ApiVersions may be legacy.
func parseClientHost(bytes []byte, maybeLegacy bool) string {
	address, isBinary := netip.AddrFromSlice(bytes)
	if _, err := netip.ParseAddr(string(bytes)); !isBinary || maybeLegacy && err == nil {
		return string(bytes)
	}
	return address.Unmap().String()
}
