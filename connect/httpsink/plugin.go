package httpsink

import (
	"odradek/connect"
	"odradek/core/metadata/config"
)

const tlsPrefix = "https."

// Sink returns the plugin that sends record values in HTTP requests.
func Sink() connect.Plugin {
	const converter = "org.apache.kafka.connect.storage.StringConverter"
	return connect.Plugin{
		Name: "http-sink",
		Aliases: []string{
			"io.confluent.connect.http.HttpSinkConnector", "HttpSinkConnector", "HttpSink"},
		Defaults: map[string]string{"key.converter": converter, "value.converter": converter},
		Settings: append(requestSettings(), securitySettings()...),
		Validate: func(c connect.Config) error {
			_, err := parseOptions(c)
			return err
		},
		OpenSink: open,
	}
}

func requestSettings() []connect.Setting {
	return []connect.Setting{
		{Name: "http.api.url", Type: connect.Password, Required: true,
			Doc: "The endpoint. Its path and query may contain ${topic} and ${key}."},
		{Name: "request.method", Default: "POST", Values: []string{"POST", "PUT", "PATCH"},
			Doc: "The HTTP method."},
		{Name: "headers", Type: connect.Password, Doc: "Request headers, as NAME:VALUE|NAME:VALUE."},
		{Name: "header.separator", Default: "|", Doc: "The separator in headers."},
		{Name: "idempotency.key.header", Default: "Idempotency-Key",
			Doc: "The header that identifies repeated requests. Empty omits it."},
		{Name: "request.body.format", Default: "string", Values: []string{"string", "json"},
			Doc: "With string, text and bytes are sent unchanged. With json, every value is JSON."},
		{Name: "behavior.on.null.values", Default: "ignore",
			Values: []string{"ignore", "log", "delete", "fail"}, Doc: "What a tombstone does."},
		{Name: "behavior.on.error", Default: "fail", Values: []string{"fail"},
			Doc: "Set errors.tolerance to skip rejected records."},
		{Name: "batch.max.size", Type: connect.Int, Default: "1", Doc: "Maximum records per request."},
		{Name: "batch.max.bytes", Type: connect.Int, Default: "1048576",
			Doc: "Maximum size of a body with several records."},
		{Name: "batch.json.as.array", Type: connect.Boolean, Default: "true",
			Doc: "With the json format, sends an array instead of one value per line."},
		{Name: "batch.prefix", Doc: "The text before the records of a request."},
		{Name: "batch.separator", Default: ",", Doc: "The text between the records of a request."},
		{Name: "batch.suffix", Doc: "The text after the records of a request."},
		{Name: "max.retries", Type: connect.Int, Default: "10",
			Doc: "Retries of a request before the task fails and restarts."},
		{Name: "retry.backoff.ms", Type: connect.Long, Default: "3000",
			Doc: "The delay before the first retry. It doubles up to a minute."},
		{Name: "retry.on.status.codes", Type: connect.List, Default: "408,409,425,429,500-",
			Doc: "The statuses to retry."},
		{Name: "reject.on.status.codes", Type: connect.List, Default: "400,413,422",
			Doc: "The statuses that mean a record is invalid, which errors.tolerance then handles."},
		{Name: "http.request.timeout.ms", Type: connect.Long, Default: "30000",
			Doc: "The timeout of one attempt, including connecting."},
	}
}

func securitySettings() []connect.Setting {
	settings := []connect.Setting{
		{Name: "auth.type", Default: "NONE", Values: []string{"NONE", "BASIC", "BEARER", "OAUTH2"},
			Doc: "The authentication scheme."},
		{Name: "connection.user", Doc: "The user for BASIC."},
		{Name: "connection.password", Type: connect.Password, Doc: "The password for BASIC."},
		{Name: "bearer.token", Type: connect.Password, Doc: "The token for BEARER."},
		{Name: "oauth2.token.url", Type: connect.Password, Doc: "The token endpoint for OAUTH2."},
		{Name: "oauth2.client.id", Doc: "The client ID for OAUTH2."},
		{Name: "oauth2.client.secret", Type: connect.Password, Doc: "The client secret for OAUTH2."},
		{Name: "oauth2.client.scope", Doc: "The scope to request."},
		{Name: "oauth2.client.auth.mode", Default: "header", Values: []string{"header", "url"},
			Doc: "Sends the client's credentials in a header, or in the URL-encoded body."},
	}
	storeTypes := []string{"JKS", "PKCS12", "PEM"} // the format is detected from the contents
	for _, s := range []connect.Setting{
		{Name: "ssl.truststore.type", Values: storeTypes},
		{Name: config.SSLTruststoreLocation},
		{Name: config.SSLTruststorePassword, Type: connect.Password},
		{Name: "ssl.keystore.type", Values: storeTypes},
		{Name: config.SSLKeystoreLocation},
		{Name: config.SSLKeystorePassword, Type: connect.Password},
		{Name: config.SSLKeyPassword, Type: connect.Password},
	} {
		s.Name, s.Doc = tlsPrefix+s.Name, "Like a Kafka client's "+s.Name+"."
		settings = append(settings, s)
	}
	return settings
}
