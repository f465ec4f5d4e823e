package simserve

import (
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/records"
	"odradek/sim/apprun"
)

const serveHelp = "" +
	`Run a simulated cluster on loopback ports, in real time, and inject faults. Any Kafka
client can connect. All data is in memory. The seed chooses the faults, but real client timing rules
out exact replay: a seed that has failed can pass the next time.

Without a command, the cluster runs until Ctrl-C or the end of --time. Its settings suit short
runs: segments and internal topics are small, groups have no initial rebalance delay, and a queue
archives a record after 10 deliveries. Each broker has a disk of 1 GiB, and the process needs up to
twice as much memory as the disks have data.

With a command after --, the simulator runs it, and also kills, pauses and restarts it at chosen
requests. Its exit status is the verdict. For a test suite that must not be killed, pass
--faults broker,network. The command has no stdin, must stay in the foreground, and receives:

  ODRADEK_BOOTSTRAP      the brokers' addresses, which identify the instance
  ODRADEK_SIM_INSTANCE   the instance's number, from 1
  ODRADEK_SIM_SEED       the seed
  ODRADEK_SIM_API        the URL of the HTTP API
  ODRADEK_SIM_DIR        a directory that survives the instance's restarts, until the seed ends
  ODRADEK_SIM_SHARED     a directory that all instances, --setup and --check share

Run the program itself and not a build tool, because it is restarted every few seconds. A process
that detaches itself with setsid receives no signals, and outlives the run. Transaction timeouts are
not shortened, so keep transactional IDs stable across restarts.

With --input, the command is a service, and is restarted when it exits. The simulator creates the
topics, feeds the input during the faults, waits until the service has finished, sends SIGTERM and
checks the result. A generated record has the key r1, the header id=r1 and the value
{"id":"r1","key":"r1","amount":1}. With --keys, --ordered or several inputs, the keys are k1, k2 and
so on, and all inputs have the same ones. --records-file is read as by "odradek produce", with
--key-separator, --delimiter, --skip-blank, --raw and --records-json. A consumer group must commit
up to the end of the input, unless it resumes from offsets that it stores elsewhere. It gets only
a warning if it could be committing in batches, or if it never commits but was never restarted.

With --output, the built-in check requires an output record for each input record, in any of the
outputs. A record without one is lost if the service has committed past it, or has written a later
record of its partition. The cause can also be the client library; examples/billing guards against
a case in franz-go and one in librdkafka. If the service never tried to write the record, the seed
is repeated without faults, and is inconclusive if records are missing even then.

--check replaces the built-in check. It runs --settle after the service has consumed and committed
its input, and any topics between its own stages. Exit status 0 passes, 1 is a violation, and any
other is inconclusive. If its last 30 lines have "record ID", the report tells that record's story.
It receives the variables above, except those of an instance, and two files of JSON Lines in the
form of "odradek consume --json", with the record's ID in the further field "id":

  ODRADEK_SIM_INPUT      the committed records of the inputs, in the order in which they were fed
  ODRADEK_SIM_OUTPUT     the committed records of the outputs, by topic, partition and offset

An input's ID is the part that --match selects. Without --match, it is the key or else the JSON
field "id" if that is unique, and otherwise r1, r2 and so on. --setup and --check are stopped after
--timeout, or 90s if that is longer. What they start in the background ends with them.

--registry serves an empty schema registry for each seed, at ODRADEK_REGISTRY_URL. No fault affects
it. If the subject TOPIC-value or TOPIC-key exists when the input starts, the input is encoded from
JSON with its latest schema. --match and --check see Avro and Protobuf records as JSON.

Random broker faults hit one broker at a time, network faults drop or delay a client's requests and
responses, and app faults kill, stop and pause instances. Each lasts a few seconds at most. The app
faults of even seeds start with a crash before the first commit. Those of odd seeds also reject a
service's writes for a moment, with TOPIC_AUTHORIZATION_FAILED or UNKNOWN_SERVER_ERROR.

A fault is ` + apprun.FaultSyntax + `:

  KIND     kill, power-loss, stop, pause, expire, isolate, disconnect, delay or error
  TARGET   broker-N, controller, leader:TOPIC-PARTITION, app-N, or client for all other clients;
           with a POINT, also app or broker for the sender or the receiver of the request
  POINT    produce, fetch, commit, endtxn or rebalance

"in" defers a fault. With a POINT, it waits for the target's next such request. "hold" first delays
that message while the client's other connections continue, which exposes an application that
commits without waiting for its writes. Without "for", a fault lasts until the faults end.

stop sends an instance SIGTERM, and kill -9 after 10 s. expire is a pause during which an instance's
group sessions expire. power-loss applies only to brokers. Without a POINT, disconnect closes all of
the target's client connections.

error responds with a Kafka error code, once or for a duration, as in "error app before produce with
NOT_ENOUGH_REPLICAS for 2s". With "after", the broker has handled the request all the same.

The HTTP API takes application/json, and responds with the status or with {"error":TEXT}:

  GET  /status         brokers, controller, leaders and ISRs, instances and faults
  POST /faults         cause a fault: {"fault":"kill broker-1 for 2s"}
  POST /heal           end all faults, and wait until the brokers have recovered
  POST /faults/start   resume those of --faults or --fault
  POST /annotations    add {"text":TEXT} to the output and the timeline

The exit status is 0 for a pass, 1 if the application fails or violates its guarantee, 2 for a usage
error, 3 if the run is inconclusive (for example, the application or the cluster cannot start, there
is no progress, or an instance hangs), 4 for a bug in Odradek, and 130 if the test of a command is
interrupted.

--json prints objects with a seed and a type: ready (bootstrap, api, registry), event (at_ms, kind,
who, text) and result (verdict, rule, error, warning, record, story, counts, faults, simulated_ms,
wall_ms).`

