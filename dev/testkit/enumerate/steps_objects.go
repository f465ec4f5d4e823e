package enumerate

import (
	"cmp"

	"odradek/core/env"
	"odradek/core/task"
)

// Objects returns an object store whose calls are steps of the process.
func (p *Process) Objects(inner env.ObjectStore) env.ObjectStore { return &objects{inner, p} }

type objects struct {
	inner   env.ObjectStore
	process *Process
}

// Put implements env.ObjectStore.
func (o *objects) Put(t *task.Task, q env.PutRequest) (env.ObjectVersion, error) {
	if err := o.process.await(t, Request, "PUT "+q.Key); err != nil {
		return "", err
	}
	version, err := o.inner.Put(t, q)
	if err := o.process.await(t, Response, "PUT "+q.Key); err != nil {
		return "", err
	}
	return version, err
}

// Delete implements env.ObjectStore.
func (o *objects) Delete(t *task.Task, q env.DeleteRequest) error {
	if err := o.process.await(t, Request, "DELETE "+q.Key); err != nil {
		return err
	}
	err := o.inner.Delete(t, q)
	return cmp.Or(o.process.await(t, Response, "DELETE "+q.Key), err)
}

// Get implements env.ObjectStore. Its step is the response, which a delay makes outdated.
func (o *objects) Get(t *task.Task, q env.GetRequest) (env.Object, error) {
	object, err := o.inner.Get(t, q)
	if err := o.process.await(t, Response, "GET "+q.Key); err != nil {
		return env.Object{}, err
	}
	return object, err
}

// List implements env.ObjectStore, with the same step as Get.
func (o *objects) List(t *task.Task, q env.ListRequest) (env.ObjectPage, error) {
	page, err := o.inner.List(t, q)
	if err := o.process.await(t, Response, "LIST "+q.Prefix); err != nil {
		return env.ObjectPage{}, err
	}
	return page, err
}
