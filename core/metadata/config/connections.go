package config

import (
	"net/netip" //tidy:allow banned-import it only parses addresses
	"strconv"
	"strings"
)

// MaxConnectionsOverrides replaces MaxConnectionsPerIP for some addresses.
const MaxConnectionsOverrides = "max.connections.per.ip.overrides"

func connectionDefinitions() []Definition {
	return []Definition{{Name: MaxConnectionsOverrides, Type: String,
		Update: ClusterWide,
		Doc: "Per-address overrides of " + MaxConnectionsPerIP +
			", as a comma-separated list of ADDRESS:COUNT. ADDRESS is an IP address or localhost."}}
}

// HostLimits returns max.connections.per.ip.overrides by IP address, in canonical form. It rejects
// host names other than localhost, because settings are applied without DNS lookups.
func (l Layers) HostLimits() (map[string]int, error) {
	value, _, _ := l.BrokerValue(MaxConnectionsOverrides)
	limits := map[string]int{}
	for _, item := range splitList(strings.TrimSuffix(value, ",")) {
		colon := strings.LastIndexByte(item, ':')
		host := strings.Trim(item[:max(colon, 0)], "[] ")
		count, badCount := strconv.ParseUint(strings.TrimSpace(item[colon+1:]), 10, 31)
		address, badAddress := netip.ParseAddr(host)
		switch {
		case badCount == nil && host == "localhost":
			limits["127.0.0.1"], limits["::1"] = int(count), int(count)
		case badCount == nil && badAddress == nil:
			limits[address.Unmap().String()] = int(count)
		default:
			return nil, invalid(MaxConnectionsOverrides, item,
				"expected ADDRESS:COUNT with an IP address, for example 192.0.2.7:200")
		}
	}
	return limits, nil
}
