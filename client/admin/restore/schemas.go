package restore

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/protocol/statetopic"
	"odradek/core/task"
)

// A registry in an empty cluster assigns IDs from 1, and would decode the restored records with the
// wrong schemas. So no records are restored until its topic has been replaced, or is skipped.

// reusedIDsError means that clients have changed a registry whose lost topic is not restored yet.
type reusedIDsError struct{ topic string }

func (e reusedIDsError) Error() string {
	return fmt.Sprintf("the registry in topic %s was used before the restore, so its schemas can "+
		"have the IDs of lost ones. Stop ALL its clients, because they have cached those IDs. If "+
		"they have written records, copy those with `odradek consume --decode` and delete them. Then "+
		"run `odradek topics delete %[1]s --force`, run this command again, and restart the clients. "+
		"If you have imported the lost schemas with their IDs, pass --skip for the registry's topics "+
		"instead", e.topic)
}

// checkSchemaIDs fails if a registry has reused IDs, and records are yet to be restored.
func (p *Plan) checkSchemaIDs() error {
	if len(uncreated(p.pending())) == 0 {
		return nil
	}
	topics := p.Topics
	if p.backup != nil {
		topics = slices.Concat(topics, p.backup.topics)
	}
	for _, topic := range topics {
		if topic.kind() == statetopic.Schemas && errors.As(topic.Err, new(reusedIDsError)) {
			return topic.Err
		}
	}
	return nil
}

// createSchemas creates the topics of registries, which clients may have used since the plan.
func (p *Plan) createSchemas(t *task.Task) error {
	for _, topic := range p.pending() {
		if topic.kind() == statetopic.Schemas {
			topic.Err = p.create(t, topic)
		}
	}
	return p.checkSchemaIDs()
}

// reportSkippedSchemas explains the risk if a skipped topic is that of a registry.
func (p *Plan) reportSkippedSchemas(name string) {
	setting := ""
	for _, topic := range p.Topics {
		if topic.Name == name {
			setting = string(topic.kind())
		}
	}
	if statetopic.Of(name, setting) == statetopic.Schemas {
		p.riskf("without topic %s, restored records cannot be decoded, or get the WRONG schema if one "+
			"was registered in this cluster before the restore", name)
	}
}
