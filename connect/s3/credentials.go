package s3

import (
	"cmp"

	"odradek/connect"
	"odradek/internal/security/awsauth"
)

const (
	providerClass = "s3.credentials.provider.class"
	stsPrefix     = "s3.credentials.provider.sts."
)

// providers maps the simple names of Java's credentials providers to sources of credentials.
var providers = map[string]awsauth.Source{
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

var roleSettings = []connect.Setting{
	{Name: stsPrefix + "role.arn", Aliases: []string{"sts.role.arn"},
		Doc: "A role to assume with the credentials. The STS endpoint must be an allowed host."},
	{Name: stsPrefix + "role.session.name", Aliases: []string{"sts.role.session.name"},
		Default: "odradek-connect", Doc: "The name of the role's session."},
	{Name: stsPrefix + "role.external.id", Aliases: []string{"sts.role.external.id"},
		Type: connect.Password, Doc: "The external ID that the role requires."},
	{Name: stsPrefix + "region", Doc: "The region of the STS endpoint. By default, s3.region."},
}

func credentialOptions(c connect.Config) awsauth.Options {
	o := awsauth.Options{
		Source:          providers[simpleName(c.String(providerClass))],
		AccessKeyID:     c.String("aws.access.key.id"),
		SecretAccessKey: c.String("aws.secret.access.key"),
		SessionToken:    c.String("aws.session.token"),
		File:            c.String("aws.credentials.file"),
		Instance:        c.Bool("aws.instance.credentials.enable"),
		RoleARN:         c.String(stsPrefix + "role.arn"),
		RoleSessionName: c.String(stsPrefix + "role.session.name"),
		RoleExternalID:  c.String(stsPrefix + "role.external.id"),
		STSRegion:       cmp.Or(c.String(stsPrefix+"region"), c.String("s3.region")),
		Names: awsauth.Names{Source: providerClass, AccessKeyID: "aws.access.key.id",
			SecretAccessKey: "aws.secret.access.key", File: "aws.credentials.file",
			Profile: "aws.profile", Instance: "aws.instance.credentials.enable",
			Environment: "the worker's environment"},
	}
	if c.Has("aws.profile") {
		o.Profile = c.String("aws.profile")
	}
	return o
}

func validateCredentials(c connect.Config) error {
	o := credentialOptions(c)
	switch regionErr := awsauth.CheckRegion(o.STSRegion); {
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
	if setting, reason := o.Conflict(); setting != "" {
		return invalid(setting, reason)
	}
	return nil
}
