package netio

import (
	"fmt"
	"net"
	"strconv"

	"odradek/core/env"
)

// splitAddress parses host:port. The host may be empty, a name, an IPv4 address, or an IPv6 address
// in brackets.
func splitAddress(at env.Address) (host string, port uint16, err error) {
	host, portText, err := net.SplitHostPort(string(at))
	if err != nil {
		return "", 0, fmt.Errorf("address %q is not host:port: %w", at, err)
	}
	number, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return "", 0, fmt.Errorf("address %q: the port must be between 0 and 65535", at)
	}
	return host, uint16(number), nil
}
