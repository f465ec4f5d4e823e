package s3client

import (
	"cmp"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

func (o Config) stsRegion() string { return cmp.Or(o.STSRegion, o.Region) }

func (o Config) stsEndpoint() string {
	address, _ := EnvironmentEndpoint("STS")
	return cmp.Or(address, awsEndpoint("sts", o.stsRegion()))
}

// assumedRole assumes a role with base credentials that may themselves expire.
type assumedRole struct {
	credentials.STSAssumeRole
	base *credentials.Credentials
}

func (o Config) assumeRole(
	client *http.Client, base *credentials.Credentials,
) *credentials.Credentials {
	return credentials.New(&assumedRole{base: base, STSAssumeRole: credentials.STSAssumeRole{
		Client: client, STSEndpoint: o.stsEndpoint(), Options: credentials.STSAssumeRoleOptions{
			Location:        o.stsRegion(),
			RoleARN:         o.RoleARN,
			RoleSessionName: o.RoleSessionName,
			ExternalID:      o.RoleExternalID,
		}}})
}

// RetrieveWithCredContext implements credentials.Provider.
func (r *assumedRole) RetrieveWithCredContext(cc *credentials.CredContext) (
	credentials.Value, error,
) {
	base, err := r.base.GetWithContext(cc)
	if err != nil {
		return base, err
	}
	r.Options.AccessKey, r.Options.SecretKey = base.AccessKeyID, base.SecretAccessKey
	r.Options.SessionToken = base.SessionToken
	return r.STSAssumeRole.RetrieveWithCredContext(cc)
}

// webIdentity exchanges the token that the environment names, as in a pod on EKS.
func (o Config) webIdentity(client *http.Client, tokenFile string) *credentials.Credentials {
	return credentials.New(&credentials.STSWebIdentity{
		Client: client, STSEndpoint: o.stsEndpoint(), RoleARN: os.Getenv("AWS_ROLE_ARN"),
		GetWebIDTokenExpiry: func() (*credentials.WebIdentityToken, error) {
			token, err := os.ReadFile(tokenFile)
			return &credentials.WebIdentityToken{Token: strings.TrimSpace(string(token))}, err
		}})
}

func instanceRole(access Access) *credentials.Credentials {
	local := access.Transport.Clone()
	local.Proxy = func(r *http.Request) (*url.URL, error) {
		switch {
		case r.URL.Scheme != "http":
			return access.Transport.Proxy(r)
		case access.CheckURL != nil:
			return nil, access.CheckURL(r.URL)
		}
		return nil, nil // a link-local endpoint: a proxy would return its own role
	}
	client := &http.Client{Transport: local, Timeout: requestTimeout}
	return credentials.New(&credentials.IAM{Client: client})
}
