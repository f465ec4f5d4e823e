package protocols

import (
	"odradek/core/metadata/config"
	"odradek/core/variant"
)

// truncateToHighWatermark has no leader epochs. A follower that is still ahead of its leader after
// truncating to its own high watermark truncates to the leader's log end offset.
func truncateToHighWatermark(p *Protocol) {
	p.Follow = func(highWatermark, _ variant.Offset) variant.Offset { return highWatermark }
	p.Match = func(f variant.Fetch) variant.Offset { return f.LogEnd }
}

// truncateOnce has KIP-101's response, which does not say whether the leader knows the epoch.
func truncateOnce(p *Protocol) {
	p.Match = func(f variant.Fetch) variant.Offset { return f.EpochEnd }
	p.MatchOnce = true
}

func noELR(p *Protocol) {
	p.NoELR = true
	p.TrustRestarts = true
}

func noEpochBump(p *Protocol) { p.NoEpochBump = true }

func noVerification(p *Protocol) {
	noEpochBump(p)
	p.Settings = append(p.Settings, config.TransactionVerification+"=false")
}

func noPreVote(p *Protocol) { p.NoPreVote = true }
