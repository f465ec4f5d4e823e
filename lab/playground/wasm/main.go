//go:build js

package main

import (
	"context"
	"runtime/debug"
	"syscall/js"

	"odradek/lab/playground"
)

const (
	// A worker serves one tab. The second session keeps the last step ready during a rewind.
	sessionsMax = 2
	// The collector shares the only thread, so trade memory for fewer collections.
	gcPercent   = 400
	memoryLimit = 768 << 20
)

func main() {
	debug.SetGCPercent(gcPercent)
	debug.SetMemoryLimit(memoryLimit)
	service := playground.NewService(sessionsMax)
	handle := js.FuncOf(func(_ js.Value, args []js.Value) any {
		request := []byte(args[0].String())
		respond := args[1]
		go func() { // a callback from JavaScript must not block
			respond.Invoke(string(service.Handle(context.Background(), request)))
		}()
		return nil
	})
	js.Global().Call("serve", handle)
	select {}
}
