package s3

import (
	"cmp"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"odradek/connect"
)

const stsPrefix = "s3.credentials.provider.sts."

var roleSettings = []connect.Setting{
	{Name: stsPrefix + "role.arn", Aliases: []string{"sts.role.arn"},
		Doc: "A role to assume with the credentials. The STS endpoint must be an allowed host."},
	{Name: stsPrefix + "role.session.name", Aliases: []string{"sts.role.session.name"},
		Default: "odradek-connect", Doc: "The name of the role's session."},
	{Name: stsPrefix + "role.external.id", Aliases: []string{"sts.role.external.id"},
		Type: connect.Password, Doc: "The external ID that the role requires."},
	{Name: stsPrefix + "region", Doc: "The region of the STS endpoint. By default, s3.region."},
}

func stsRegion(c connect.Config) string {
	return cmp.Or(c.String(stsPrefix+"region"), c.String("s3.region"))
}

func stsEndpoint(c connect.Config) string {
	return cmp.Or(os.Getenv("AWS_ENDPOINT_URL_STS"), awsEndpoint("sts", stsRegion(c)))
}

// assumedRole assumes a role with base credentials that may themselves expire.
type assumedRole struct {
	credentials.STSAssumeRole
	base *credentials.Credentials
}

func assumeRole(
	c connect.Config, client *http.Client, base *credentials.Credentials,
) *credentials.Credentials {
	return credentials.New(&assumedRole{base: base, STSAssumeRole: credentials.STSAssumeRole{
		Client: client, STSEndpoint: stsEndpoint(c), Options: credentials.STSAssumeRoleOptions{
			Location:        stsRegion(c),
			RoleARN:         c.String(stsPrefix + "role.arn"),
			RoleSessionName: c.String(stsPrefix + "role.session.name"),
			ExternalID:      c.String(stsPrefix + "role.external.id"),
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

// webIdentity exchanges the token that the worker's environment names, as in a pod on EKS.
func webIdentity(c connect.Config, client *http.Client, tokenFile string) *credentials.Credentials {
	return credentials.New(&credentials.STSWebIdentity{
		Client: client, STSEndpoint: stsEndpoint(c), RoleARN: os.Getenv("AWS_ROLE_ARN"),
		GetWebIDTokenExpiry: func() (*credentials.WebIdentityToken, error) {
			token, err := os.ReadFile(tokenFile)
			return &credentials.WebIdentityToken{Token: strings.TrimSpace(string(token))}, err
		}})
}

// instanceRole is used only with aws.instance.credentials.enable.
func instanceRole(access connect.Access, transport *http.Transport) *credentials.Credentials {
	local := transport.Clone()
	local.Proxy = func(r *http.Request) (*url.URL, error) {
		if r.URL.Scheme == "http" { // a link-local endpoint: a proxy would return its own role
			return nil, access.CheckURL(r.URL)
		}
		return transport.Proxy(r)
	}
	client := &http.Client{Transport: local, Timeout: responseTimeout}
	return credentials.New(&credentials.IAM{Client: client})
}
