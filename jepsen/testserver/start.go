package testserver

import (
	"net"
	"slices"
	"strconv"
	"time"

	"odradek/netio/loopback"
)

const (
	startTimeout = time.Minute
	pollInterval = 25 * time.Millisecond
)

// freePorts returns n distinct loopback ports that are not in use.
func freePorts(n int) (ports []int, err error) {
	for len(ports) < n {
		address, err := loopback.FreeAddress()
		if err != nil {
			return nil, err
		}
		_, text, _ := net.SplitHostPort(address) // a listener's address is valid
		if port, _ := strconv.Atoi(text); !slices.Contains(ports, port) {
			ports = append(ports, port)
		}
	}
	return ports, nil
}
