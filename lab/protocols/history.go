package protocols

import (
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/variant"
)

// truncateToHighWatermark has no leader epochs. A follower that is still ahead of its leader after
// truncating to its own high watermark truncates to the leader's log end offset.
func truncateToHighWatermark(p *Protocol) {
	p.Follow = func(highWatermark, _ kafka.Offset) kafka.Offset { return highWatermark }
	p.Match = func(f variant.Fetch) kafka.Offset { return f.LogEnd }
}

// truncateOnce has KIP-101's response, which does not say whether the leader knows the epoch.
func truncateOnce(p *Protocol) {
	p.Match = func(f variant.Fetch) kafka.Offset { return f.EpochEnd }
	p.MatchOnce = true
}

func noELR(p *Protocol) {
	p.NoELR = true
	p.TrustRestarts = true
}

func noEpochBump(p *Protocol) { p.NoEpochBump = true }

func noVerification(p *Protocol) {
	noEpochBump(p)
	off := config.Entry{Name: config.TransactionVerification, Value: "false"}
	p.Settings = append(p.Settings, off)
}

func noPreVote(p *Protocol) { p.NoPreVote = true }
