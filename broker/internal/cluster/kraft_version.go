package cluster

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/membership"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// A cluster whose settings say who votes can have its log say so from some time on: it gets
// kraft.version 1 by UpdateFeatures, and has it for ever. Then voters can be added and removed. The
// settings are not looked at any more. Source: KIP-853, KAFKA-16538.

// asKRaftVersionUpdate is a request that is about kraft.version alone, nil for any other.
func asKRaftVersionUpdate(request kmsg.Request) *kmsg.UpdateFeaturesRequest {
	q, ok := request.(*kmsg.UpdateFeaturesRequest)
	if ok && len(q.FeatureUpdates) == 1 &&
		q.FeatureUpdates[0].Feature == membership.KRaftVersionFeature {
		return q
	}
	return nil
}

// upgradeKRaftVersion answers such a request. It has its turn as the active controller.
func (c *activeController) upgradeKRaftVersion(t *task.Task,
	q *kmsg.UpdateFeaturesRequest) *kmsg.UpdateFeaturesResponse {
	response := q.ResponseKind().(*kmsg.UpdateFeaturesResponse)
	update, now := q.FeatureUpdates[0], int16(0)
	if c.manager.quorum.Dynamic() { // also if that is not committed yet: it is written once
		now = membership.KRaftVersion
	}
	voters, reason := c.votersWithDirectories()
	self := c.manager.Node.NodeID
	switch {
	case update.MaxVersionLevel < 0 || update.MaxVersionLevel > membership.KRaftVersion:
		reason = fmt.Sprintf("Local controller %d only supports versions 0-%d", self,
			membership.KRaftVersion)
	case update.MaxVersionLevel < now:
		reason = "The log says who votes, and no settings do."
	case update.MaxVersionLevel == now:
		reason = ""
	}
	if reason != "" {
		response.ErrorCode = int16(kafka.ErrInvalidUpdateVersion)
		response.ErrorMessage = kmsg.StringPtr(fmt.Sprintf("The update failed for all features since the"+
			" following feature had an error: Invalid update version %d for feature %s. %s",
			update.MaxVersionLevel, membership.KRaftVersionFeature, reason))
		return response
	}
	response.Results = append(response.Results, kmsg.UpdateFeaturesResponseResult{
		Feature: membership.KRaftVersionFeature, ErrorMessage: kmsg.StringPtr("NONE")}) // as Kafka's is
	if q.ValidateOnly || update.MaxVersionLevel == now {
		return response
	}
	if err := c.log.proposeVoters(t, &record.KRaftVersion{Level: membership.KRaftVersion},
		&record.Voters{Voters: voters}); err != nil {
		return nil // it may have been written
	}
	return response
}

// awaitKRaftVersion waits until the level that a request has asked for is committed. It reports
// false if this node ceases to lead before that.
func (c *activeController) awaitKRaftVersion(t *task.Task, q *kmsg.UpdateFeaturesRequest) bool {
	for !q.ValidateOnly &&
		c.loader.image.Quorum().KRaftVersion < q.FeatureUpdates[0].MaxVersionLevel {
		if c.resigned {
			return false
		}
		_ = c.loader.advanced.Wait(t, t.Now().Plus(retryBackoff), "a kraft.version")
	}
	return true
}

// votersWithDirectories are who votes, with the directories that they have registered with, or fetch with if
// they are no brokers. The reason is why that is not known.
func (c *activeController) votersWithDirectories() (voters []record.VoterNode, reason string) {
	for _, v := range c.manager.quorum.Voters() {
		b := c.image.Broker(v.ID)
		if b == nil {
			v.DirectoryID = record.UUID(c.manager.quorum.DirectoryHeard(v.ID))
		} else if len(b.LogDirs) > 0 && membership.SupportsKRaftVersion(b.Features) {
			v.DirectoryID = b.LogDirs[0]
		}
		if v.KRaftMax = membership.KRaftVersion; v.DirectoryID == (record.UUID{}) {
			return nil, fmt.Sprintf("Node %d has not said that it knows what this means.", v.ID)
		}
		voters = append(voters, v)
	}
	return voters, ""
}
