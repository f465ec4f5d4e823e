package s3

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"odradek/connect"
)

const (
	providerClass = "s3.credentials.provider.class"
	tokenVariable = "AWS_WEB_IDENTITY_TOKEN_FILE"
)

// providers maps the simple names of Java's credentials providers to sources of credentials.
var providers = map[string]string{
	"": "default", "DefaultAWSCredentialsProviderChain": "default",
	"DefaultCredentialsProvider": "default", "EnvironmentVariableCredentialsProvider": "keys",
	"AWSStaticCredentialsProvider": "keys", "StaticCredentialsProvider": "keys",
	"ProfileCredentialsProvider": "file", "AwsAssumeRoleCredentialsProvider": "role",
	"WebIdentityTokenCredentialsProvider": "web", "WebIdentityTokenFileCredentialsProvider": "web",
	"InstanceProfileCredentialsProvider": "instance", "ContainerCredentialsProvider": "instance",
	"EC2ContainerCredentialsProviderWrapper": "instance", "AnonymousCredentialsProvider": "none",
}

var credentialSettings = []connect.Setting{
	{Name: providerClass, Type: connect.Class, Doc: "A provider of the AWS SDK, or Confluent's."},
	{Name: "aws.access.key.id", Doc: "The access key. By default, the worker's AWS_ACCESS_KEY_ID.",
		Aliases: []string{"s3.access.key", "s3.access.key.id"}},
	{Name: "aws.secret.access.key", Type: connect.Password, Doc: "The secret of the access key.",
		Aliases: []string{"s3.secret.key", "s3.secret.access.key"}},
	{Name: "aws.session.token", Type: connect.Password, Doc: "The token of a temporary access key."},
	{Name: "aws.credentials.file", Doc: "An AWS credentials file in an allowed directory."},
	{Name: "aws.profile", Default: "default", Doc: "The profile in that file."},
	{Name: "aws.instance.credentials.enable", Type: connect.Boolean, Default: "false",
		Doc: "Use the role of the instance, container or pod. Its endpoint must be an allowed host."},
}

func validateCredentials(c connect.Config) error {
	static, file := c.String("aws.access.key.id") != "", c.String("aws.credentials.file") != ""
	switch provider := providers[simpleName(c.String(providerClass))]; {
	case provider == "":
		return invalid(providerClass, "Java classes cannot be loaded; use DefaultCredentialsProvider "+
			"with aws.access.key.id, aws.credentials.file or "+stsPrefix+"role.arn")
	case provider == "instance" && !static && !file && !c.Bool("aws.instance.credentials.enable"):
		return invalid(providerClass,
			"instance metadata is contacted only with aws.instance.credentials.enable=true")
	case provider == "role" && c.String(stsPrefix+"role.arn") == "":
		return invalid(stsPrefix+"role.arn", "is required with AwsAssumeRoleCredentialsProvider")
	case c.String(stsPrefix+"region") != "" && !regionName.MatchString(stsRegion(c)):
		return invalid(stsPrefix+"region", "must be a region name, such as eu-west-1")
	case static && c.String("aws.secret.access.key") == "":
		return invalid("aws.secret.access.key", "is required with aws.access.key.id")
	case !static && c.String("aws.secret.access.key")+c.String("aws.session.token") != "":
		return invalid("aws.access.key.id", "is required with a secret or a session token")
	case !file && provider != "file" && c.Has("aws.profile"):
		return invalid("aws.credentials.file", "is required with aws.profile")
	case static && file, (static || file) && c.Bool("aws.instance.credentials.enable"):
		return invalid("aws.access.key.id", "set only one of aws.access.key.id, "+
			"aws.credentials.file and aws.instance.credentials.enable")
	}
	return nil
}

// newCredentials uses the one source that c selects, and never falls back to another.
func newCredentials(c connect.Config, access connect.Access, transport *http.Transport) (
	base *credentials.Credentials, err error,
) {
	client := &http.Client{Transport: transport, Timeout: responseTimeout}
	provider, token := providers[simpleName(c.String(providerClass))], os.Getenv(tokenVariable)
	switch id, file := c.String("aws.access.key.id"), c.String("aws.credentials.file"); {
	case c.Bool("aws.instance.credentials.enable"):
		base = instanceRole(access, transport)
	case id != "" || provider == "none":
		base = credentials.NewStaticV4(
			id, c.String("aws.secret.access.key"), c.String("aws.session.token"))
	case file != "" || provider == "file":
		base, err = fileKeys(c, access)
	case provider == "web" && token == "":
		err = fmt.Errorf("%s needs %s in the worker's environment", providerClass, tokenVariable)
	case provider == "web", provider != "keys" && token != "" && os.Getenv("AWS_ACCESS_KEY_ID") == "":
		base = webIdentity(c, client, token)
	default:
		base, err = staticKeys("the worker's environment", os.Getenv)
	}
	if err != nil || c.String(stsPrefix+"role.arn") == "" {
		return base, err
	}
	return assumeRole(c, client, base), nil
}

func fileKeys(c connect.Config, access connect.Access) (*credentials.Credentials, error) {
	path, name := c.String("aws.credentials.file"), c.String("aws.profile")
	if path == "" {
		path = cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"),
			filepath.Join(os.Getenv("HOME"), ".aws", "credentials"))
		if !c.Has("aws.profile") {
			name = cmp.Or(os.Getenv("AWS_PROFILE"), name)
		}
	}
	contents, err := access.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("aws.credentials.file: %w", err)
	}
	profile := readProfile(string(contents), name)
	return staticKeys(fmt.Sprintf("profile %q of %s", name, path),
		func(key string) string { return profile[key] })
}

func staticKeys(source string, lookup func(string) string) (*credentials.Credentials, error) {
	id, secret := lookup("AWS_ACCESS_KEY_ID"), lookup("AWS_SECRET_ACCESS_KEY")
	if id == "" || secret == "" {
		return nil, fmt.Errorf("%s lacks AWS_ACCESS_KEY_ID or AWS_SECRET_ACCESS_KEY; add them, or set "+
			"aws.access.key.id, aws.credentials.file or aws.instance.credentials.enable", source)
	}
	return credentials.NewStaticV4(id, secret, lookup("AWS_SESSION_TOKEN")), nil
}

// readProfile returns one section of a credentials file, with its keys in upper case. It replaces
// the MinIO client's file reader, which would bypass connect.Access and run any credential_process
// in the file.
func readProfile(contents, name string) map[string]string {
	profile, inside := map[string]string{}, false
	for line := range strings.Lines(strings.TrimPrefix(contents, "\uFEFF")) {
		if section, ok := strings.CutPrefix(strings.TrimSpace(line), "["); ok {
			section, _, _ = strings.Cut(section, "]")
			inside = strings.TrimPrefix(strings.TrimSpace(section), "profile ") == name
		} else if key, value, ok := strings.Cut(line, "="); ok && inside {
			profile[strings.ToUpper(strings.TrimSpace(key))] = strings.TrimSpace(value)
		}
	}
	return profile
}
