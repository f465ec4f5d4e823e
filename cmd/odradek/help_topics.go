package main

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/spellings"
)

// addHelpTopics adds topics such as `odradek help connection` to a complete command tree. Their
// text is computed only when it is printed.
func addHelpTopics(root *cobra.Command) {
	for _, topic := range helpTopics() {
		command := &cobra.Command{Use: topic.name, Hidden: true}
		command.SetHelpFunc(func(command *cobra.Command, _ []string) {
			command.Println(topic.text(root))
		})
		root.AddCommand(command)
	}
}

// helpTopic is help that is not about one command.
type helpTopic struct {
	name, summary string
	text          func(root *cobra.Command) string
}

func helpTopics() []helpTopic {
	return []helpTopic{
		{"connection", "The flags that select a server and authenticate to it", connectionHelp},
		{"aliases", "The spellings of Kafka's tools and rpk that also work", spellings.Help},
		{"previews", "The previews, prompts and --force of destructive commands",
			func(*cobra.Command) string { return previewsHelp }},
	}
}

func connectionHelp(root *cobra.Command) string {
	// Each kind of server has the same flags in all commands, so one command supplies them.
	flagsOf := func(server cli.Server, path ...string) string {
		command, _, _ := root.Find(path) // TestHelpDescribesEveryFlag fails if it is missing
		var flags []*pflag.Flag
		command.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if cli.ServerOf(f) == server || (server == cli.ClusterServer && f.Name == "timeout") {
				flags = append(flags, f)
			}
		})
		return cli.FlagUsages(flags)
	}
	return strings.Join([]string{
		"These flags select a server and authenticate to it. `odradek profiles create` saves them.",
		"Flags for a cluster:\n" + flagsOf(cli.ClusterServer, "topics"),
		clusterSelection,
		"Flags for a schema registry:\n" + flagsOf(cli.RegistryServer, "schemas"),
		registrySelection,
		"Flags for a Connect worker:\n" + flagsOf(cli.WorkerServer, "connect", "list"),
		workerSelection,
		connectionFailures,
	}, "\n\n")
}

const clusterSelection = `The first of these selects the cluster:

  1. --profile. The name none selects no profile.
  2. --bootstrap, the bootstrap.servers of a Connect worker's file, or --command-config.
     $ODRADEK_BOOTSTRAP overrides only the address in --command-config.
  3. $ODRADEK_PROFILE, or else $ODRADEK_BOOTSTRAP and $ODRADEK_COMMAND_CONFIG. Setting both kinds
     is an error.
  4. The current profile.
  5. 127.0.0.1:9092.

A profile applies as a whole or not at all, so another address never receives its credentials.
Together with --profile, --bootstrap can only select some of the profile's addresses, the TLS and
SASL flags override the profile, and $ODRADEK_USER is ignored. Commands that start their own nodes
ignore profiles.

--command-config supplies only the address and the security settings, and flags override it. For
OAUTHBEARER, put the token in --password-file; commands do not request one. AWS IAM is not
supported.

GSSAPI reads --keytab, or else the ticket cache in $KRB5CCNAME, in default_ccache_name of krb5.conf
or in /tmp/krb5cc_UID. Commands never ask for a Kerberos password, run kinit or write to the cache.
The properties are sasl.kerberos.principal, sasl.kerberos.keytab and sasl.kerberos.service.name.
They override a Krb5LoginModule in sasl.jaas.config, or in the KafkaClient section of the JAAS file
that $KAFKA_OPTS names. A module tries its ticket cache before its keytab, which defaults to
$KRB5_KTNAME, default_keytab_name, ~/krb5.keytab or /etc/krb5.keytab.`

const registrySelection = `The first of these selects the registry:

  1. --registry-url.
  2. $ODRADEK_REGISTRY_URL, which does not override a profile.
  3. schema.registry.url in the profile or in --command-config.
  4. 127.0.0.1:8081, but only if the cluster is at port 9092 of this host.

End each URL with /contexts/.NAME to select a context. The properties basic.auth.user.info,
bearer.auth.token and schema.registry.ssl.* apply only to the registry of their own file.

Without credentials of its own, a registry that you have named receives the cluster's SASL password
or token if it demands authentication, identifies itself as Odradek's, and uses https:// or runs on
this host. basic.auth.credentials.source=SASL_INHERIT allows a registry that is not Odradek's.
A profile's credentials go only to the profile's registry. "odradek schemas" uses no broker, and its
--timeout is 30s.`

const workerSelection = `--url and $ODRADEK_CONNECT_URL take precedence over a profile in the same
way as --bootstrap and $ODRADEK_BOOTSTRAP.`

const connectionFailures = `A command that an error or a hint suggests repeats your connection
flags, but not your environment variables.

If a broker is unreachable or a request waits for 2s, a command checks the controller quorum, which
needs Describe on the cluster. If no broker reaches an active controller, the command warns and
keeps waiting. If it then fails, the error says whether a change may still be applied. The check can
delay the exit of a failed command by up to 10s, except for "cluster health" and "cluster wait".`
