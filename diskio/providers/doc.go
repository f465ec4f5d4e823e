// Package providers implements Kafka's config providers (KIP-297, KIP-421, KIP-887, KIP-993):
//
//	${NAME:/path/to/file.properties:key}   FileConfigProvider
//	${NAME:/path/to/directory:file}        DirectoryConfigProvider
//	${NAME:VARIABLE}                       EnvVarConfigProvider
//
// It knows no settings but config.providers.*, so nodes, clients and workers can all use it.
//
// What it must never do: put a resolved value or a file's contents into an error, read outside an
// allow list, or resolve a reference that came out of another one.
//
// Read providers.go first. The page is docs/security.md.
package providers
