package schemas

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"odradek/schema"
	"odradek/streams/internal/flow"
)

// ForInternalData is for package streams. It returns the codec as an application uses it for its
// stores and repartition topics. They often inherit the codec of an input, whose subject is its
// producer's. A version that the application added there could be incompatible, or become the
// latest one that others write with.
func (c *Codec[T]) ForInternalData(application string) flow.Codec[T] {
	own := &Codec[T]{options: c.options, registry: c.registry, client: c.client, serde: c.serde,
		subject: c.subject, kind: c.kind, err: c.err, define: c.define, application: application}
	own.format.compute = c.format.get
	own.definition.compute = own.writer
	shared, _ := c.internal.LoadOrStore(application, own) // by all tasks
	return shared.(*Codec[T])
}

// findOrRegister returns the version of a schema in a subject. It registers a missing schema there,
// or in a subject of the application if that is not empty. A registry gives a schema the same ID in
// all subjects of a context, so the choice does not change the encoding.
func (c *Codec[T]) findOrRegister(
	ctx context.Context, application, subject string, d schema.Definition,
) (schema.Version, error) {
	if c.lookupOnly {
		return c.client.Lookup(ctx, subject, d, c.normalize)
	}
	if application != "" {
		v, err := c.client.Lookup(ctx, subject, d, c.normalize)
		if !errors.Is(err, schema.ErrNotFound) {
			return v, err
		}
		subject = internalSubject(application, subject)
	}
	_, err := c.client.Register(ctx, subject, d, c.normalize)
	if application != "" && errors.Is(err, schema.ErrRejected) {
		err = fmt.Errorf("subject %q has the schemas of the stored data: %w; use a compatible schema, "+
			"or reset the application and delete that subject", subject, err)
	}
	if err != nil {
		return schema.Version{}, err
	}
	v, err := c.client.Lookup(ctx, subject, d, c.normalize)
	if errors.Is(err, schema.ErrNotFound) { // another product's instance can lag
		err = fmt.Errorf("%w: it does not serve the new schema yet", schema.ErrUnavailable)
	}
	return v, err
}

// internalSubject is named like the subject of an internal topic, so that the ACL for the
// application's topics covers it.
func internalSubject(application, subject string) string {
	context, name := schema.SplitSubject(subject)
	name = strings.TrimSuffix(name, "-value")
	return schema.JoinSubject(context, application+"-"+name+"-internal-value")
}
