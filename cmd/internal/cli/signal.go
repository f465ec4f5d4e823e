package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// SignalContext returns a context that the first SIGINT or SIGTERM cancels, to request a clean
// shutdown. A second signal kills the process, unless it follows at once: timeout(1) signals both
// its child and the process group.
func SignalContext() context.Context {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, func() { time.AfterFunc(200*time.Millisecond, stop) })
	return ctx
}
