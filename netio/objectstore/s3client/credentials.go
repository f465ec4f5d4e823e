package s3client

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// TokenVariable is the environment variable that names the file of a web identity token.
const TokenVariable = "AWS_WEB_IDENTITY_TOKEN_FILE"

// requestTimeout limits a request for credentials.
const requestTimeout = time.Minute

// Source selects the credentials when Config has no access key, file or Instance.
type Source string

// Any other Source means the keys in the environment or, if it has none, its web identity.
const (
	Keys        Source = "keys" // the keys in the environment
	File        Source = "file" // the shared credentials file
	WebIdentity Source = "web"
	Anonymous   Source = "none"
)

// conflict returns the name of a setting that is missing or conflicts with another, and the reason.
// Both are empty if the options are valid.
func (o Config) conflict() (setting, reason string) {
	static, file, names := o.AccessKeyID != "", o.File != "", o.Names
	switch {
	case static && o.SecretAccessKey == "":
		return names.SecretAccessKey, "is required with " + names.AccessKeyID
	case !static && o.SecretAccessKey+o.SessionToken != "":
		return names.AccessKeyID, "is required with a secret or a session token"
	case !file && o.Source != File && o.Profile != "":
		return names.File, "is required with " + names.Profile
	case static && file, (static || file) && o.Instance:
		return names.AccessKeyID, fmt.Sprintf("set only one of %s, %s and %s",
			names.AccessKeyID, names.File, names.Instance)
	}
	return "", ""
}

// credentials returns the credentials of the one source that o selects. It makes no request.
func (o Config) credentials(access Access) (base *credentials.Credentials, err error) {
	client := &http.Client{Transport: access.Transport, Timeout: requestTimeout}
	switch token := os.Getenv(TokenVariable); {
	case o.Instance:
		base = instanceRole(access)
	case o.AccessKeyID != "" || o.Source == Anonymous:
		base = credentials.NewStaticV4(o.AccessKeyID, o.SecretAccessKey, o.SessionToken)
	case o.File != "" || o.Source == File:
		base, err = o.fileKeys(access)
	case o.Source == WebIdentity && token == "":
		err = fmt.Errorf("%s needs %s in %s", o.Names.Source, TokenVariable, o.Names.Environment)
	case o.Source == WebIdentity,
		o.Source != Keys && token != "" && os.Getenv("AWS_ACCESS_KEY_ID") == "":
		base = o.webIdentity(client, token)
	default:
		var keys credentials.Value
		keys, err = o.lookUpKeys(o.Names.Environment, os.Getenv)
		base = credentials.New(&credentials.Static{Value: keys})
	}
	if err != nil || o.RoleARN == "" {
		return base, err
	}
	return o.assumeRole(client, base), nil
}

func (o Config) fileKeys(access Access) (*credentials.Credentials, error) {
	path, name := o.File, cmp.Or(o.Profile, "default")
	if path == "" {
		path = cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"),
			filepath.Join(os.Getenv("HOME"), ".aws", "credentials"))
		name = cmp.Or(o.Profile, os.Getenv("AWS_PROFILE"), name)
	}
	read := func() (credentials.Value, error) {
		contents, err := access.ReadFile(path)
		if err != nil {
			return credentials.Value{}, fmt.Errorf("%s: %w", o.Names.File, err)
		}
		profile := readProfile(string(contents), name)
		return o.lookUpKeys(fmt.Sprintf("profile %q of %s", name, path),
			func(key string) string { return profile[key] })
	}
	keys, err := read()
	return credentials.New(&rotatingKeys{read: read, keys: keys}), err
}

func (o Config) lookUpKeys(source string, lookup func(string) string) (credentials.Value, error) {
	id, secret := lookup("AWS_ACCESS_KEY_ID"), lookup("AWS_SECRET_ACCESS_KEY")
	if id == "" || secret == "" {
		return credentials.Value{}, fmt.Errorf("%s lacks AWS_ACCESS_KEY_ID or AWS_SECRET_ACCESS_KEY; "+
			"add them, or set %s, %s or %s", source, o.Names.AccessKeyID, o.Names.File, o.Names.Instance)
	}
	return credentials.Value{AccessKeyID: id, SecretAccessKey: secret,
		SessionToken: lookup("AWS_SESSION_TOKEN"), SignerType: credentials.SignatureV4}, nil
}

// readProfile returns one section of a credentials file, with its keys in upper case. It replaces
// the MinIO client's file reader, which would bypass Access.ReadFile and run any credential_process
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
