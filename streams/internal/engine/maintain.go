package engine

import (
	"errors"

	"odradek/client/gateway"
)

// maintain does the periodic work. Failed operations are retried in the next interval.
func (e *Engine) maintain() error {
	if !e.gateway.Now().Before(e.maintenanceAt) {
		e.trimRepartitionTopics()
		e.renewTableInputs()
		e.deleteDormant()
		e.saveInventory()
		e.deployment.unchecked = true
		e.maintenanceAt = e.gateway.Now().Add(e.config.MaintenanceInterval)
	}
	err := e.followManifest()
	if gateway.Retriable(err) && !awaitsRestore(err) {
		e.logger.warnLimited("cannot check the application's topics; retrying", "error", err)
		return nil
	}
	return err
}

// trimRepartitionTopics deletes the records before the committed offsets.
func (e *Engine) trimRepartitionTopics() {
	var before []gateway.Offset
	for _, t := range e.running {
		for _, topic := range t.sub.Sources {
			for _, o := range t.offsets {
				if topic.Repartition && o.Topic == topic.Name && o.Offset > 0 {
					before = append(before, o)
				}
			}
		}
	}
	if len(before) == 0 {
		return
	}
	if err := e.gateway.DeleteRecords(before); err != nil && !errors.Is(err, gateway.ErrStopped) {
		e.logger.warnLimited("cannot trim a repartition topic; retrying later", "error", err)
	}
}
