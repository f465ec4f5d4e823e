package kraft

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/membership"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// UpdateFeatures converts a static quorum to a dynamic one by raising kraft.version to 1, which
// cannot be undone. The log then holds the voter set, voters can be added and removed, and
// controller.quorum.voters is ignored. Source: KIP-853, KAFKA-16538.

// updateFeatures handles UpdateFeatures. An update of kraft.version alone changes the quorum.
func (c *activeController) updateFeatures(t *task.Task, caller *kafka.Caller,
	q *kmsg.UpdateFeaturesRequest) kmsg.Response {
	if c.manager.quorum != nil && len(q.FeatureUpdates) == 1 &&
		q.FeatureUpdates[0].Feature == membership.KRaftVersionFeature {
		return c.serve(t, caller, q, c.upgradeKRaftVersion, c.awaitApplied)
	}
	return c.serve(t, caller, q, c.decideAndAppend, c.awaitApplied)
}

// upgradeKRaftVersion is the decide function of serve for an update of kraft.version.
func (c *activeController) upgradeKRaftVersion(t *task.Task, _ *kafka.Caller,
	request kmsg.Request) kmsg.Response {
	q := request.(*kmsg.UpdateFeaturesRequest)
	response := q.ResponseKind().(*kmsg.UpdateFeaturesResponse)
	update, now := q.FeatureUpdates[0], int16(0)
	// Reconfigurable is already true for an uncommitted upgrade, so a repeated request does not append
	// the records twice.
	if c.manager.quorum.Reconfigurable() {
		now = membership.KRaftVersion
	}
	voters, reason := c.votersWithDirectories()
	self := c.manager.Node.NodeID
	switch {
	case update.MaxVersionLevel < 0 || update.MaxVersionLevel > membership.KRaftVersion:
		reason = fmt.Sprintf("Local controller %d only supports versions 0-%d", self,
			membership.KRaftVersion)
	case update.MaxVersionLevel < now:
		reason = "A dynamic quorum cannot be downgraded to a static one."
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
		Feature: membership.KRaftVersionFeature, ErrorMessage: kmsg.StringPtr("NONE")}) // as in Kafka
	if q.ValidateOnly || update.MaxVersionLevel == now {
		return response
	}
	if err := c.proposeVoters(t, &record.KRaftVersion{Level: membership.KRaftVersion},
		&record.Voters{Voters: voters}); err != nil {
		return nil // the outcome is unknown: the records may be in the log despite the error
	}
	return response
}

// votersWithDirectories returns the voters with their directory IDs. It takes the IDs from the
// voters' Fetch requests, because a registration does not identify the metadata log directory. If a
// voter's directory ID is unknown, it returns no voters and an error message in reason.
func (c *activeController) votersWithDirectories() (voters []record.VoterNode, reason string) {
	for _, v := range c.manager.quorum.Voters() {
		if b := c.image.Broker(v.ID); b == nil || membership.SupportsKRaftVersion(b.Features) {
			v.DirectoryID = record.UUID(c.manager.quorum.DirectoryHeard(v.ID))
		}
		if v.KRaftMax = membership.KRaftVersion; v.DirectoryID == (record.UUID{}) {
			return nil, fmt.Sprintf("Node %d has not reported support for this version.", v.ID)
		}
		voters = append(voters, v)
	}
	return voters, ""
}
