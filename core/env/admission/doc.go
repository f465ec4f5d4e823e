// Package admission decides which frames a shard still receives when its buffers have reached
// env.Options.BufferedBytesMax. The real and the simulated network share these rules.
//
// A Produce request holds its memory until followers have fetched its records. If a full shard
// stopped reading, it would never receive those fetches, or heartbeats and votes. A reserve above
// the limit therefore admits one frame at a time per connection. A frame may take only a fraction
// of the remaining reserve, so that large frames cannot crowd out small frames.
package admission
