package main

import (
	"cmp"
	"context"
	"flag"
	"log"
	"net"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/connect/file"
	"odradek/connect/worker"
)

func serve(ctx context.Context, listener net.Listener, brokers []string, dir string) error {
	access, err := connect.NewAccess([]string{dir}, nil)
	if err != nil {
		return err
	}
	return worker.Serve(ctx, listener, worker.Config{
		Group:         "example-connect",
		Plugins:       []connect.Plugin{counterPlugin(), file.Sink()},
		ClientOptions: []kgo.Opt{kgo.SeedBrokers(brokers...)},
		Access:        access,
	}, worker.API{})
}

func main() {
	address := flag.String("listen", "127.0.0.1:8083", "loopback address of the REST API")
	flag.Parse()
	listener, err := net.Listen("tcp", *address)
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	brokers := strings.Split(cmp.Or(os.Getenv("ODRADEK_BOOTSTRAP"), "127.0.0.1:9092"), ",")
	if err := serve(ctx, listener, brokers, "."); err != nil {
		log.Fatal(err)
	}
}
