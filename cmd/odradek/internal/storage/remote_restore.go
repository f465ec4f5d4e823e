package storage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/client/admin/restore"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// keyVariable also sets the broker's encryption key.
const keyVariable = "ODRADEK_REMOTE_STORAGE_ENCRYPTION_KEY"

const restoreHelp = `Recreate topics with their configs, committed offsets and queues. A topic
gets back what was uploaded, with the same offsets and a new topic ID. A deleted topic can be
restored until its grace period ends.

A restored topic is tiered, even if that had been disabled. The leaders of a compacted topic
download it in full before they serve. Committed offsets are lowered to the restored end. A queue
keeps its acknowledgements and delivery counts as of the last upload.

If a topic's retention would delete restored records at once, nothing is restored. Pass --force to
keep each topic's own retention and lose those records, or -c retention.ms=-1 to keep them. -c
applies to every restored topic, so a value below a topic's own needs --force if it deletes records.

--all restores every tiered topic that was live, the state of schema registries, connectors and
stream applications, and the metadata backup: configs, ACLs, quotas, untiered topics (empty), and
SCRAM users if you have the encryption key. The key comes from --encryption-key-file or
$` + keyVariable + `.
Those services wait until every topic is restored, or left out with --skip. If one topic fails, the
others are restored and the exit status is 1. Offsets, configs, quotas and users that the cluster
already has are kept, and ACLs are added to the existing ones. State topics stay untiered, and -c
can only make their retention unlimited.

The cluster becomes the store's owner. If the previous owner is still running, it is fenced and
uploads nothing more. An existing topic is replaced only if it holds no data. To resume an
interrupted restore, run the same command again.

If a named topic exists and has offline partitions, only those are recovered from the store. The
topic keeps its ID, and they continue at least 10 billion offsets later. A running consumer may
report a log truncation. If none of a partition's brokers is running, use "odradek cluster recover",
which moves it to other brokers regardless of their racks.

Piped output is tab-separated: topic, partition, start offset, end offset, newest record, last
upload, bytes, topic ID, status, error. The status is planned, restored, rebuilt or failed.`

// restoration is one run of `odradek remote restore`.
type restoration struct {
	*bucketSession
	options     restore.Options
	configs     selection.Settings
	keyFile     string
	all, asJSON bool
	guard       *safety.Guard
}

func restoreCommand(o *bucketOpener) *cobra.Command {
	var r restoration
	command := &cobra.Command{
		Use:   "restore TOPIC...|--all [flags]",
		Short: "Restore topics or a whole cluster from the object store",
		Long:  restoreHelp,
		Example: cli.Examples(
			"odradek remote restore events --dry-run",
			"odradek remote restore events -c retention.ms=-1 --yes",
			"odradek remote restore --all --encryption-key-file key.txt --yes",
		),
	}
	flags := command.Flags()
	flags.BoolVar(&r.all, "all", false, "restore all live topics and the metadata backup")
	flags.StringArrayVar(&r.options.Skip, "skip", nil,
		"finish --all without this `TOPIC`; may be repeated")
	flags.Int16Var(&r.options.ReplicationFactor, "replication-factor", 0,
		"use `N` replicas instead of each topic's number")
	flags.StringArrayVarP(&r.configs.Set, "config", "c", nil,
		"replace a config of the tiered topics (`NAME=VALUE`); may be repeated")
	flags.BoolVar(&r.options.SkipOffsets, "no-offsets", false,
		"do not restore committed offsets or the progress of queues; a later run without\n"+
			"this flag restores them, and replaces the progress that queues have made since")
	flags.BoolVar(&r.options.AcceptLoss, "accept-loss", false,
		"restore what remains of damaged partitions and committed offsets")
	flags.StringVar(&r.keyFile, "encryption-key-file", "",
		"a `FILE` with the lost cluster's "+config.RemoteEncryptionKey)
	flags.Int64Var(&r.options.BackupGeneration, "backup-generation", 0,
		"use the metadata backup of generation `N` instead of the latest")
	flags.DurationVar(&r.options.Wait, "wait", 0,
		"fail if a partition does not serve after this `TIME`; 0 waits forever")
	id, asJSON := addIDFlag(command), cli.JSONFlag(command)
	r.guard = safety.New(command, o.c, safety.Force("restore despite an objection, such as a missing "+
		"metadata backup or another store address on the brokers"))
	command.RunE = func(command *cobra.Command, args []string) error {
		r.options.ID, r.asJSON, r.options.Topics = *id, *asJSON, args
		if err := r.parse(command, o.c); err != nil {
			return err
		}
		return o.withBucket(command, clusterRequired, func(t *task.Task, s *bucketSession) error {
			r.bucketSession = s
			return r.run(t)
		})
	}
	return command
}

// parse completes the options.
func (r *restoration) parse(command *cobra.Command, c *cli.Console) error {
	o, changed := &r.options, command.Flags().Changed
	switch {
	case r.all == (len(o.Topics) > 0):
		return cli.Usagef("name the topics to restore, or pass --all instead")
	case changed("id") && len(o.Topics) != 1:
		return cli.Usagef("--id requires exactly one topic")
	case !r.all && (changed("encryption-key-file") || changed("backup-generation")):
		return cli.Usagef("--encryption-key-file and --backup-generation require --all")
	case !r.all && changed("skip"):
		return cli.Usagef("--skip requires --all")
	case changed("replication-factor") && o.ReplicationFactor < 1,
		changed("backup-generation") && o.BackupGeneration < 1:
		return cli.Usagef("--replication-factor and --backup-generation must be at least 1")
	case o.Wait < 0:
		return cli.Usagef("--wait must not be negative")
	}
	values, err := r.configs.Values()
	if err != nil {
		return err
	} else if values[config.RemoteStorageEnable] != nil {
		return cli.Usagef("a restored topic always has %s=true", config.RemoteStorageEnable)
	}
	o.Configs, o.Passphrase = map[string]string{}, c.Getenv(keyVariable)
	for name, value := range values {
		o.Configs[name] = *value
	}
	if changed("encryption-key-file") {
		text, err := os.ReadFile(r.keyFile)
		if err != nil {
			return cli.FileError(err)
		}
		if o.Passphrase = strings.TrimSpace(string(text)); o.Passphrase == "" {
			return fmt.Errorf("%s is empty", r.keyFile)
		}
	}
	return nil
}

