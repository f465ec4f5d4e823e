package confluent

import (
	"errors"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/internal/javaconfig"
	"odradek/schema"
)

// Classes are the converters that use a registry.
var Classes = []convert.Class{
	class("avro.AvroConverter", avroDoc, schema.Avro, avroSettings, newAvroFormat),
	class("protobuf.ProtobufConverter", protoDoc, schema.Protobuf, protoSettings, newProtoFormat),
	class("json.JsonSchemaConverter", jsonDoc, schema.JSON, jsonSettings, newJSONFormat),
}

var classOfType = map[schema.Type]string{schema.Avro: "AvroConverter",
	schema.Protobuf: "ProtobufConverter", schema.JSON: "JsonSchemaConverter"}

func class(
	name, doc string, t schema.Type, own []connect.Setting,
	newFormat func(connect.Config, convert.Role) (mapping.Format, error),
) convert.Class {
	return convert.Class{Name: "io.confluent.connect." + name, Doc: doc,
		Settings: slices.Concat(connectionSettings, schemaSettings, own, otherSettings),
		NewRemote: func(config connect.Config, role convert.Role) (convert.Remote, error) {
			format, err := newFormat(config, role)
			_, connectionErr := clientConfig(config)
			return newConverter(config, role, t, format),
				errors.Join(err, connectionErr, checkSelection(config, role))
		}}
}

const (
	autoRegister   = "auto.register.schemas"
	useLatest      = "use.latest.version"
	useID          = "use.schema.id"
	tolerateSchema = "tolerate.schema.errors"
	ignoreLost     = "ignore.lost.schemas"
	ignoreRules    = "rule.executors._default_.disabled"

	strategyPackage     = "io.confluent.kafka.serializers.subject."
	topicStrategy       = strategyPackage + "TopicNameStrategy"
	recordStrategy      = strategyPackage + "RecordNameStrategy"
	topicRecordStrategy = strategyPackage + "TopicRecordNameStrategy"
)

var strategies = []string{topicStrategy, recordStrategy, topicRecordStrategy}

var schemaSettings = []connect.Setting{
	{Name: autoRegister, Type: connect.Boolean, Default: "true",
		Doc: "Register the schemas of a source's records. Otherwise they must be registered already."},
	{Name: useLatest, Type: connect.Boolean, Default: "false",
		Doc: "Convert each record to the latest schema of its subject. Fields are matched by name, " +
			"also in JSON without a schema, and a missing one gets its default or null. Numbers, " +
			"decimals and units of time are converted if the result is exact. Null for a required " +
			"field is an error, even if it has a default. So is a field that the schema lacks, which a " +
			"source can remove or rename with ReplaceField. A source also needs " +
			"auto.register.schemas=false. Without this setting, a sink reads each record with the schema " +
			"that it was written with."},
	{Name: useID, Type: connect.Int, Default: "-1",
		Doc: "Convert a source's records to the schema with this ID, in the same way as " +
			"use.latest.version."},
	{Name: "normalize.schemas", Type: connect.Boolean, Default: "false",
		Doc: "Normalize schemas when registering them or looking them up."},
	{Name: "key.subject.name.strategy", Type: connect.Class, Default: topicStrategy,
		Values: strategies, Doc: "How the subject of keys is named."},
	{Name: "value.subject.name.strategy", Type: connect.Class, Default: topicStrategy,
		Values: strategies, Doc: "How the subject of values is named."},
	{Name: "ignore.default.for.nullables", Type: connect.Boolean, Default: "true",
		Doc: "Write null even if its optional schema has a default. Confluent's default is false."},
	{Name: tolerateSchema, Type: connect.Boolean, Default: "false",
		Doc: "Let errors.tolerance skip the records of an unknown, rejected or mismatched schema. " +
			"Otherwise their topic, table or file fails and is retried, because a wrong or restored " +
			"registry would cause all records to be skipped."},
	{Name: ignoreLost, Type: connect.Boolean, Default: "false",
		Doc: "Let a source register a key schema or a Protobuf version although the registry has " +
			"lost those of its topic. Keys then get another ID and partition, so tombstones miss the " +
			"earlier records, and older generated Protobuf code can read one field as another. Prefer " +
			"importing the registry's backup. A reset of the offsets keeps the stored IDs; to start " +
			"again, delete the topic too, and with RecordNameStrategy also set this."},
	{Name: allowUnitChanges, Type: connect.Boolean, Default: "false",
		Doc: "Let a source change the unit of a time that its schema has as a plain number. " +
			"Convert the consumers' data first, because they cannot tell the old numbers from the new " +
			"ones. Keys with such a time move to other partitions."},
	{Name: ignoreRules, Type: connect.Boolean, Default: "false",
		Doc: "Leave values as they are if a schema's rules would transform them, instead of " +
			"stopping. Encrypted fields stay encrypted in a sink."},
}

