package spellings

// In these tables, a path is a command's canonical name without "odradek".

// commandAliases maps a path to other names for its last word. "* NAME" matches every subcommand
// of that name.
var commandAliases = map[string][]string{
	"acls":          {"acl"},
	"configs":       {"config"},
	"consume":       {"console-consumer"},
	"features":      {"feature"},
	"groups":        {"group", "consumer-groups"},
	"leaders":       {"leader"},
	"log-dirs":      {"log-dir", "logdirs"},
	"offsets":       {"offset", "get-offsets"},
	"produce":       {"console-producer"},
	"profiles":      {"profile"},
	"queues":        {"queue"},
	"quotas":        {"quota"},
	"reassignments": {"reassignment"},
	"schemas":       {"schema"},
	"streams":       {"stream"},
	"tokens":        {"token", "delegation-tokens"},
	"topics":        {"topic"},
	"transactions":  {"transaction", "txn"},
	"users":         {"user"},
	"voters":        {"voter", "metadata-quorum"},

	"* list":                {"ls"},
	"* delete":              {"rm", "remove"},
	"acls remove":           {"rm", "delete"},
	"cluster describe":      {"info", "metadata"},
	"features describe":     {"ls"},
	"groups delete-offsets": {"offset-delete"},
	"profiles show":         {"describe", "print"},
	"quotas list":           {"describe"},
	"quotas remove":         {"rm", "delete"},
	"schemas get":           {"describe", "show"},
	"schemas register":      {"create"},
	"topics describe":       {"info"},
	"transactions hanging":  {"find-hanging"},
	"users remove":          {"rm", "delete"},
	"voters describe":       {"ls"},
	"voters remove":         {"rm"},
}

// moved maps the path of a command in rpk to the top-level command with the same purpose.
var moved = map[string]string{
	"topics produce": "produce",
	"topics consume": "consume",
	"cluster quotas": "quotas",
	"cluster txn":    "transactions",
	"security acl":   "acls",
	"acls user":      "users",
	"security user":  "users",
}

// conflicts lists the flags of moved commands that mean something else in rpk, if their value
// matches a regular expression.
var conflicts = map[string][]struct{ flags, value, advice string }{
	"topics produce": {
		{"-k", "", "pass --key for a fixed key, or --key-separator for a key on each line"},
		{"-f", "", "pass --key-separator and --delimiter for the input format, or --file for a file"},
		{"-H --header", `^[^=]*:`, "write NAME=VALUE instead of NAME:VALUE"},
	},
	"topics consume": {
		{"-f", "", "pass --format or --follow"},
		{"-n", `^0$`, "omit it to read without a limit"},
		{"-o --offset", `^\+`, "pass an absolute offset instead of +N"},
		{"--format", `%[Th]|%[a-zA-Z]\{`,
			"use `odradek consume`, where %T is the timestamp, %h is all headers, and braces are text"},
	},
}

// flagAliases apply to the commands that have the flag. only and except restrict them by path.
var flagAliases = []struct {
	alias, flag  string
	only, except []string
}{
	{alias: "bootstrap-server", flag: "bootstrap"},
	{alias: "bootstrap-servers", flag: "bootstrap"},
	{alias: "brokers", flag: "bootstrap", except: []string{"cluster start"}},
	// In Kafka's other tools, --broker-list takes node IDs.
	{alias: "broker-list", flag: "bootstrap", only: []string{"produce", "offsets"}},
	{alias: "producer.config", flag: "command-config", only: []string{"produce"}},
	{alias: "consumer.config", flag: "command-config", only: []string{"consume"}},
	{alias: "sasl-mechanism", flag: "mechanism"},
	{alias: "tls-enabled", flag: "tls"},
	{alias: "tls-truststore", flag: "tls-ca"},
	{alias: "registry", flag: "registry-url"},
	{alias: "schema-registry-url", flag: "registry-url"},
	{alias: "no-confirm", flag: "yes"},
	// Elsewhere, --replicas takes node IDs or a minimum.
	{alias: "replication-factor", flag: "replicas",
		only: []string{"topics create", "queues create", "queues alter"}},
	{alias: "topic-config", flag: "config", only: []string{"topics create"}},
	{alias: "internal", flag: "all", only: []string{"topics list"}},
	{alias: "max-messages", flag: "max", only: []string{"consume"}},
	{alias: "count", flag: "max", only: []string{"consume"}},
	{alias: "partitions", flag: "partition", only: []string{"consume"}},
	{alias: "read-committed", flag: "committed", only: []string{"consume"}},
	{alias: "compression", flag: "codec", only: []string{"produce"}},
	{alias: "compression-codec", flag: "codec", only: []string{"produce"}},
	{alias: "request-required-acks", flag: "acks", only: []string{"produce"}},
	{alias: "max-message-bytes", flag: "batch-bytes", only: []string{"produce"}},
}