// serveOptions are the flags and the command, as they were given.
type serveOptions struct {
	flags   *pflag.FlagSet
	command []string

	port, nodes, jobs, instances int
	seed                         uint64
	seeds, faults, api           string
	script, settings, topics     []string
	time, timeout                time.Duration
	html, history, appLog        string
	junit                        string
	asJSON                       *bool
	registry                     registryOptions

	check               apprun.PipelineConfig
	checkCommand, setup string
	recordsFiles        []string
	format              records.FileFormat
	formatFlags         []string
}

// ServeCommand returns `odradek sim serve`.
func ServeCommand(c *cli.Console) *cobra.Command {
	o := &serveOptions{}
	command := &cobra.Command{
		Use:   "serve [flags] [-- COMMAND...]",
		Short: "Test any Kafka application against a simulated cluster on real ports",
		Long:  serveHelp,
		Example: cli.Examples(
			"odradek sim serve --faults none --topic orders:6   # a plain cluster in memory",
			"odradek sim serve --seed 7 --html run.html         # random faults, and a timeline",
			"odradek sim serve --fault 'kill controller in 10s for 5s'",
			"odradek sim serve --faults broker,network -- pytest",
			"odradek sim serve --seeds 1-10 --jobs 5 --input orders --output invoices -- python app.py",
			"odradek sim serve --seeds 1-10 --input orders --check 'python check.py' -- python app.py",
		),
		Args: checkArgs,
		RunE: func(command *cobra.Command, args []string) error {
			o.command = args
			s, err := o.resolve(command.Context(), c)
			if err != nil {
				return err
			}
			return runSeeds(command.Context(), c, s)
		},
	}
	o.flags = command.Flags()
	o.registerCluster()
	o.registerApplication()
	o.registerInput()
	o.registerCheck()
	o.registerRegistry()
	o.asJSON = cli.JSONFlag(command)
	return command
}

func checkArgs(command *cobra.Command, args []string) error {
	dash := command.ArgsLenAtDash()
	if len(args) > 0 && dash != 0 {
		return cli.Usagef("unexpected argument %q; put -- before the command to test, and quote "+
			"the text of --fault, --check and --setup", args[0])
	}
	if len(args) == 0 && dash == 0 {
		return cli.Usagef("missing argument: specify a command after --")
	}
	return nil
}

