package httpsink

import (
	"slices"

	"odradek/connect"
	"odradek/connect/internal/httptransport"
)

const tlsPrefix = "https."

// Sink returns the plugin that sends record values in HTTP requests.
func Sink() connect.Plugin {
	const converter = "org.apache.kafka.connect.storage.StringConverter"
	return connect.Plugin{
		Name: "http-sink",
		Aliases: []string{
			"io.confluent.connect.http.HttpSinkConnector", "HttpSinkConnector", "HttpSink",
			"io.aiven.kafka.connect.http.HttpSinkConnector"},
		Defaults: map[string]string{"key.converter": converter, "value.converter": converter},
		Settings: slices.Concat(requestSettings, securitySettings,
			httptransport.TLSSettings(tlsPrefix, "http."), reporterSettings, aivenSettings,
			unimplementedSettings),
		Validate: func(c connect.Config) error {
			_, err := parseOptions(c)
			return err
		},
		OpenSink: open,

		HandlesRestores: true,
	}
}

var requestSettings = []connect.Setting{
	{Name: "http.api.url", Type: connect.Password, Required: true, Aliases: []string{"http.url"},
		Doc: "The endpoint. Its path and query may contain ${topic}, ${key} and ${FIELD}. Their " +
			"values are escaped. TLS trusts the system's authorities, unless you set " +
			"https.ssl.truststore.location. A 307 or 308 redirect to the same scheme, host and " +
			"port is followed."},
	{Name: "request.method", Default: "POST", Values: []string{"POST", "PUT", "PATCH"},
		Doc: "The HTTP method."},
	{Name: "headers", Type: connect.Password, Doc: "Request headers, as NAME:VALUE|NAME:VALUE."},
	{Name: "sensitive.headers", Type: connect.Password, Doc: "More headers, in the same form."},
	{Name: "header.separator", Default: "|", Doc: "The separator in headers."},
	{Name: "idempotency.key.header", Default: "Idempotency-Key",
		Doc: "The header that identifies repeated requests. Empty omits it. Its value is a hash of " +
			"the connector name, topic ID, partition, offset and body."},
	{Name: "request.body.format", Default: "string", Values: []string{"string", "json"},
		Doc: "With string, text and bytes are sent unchanged, and other values as JSON. With json, " +
			"text is quoted unless it is a JSON object or array, and a batch is an array."},
	{Name: "behavior.on.null.values", Default: "ignore",
		Values: []string{"ignore", "log", "delete", "fail"},
		Doc: "What a tombstone does. With delete, the sink sends a DELETE request to a URL with " +
			"${key}, for which 404 and 410 count as success. With fail, it is a bad record."},
	{Name: "behavior.on.error", Default: "fail", Values: []string{"fail", "log", "ignore"},
		Doc: "With fail, errors.tolerance handles a rejected record. Otherwise it is skipped " +
			"without a dead letter, and ignore logs only the first."},
	{Name: "json.decimal.format", Default: "NUMERIC", Values: []string{"NUMERIC", "BASE64"},
		Aliases: []string{"decimal.format"},
		Doc:     "How decimals are written in JSON. Confluent's sink defaults to BASE64."},
	{Name: "regex.patterns",
		Doc: "Regular expressions to replace in each value, in order. They have RE2 syntax. With " +
			"the string format, they see a struct as Struct{id=1}."},
	{Name: "regex.replacements", Doc: "Their replacements, with $1, ${key} and ${topic}."},
	{Name: "regex.separator", Default: "~", Doc: "The separator in both lists."},
	{Name: "batch.key.pattern",
		Doc: "A text with ${key} or ${topic} that must be equal for all records of a request."},
	{Name: "batch.max.size", Type: connect.Int, Default: "1",
		Doc: "The maximum number of records per request, up to 1,000,000. The sink does not wait " +
			"to fill a batch."},
	{Name: "batch.max.bytes", Type: connect.Int, Default: "1048576",
		Doc: "The maximum size of a body with several records, up to 64 MiB."},
	{Name: "batch.json.as.array", Type: connect.Boolean, Default: "true",
		Doc: "With the json format, sends an array instead of one value per line."},
	{Name: "batch.prefix",
		Doc: "The text before the records of a request. With batch.separator and batch.suffix, it " +
			"replaces the JSON array."},
	{Name: "batch.separator", Default: ",", Aliases: []string{"batch.seperator"},
		Doc: "The text between the records of a request."},
	{Name: "batch.suffix", Doc: "The text after the records of a request."},
	{Name: "max.retries", Type: connect.Int, Default: "10",
		Doc: "Retries of a request before its topic fails and restarts. A failing topic yields to " +
			"the task's other topics after 5 s."},
	{Name: "retry.backoff.ms", Type: connect.Long, Default: "3000",
		Doc: "The delay before the first retry. It doubles up to a minute."},
	{Name: "retry.after.max.ms", Type: connect.Long, Default: "604800000",
		Doc: "The longest wait for a Retry-After header. The wait applies to all requests of the " +
			"task or, if the URL has ${topic}, of that topic. It survives restarts. The task " +
			"shows as failed during a wait of more than a minute."},
	{Name: "retry.on.status.codes", Type: connect.List, Default: "408,409,425,429,500-",
		Doc: "The statuses to retry. A status that is also in reject.on.status.codes is retried " +
			"first."},
	{Name: "reject.on.status.codes", Type: connect.List, Default: "400,413,422",
		Doc: "The statuses that mean a record is invalid, which errors.tolerance then handles. " +
			"401, 407, 408, 429, 502, 503 and 504 never reject a record. Neither does a failure " +
			"of the token endpoint, or a response with Retry-After, WWW-Authenticate or a " +
			"well-known credentials error. 403 and other 5xx statuses count only if they are " +
			"listed singly, not in a range."},
	{Name: "http.request.timeout.ms", Type: connect.Long, Default: "30000",
		Aliases: []string{"http.read.timeout.ms"},
		Doc:     "The timeout of one attempt, including connecting."},
	{Name: "http.connect.timeout.ms", Type: connect.Long, Default: "10000",
		Doc: "The timeout of connecting."},
}

