package security

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
)

const userUnlisted = "Whether the user exists is unknown, because you lack DESCRIBE on the cluster."

// UsersCommand returns `odradek users`.
func UsersCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "users",
		Short: "Add, list and remove SCRAM users",
		Long: `Add, list and remove the users that authenticate with SASL/SCRAM. Passwords are hashed
locally; the cluster stores only salted keys.`,
		Example: cli.Examples(
			"odradek users add admin --data ./odradek-data   # before the first start",
			"cat password.txt | odradek users add alice --password-stdin",
			"odradek users list",
			"odradek users remove alice",
		),
	}
	k := connection.Register(c, command)
	return cli.Group(command, userAddCommand(k), userListCommand(k), userRemoveCommand(k))
}

func userListCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "list [flags]",
		Short: "List users and their mechanisms",
		Long: `List SCRAM users, one row per user and mechanism.

Piped output is tab-separated: user, mechanism, iterations.`,
		Example: cli.Examples("odradek users list", "odradek users list --json"),
		Args:    cli.Args(0, 0, "nothing"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return k.WithClients(command, func(ctx context.Context, client *kgo.Client,
			_ *kadm.Client) error {
			users, err := admin.ListUsers(ctx, client)
			if err != nil {
				return err
			}
			rows := &cli.Table{Columns: []string{"user", "mechanism", "iterations"},
				Empty: "no users; add one with `odradek users add NAME`"}
			for _, user := range users {
				for _, credential := range user.Credentials {
					rows.Add(user.Name, credential.Mechanism.String(), credential.Iterations)
				}
			}
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}