const (
	idPackage = "io.confluent.kafka.serializers.schema.id."
	noRules   = "data contract rules, such as field-level encryption, are not supported"
)

// otherSettings classifies the rest of the settings of Confluent's serializers.
var otherSettings = slices.Concat(
	javaconfig.Ignored("The caches have fixed sizes, and are refreshed once a minute.", `
		schemas.cache.config schemas.cache.size max.schemas.per.subject latest.cache.*`),
	javaconfig.Ignored("Requests are retried until they succeed.", `
		max.retries retries.wait.ms retries.max.wait.ms schema.registry.url.randomize`),
	javaconfig.Ignored("A record must always fit the selected schema.",
		"latest.compatibility.strict id.compatibility.strict"),
	javaconfig.Ignored("Both wire formats are read.",
		"key.schema.id.deserializer value.schema.id.deserializer"),
	javaconfig.Ignored("Go chooses it.", "schema.registry.ssl.protocol"),
	[]connect.Setting{
		{Name: "key.schema.id.serializer", Default: idPackage + "PrefixSchemaIdSerializer",
			Unsupported: "the schema ID is always written as a prefix; remove the setting"},
		{Name: "value.schema.id.serializer", Default: idPackage + "PrefixSchemaIdSerializer",
			Unsupported: "the schema ID is always written as a prefix; remove the setting"},
		{Name: "context.name.strategy", Unsupported: "append /contexts/.NAME to " + urlSetting,
			Default: "io.confluent.kafka.serializers.context.NullContextNameStrategy"},
		{Name: "use.schema.guid", Unsupported: "select the schema with " + useID},
		{Name: "use.latest.with.metadata", Unsupported: "select the schema with " + useID},
		{Name: "generalized.sum.type.support", Type: connect.Boolean, Default: "false",
			Unsupported: "the fields of a union are always named after its branches"},
		{Name: "rule.", Prefix: true, Unsupported: noRules},
		{Name: "proxy.", Prefix: true, Unsupported: "set HTTPS_PROXY in the worker's environment"},
		{Name: "bearer.auth.", Prefix: true, Unsupported: "only bearer.auth.token is supported"},
		{Name: "schema.registry.", Prefix: true,
			Unsupported: "the registry client has no such setting; check its spelling"},
	})

func checkSelection(config connect.Config, role convert.Role) error {
	name := useLatest
	if config.Int(useID) >= 0 {
		name = useID
	} else if !config.Bool(useLatest) {
		return nil
	}
	if role.Sink || !config.Bool(autoRegister) {
		return nil
	}
	return &connect.SettingError{Name: name, Message: "has no effect while " + autoRegister +
		" is true; set that to false, or remove this setting"}
}

// Displaces reports whether a connector's converter setting discards one that it would inherit from
// the worker. Credentials are inherited only together with the URL that they are meant for.
func Displaces(own, inherited string) bool {
	isAuthentication := func(name string) bool {
		return strings.Contains(name, "basic.auth.") || strings.Contains(name, "bearer.auth.")
	}
	if own == urlSetting {
		return isAuthentication(inherited) || strings.HasPrefix(inherited, clientPrefix+"ssl.key")
	}
	return isAuthentication(own) && isAuthentication(inherited)
}
