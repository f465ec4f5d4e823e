package janitor

import (
	"fmt"

	"odradek/controller"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/remote"
	"odradek/core/task"
)

// A mistyped URL or an unmounted volume looks like a new store. The metadata therefore records that
// the cluster has one: config.RemoteStorageInUse is set after the owner is written and before any
// topic is, and is removed with the last topic that is tiered or backed up.

// storeInUse returns the URL that the metadata has recorded, or "".
func storeInUse(img *image.Image) string {
	url, _ := img.Config(image.ClusterResource()).Get(config.RemoteStorageInUse)
	return url
}

// url returns the store's URL, unless that is a secret of a config provider.
func (m *term) url() string {
	definition, _ := config.Broker(config.RemoteStorageURL)
	if m.Node.Remote.URL == "" || controller.ViewOf(m.Context).Static.Sensitive(definition) {
		return "[hidden]"
	}
	return m.Node.Remote.URL
}

// recordStore records the store while it has a topic. The cluster must own it.
func (m *term) recordStore(t *task.Task) error {
	img, url := m.image(), m.url()
	if img == nil || !m.hasStoredTopics(img) || storeInUse(img) == url {
		return nil
	}
	return m.setInUse(t, &url)
}

// releaseStore removes the record if no topic is stored. It needs no access to the store.
func (m *term) releaseStore(t *task.Task) error {
	img := m.image()
	if img == nil || storeInUse(img) == "" || m.hasStoredTopics(img) {
		return nil
	}
	return m.setInUse(t, nil)
}

func (m *term) setInUse(t *task.Task, url *string) error {
	value := func(*image.Image) *string { return url }
	if !m.cluster.SetClusterConfig(t, config.RemoteStorageInUse, value) {
		return fmt.Errorf("cannot commit %s to the metadata log: %w", config.RemoteStorageInUse,
			errOutdated)
	}
	return nil
}

// checkMoved accepts a store under another URL than the recorded one only if it has a tiered topic,
// or a state topic if none is tiered. The owner proves nothing: it remains in a store that the
// cluster has stopped using.
func (m *term) checkMoved(t *task.Task, img *image.Image) error {
	view, uploads := controller.ViewOf(m.Context).At(img), controller.UploadsOf(m.Context, img)
	if used := storeInUse(img); used == "" || used == m.url() || uploads.IsEmpty() {
		return nil
	}
	tiered, found := map[string]bool{}, false
	for topic := range img.TopicsByID() {
		if view.IsTiered(topic.Name) || (!view.HasTieredTopics() && uploads.Includes(topic.Name)) {
			tiered[remote.TopicPrefix(topic.ID)] = true
		}
	}
	err := m.eachDirectory(t, func(prefix string) error {
		found = found || tiered[prefix]
		return nil
	})
	if err != nil || found {
		return err
	}
	return m.wrongStore(img)
}

func (m *term) wrongStore(img *image.Image) error {
	m.owns = false
	return &rejection{"remote storage is not the store that this cluster uses, so nothing is uploaded",
		fmt.Sprintf("%s has none of the tiered topics, which the cluster has stored in %s", m.url(),
			storeInUse(img)),
		"correct " + config.RemoteStorageURL + " or the S3 endpoint, mount the volume, or copy the " +
			"objects there; to start over in this store without the remote records, run `odradek " +
			"configs alter brokers --unset " + config.RemoteStorageInUse + "`"}
}
