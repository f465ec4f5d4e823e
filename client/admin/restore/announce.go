package restore

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/protocol/ancestry"
	"odradek/core/remote"
	"odradek/core/task"
)

func (p *Plan) isWhole() bool { return len(p.options.Topics) == 0 }

// Unfinished reports whether applications are waiting for the restore of the whole cluster.
func (p *Plan) Unfinished() bool { return p.announced.Unfinished }

// checkAnnouncement checks that all nodes would keep the ancestry.
func (p *Plan) checkAnnouncement(t *task.Task) error {
	q := remote.Announcement(ancestry.Cluster{Generation: p.Generation})
	_, err := p.client.createTopic(t, q, true)
	switch {
	case errors.Is(err, kafka.ErrInvalidRequest):
		return errUnsupported("active controller")
	case errors.Is(err, kafka.ErrTopicAuthorizationFailed):
		return nil // each topic reports it, unless nothing is left to create
	}
	return err
}

// isForeign reports whether an earlier cluster had a topic.
func (p *Plan) isForeign(topic *Topic) bool {
	return topic.directory.Topic.Generation < p.Generation
}

// begin announces the restore, before its first topic appears.
func (p *Plan) begin(t *task.Task) error { return p.announce(t, p.beginning()) }

// beginning returns what begin announces.
func (p *Plan) beginning() ancestry.Cluster {
	next := p.announced
	if p.backup != nil || slices.ContainsFunc(p.pending(), p.isForeign) {
		next.Generation = p.Generation
	}
	addsTopics := len(p.pending()) > 0 || len(uncreated(p.untiered())) > 0
	isFirstRun := p.backup != nil && !p.backup.state.Prepared
	if p.isWhole() && next.Generation > 0 && (addsTopics || isFirstRun) {
		next.Unfinished = true
	}
	return next
}

// reportPause asks for consent before applications wait in a cluster that may be in production. Any
// other cluster needs consent for its claim.
func (p *Plan) reportPause() {
	if p.Owned && !p.Unfinished() && p.beginning().Unfinished {
		p.riskf("all connectors and stream applications of this cluster PAUSE, and no schema can be " +
			"registered, until this command succeeds; to avoid that, restore topics by name")
	}
}

// mayRelease reports whether applications wait, and no failure keeps them from continuing.
func (p *Plan) mayRelease() bool { return p.isWhole() && p.Unfinished() && p.Err() == nil }

// release lets the applications continue, unless a topic has failed.
func (p *Plan) release(t *task.Task) error {
	if !p.mayRelease() {
		return nil
	}
	next := p.announced
	next.Unfinished = false
	err := p.announce(t, next)
	if b := p.backup; err == nil && b != nil && b.state.ReleasedAt == 0 {
		b.state.ReleasedAt = p.client.Now()
	}
	return err
}

func (p *Plan) announce(t *task.Task, next ancestry.Cluster) error {
	if next == p.announced {
		return nil
	}
	_, err := p.client.createTopic(t, remote.Announcement(next), false)
	if errors.Is(err, kafka.ErrTopicAuthorizationFailed) {
		err = fmt.Errorf("%w: run the command as a user with ALTER on the cluster",
			kafka.ErrClusterAuthorizationFailed)
	}
	if err != nil {
		return wrap(err, "record the state of the restore")
	}
	p.announced = next
	return nil
}
