package streams

import "context"

// Context returns the context that was passed to [App.Run], for calls that block. It is also
// cancelled when another thread of the instance fails.
//
// An error that a callback returns after the cancellation is not subject to the [ErrorPolicy]. The
// record is rolled back, the earlier ones are committed, and the record is processed after the
// restart. Coalesced updates that the final commit emits get a context that lasts another 5 s.
func (c *Context[K, L, W]) Context() context.Context { return c.op.Context() }
