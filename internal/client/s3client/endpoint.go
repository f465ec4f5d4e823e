package s3client

import (
	"cmp"
	"errors"
	"net/url"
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
