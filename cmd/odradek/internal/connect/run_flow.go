package connect

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect/worker"
	"odradek/internal/base/wait"
	"odradek/internal/client/gateway/franz"
)

const (
	// flowStopDelay is the time for which a flow may be stopping before its cluster is probed.
	flowStopDelay = 500 * time.Millisecond
	probeTimeout  = 2 * time.Second
)

// run is worker.RunConnector. Once ctx has ended, it does not wait for a MirrorMaker connector
// whose cluster is down, such as the heartbeat to a mirror's source. That would retry its last
// commit until the transaction times out. Leaving it has the effect of a crash, so nothing is lost.
func (j job) run(ctx context.Context, show func(worker.Progress)) error {
	if j.flow == nil {
		return worker.RunConnector(ctx, j.worker, j.Config, show)
	}
	result := make(chan error, 2)
	go func() { result <- worker.RunConnector(ctx, j.worker, j.Config, show) }()
	watch, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	context.AfterFunc(ctx, func() {
		for wait.Sleep(watch, flowStopDelay) {
			if err := j.probe(watch); err != nil && watch.Err() == nil {
				j.worker.Logger.Info("stopping without a last commit, because the cluster is unreachable",
					"connector", j.Name, "error", err)
				result <- nil
				return
			}
		}
	})
	return <-result
}

// probe fails unless a broker of the job's cluster responds.
func (j job) probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	client, err := franz.NewClient(append(slices.Clone(j.worker.ClientOptions),
		kgo.WithContext(ctx), kgo.DisableClientMetrics())...)
	if err != nil {
		return err
	}
	defer client.Close()
	return client.Ping(ctx)
}
