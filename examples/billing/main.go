package main

import (
	"context"
	"flag"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kgo"
)

// main runs the same code on real ports, as the command of `odradek sim serve`.
func main() {
	wrong := flag.Bool("wrong", false, "commit before processing")
	flag.Parse()
	brokers := os.Getenv("ODRADEK_BOOTSTRAP")
	if brokers == "" {
		log.Fatal("set ODRADEK_BOOTSTRAP to the brokers' addresses")
	}
	run := Right
	if *wrong {
		run = Wrong
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	err := run(ctx, kgo.SeedBrokers(strings.Split(brokers, ",")...))
	if err != nil && ctx.Err() == nil {
		log.Fatal(err)
	}
}
