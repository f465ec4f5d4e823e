package gateway_test

import (
	"errors"
	"fmt"
	"testing"

	"odradek/client/gateway"
	"odradek/client/gateway/gatewaytest"
	"odradek/core/env"
	"odradek/core/task"
	simgateway "odradek/sim/gateway"
	"odradek/sim/testbed"
)

func TestContract(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		for _, c := range gatewaytest.Cases() {
			t.Run(fmt.Sprintf("%s/brokers=%d", c.Name, brokers), func(t *testing.T) {
				bed := testbed.New(testbed.Config{Seed: 1, Brokers: brokers})
				unfinished := errors.New("the case did not finish")
				err := unfinished
				bed.World.AddClient("client", func(w *env.World) {
					w.Loop.Spawn("case", func(t *task.Task) {
						err = c.Run(newEnv(t, bed.Options(w, "client")))
					})
				})
				bed.Await(func() bool { return !errors.Is(err, unfinished) })
				if failure := bed.Close().Failure; failure != nil {
					t.Fatal(failure, failure.Detail)
				}
				if err != nil {
					t.Fatal(err)
				}
			})
		}
	}
}

func newEnv(t *task.Task, o simgateway.Options) gatewaytest.Env {
	return gatewaytest.Env{Gateway: simgateway.New(t, o), Prefix: "contract",
		Parallel: func(clients ...func(gateway.Gateway)) {
			task.Each(t, "parallel", len(clients), len(clients), func(t *task.Task, i int) {
				clients[i](simgateway.New(t, o))
			})
		}}
}
