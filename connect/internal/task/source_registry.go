package task

import "odradek/netio/wait"

// A source stays open while the schema registry is unavailable, because opening it again could
// restart a snapshot. A sink needs nothing like this: it suspends the topic, as for a bad record.
// If the registry denies access, the source's task fails instead, and is restarted.
// A failed TLS handshake counts as an outage, so the cached schemas stay in use.

const registryPart = "schema registry"

// awaitRegistry commits the earlier batches, shows the outage in the status, and backs off.
func (s *sourceSession) awaitRegistry(cause error) error {
	if err := s.commit(); err != nil {
		return err
	}
	s.outages++
	delay := wait.Backoff(s.outages, partBackoffMin, partBackoffMax)
	if s.outages == 1 {
		s.poller.task.FailPart(registryPart, cause)
	}
	s.Task.Logger.Warn("task is waiting for the schema registry", "error", cause, "delay", delay)
	s.opened = s.gateway.Now().Add(delay) // a part does not pass its trial by waiting
	return s.gateway.Sleep(delay)
}

func (s *sourceSession) registryRecovered() {
	if s.outages > 0 {
		s.outages = 0
		s.poller.task.RecoverPart(registryPart)
	}
}
