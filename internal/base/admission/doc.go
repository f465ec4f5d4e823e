// Package admission decides which frames a shard still receives when its buffers have reached
// env.Options.BufferedBytesMax. The real and the simulated network share these rules.
//
// A Produce request holds its memory until followers have fetched its records. If a full shard read
// nothing, it would never see those fetches, nor heartbeats and votes. A reserve above the limit
// therefore admits one frame at a time per connection. No frame may take more than a fraction of
// what is left, so large frames cannot use up the space for smaller ones.
package admission
