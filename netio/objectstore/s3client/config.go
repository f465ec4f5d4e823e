package s3client

import (
	"encoding/base64"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7/pkg/encrypt"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// Config holds the settings of a client, some of which are secret.
type Config struct {
	// Endpoint is empty for that of EnvironmentEndpoint, or else that of AWS.
	Bucket, Region, Endpoint string
	// VirtualHosts puts the bucket in the host of URLs instead of their path.
	VirtualHosts bool
	Retries      int

	Source                                     Source
	AccessKeyID, SecretAccessKey, SessionToken string
	File, Profile                              string
	// Instance selects the role of the instance, container or pod.
	Instance bool
	// RoleARN, if set, is assumed with the selected credentials.
	RoleARN, RoleSessionName, RoleExternalID string
	// STSRegion is the region of the endpoint for roles and web identities. It defaults to Region.
	STSRegion string

	// Encryption is empty, AES256 or aws:kms. CustomerKey is in base64.
	Encryption, KMSKeyID, CustomerKey string

	Names Names
}

// Names are the caller's names for its settings and its environment, for error messages.
type Names struct {
	Bucket, Region, Endpoint, Authorities                         string
	Source, AccessKeyID, SecretAccessKey, File, Profile, Instance string
	Encryption, KMSKeyID, CustomerKey                             string
	Environment                                                   string
	// Permissions are those that the caller needs.
	Permissions string
}

// SettingError describes an invalid setting, without its value.
type SettingError struct{ Name, Reason string }

// Error implements error.
func (e *SettingError) Error() string { return e.Name + ": " + e.Reason }

// Check returns the invalid settings. It reads no file.
func (o Config) Check() (invalid []*SettingError) {
	if _, problem := o.endpoint(); problem != nil {
		invalid = append(invalid, problem)
	}
	if _, problem := o.encryption(); problem != nil {
		invalid = append(invalid, problem)
	}
	if name, reason := o.conflict(); name != "" {
		invalid = append(invalid, &SettingError{name, reason})
	}
	return invalid
}

func (o Config) endpoint() (*url.URL, *SettingError) {
	if err := s3utils.CheckValidBucketName(o.Bucket); err != nil {
		return nil, &SettingError{o.Names.Bucket, err.Error()}
	}
	if err := CheckRegion(o.Region); err != nil {
		return nil, &SettingError{o.Names.Region, err.Error()}
	}
	address, variable := o.Endpoint, ""
	if address == "" {
		address, variable = EnvironmentEndpoint("S3")
	}
	endpoint, err := parseEndpoint(address, o.Region)
	if err != nil && variable != "" {
		return nil, &SettingError{o.Names.Endpoint, "defaults to " + variable + ", which " + err.Error()}
	} else if err != nil {
		return nil, &SettingError{o.Names.Endpoint, err.Error()}
	}
	return endpoint, nil
}

// encryption returns the encryption of new objects, or nil for that of the bucket.
func (o Config) encryption() (encrypt.ServerSide, *SettingError) {
	switch own := strings.TrimSpace(o.CustomerKey); {
	case o.KMSKeyID != "" && o.Encryption != "aws:kms":
		return nil, &SettingError{o.Names.KMSKeyID, "requires " + o.Names.Encryption + "=aws:kms"}
	case own != "":
		key, malformed := base64.StdEncoding.DecodeString(own)
		encryption, err := encrypt.NewSSEC(key)
		if malformed != nil || err != nil || o.Encryption != "AES256" {
			return nil, &SettingError{o.Names.CustomerKey,
				"must be 32 bytes in base64, with " + o.Names.Encryption + "=AES256"}
		}
		return encryption, nil
	case o.Encryption == "aws:kms":
		encryption, _ := encrypt.NewSSEKMS(o.KMSKeyID, nil) // only a context can be invalid
		return encryption, nil
	case o.Encryption == "AES256":
		return encrypt.NewSSE(), nil
	}
	return nil, nil
}
