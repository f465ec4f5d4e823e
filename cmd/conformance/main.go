package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"odradek/cmd/conformance/internal/cases/basic"
	"odradek/cmd/conformance/internal/cases/crash"
	"odradek/cmd/conformance/internal/cases/exactlyonce"
	"odradek/cmd/conformance/internal/cases/groups"
	"odradek/cmd/conformance/internal/cases/hostile"
	"odradek/cmd/conformance/internal/cases/kerberos"
	"odradek/cmd/conformance/internal/cases/logdir"
	"odradek/cmd/conformance/internal/cases/realinput"
	"odradek/cmd/conformance/internal/cases/schemas"
	"odradek/cmd/conformance/internal/cases/security"
	"odradek/cmd/conformance/internal/cases/share"
	"odradek/cmd/conformance/internal/cases/takeover"
	"odradek/cmd/conformance/internal/cases/transactions"
	"odradek/cmd/conformance/internal/install"
	"odradek/cmd/conformance/internal/java"
	"odradek/cmd/conformance/internal/member"
	"odradek/cmd/conformance/internal/server"
	"odradek/cmd/conformance/internal/suite"
	"odradek/cmd/conformance/migration"
)

func main() {
	if len(os.Args) > 1 && os.Args[1] == member.FranzCommand {
		if err := member.RunFranz(os.Args[2:]); err != nil {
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
	classPath := cmp.Or(o.classPath, os.Getenv(java.ClassPathVariable))
	if s.Binary = o.binary; s.Binary == "" {
		if s.Binary, err = install.Odradek(ctx, dir); err != nil {
			return err
		}
	}
	if o.long == migrationName {
		return migration.Run(ctx, migration.Options{Binary: s.Binary, Only: o.only, Keep: o.keep,
			ClassPath: classPath, Rounds: o.rounds, Out: s.Out})
	}
	if o.long == exactlyonce.Name {
		return exactlyonce.Run(ctx, s, exactlyonce.Options{ClassPath: classPath,
			Duration: o.duration, AtLeastOnce: o.atLeastOnce})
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
	if err := s.FindClients(ctx, classPath); err != nil {
		return err
	}
	switch o.long {
	case realinput.Name:
		return realinput.Run(ctx, s, o.bytes, o.json)
	case groups.ManyName:
		return groups.RunMany(ctx, s, o.partitions)
	case groups.KillName:
		return groups.RunKill(ctx, s, o.kills)
	case schemas.KillName:
		return schemas.RunKill(ctx, s, o.kills)
	}
	return s.Run(ctx, slices.Concat(basic.Cases(s), share.Cases(), groups.Cases(), security.Cases(),
		kerberos.Cases(), hostile.Cases(), crash.Cases(), transactions.Cases(), schemas.Cases(),
		[]suite.Case{exactlyonce.StreamsGroupCase()}, logdir.Cases(), takeover.Cases()))
}
