package s3client

import (
	"cmp"
	"errors"
	"net/url"
	"os"
	"regexp"
	"strings"
)

var regionName = regexp.MustCompile(`^[\w-]{1,63}$`)

// CheckRegion returns an error unless region can be part of a host name.
func CheckRegion(region string) error {
	if !regionName.MatchString(region) {
		return errors.New("must be a region name, such as eu-west-1")
	}
	return nil
}

// EnvironmentEndpoint returns the endpoint that the environment selects for a service, such as
// "S3", and the variable that has it. Both are empty if there is none. The rules are those of AWS's
// SDKs.
func EnvironmentEndpoint(service string) (address, variable string) {
	if strings.EqualFold(os.Getenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"), "true") {
		return "", ""
	}
	for _, name := range []string{"AWS_ENDPOINT_URL_" + service, "AWS_ENDPOINT_URL"} {
		if value := os.Getenv(name); value != "" {
			return value, name
		}
	}
	return "", ""
}

// parseEndpoint parses the address of an S3 server. An empty one means that of AWS in the region.
func parseEndpoint(address, region string) (*url.URL, error) {
	u, err := url.Parse(cmp.Or(address, awsEndpoint("s3", region)))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" ||
		strings.TrimSuffix(u.String(), "/") != u.Scheme+"://"+u.Host {
		return nil, errors.New("must be http(s)://HOST[:PORT], without a user or a path")
	}
	return u, nil
}

func awsEndpoint(service, region string) string {
	address := "https://" + service + "." + region + ".amazonaws.com"
	if strings.HasPrefix(region, "cn-") {
		address += ".cn"
	}
	return address
}
