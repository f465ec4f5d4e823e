package storage

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/netio/objectstore"
	"odradek/netio/objectstore/s3client"
)

const (
	pathStyle          = "remote.storage.s3.path.style.access.enabled"
	deletedRetentionMs = "remote.storage.deleted.retention.ms"
	roleARN            = "remote.storage.s3.role.arn"
	// hidden stands for a broker's sensitive value.
	hidden = "\x00"
)

// storeFlags are named after the broker's settings. None is a secret, which other users could read
// from the command line. fromBroker is set if the broker's value is the default.
var storeFlags = []struct {
	name, usage string
	fromBroker  bool
}{
	{config.RemoteStorageURL, "the store's `URL`: s3://bucket/prefix or file:///path", true},
	{config.RemoteRehearsalURL, "the `URL` of the store that a rehearsal reads", true},
	{config.RemoteS3Endpoint, "the S3 server's `URL`, such as https://host:9000", true},
	{config.RemoteS3Region, "the bucket's `REGION`", true},
	{pathStyle, "a `BOOL`; false puts the bucket in the host", true},
	{config.RemoteS3Checksum, "the checksum `TYPE`: crc32c or md5", true},
	{objectstore.EncryptionSetting, "the encryption `TYPE`: AES256 or aws:kms", true},
	{objectstore.KMSKeySetting, "the `KEY` for aws:kms", true},
	{config.RemoteS3CAFile, "a PEM `FILE` with the S3 server's authorities", false},
	{config.RemoteS3CredentialsSource, "`SOURCE`: keys, file, web, instance or none", false},
	{config.RemoteS3CredentialsFile, "an AWS credentials `FILE`", false},
	{config.RemoteS3Profile, "the `NAME` of a profile in that file", false},
	{roleARN, "the `ARN` of a role to assume", false},
}

func addStoreFlags(flags *pflag.FlagSet) {
	for _, f := range storeFlags {
		flags.String(f.name, "", f.usage)
	}
}

// storeSettings maps the names of broker settings to values.
type storeSettings map[string]string

// Get implements config.Overrides.
func (s storeSettings) Get(name string) (string, bool) { value, ok := s[name]; return value, ok }

func (s storeSettings) remote() config.RemoteStorage {
	return config.Layers{Broker: config.Nothing{}, AllBrokers: config.Nothing{}, Static: s}.Remote()
}

// givenSettings validates the flags. An empty value is rejected, so that an unset shell variable
// does not select the broker's store.
func givenSettings(flags *pflag.FlagSet) (storeSettings, error) {
	given := storeSettings{}
	for _, f := range storeFlags {
		if !flags.Changed(f.name) {
			continue
		}
		definition, _ := config.Broker(f.name)
		value, err := definition.Canonical(flags.Lookup(f.name).Value.String())
		if err == nil && value == "" {
			err = errors.New("the value is empty")
		} else if err == nil && strings.HasSuffix(f.name, ".url") {
			_, err = config.ParseRemoteURL(value)
		}
		if err != nil {
			return nil, cli.Usagef("--%s: %v", f.name, err)
		}
		given[f.name] = value
	}
	return given, nil
}

// addBrokerSettings adds the location of the broker's store to the settings that were given.
func (s *bucketSession) addBrokerSettings(ctx context.Context, given storeSettings) error {
	hint := "pass the store's URL with --" + config.RemoteStorageURL
	broker, err := s.brokerSettings(ctx)
	if err != nil {
		return &cli.Error{Message: "read the broker's settings: " + clierr.Message(err), Hint: hint,
			Cause: err}
	}
	if broker[config.RemoteStorageURL] == "" {
		return &cli.Error{Message: noBrokerStore, Hint: "start the nodes with it, or " + hint}
	}
	endpoint := broker[config.RemoteS3Endpoint]
	trusted, _ := s3client.EnvironmentEndpoint("S3")
	if given[config.RemoteS3Endpoint] == "" && endpoint != trusted {
		seeds, _ := s.k.Seeds() // the client was created with them
		if reason := distrust(endpoint, seeds); reason != "" {
			return &cli.Error{
				Message: fmt.Sprintf("the broker's S3 endpoint %s %s", endpoint, reason),
				Hint: "to send it requests with your credentials, pass --" + config.RemoteS3Endpoint + " " +
					cli.Quote(endpoint)}
		}
	}
	for _, f := range storeFlags {
		if !f.fromBroker || given[f.name] != "" || broker[f.name] == "" {
			continue
		} else if broker[f.name] == hidden {
			return &cli.Error{Message: "the broker hides its " + f.name + ", which is from a config" +
				" provider", Hint: "pass --" + f.name}
		}
		given[f.name] = broker[f.name]
	}
	s.rehearsed = given[config.RemoteRehearsalURL]
	return s.checkRehearsal(broker)
}

// brokerSettings returns the settings of the first broker that responds.
func (s *bucketSession) brokerSettings(ctx context.Context) (values storeSettings, err error) {
	err = errors.New("no broker is available")
	for _, b := range s.metadata.Brokers {
		if values, err = s.settingsOf(ctx, b.NodeID); err == nil {
			break
		}
	}
	return values, err
}

func (s *bucketSession) settingsOf(ctx context.Context, id int32) (storeSettings, error) {
	all, err := admin.DescribeConfigs(ctx, s.client.Broker(int(id)), kmsg.ConfigResourceTypeBroker,
		strconv.Itoa(int(id)))
	if err != nil {
		return nil, err
	}
	values := storeSettings{}
	for _, resource := range all {
		if resource.Err != nil {
			return nil, resource.Err
		}
		for _, c := range resource.Configs {
			if c.Value != nil {
				values[c.Key] = *c.Value
			} else if c.Sensitive {
				values[c.Key] = hidden
			}
		}
	}
	return values, nil
}

// distrust returns the reason why the user must confirm an endpoint that a broker has named, or "".
// A request does not reveal the secret key, but it does reveal the key ID and any session token.
func distrust(endpoint string, seeds []string) string {
	u, err := url.Parse(endpoint)
	if endpoint == "" || err != nil { // objectstore.Open rejects an invalid one
		return ""
	}
	if isLoopback(u.Hostname()) {
		for _, seed := range seeds {
			if host, _, _ := net.SplitHostPort(seed); !isLoopback(host) {
				return "is on the broker's machine, which may not be this one"
			}
		}
	} else if u.Scheme != "https" {
		return "does not use TLS"
	}
	return ""
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
