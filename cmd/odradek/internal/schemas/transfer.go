package schemas

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/base/units"
	"odradek/schema/client"
	"odradek/schema/contract"
)

const (
	// exportBytesMax limits the file of an import.
	exportBytesMax = 1 << 30
	// effectsMax is how many changes of settings an import lists.
	effectsMax = 20
)

var contextName = regexp.MustCompile(`^\.?[\w-][\w.-]*$`)

func (s *session) exportCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "export [flags]",
		Short: "Print all schemas and settings, for an import",
		Long: `Print the contents of a registry as one JSON document: the versions of all contexts
with their IDs, references and soft deletions, and the configs and modes.

It omits the subjects that you may not read. Only Odradek's registry can list the settings of a
subject that has no versions, such as an alias.`,
		Example: "odradek schemas export > schemas.json",
		Args:    cli.Args(0, 0, "nothing"),
	}
	only := command.Flags().String("context", "",
		"export only the context `NAME`, as a registry of its own;\nthe default context is .")
	return s.run(command, func(ctx context.Context, _ []string) error {
		if err := s.checkWholeRegistry(); err != nil {
			return err
		}
		snapshot, err := client.Export(ctx, s.registry.Client)
		if err != nil {
			return s.registry.Explain("export schemas", err)
		}
		if *only != "" {
			if err := snapshot.Select("." + strings.TrimPrefix(*only, ".")); err != nil {
				return clierr.Wrap("--context", err)
			}
		}
		var text strings.Builder
		if err := snapshot.Write(&text); err != nil {
			return err
		} else if err := s.printText(text.String()); err != nil {
			return err
		}
		for _, at := range snapshot.Missing {
			fmt.Fprintf(s.Err, "warning: the registry lacks %s, to which a schema refers\n", at)
		}
		fmt.Fprintln(s.Err, "exported", countVersions(snapshot.Versions))
		return checkDecrypted(snapshot.Versions)
	})
}

// checkDecrypted fails if an export is incomplete. It is still printed, because it makes every
// record readable.
func checkDecrypted(versions []client.Revision) error {
	incomplete := slices.DeleteFunc(slices.Clone(versions),
		func(v client.Revision) bool { return contract.Withheld(v.Metadata) == nil })
	if len(incomplete) == 0 {
		return nil
	}
	return &cli.Error{Hint: contract.WithheldRemedy,
		Message: fmt.Sprintf("the export lacks the encrypted properties of %s, such as %q",
			countVersions(incomplete), incomplete[0].Subject)}
}

// checkWholeRegistry rejects the URL of a context, whose settings would pass for the registry's.
func (s *session) checkWholeRegistry() error {
	if s.registry.Context() != "" {
		return cli.Usagef("remove /contexts/ from the registry's URL: an export has all contexts, " +
			"and an import takes --context")
	}
	return nil
}

func countVersions(versions []client.Revision) string {
	subjects := map[string]bool{}
	for _, v := range versions {
		subjects[v.Subject] = true
	}
	return units.Plural(int64(len(versions)), "version") + " of " +
		units.Plural(int64(len(subjects)), "subject")
}

func (s *session) importCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "import FILE [flags]",
		Short: "Restore an export, with the same IDs",
		Long: `Add the contents of an export to a registry, with the same IDs and version numbers. If the
registry has another schema under one of them, nothing is changed; --merge can resolve that for
version numbers. The file - is stdin.

The registry is in IMPORT mode meanwhile, so other clients cannot register new schemas. Afterwards
it has the configs and modes of the export. After an error or Ctrl-C it has its previous modes. An
import that was interrupted in any way can be repeated.

New IDs continue above the source's permanently deleted ones only if the source supports fetchMaxId,
and only in the contexts that still have a version.`,
		Example: cli.Examples(
			"odradek schemas import schemas.json",
			"odradek schemas export --registry-url http://old:8081 | odradek schemas import -",
		),
		Args: cli.Args(1, 1, "the file of an export, or - for standard input"),
	}
	guard := safety.New(command, s.Console)
	into := command.Flags().String("context", "",
		"import into the context `NAME`, which has its own IDs")
	merge := command.Flags().Bool("merge", false,
		"if a subject has other versions, add the export's\nsoft-deleted, with higher numbers")
	return s.run(command, func(ctx context.Context, args []string) error {
		if command.Flags().Changed("context") && !contextName.MatchString(*into) {
			return cli.Usagef("--context: expected a name such as .staging, not %q", *into)
		} else if err := s.checkWholeRegistry(); err != nil {
			return err
		}
		text, name, err := cli.ReadText(s.In, args[0], exportBytesMax)
		if err != nil {
			return err
		}
		snapshot, err := client.ParseSnapshot(text)
		if err != nil {
			return &cli.Error{Message: name + ": " + err.Error(),
				Hint: "create the file with `odradek schemas export`"}
		}
		if *into != "" {
			if err := snapshot.MoveTo("." + strings.TrimPrefix(*into, ".")); err != nil {
				return clierr.Wrap("--context", err)
			}
		}
		if *merge {
			if err := snapshot.Merge(ctx, s.registry.Client); err != nil {
				return s.registry.Explain("import schemas", err)
			}
		}
		plan, err := s.planImport(ctx, guard, snapshot)
		if plan == nil {
			return err
		}
		return s.applyImport(ctx, plan)
	})
}

