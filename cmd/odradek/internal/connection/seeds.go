package connection

import (
	"cmp"
	"net"
	"strconv"
	"strings"

	"odradek/cmd/internal/cli"
)

// Seeds returns the bootstrap addresses from the flag, a worker's properties, the profile, the
// environment, the properties file or the default, in that order of precedence. Call Load first.
func (k *Connector) Seeds() ([]string, error) {
	text := k.explicitBootstrap()
	if text == "" && k.profile.Name == "" {
		text = k.Console.Getenv(cli.BootstrapVariable)
	}
	if text == "" && k.Security != nil && k.Security.bootstrap != "" {
		return parseSeeds(k.Security.bootstrap, true)
	}
	return parseSeeds(cmp.Or(text, bootstrapDefault), k.Properties != nil)
}

// Target names the cluster and its profile, for a prompt. It is empty unless Load has succeeded.
func (k *Connector) Target() string {
	seeds, err := k.Seeds()
	if err != nil || k.Security == nil {
		return ""
	}
	return "the cluster at " + k.profile.label(strings.Join(seeds, ","))
}

func (k *Connector) explicitBootstrap() string {
	return cmp.Or(k.Bootstrap, k.Properties["bootstrap.servers"])
}

// parseSeeds parses a list of addresses. Like Java clients, it ignores a prefix such as SSL:// in
// a file. Elsewhere it allows only PLAINTEXT://, because a prefix does not enable TLS.
func parseSeeds(text string, inFile bool) (seeds []string, err error) {
	for seed := range strings.SplitSeq(text, ",") {
		seed = strings.TrimSpace(seed)
		if protocol, address, ok := strings.Cut(seed, "://"); ok && (inFile || protocol == "PLAINTEXT") {
			seed = strings.TrimSpace(address)
		}
		if seed == "" {
			continue
		}
		isNodeID := strings.Trim(seed, "0123456789") == "" && seed != "0"
		if !strings.Contains(seed, ":") && !isNodeID || strings.HasSuffix(seed, "]") {
			seed += ":" + portDefault
		}
		host, port, err := net.SplitHostPort(seed)
		if err == nil {
			_, err = strconv.ParseUint(port, 10, 16)
		}
		if err != nil || host == "" || strings.ContainsAny(host, " \t\r\n\"'") {
			return nil, cli.Usagef("invalid address %q: expected HOST:PORT, such as %s",
				seed, bootstrapDefault)
		}
		seeds = append(seeds, seed)
	}
	if len(seeds) == 0 {
		return nil, cli.Usagef("the bootstrap list is empty: expected HOST:PORT, such as %s",
			bootstrapDefault)
	}
	return seeds, nil
}
