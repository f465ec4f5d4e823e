// Package providers implements Kafka's config providers (KIP-297, KIP-421, KIP-887, KIP-993):
//
//	${NAME:/path/to/file.properties:key}   FileConfigProvider
//	${NAME:/path/to/directory:file}        DirectoryConfigProvider
//	${NAME:VARIABLE}                       EnvVarConfigProvider
//
// It reads only the config.providers.* settings, so nodes, clients and workers can all use it.
//
// It must never include a resolved value or file contents in an error, read outside an allow list,
// or resolve references recursively.
//
// Read providers.go first. See also docs/operate/security.md.
package providers
