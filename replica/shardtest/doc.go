// Package shardtest gives unit tests of a broker component a shard.Context, without the other
// components.
package shardtest
