package learn

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/servers"
	"odradek/cmd/odradek/internal/simserve"
	"odradek/lab/playground"
	"odradek/lab/playground/site"
)

const (
	// defaultAddress is fixed because a browser stores the course's progress by origin.
	defaultAddress = "127.0.0.1:8095"
	// sessionsMax limits the clusters that wait for a next step. A tab without one replays its steps.
	sessionsMax = 8
)

// addServer makes a command group serve the playground when it has no arguments.
func addServer(c *cli.Console, group *cobra.Command) {
	address := group.Flags().String("listen", defaultAddress,
		"listen on this loopback `HOST:PORT`; port 0 selects a free port")
	suggestSubcommand := group.RunE
	group.RunE = func(command *cobra.Command, args []string) error {
		if len(args) > 0 {
			return suggestSubcommand(command, args)
		}
		return serve(command.Context(), c, *address)
	}
}

func serve(ctx context.Context, c *cli.Console, address string) error {
	loopback, err := simserve.ParseAddress(address)
	if err != nil {
		return cli.Usagef("--listen: %.80q is not a loopback address with a port, such as %s; "+
			"to publish the playground, host the files of `make site`", address, defaultAddress)
	}
	listener, err := net.Listen("tcp", loopback.String())
	if err != nil {
		flag := servers.HTTPListener{AddressFlag: "listen", Address: address}
		return flag.Explain(err, "")
	}
	service := playground.NewService(sessionsMax)
	defer service.Close()
	server := site.NewServer(service)
	stop := context.AfterFunc(ctx, func() { server.Close() })
	defer stop()
	fmt.Fprintf(c.Out, "Playground: http://%s/\n", listener.Addr())
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
