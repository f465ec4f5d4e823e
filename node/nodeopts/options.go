package nodeopts

import (
	"context"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/node/logging"
)

// Options extend node.Config. Every field is optional.
type Options struct {
	// Sources replaces node.Config.Settings with a file, environment variables and flags.
	Sources *config.Sources
	// LostVoters are permanently lost members of the controller quorum; see broker.Config.Lost.
	LostVoters []kafka.BrokerID
	// JournalFileBytes replaces the default size of a journal file.
	JournalFileBytes int64
	// NoReserve is diskio.Options.NoReserve.
	NoReserve bool
	// LocalSecret is broker.Config.LocalSecret.
	LocalSecret string

	// OpenLog replaces node.Config.Logger. It is called once the settings are loaded.
	OpenLog func(config.Layers) *logging.Handler
	// Check may reject the final settings, before the node opens its data or listeners.
	Check func(config.Node, config.Layers) error
	// Configured is called with the final settings, before the node reads the open file limit.
	Configured func(config.Node)
	// Boot is called on each shard's thread before the broker boots, and may modify the world.
	Boot func(*env.World)
}

type contextKey struct{}

// With returns a context that passes o to node.Start.
func With(ctx context.Context, o Options) context.Context {
	return context.WithValue(ctx, contextKey{}, o)
}

// From returns the options in ctx, or the zero value.
func From(ctx context.Context) Options {
	o, _ := ctx.Value(contextKey{}).(Options)
	return o
}