var securitySettings = []connect.Setting{
	{Name: "auth.type", Default: "NONE", Values: []string{"NONE", "BASIC", "BEARER", "OAUTH2"},
		Doc: "The authentication scheme. OAUTH2 uses the client credentials grant."},
	{Name: "connection.user", Doc: "The user for BASIC."},
	{Name: "connection.password", Type: connect.Password, Doc: "The password for BASIC."},
	{Name: "bearer.token", Type: connect.Password, Doc: "The token for BEARER."},
	{Name: "oauth2.token.url", Type: connect.Password, Aliases: []string{"oauth2.access.token.url"},
		Doc: "The token endpoint for OAUTH2."},
	{Name: "oauth2.client.id", Doc: "The client ID for OAUTH2."},
	{Name: "oauth2.client.secret", Type: connect.Password, Doc: "The client secret for OAUTH2."},
	{Name: "oauth2.client.scope", Doc: "The scope to request."},
	{Name: "oauth2.client.auth.mode", Default: "header", Values: []string{"header", "url"},
		Aliases: []string{"oauth2.client.authorization.mode"},
		Doc:     "Sends the client's credentials in a header, or in the URL-encoded body."},
	{Name: "oauth2.token.property", Default: "access_token",
		Aliases: []string{"oauth2.response.token.property"}, Doc: "The token's field in the response."},
	{Name: "oauth2.client.headers", Type: connect.Password, Doc: "Headers of the token request."},
	{Name: "oauth2.client.header.separator", Default: "|", Doc: "The separator in those headers."},
	{Name: "http.proxy.host",
		Doc: "The proxy, which must be an allowed host like the endpoint. By default, the worker's " +
			"HTTPS_PROXY, HTTP_PROXY and NO_PROXY apply, except to loopback addresses."},
	{Name: "http.proxy.port", Type: connect.Int, Default: "0", Doc: "The port of that host."},
	{Name: "http.proxy.user", Doc: "The user for the proxy."},
	{Name: "http.proxy.password", Type: connect.Password, Doc: "The password for the proxy."},
}
