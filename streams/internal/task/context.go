package task

import (
	"context" //tidy:allow banned-import it is only passed to callbacks
	"time"
)

// finalFlushTimeout is how long the callbacks of a flush may run after Config.Context is done.
const finalFlushTimeout = 5 * time.Second

// Context returns the context of callbacks.
func (o *Operator) Context() context.Context { return o.task.context }

// extendContext gives the current flush a live context if Config.Context is done, and reports
// whether it did. The final commit needs the flush, whose callbacks would otherwise all fail.
func (t *Task) extendContext() bool {
	if t.cancel != nil || t.context.Err() == nil {
		return false
	}
	t.context, t.cancel = context.WithTimeout(context.WithoutCancel(t.context), finalFlushTimeout)
	return true
}

// restoreContext undoes extendContext.
func (t *Task) restoreContext() {
	if t.cancel != nil {
		t.cancel()
		t.context, t.cancel = t.config.Context, nil
	}
}
