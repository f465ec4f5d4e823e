// Package schemas has the schemas/* cases, which test `odradek registry`.
//
// Confluent's Python and JavaScript serializers, the KafkaJS registry client and franz-go's sr each
// register schemas with references and exchange records with the CLI. The case kill-9 checks that
// three instances never give one ID two schemas while they and their brokers are killed.
package schemas