func (o *serveOptions) registerCluster() {
	f := o.flags
	f.IntVar(&o.port, "port", 0, "the brokers listen from this `PORT` on; 0 picks free ports\n"+
		"(default 9092, or 0 with a command)")
	f.IntVar(&o.nodes, "nodes", 3, "simulate `N` brokers")
	f.Uint64Var(&o.seed, "seed", 1, "the seed to run")
	f.StringVar(&o.seeds, "seeds", "", "run the seeds `FROM-TO`, until one does not pass")
	f.IntVar(&o.jobs, "jobs", 1, "run `N` seeds at once; each mostly sleeps")
	f.StringVar(&o.faults, "faults", "all",
		"`CLASSES` of random faults: all, none, or a list from broker,network,app")
	f.StringArrayVar(&o.script, "fault", nil,
		"inject this `FAULT` instead of random ones; may be repeated")
	f.StringArrayVar(&o.settings, "set", nil, "a broker setting, as `NAME=VALUE`; may be repeated")
	f.StringArrayVar(&o.topics, "topic", nil,
		"create the topic `NAME[:N]`, with N partitions or else 3; may be repeated")
	f.DurationVar(&o.time, "time", 0, "stop after this `TIME`; with a command, stop only the faults\n"+
		"(default: no limit, or "+apprun.DefaultDuration.String()+" with --input)")
	f.StringVar(&o.html, "html", "", "write the timeline of the failed or last seed to this `FILE`")
	f.StringVar(&o.history, "history", "", "write the history of the failed or last seed to this "+
		"`FILE`, for jepsen check;\nwith {seed} in the name, that of every seed")
	f.StringVar(&o.junit, "junit", "",
		"write a JUnit XML report, with a test case for each seed, to this `FILE`")
	f.StringVar(&o.api, "api", "", "loopback `ADDRESS` of the HTTP API (default: a free port)")
}

func (o *serveOptions) registerApplication() {
	f := o.flags
	f.IntVar(&o.instances, "instances", 0,
		"run `N` instances of the command (default 1, or 2 with --input)")
	f.StringVar(&o.appLog, "app-log", "", "write the command's output to this `FILE`, or - for "+
		"stderr\n(default: stderr; with --input, errors quote its end)")
	f.DurationVar(&o.timeout, "timeout", 0, "send SIGTERM after this `TIME`; with --input, limit "+
		"the wait for startup or progress (default there: "+apprun.DefaultTimeout.String()+")")
	f.StringVar(&o.setup, "setup", "", "run this shell `COMMAND` before each seed's application, for "+
		"example to reset a database")
}

func (o *serveOptions) registerInput() {
	f := o.flags
	f.StringArrayVar(&o.check.Inputs, "input", nil, "feed records to this `TOPIC`; may be repeated")
	f.IntVar(&o.check.Count, "records", 0,
		"generate `N` records for each input (default: 10 per second, and at least 10 per partition)")
	f.IntVar(&o.check.Keys, "keys", 0, "let the generated records share `N` keys, for an aggregation")
	f.StringArrayVar(&o.recordsFiles, "records-file", nil,
		"feed the lines of this `FILE`, or - for stdin; give one for each --input")
	f.StringVar((*string)(&o.check.Transactions), "transactions", "",
		"the `KIND` of transactions in the input: committed, none, or aborted to abort one record in "+
			"8 (default committed, or aborted with --expect exactly-once)")
	f.IntVar(&o.check.Partitions, "partitions", apprun.DefaultPartitions,
		"create --input and --output with `N` partitions")
	o.formatFlags = o.format.Register(f)
}

func (o *serveOptions) registerCheck() {
	f := o.flags
	f.StringArrayVar(&o.check.Outputs, "output", nil,
		"check the records in this `TOPIC`; may be repeated, as for a dead-letter topic")
	f.StringVar(&o.checkCommand, "check", "",
		"judge the result with this shell `COMMAND` instead of the built-in check")
	f.StringVar((*string)(&o.check.Expect), "expect", "",
		"the `GUARANTEE`: at-least-once (the default) or exactly-once")
	f.BoolVar(&o.check.Ordered, "ordered", false, "also check the order of each key's records")
	f.StringVar(&o.check.Match, "match", "", "the `PART` that identifies a record: key, value, "+
		"header:NAME, json:PATH, or two of them as INPUT=OUTPUT (default key, or json:id with "+
		"--ordered or if generated keys repeat)")
	f.BoolVar(&o.check.IgnoreCommits, "ignore-commits", false,
		"do not require the committed offsets to reach the end of the input")
	f.DurationVar(&o.check.Settle, "settle", apprun.DefaultSettle,
		"wait this `TIME` for records that the application has skipped, for late duplicates with "+
			"exactly-once, and for late effects before --check")
}