// planImport returns the approved plan, or nil.
func (s *session) planImport(
	ctx context.Context, guard *safety.Guard, snapshot *client.Snapshot,
) (*client.ImportPlan, error) {
	plan, err := snapshot.Compare(ctx, s.registry.Client)
	if errors.Is(err, client.ErrConflict) {
		return nil, &cli.Error{Message: "nothing was imported, because " + err.Error(),
			Hint: "--merge moves the versions whose numbers are taken, unless others refer to them; " +
				"or import into an empty registry, or into a new context with --context NAME"}
	} else if err != nil {
		return nil, s.registry.Explain("import schemas", err)
	} else if plan.Empty() {
		fmt.Fprintln(s.Err, "the registry already has the contents of the export")
		return nil, nil
	}
	if approved, err := s.approve(ctx, guard, importImpact(plan)); !approved {
		return nil, err
	}
	if guard.Prompted() {
		if now, err := snapshot.Compare(ctx, s.registry.Client); err != nil {
			return nil, s.registry.Explain("import schemas", err)
		} else if !reflect.DeepEqual(now, plan) {
			return nil, safety.ErrOutdated
		}
	}
	return plan, nil
}

func importImpact(plan *client.ImportPlan) (impact safety.Impact) {
	if len(plan.Add) > 0 {
		impact.Effects = append(impact.Effects, "add "+countVersions(plan.Add))
	}
	if len(plan.Delete) > 0 {
		impact.Effects = append(impact.Effects, "soft-delete "+countVersions(plan.Delete))
	}
	var changes []string
	for _, c := range plan.Settings {
		scope := client.DescribeScope(c.To.Name)
		if c.ConfigDiffers() {
			from, _ := cli.EncodeJSON(c.From.Config) // decoded JSON can be encoded
			to, _ := cli.EncodeJSON(c.To.Config)
			changes = append(changes, strings.ReplaceAll(
				fmt.Sprintf("change the config of %s from %s to %s", scope, from, to), " null", " inherited"))
		}
		if c.From.Mode != c.To.Mode {
			changes = append(changes, fmt.Sprintf("change the mode of %s from %s to %s", scope,
				cmp.Or(c.From.Mode, "inherited"), cmp.Or(c.To.Mode, "inherited")))
		}
	}
	if more := len(changes) - effectsMax; more > 0 {
		changes = append(changes[:effectsMax], fmt.Sprintf("change %d more settings", more))
	}
	impact.Effects = append(impact.Effects, changes...)
	return impact
}

func (s *session) applyImport(ctx context.Context, plan *client.ImportPlan) error {
	status := cli.NewStatus(s.Console)
	err := plan.Apply(ctx, s.registry.Client, func(added int) {
		status.Set(fmt.Sprintf("added %d of %d versions", added, len(plan.Add)))
	})
	if status.Clear(); err == nil {
		fmt.Fprintln(s.Err, "imported", countVersions(plan.Add))
		return nil
	} else if errors.Is(err, client.ErrModes) {
		fmt.Fprintln(s.Err, "warning: the mode may still be IMPORT; see `odradek schemas mode`")
	}
	fmt.Fprintln(s.Err, "the import is incomplete; repeat the command to continue")
	return s.registry.Explain("import schemas", err)
}