// ownSpellings lists the commands that implement more of the other tools' flags as hidden flags.
var ownSpellings = []string{"produce", "consume", "groups reset-offsets"}

const allowOrDeny = "acls allow USER OPERATIONS TOPIC or acls deny USER OPERATIONS TOPIC"

// equivalents maps commands whose arguments or defaults differ from ours to the command to use.
// Alternatives are separated by " or ".
var equivalents = map[string]string{
	"acls add":                allowOrDeny,
	"acls create":             allowOrDeny,
	"brokers":                 "cluster describe",
	"cluster config":          "configs describe brokers or configs alter brokers NAME=VALUE",
	"cluster logdirs":         "log-dirs",
	"cluster status":          "cluster describe or cluster health",
	"configs get":             "configs describe topic TOPIC",
	"configs set":             "configs alter topic TOPIC NAME=VALUE",
	"groups seek":             "groups reset-offsets GROUP -t TOPIC --to start|end|@TIME --execute",
	"leader-election":         "leaders elect --topic TOPIC",
	"log-dirs describe":       "log-dirs [TOPIC...]",
	"profiles clear":          "profiles use none",
	"profiles current":        "profiles show",
	"quotas alter":            "quotas set --user USER --produce RATE",
	"reassign-partitions":     "reassignments start --file PLAN",
	"topics add-partitions":   "topics alter TOPIC --partitions NEW_TOTAL",
	"topics alter-config":     "topics alter TOPIC --config NAME=VALUE",
	"topics describe-storage": "log-dirs TOPIC",
	"topics trim":             "delete-records TOPIC --before OFFSET [--partition N]",
	"topics trim-prefix":      "delete-records TOPIC --before OFFSET [--partition N]",
	"users create":            "users add USER",
	"users update":            "users add USER",
}

// kafkaTools maps a path to the tool whose flags translateTool can translate for it.
var kafkaTools = map[string]string{
	"configs": "kafka-configs",
	"groups":  "kafka-consumer-groups",
	"topics":  "kafka-topics",
}

const registryAdvice = "pass --registry-url and the other --registry- flags, or --profile"

// flagAdvice explains unknown flags, on commands that have the flag named by ifHas.
var flagAdvice = map[string]struct{ ifHas, advice string }{
	"X":                    {"bootstrap", "pass --bootstrap, --user and --tls, or --profile"},
	"bootstrap-controller": {"bootstrap", "pass the address of a broker with --bootstrap"},
	"zookeeper":            {"bootstrap", "pass the address of a broker with --bootstrap"},
	"format":               {"json", "pass --json for JSON output"},
	"output":               {"json", "pass --json for JSON output"},
	"producer-property":    {"bootstrap", clientPropertyAdvice},
	"consumer-property":    {"bootstrap", clientPropertyAdvice},
	"command-property":     {"bootstrap", clientPropertyAdvice},
	"b":                    {"registry-url", registryAdvice},
	"bootstrap":            {"registry-url", registryAdvice},
	"url":                  {"registry-url", registryAdvice},
	"user":                 {"registry-url", registryAdvice},
	"password-file":        {"registry-url", registryAdvice},
	"tls-ca":               {"registry-url", registryAdvice},
	"password": {"password-file",
		"other users can read a command line, so pass --password-file FILE"},
}

// commandFlagAdvice explains unknown flags of one command.
var commandFlagAdvice = map[string][]struct{ flags, advice string }{
	"cluster health": {{"-e --exit-when-healthy", "use `odradek cluster wait --healthy`"}},
	"groups describe": {
		{"-s --print-summary", "pass --state"},
		{"-c --print-commits", "pass --offsets"},
	},
	"groups list":     {{"-s", "pass --state"}},
	"profiles create": {{"-s --set", "pass --bootstrap and the other connection flags"}},
	"topics create":   {{"-d", "pass --dry-run"}},
	"topics describe": {
		{"-c --print-configs", "use `odradek configs describe topic TOPIC`"},
		{"-p --print-partitions", "omit it: partitions are always shown"},
	},
	"topics list": {
		{"-i", "pass --all"},
		{"-d --detailed", "use `odradek topics describe --all`"},
	},
	"voters describe": {{"--status --replication", "omit it"}},
}
