package schemas

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/base/units"
	"odradek/schema"
	"odradek/schema/client"
)

// deletion is a use of `schemas delete`.
type deletion struct {
	*session
	subject             string
	version             int // 0 for all
	permanent, ifExists bool
}

func (s *session) deleteCommand() *cobra.Command {
	command := &cobra.Command{
		Use:   "delete SUBJECT [VERSION] [flags]",
		Short: "Delete a subject or one of its versions",
		Long: `Delete a subject or one of its versions. This is a soft deletion: records that were written
with the schemas can still be decoded. After --permanent they cannot, unless another subject has the
same schema. A version that another schema refers to cannot be deleted.`,
		Example: cli.Examples(
			"odradek schemas delete orders-value 2",
			"odradek schemas delete orders-value --permanent",
		),
		Args: cli.Args(1, 2, "a subject"),
	}
	d, guard := &deletion{session: s}, safety.New(command, s.Console)
	command.Flags().BoolVar(&d.permanent, "permanent", false, "also remove the schemas' IDs")
	command.Flags().BoolVar(&d.ifExists, "if-exists", false, "succeed if there is nothing to delete")
	return s.run(command, func(ctx context.Context, args []string) (err error) {
		if d.subject = args[0]; len(args) == 2 {
			if d.version, err = parseVersion(args[1]); err != nil {
				return err
			}
		}
		doomed, err := d.find(ctx)
		if err != nil || len(doomed) == 0 {
			return err
		} else if approved, err := s.approve(ctx, guard, d.impact(doomed)); !approved {
			return err
		}
		if guard.Prompted() {
			if now, err := d.find(ctx); err != nil {
				return err
			} else if !reflect.DeepEqual(now, doomed) {
				return safety.ErrOutdated
			}
		}
		if err := d.apply(ctx, doomed); err != nil {
			return s.explain("delete", d.subject, err)
		}
		fmt.Fprintln(s.Err, "deleted", d.describe(doomed))
		return nil
	})
}

// find returns the versions to delete.
func (d *deletion) find(ctx context.Context) ([]client.Revision, error) {
	versions, err := d.registry.History(ctx, d.subject, d.permanent)
	if err != nil && !(d.ifExists && errors.Is(err, schema.ErrNotFound)) {
		return nil, d.explain("delete", d.subject, err)
	}
	if d.version == schema.Latest { // as elsewhere, the latest live one
		versions = slices.DeleteFunc(versions, func(v client.Revision) bool { return v.Deleted })
		versions = versions[max(0, len(versions)-1):]
	} else if d.version != 0 {
		versions = slices.DeleteFunc(versions, func(v client.Revision) bool {
			return v.Version.Version != d.version
		})
	}
	if len(versions) == 0 && !d.ifExists {
		return nil, &cli.Error{Message: fmt.Sprintf("delete %s: it has no version %s", d.subject,
			client.VersionSegment(d.version)),
			Hint: "`odradek schemas versions " + cli.Quote(d.subject) + " --deleted` shows the versions"}
	}
	for _, v := range versions {
		if err := d.checkUnused(ctx, v, versions); err != nil {
			return nil, err
		}
	}
	return versions, nil
}

// checkUnused fails if a schema that stays refers to v. The registry has the last word, so a
// failed request is ignored.
func (d *deletion) checkUnused(
	ctx context.Context, v client.Revision, doomed []client.Revision,
) error {
	ids, _ := d.registry.ReferencedBy(ctx, d.subject, v.Version.Version)
	for _, id := range ids {
		if slices.ContainsFunc(doomed, func(v client.Revision) bool { return v.ID == id }) {
			continue
		}
		user := fmt.Sprint("schema ", id)
		if places, _ := d.registry.Places(ctx, d.subject, id); len(places) > 0 {
			user = places[0].String()
		}
		return &cli.Error{Hint: "delete that first", Message: fmt.Sprintf(
			"delete %s: %s refers to its version %d; nothing was changed",
			d.subject, user, v.Version.Version)}
	}
	return nil
}

func (d *deletion) describe(doomed []client.Revision) string {
	v := doomed[0] // its subject differs from d.subject if that is an alias
	if d.version == 0 {
		return fmt.Sprintf("subject %s (%s)", v.Subject, units.Plural(int64(len(doomed)), "version"))
	}
	return fmt.Sprintf("version %d of subject %s (ID %d)", v.Version.Version, v.Subject, v.ID)
}

func (d *deletion) impact(doomed []client.Revision) safety.Impact {
	if !d.permanent {
		return safety.Impact{Effects: []string{"soft-delete " + d.describe(doomed)}}
	}
	return safety.Impact{Effects: []string{"permanently delete " + d.describe(doomed)},
		Warnings: []string{"records that use a deleted schema can no longer be decoded"}}
}

// apply soft-deletes what is live, which a permanent deletion requires too.
func (d *deletion) apply(ctx context.Context, doomed []client.Revision) (err error) {
	remove := func(permanent bool) error {
		if d.version != 0 {
			return d.registry.DeleteVersion(ctx, d.subject, doomed[0].Version.Version, permanent)
		}
		_, err := d.registry.DeleteSubject(ctx, d.subject, permanent)
		return err
	}
	if slices.ContainsFunc(doomed, func(v client.Revision) bool { return !v.Deleted }) {
		err = remove(false)
	}
	if err == nil && d.permanent {
		err = remove(true)
	}
	return err
}
