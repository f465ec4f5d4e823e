package groups

import (
	"context"
	"errors"
	"fmt"

	"odradek/client/manifest"
)

// planAcceptance returns the steps that accept the latest incident.
func (a *streamsApp) planAcceptance() (steps []appResetStep, err error) {
	var incidents []manifest.Incident
	if a.log.ID != (manifest.ID{}) {
		if incidents, err = a.log.Incidents(); err != nil {
			return nil, err
		}
	}
	if len(incidents) == 0 || incidents[len(incidents)-1].Accepted {
		return nil, fmt.Errorf("application %q has no differences to accept; start it, and it either "+
			"continues or records them", a.ID)
	}
	incident := incidents[len(incidents)-1]
	incident.Accepted = true
	for _, difference := range incident.Differences {
		steps = append(steps, appResetStep{acceptAction, a.ID, difference, nil})
	}
	record := func(context.Context) error { return a.log.Record(incident) }
	return append(steps, appResetStep{"update manifest", manifest.LogTopic(a.ID),
		"instances continue with the restored state", record}), nil
}

// checkRestoreFinished fails while a restore could bring back what a reset deletes.
func (a *streamsApp) checkRestoreFinished() error {
	report, err := a.gateway.DescribeAncestry([]string{manifest.LogTopic(a.ID)})
	if err == nil && report.Unfinished {
		return errors.New("the cluster is being restored; complete `odradek remote restore --all` first")
	}
	return err
}

// explainNewID returns the problem of a topic that no longer has the ID of its binding.
func (a *streamsApp) explainNewID(b manifest.Binding) (string, error) {
	report, err := a.gateway.DescribeAncestry([]string{b.Topic})
	if err != nil {
		return "", err
	}
	if report.Topics[0].Continues(b.ID) {
		return "the topic was restored, and the application has not continued yet", nil
	}
	return "the topic was deleted and created again", nil
}
