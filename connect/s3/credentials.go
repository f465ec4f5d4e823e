package s3

import (
	"odradek/connect"
	"odradek/netio/objectstore/s3client"
)

const (
	providerClass = "s3.credentials.provider.class"
	stsPrefix     = "s3.credentials.provider.sts."
)

// providers maps the simple names of Java's credentials providers to sources of credentials.
var providers = map[string]s3client.Source{
	"": "default", "DefaultAWSCredentialsProviderChain": "default",
	"DefaultCredentialsProvider": "default", "EnvironmentVariableCredentialsProvider": "keys",
	"AWSStaticCredentialsProvider": "keys", "StaticCredentialsProvider": "keys",
	"ProfileCredentialsProvider": "file", "AwsAssumeRoleCredentialsProvider": "role",
	"WebIdentityTokenCredentialsProvider": "web", "WebIdentityTokenFileCredentialsProvider": "web",
	"InstanceProfileCredentialsProvider": "instance", "ContainerCredentialsProvider": "instance",
	"EC2ContainerCredentialsProviderWrapper": "instance", "AnonymousCredentialsProvider": "none",
}

var credentialSettings = []connect.Setting{
	{Name: providerClass, Type: connect.Class,
		Doc: "The class name of a provider of the AWS SDK, or of Confluent's. It selects one " +
			"source of credentials."},
	{Name: "aws.access.key.id", Doc: "The access key. By default, the worker's AWS_ACCESS_KEY_ID.",
		Aliases: []string{"s3.access.key", "s3.access.key.id"}},
	{Name: "aws.secret.access.key", Type: connect.Password, Doc: "The secret of the access key.",
		Aliases: []string{"s3.secret.key", "s3.secret.access.key"}},
	{Name: "aws.session.token", Type: connect.Password, Doc: "The token of a temporary access key."},
	{Name: "aws.credentials.file",
		Doc: "An AWS credentials file with static keys, in an allowed directory. It is read again " +
			"when it changes."},
	{Name: "aws.profile", Default: "default", Doc: "The profile in that file."},
	{Name: "aws.instance.credentials.enable", Type: connect.Boolean, Default: "false",
		Doc: "Use the role of the instance, container or pod. Its endpoint must be an allowed " +
			"host. Instance metadata is never contacted without this setting."},
}

var roleSettings = []connect.Setting{
	{Name: stsPrefix + "role.arn", Aliases: []string{"sts.role.arn"},
		Doc: "A role to assume with the credentials. The STS endpoint must be an allowed host, as " +
			"for a web identity. It is sts.REGION.amazonaws.com, or the worker's " +
			"AWS_ENDPOINT_URL_STS or AWS_ENDPOINT_URL."},
	{Name: stsPrefix + "role.session.name", Aliases: []string{"sts.role.session.name"},
		Default: "odradek-connect", Doc: "The name of the role's session."},
	{Name: stsPrefix + "role.external.id", Aliases: []string{"sts.role.external.id"},
		Type: connect.Password, Doc: "The external ID that the role requires."},
	{Name: stsPrefix + "region", Doc: "The region of the STS endpoint. By default, s3.region."},
}

func validateCredentials(c connect.Config) error {
	o := clientConfig(c)
	switch regionErr := s3client.CheckRegion(o.STSRegion); {
	case o.Source == "":
		return invalid(providerClass, "Java classes cannot be loaded; use DefaultCredentialsProvider "+
			"with aws.access.key.id, aws.credentials.file or "+stsPrefix+"role.arn")
	case o.Source == "instance" && o.AccessKeyID == "" && o.File == "" && !o.Instance:
		return invalid(providerClass,
			"instance metadata is contacted only with aws.instance.credentials.enable=true")
	case o.Source == "role" && o.RoleARN == "":
		return invalid(stsPrefix+"role.arn", "is required with AwsAssumeRoleCredentialsProvider")
	case c.String(stsPrefix+"region") != "" && regionErr != nil:
		return invalid(stsPrefix+"region", regionErr.Error())
	}
	return nil
}
