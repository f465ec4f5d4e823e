// Package netio runs the shards of a node on the real network. Each shard is an event loop that
// reads sockets, splits the streams into frames, runs a task.Loop and sends the responses.
//
// In one turn a shard polls for events, delivers each complete frame to the connection's handler
// (an env.ConnHandler), runs the tasks, wakes the shards it has sent messages to, and flushes each
// connection once. Each of these phases has a time limit, beyond which connections take turns
// (rotation.go). An idle shard sleeps until its next deadline and uses no CPU.
//
// The package must never parse more of a frame than its length, import broker or diskio, or block a
// shard outside the poller. Only a shard's own thread accesses its state. Shards communicate
// through Shard.Post, mailboxes and shared listeners.
//
// # Folders
//
//	certs               TLS configurations from Kafka's settings
//	kerberos            both sides of SASL GSSAPI
//	objectstore         the buckets of tiered storage: S3, or a directory
//	httpguard           the defences of Odradek's HTTP servers
//	loopback            free addresses for local servers
//	wait                sleeping and retrying on the system clock
//	internal/sendqueue  the length of a socket's send queue
//
// # Backends
//
// The Linux backend (*_linux.go) uses epoll and sendfile, with one OS thread per shard. The
// portable backend (*_portable.go) uses package net. It is selected on macOS and by the build tag
// portable. A backend provides the types poller, socket, listenSocket and connector; all other code
// is shared. The portable backend has two goroutines per connection, and copies file ranges.
// Without a free descriptor it pauses accepting, whereas the Linux backend closes new connections.
//
// # Memory
//
// Each shard has a buffer pool outside the Go heap (memory.go). Small frames are read in bulk into
// a scratch buffer. Each is then copied to a buffer of its own, so that a retained frame does not
// keep other frames' bytes in memory. The copy is cheap, because the data is in the CPU cache. A
// large frame is read directly into its buffer, which grows as data arrives. An idle connection
// holds no buffer.
//
// # Sending
//
// On Linux, buffers are sent with sendmsg and file ranges with zero-copy sendfile. After a socket's
// send buffer has filled up, the ranges that waited in the queue may have left the page cache. The
// shard then checks each range before sending it, and a disk worker prefetches any that is missing,
// so a slow consumer cannot block the shard on disk I/O.
//
// The kernel autotunes socket buffers unless env.Options set them. TCP pacing is disabled for peers
// on the same machine (tuning_linux.go).
//
// # TLS
//
// Each handshake runs on a goroutine (tls_handshake.go), up to a limit per listener
// (tls_accept.go). After the handshake, the shard encrypts and decrypts in memory (tls_conn.go) and
// reads file ranges in steps instead of using sendfile. crypto/tls buffers one or two records per
// connection.
//
// # Load balancing
//
// Shards that listen on the same address share one socket. One shard accepts, and assigns each new
// connection to the shard that has the fewest connections on that listener. SO_REUSEPORT would hash
// a few connections unevenly, and EPOLLEXCLUSIVE favors one shard. Handing a connection to another
// shard costs one message, which is worthwhile because one connection can carry the traffic of many
// partitions.
//
// # Invariants
//
//   - A connection's frames are delivered in stream order.
//   - ConnHandler.Closed is called exactly once, and is the last call for a connection.
//   - UnsentBytesMax and BufferedBytesMax are exceeded by at most one read.
//   - A buffer belongs to exactly one frame, send queue entry or connection.
//
// Read shard.go first, then conn.go, receive.go and send.go. See also
// docs/internals/architecture.md.
package netio
