//go:build !linux

package rawconn

// discard reads the bytes, because only Linux can drop TCP data in the kernel.
func (c *Conn) discard(bytes int64) error { return c.readAndDiscard(bytes) }
