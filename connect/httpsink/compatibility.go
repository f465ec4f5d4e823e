package httpsink

import (
	"slices"

	"odradek/connect"
	"odradek/connect/internal/javaconfig"
)

// isAiven reports whether c is written for Aiven's sink, which has other defaults.
func isAiven(c connect.Config) bool {
	return c.Has("http.authorization.type") || c.Has("batching.enabled")
}

// aivenSettings are the settings of Aiven's sink that are not aliases.
var aivenSettings = []connect.Setting{
	{Name: "http.authorization.type", Values: []string{"NONE", "STATIC", "OAUTH2"},
		Doc: "Aiven's auth.type. It selects Aiven's defaults for batches, decimals and tombstones."},
	{Name: "http.headers.authorization", Type: connect.Password, Doc: "The header for STATIC."},
	{Name: "http.headers.content.type", Aliases: []string{"request.content.type"},
		Doc: "The Content-Type header."},
	{Name: "http.headers.additional", Type: connect.Password, Doc: "Headers, as NAME:VALUE,..."},
	{Name: "http.timeout", Type: connect.Int, Doc: "Replaces http.request.timeout.ms, in seconds."},
	{Name: "batching.enabled", Type: connect.Boolean,
		Doc: "Aiven's switch for batch.*. It selects Aiven's defaults too. By default, its " +
			"batches have up to 500 lines."},
	{Name: "oauth2.grant.type", Default: "client_credentials", Doc: "The grant type to request."},
	{Name: "oauth2.request.grant.type.property", Default: "grant_type", Doc: formFieldDoc},
	{Name: "oauth2.request.client.id.property", Default: "client_id", Doc: formFieldDoc},
	{Name: "oauth2.request.client.secret.property", Default: "client_secret", Doc: formFieldDoc},
}

const formFieldDoc = "The name of this field in the token request."

var unimplementedSettings = slices.Concat(
	ignored("The URL's scheme selects TLS, and the version is negotiated.",
		"ssl.enabled https.ssl.protocol"),
	ignored("It selects a Java implementation.", `https.ssl.provider https.ssl.keymanager.algorithm
		https.ssl.trustmanager.algorithm https.ssl.secure.random.implementation`),
	ignored("Requests are always in order.", "deletes.send.in.order"),
	ignored("The sink never waits to fill a batch.", "batch.linger.ms"),
	ignored("Retries back off exponentially from retry.backoff.ms.",
		"retry.backoff.policy kafka.retry.backoff.ms"),
	ignored("It applies only with oauth2.jwt.enabled.", "oauth2.jwt."),
	ignored("The worker's --allow-host decides.", "connection.allow.cidr.ranges"),
	ignored("Reports use the worker's connection.", "reporter.admin. reporter.producer."),
	ignored("A report has the record's original key, and text as its value.", `
		reporter.result.topic.key.format reporter.result.topic.key.format.
		reporter.error.topic.key.format reporter.error.topic.key.format.
		reporter.result.topic.value.format. reporter.error.topic.value.format.`),
	ignored("It belongs to Confluent Cloud; the sink reads from the worker's cluster.",
		"kafka.auth.mode kafka.service.account.id schema.context.name"),
	[]connect.Setting{
		{Name: "kafka.api.", Prefix: true, Type: connect.Password, Ignored: true,
			Doc: "The worker has its own credentials."},
		{Name: "input.data.format", Values: []string{"JSON", "STRING"}, Ignored: true,
			Doc: "value.converter decides. By default, text is sent unchanged."},
		{Name: "connection.disallow.", Prefix: true, Values: []string{"false"},
			Doc:         "Not supported: confine the worker with --allow-host instead.",
			Unsupported: "addresses are not filtered; confine the worker with --allow-host instead"},
		{Name: "oauth2.jwt.enabled", Default: "false",
			Unsupported: "signed token requests are not supported; use a client secret or bearer.token"},
		{Name: "http.ssl.trust.all.certs", Default: "false", Unsupported: "certificates are always " +
			"verified; put the server's in https.ssl.truststore.location instead"},
		{Name: "https.ssl.engine.factory.class",
			Unsupported: "Java classes cannot be loaded; use https.ssl.keystore.location instead"},
	})

var ignored = javaconfig.Ignored
