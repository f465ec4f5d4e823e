package worker

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway/franz"
	"odradek/connect"
)

// checkBootstrapOverrides halts a connector whose clients are directed to another cluster. It only
// compares addresses, so that the worker's credentials are sent nowhere else.
func (w *Worker) checkBootstrapOverrides(ctx context.Context, p parsed) error {
	overrides := p.BootstrapOverrides()
	if len(overrides) == 0 {
		return nil
	}
	client, err := franz.NewClient(w.config.ClientOptions...)
	if err != nil {
		return err
	}
	defer client.Close()
	brokers, err := kadm.NewClient(client).ListBrokers(ctx)
	if err != nil {
		return fmt.Errorf("list the brokers: %w", err)
	}
	own, _ := client.OptValue(kgo.SeedBrokers).([]string)
	for _, b := range brokers {
		own = append(slices.Clip(own), net.JoinHostPort(b.Host, fmt.Sprint(b.Port)))
	}
	isOwn := func(address string) bool {
		return slices.ContainsFunc(own, func(o string) bool { return canonical(o) == canonical(address) })
	}
	for _, name := range slices.Sorted(maps.Keys(overrides)) {
		if !slices.ContainsFunc(strings.Split(overrides[name], ","), isOwn) {
			return connect.Halt(fmt.Errorf("%s has no address of the worker's cluster, which is the "+
				"only one that a connector can use; run it with a `connect run` or worker whose "+
				"--bootstrap has that value, or set it to %s", name, own[0]))
		}
	}
	return nil
}

// canonical returns a broker's address in a form that can be compared.
func canonical(address string) string {
	address = strings.TrimSpace(address[strings.LastIndexByte(address, '/')+1:])
	return strings.Replace(strings.ToLower(address), "localhost:", "127.0.0.1:", 1)
}