func (r *restoration) run(t *task.Task) error {
	if handled, err := r.recoverInPlace(t); handled {
		return err
	}
	objections, err := r.checkBrokers(t, true)
	if err != nil {
		return err
	}
	status := cli.NewStatus(r.c)
	defer status.Clear()
	plan, err := r.restoreClient(status.Set).Plan(t, r.options)
	if status.Clear(); err != nil {
		return r.explainEmpty(t, err)
	}
	impact := safety.Impact{Effects: plan.Effects(), Risks: plan.Risks,
		Warnings: append(plan.Warnings, r.lockout(t, plan)...)}
	approved := false
	if plan.HasWork() {
		impact.Objections = append(objections, plan.Objections...)
		if failed := plan.Err(); failed != nil && r.guard.MayPrompt() {
			fmt.Fprintf(r.c.Err, "these steps will be skipped:\n%v\n", failed)
		}
		if approved, err = r.approve(t, r.guard, impact); err != nil {
			return err
		}
	} else {
		for _, warning := range slices.Concat(plan.Objections, plan.Warnings) {
			fmt.Fprintln(r.c.Err, "warning:", cli.Escape(warning))
		}
	}
	if err = plan.Err(); approved {
		err = r.apply(t, plan)
	}
	status.Clear()
	if failed := r.print(plan, approved); failed != nil {
		return errors.Join(err, failed)
	}
	if approved {
		r.summarize(plan, err)
	} else if !plan.HasWork() && err == nil {
		fmt.Fprintln(r.c.Err, "nothing is left to restore; nothing was changed")
	}
	if plan.Unfinished() {
		fmt.Fprintln(r.c.Err, "schema registries, connectors and stream applications wait until "+
			"`odradek remote restore --all` succeeds; to do without a topic, add --skip TOPIC")
	}
	return err
}

func (r *restoration) apply(t *task.Task, plan *restore.Plan) error {
	returned := false
	defer func() { // an interrupt unwinds the task
		if !returned {
			fmt.Fprintln(r.c.Err, "\nthe restore is incomplete; run the same command again to resume it")
		}
	}()
	err := plan.Apply(t)
	returned = true
	return err
}

// lockout warns if the restored ACLs may take the caller's administrative permissions away.
func (r *restoration) lockout(t *task.Task, plan *restore.Plan) []string {
	var policy impact.ACLPolicy
	if len(plan.ACLs()) == 0 {
		return nil
	}
	if s := r.k.Security; s.User != "" {
		policy.Self = kafka.User(s.User).String()
	} else if s.SASL == nil && s.TLS == nil {
		policy.Self = kafka.Anonymous().String()
	}
	_ = r.request(t, func(ctx context.Context) (err error) { // a failure means the worst case
		policy.Settings, policy.Reported = impact.ReadAuthorizerSettings(r.client,
			r.metadata.Brokers.NodeIDs(), r.k.Timeout/2)
		policy.Entries, err = admin.ListACLs(ctx, r.client, nil)
		return err
	})
	if text := policy.Adding(plan.ACLs()).Lockout; text != "" {
		return []string{"the last step restores the cluster's ACLs, which can lock you out. " + text}
	}
	return nil
}

// print writes a row for each partition, or one for a topic that has failed.
func (r *restoration) print(plan *restore.Plan, applied bool) error {
	rows := &cli.Table{Columns: []string{"topic", "partition", "start offset", "end offset",
		"newest record", "last upload", "size", "id", "status", "error"}}
	for _, topic := range plan.Topics {
		if topic.Err != nil {
			rows.Add(topic.Name, nil, nil, nil, nil, nil, nil, nil, "failed", topic.Err.Error())
			continue
		} else if applied && !topic.Restored { // a step for the whole cluster has failed
			continue
		}
		for i, p := range topic.Partitions {
			var id any
			status := "planned"
			if topic.Restored {
				if id, status = topic.ID().String(), "restored"; p.Rebuilt {
					status = "rebuilt"
				}
			}
			rows.Add(topic.Name, i, int64(p.Start), int64(p.End), units.Timestamp(p.MaxTimestamp),
				units.Timestamp(p.Uploaded), units.ByteSize(p.Bytes), id, status, nil)
		}
	}
	if r.c.OutTerminal && !r.asJSON {
		if rows.Drop("id", "error"); len(rows.Rows) == 0 { // the errors follow on stderr
			return nil
		}
	}
	return r.c.Print(rows, r.asJSON)
}

func (r *restoration) summarize(plan *restore.Plan, err error) {
	if restored := int64(plan.Restored()); restored > 0 || err == nil {
		fmt.Fprintf(r.c.Err, "restored %s and the offsets of %s\n",
			units.Plural(restored, "tiered topic"), units.Plural(int64(plan.Groups()), "group"))
		fmt.Fprintln(r.c.Err, "not restored: records and commits after the last upload, "+
			"transactional IDs and delegation tokens")
	}
	if err != nil {
		fmt.Fprintln(r.c.Err, "the restore is incomplete; fix the errors below, and run it again")
	}
}
