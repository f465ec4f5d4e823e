package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"odradek/dev/conformance/internal/cases"
	"odradek/dev/conformance/internal/clients"
	"odradek/dev/conformance/internal/server"
	"odradek/dev/conformance/internal/suite"
	"odradek/dev/conformance/internal/tools"
)

func main() {
	if len(os.Args) > 1 && os.Args[1] == clients.FranzMemberCommand {
		if err := clients.RunFranzMember(os.Args[2:]); err != nil {
			fmt.Println("ended:", err)
			os.Exit(1)
		}
		return
	}
	o, err := parseFlags(os.Args[1:], os.Stderr)
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err != nil {
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "conformance:", err)
		stop()
		os.Exit(1)
	}
}

// run prepares the broker and the clients, and runs the cases or a long check.
func run(ctx context.Context, o options) error {
	dir, err := os.MkdirTemp("", "odradek-conformance-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	s := suite.New(dir, os.Stdout)
	s.Only, s.Keep = o.only, o.keep
	s.OnlyKafka = o.kafka
	o.ClassPath = cmp.Or(o.ClassPath, os.Getenv(tools.ClassPathVariable))
	if s.Binary = o.binary; s.Binary == "" {
		if s.Binary, err = tools.BuildOdradek(ctx, dir); err != nil {
			return err
		}
	}
	if o.long != "" {
		return cases.RunLong(ctx, s, o.long, o.LongOptions)
	}
	if s.Bootstrap = o.bootstrap; s.Bootstrap == "" {
		if len(o.serve) > 0 {
			s.Timeout *= server.TimeoutFactor
			s.Broker, err = server.StartCommand(ctx, o.serve, dir)
		} else {
			s.Broker, err = server.StartOdradek(ctx, s.Binary, dir)
		}
		if err != nil {
			return err
		}
		defer s.Broker.Kill()
		s.Bootstrap = s.Broker.Address
	}
	if err := s.FindClients(ctx, o.ClassPath); err != nil {
		return err
	}
	return s.Run(ctx, cases.All(s))
}
