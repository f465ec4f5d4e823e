package s3

import (
	"fmt"
	"net/http"
	"os"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"odradek/connect"
)

var credentialSettings = []connect.Setting{
	{Name: "aws.access.key.id", Doc: "The access key. By default, the worker's AWS_ACCESS_KEY_ID."},
	{Name: "aws.secret.access.key", Type: connect.Password, Doc: "The secret of the access key."},
	{Name: "aws.session.token", Type: connect.Password, Doc: "The token of a temporary access key."},
	{Name: "aws.credentials.file", Doc: "An AWS credentials file in an allowed directory."},
	{Name: "aws.profile", Default: "default", Doc: "The profile in that file."},
	{Name: "aws.instance.credentials.enable", Type: connect.Boolean, Default: "false",
		Doc: "Use the role of the instance, container or pod. Its endpoint must be an allowed host."},
}

func validateCredentials(c connect.Config) error {
	static, file := c.String("aws.access.key.id") != "", c.String("aws.credentials.file") != ""
	switch {
	case static && c.String("aws.secret.access.key") == "":
		return invalid("aws.secret.access.key", "is required with aws.access.key.id")
	case !static && c.String("aws.secret.access.key")+c.String("aws.session.token") != "":
		return invalid("aws.access.key.id", "is required with a secret or a session token")
	case !file && c.Has("aws.profile"):
		return invalid("aws.credentials.file", "is required with aws.profile")
	case static && file, (static || file) && c.Bool("aws.instance.credentials.enable"):
		return invalid("aws.access.key.id", "set only one of aws.access.key.id, "+
			"aws.credentials.file and aws.instance.credentials.enable")
	}
	return nil
}

// newCredentials uses the one source that c selects, and never falls back to another.
func newCredentials(c connect.Config, access connect.Access, transport http.RoundTripper) (
	*credentials.Credentials, error,
) {
	if c.Bool("aws.instance.credentials.enable") {
		client := &http.Client{Transport: transport, Timeout: responseTimeout}
		return credentials.New(&credentials.IAM{Client: client}), nil
	}
	if id := c.String("aws.access.key.id"); id != "" {
		return credentials.NewStaticV4(
			id, c.String("aws.secret.access.key"), c.String("aws.session.token")), nil
	}
	lookup, source := os.Getenv, "the worker's environment"
	if path := c.String("aws.credentials.file"); path != "" {
		contents, err := access.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("aws.credentials.file: %w", err)
		}
		profile := readProfile(string(contents), c.String("aws.profile"))
		lookup = func(name string) string { return profile[name] }
		source = fmt.Sprintf("profile %q of %s", c.String("aws.profile"), path)
	}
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
