package restore

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"odradek/core/acl"
	"odradek/core/base/units"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// backup is the part of a metadata backup that the cluster lacks.
type backup struct {
	generation     int64
	at             kafka.Timestamp
	nextProducerID kafka.ProducerID
	topics         []*Topic // untiered
	configs        []remote.Config
	acls           []remote.ACL
	quotas         []remote.Quota
	credentials    []remote.Credential
	// opened is set if the secrets are included, and skipsACLs if the cluster has no authorizer.
	opened, skipsACLs bool
	state             backupState
	// missing names the tiered topics whose directories are lost.
	missing []string
	// retried names the topics that failed in an earlier run. repeats is set if the cluster has
	// finished the restore of a backup, and starts another.
	retried []string
	repeats bool
}

// backupState is stored for each generation into which metadata is restored. It keeps a later run
// from bringing back what has been deleted since.
type backupState struct {
	// Source is the generation of the backup.
	Source int64 `json:"source"`
	// Users are those whose credentials the restore creates, which takes a request per mechanism.
	Users []string `json:"users"`
	// Prepared is set once prepareCluster has succeeded, Finished once all but the secrets and Failed
	// are restored, and Secrets once those are.
	Prepared bool `json:"prepared"`
	Finished bool `json:"finished"`
	Secrets  bool `json:"secrets"`
	// Failed names the untiered topics that could not be created, and the tiered ones that are lost.
	Failed []string `json:"failed,omitempty"`
	// SkippedACLs is set until a run finds an authorizer.
	SkippedACLs bool `json:"skipped_acls,omitempty"`
	// Untiered has the journals of the topics that are created empty, by name.
	Untiered map[string]journal `json:"untiered,omitempty"`
	// ReleasedAt is when the restore first let the applications continue, or 0.
	ReleasedAt kafka.Timestamp `json:"released_at,omitempty"`

	version env.ObjectVersion
}

func (s *backupState) isComplete() bool { return s.Finished && len(s.Failed) == 0 }

func backupStateKey(generation int64) string {
	return "restores/" + strconv.FormatInt(generation, 10)
}

func (p *Plan) readBackupState(t *task.Task, generation int64) (s backupState, err error) {
	version, err := p.client.Bucket.Read(t, backupStateKey(generation), &s)
	if isLost(err) {
		s, err = backupState{}, nil
	}
	s.version = version
	return s, err
}

func (p *Plan) writeBackupState(t *task.Task) (err error) {
	p.backup.recordUntiered()
	s := &p.backup.state
	s.version, err = p.client.Bucket.Swap(t, backupStateKey(p.Generation), s.version, s)
	return err
}

// chooseBackup returns the latest earlier generation with a complete backup, or 0. A cluster that
// was lost during its own restore had only a part of the metadata. It objects if a later generation
// should have a backup.
func (p *Plan) chooseBackup(t *task.Task) (source int64, _ error) {
	generations, missing := slices.Clone(p.backups), int64(0)
	for _, d := range p.directories {
		// A controller uploads its backup in the same pass as the topic objects.
		if d.Topic.State == remote.Live || d.Topic.State == remote.Deleted {
			generations = append(generations, d.Topic.Generation)
		}
	}
	slices.Sort(generations)
	for _, generation := range slices.Backward(slices.Compact(generations)) {
		if generation >= p.Generation {
			continue
		}
		generation, err := p.completeBackup(t, generation)
		if err != nil {
			return 0, err
		}
		if slices.Contains(p.backups, generation) {
			source = generation
			break
		}
		missing = cmp.Or(missing, generation)
	}
	const lacks = "no untiered topics, configs, ACLs, quotas or users are restored"
	switch {
	case source > 0 && missing > 0:
		p.objectf("the metadata backup %s is missing, so the records would get the ACLs and users of "+
			"generation %d, which may be outdated; recover the object, or pass --backup-generation %[2]d",
			remote.BackupKey(missing), source)
	case source == 0 && p.Generation > 1:
		p.objectf("the metadata backup %s is missing, so %s, and the records may be unprotected; "+
			"recover the object, or create the ACLs first",
			remote.BackupKey(cmp.Or(missing, p.Generation-1)), lacks)
	case source == 0:
		p.warnf("the store has no earlier generation, so %s", lacks)
	}
	return source, nil
}

// completeBackup returns a generation, or the source of its restore if its own backup is older than
// the end of that restore.
func (p *Plan) completeBackup(t *task.Task, generation int64) (int64, error) {
	// A backup that is this much later belongs to another run of the restore.
	const clockSkewMaxMs = 10 * 60 * 1000
	s, err := p.readBackupState(t, generation)
	if err != nil || s.Source == 0 {
		return generation, err
	}
	if !s.Finished {
		return s.Source, nil
	}
	own, err := p.client.Bucket.Backup(t, generation)
	if isLost(err) {
		return generation, nil // the caller reports it
	}
	isPartial := own.Restore.Unfinished || own.Restore.Generation != generation
	if isPartial && s.ReleasedAt > 0 && own.Metadata.Timestamp < s.ReleasedAt+clockSkewMaxMs {
		return s.Source, err
	}
	return generation, err
}

// earlierBackups returns the generations before the cluster's own that have a backup.
func (p *Plan) earlierBackups() []int64 {
	count, _ := slices.BinarySearch(p.backups, p.Generation)
	return slices.Clone(p.backups[:count])
}

// planBackup sets p.backup, unless there is no metadata to restore.
func (p *Plan) planBackup(t *task.Task) error {
	p.client.progressf("reading the metadata backup")
	state, err := p.readBackupState(t, p.Generation)
	if err != nil {
		return err
	}
	source := cmp.Or(p.options.BackupGeneration, state.Source)
	if source == 0 {
		if source, err = p.chooseBackup(t); err != nil || source == 0 {
			return err
		}
	}
	remedy := "restore the topics by name after creating their ACLs"
	if others := slices.DeleteFunc(p.earlierBackups(),
		func(generation int64) bool { return generation == source }); len(others) > 0 {
		remedy = fmt.Sprintf("pass --backup-generation with one of %v, or %s", others, remedy)
	}
	if p.Owned && source == p.Generation {
		return fmt.Errorf("generation %d is this cluster's own, so its backup has no lost metadata; %s",
			source, remedy)
	}
	finished := state.Finished
	if source != state.Source || state.isComplete() && p.options.BackupGeneration > 0 {
		state = backupState{Source: source, Untiered: state.Untiered, version: state.version}
		if p.Owned {
			p.Risks = append(p.Risks, fmt.Sprintf("the metadata of generation %d brings back any ACLs, "+
				"users and topics that you have deleted since", source))
		}
	}
	stored, err := p.client.Bucket.Backup(t, source)
	if isLost(err) {
		return fmt.Errorf("%w; recover the object, or %s", err, remedy)
	} else if err != nil {
		return err
	}
	p.source = stored
	b := remainder(&stored, state)
	if err := p.openSecrets(b, &stored); err != nil ||
		state.isComplete() && !b.opened && !state.SkippedACLs {
		return err
	}
	p.backup, b.repeats = b, finished && !state.Finished
	for _, plan := range []func(*task.Task) error{p.planConfigs, p.planACLs, p.planQuotas,
		p.planCredentials} {
		if err := plan(t); err != nil {
			return err
		}
	}
	return nil
}

// remainder returns the part of a backup that no earlier run has restored, without the secrets.
func remainder(stored *remote.Backup, state backupState) *backup {
	b := &backup{generation: state.Source, at: stored.Metadata.Timestamp,
		nextProducerID: stored.NextProducerID, state: state}
	if !state.Prepared {
		b.configs = stored.Configs
	}
	if !state.Finished {
		b.quotas = stored.Quotas
	}
	for _, a := range stored.ACLs {
		if !state.Prepared || state.SkippedACLs ||
			!state.Finished && acl.ResourceType(a.ResourceType) == acl.Cluster {
			b.acls = append(b.acls, a)
		}
	}
	b.retried = state.Failed // this run tries them again
	return b
}

// checkBackupCovers reports the metadata of earlier generations that the chosen backup lacks,
// because its cluster did not restore it.
func (p *Plan) checkBackupCovers(t *task.Task) error {
	sources, chosen := []int64{p.backup.generation}, p.options.BackupGeneration > 0
	for generation := sources[0]; ; {
		s, err := p.readBackupState(t, generation)
		if err != nil {
			return err
		} else if !s.Finished || s.Source >= generation {
			break
		}
		source, err := p.client.Bucket.Backup(t, s.Source)
		if err != nil && !isLost(err) {
			return err
		} else if !chosen && (s.SkippedACLs || !s.isComplete() || source.Sealed != nil && !s.Secrets) {
			p.warnf("generation %d was restored without some ACLs, users or topics of generation %d; to "+
				"add them, run the command again with --backup-generation %[2]d", generation, s.Source)
		}
		generation, sources = s.Source, append(sources, s.Source)
	}
	for _, topic := range p.pending() {
		switch of := topic.directory.Topic.Generation; {
		case of == 0 || of >= sources[0] || slices.Contains(sources, of):
		case !slices.Contains(p.backups, of):
			p.objectf("topic %s is from generation %d, whose metadata backup %s is missing, so its records "+
				"may be unprotected; recover the object, or create the ACLs first", topic.Name, of,
				remote.BackupKey(of))
			return nil
		case !chosen:
			p.objectf("topic %s is from generation %d, whose ACLs, users and other metadata generation "+
				"%d has never restored; choose the metadata with --backup-generation", topic.Name, of,
				sources[0])
			return nil
		}
	}
	return nil
}

func (p *Plan) openSecrets(b *backup, stored *remote.Backup) error {
	switch {
	case b.state.Secrets:
	case stored.Sealed == nil && stored.OmittedCredentials+stored.OmittedConfigs > 0:
		p.warnf("%s and %s are not in the backup, because the cluster had no encryption key",
			units.Plural(int64(stored.OmittedCredentials), "SCRAM credential"),
			units.Plural(int64(stored.OmittedConfigs), "sensitive config"))
	case stored.Sealed != nil && p.options.Passphrase == "":
		p.warnf("SCRAM credentials and sensitive configs are not restored without the encryption key; " +
			"pass --encryption-key-file, now or in a later run")
	case stored.Sealed != nil:
		secrets, err := stored.Sealed.Open(p.options.Passphrase)
		if err != nil {
			return wrap(err, "decrypt %s", remote.BackupKey(b.generation))
		}
		b.opened, b.credentials = true, secrets.Credentials
		b.configs = slices.Concat(b.configs, secrets.Configs)
	}
	return nil
}

func (b *backup) effects() (effects []string) {
	var names []string
	for _, topic := range uncreated(pendingOf(b.topics)) {
		names = append(names, topic.Name)
	}
	if len(names) > 0 {
		effects = append(effects, fmt.Sprintf("create %s EMPTY: %s",
			units.Plural(int64(len(names)), "untiered topic"), listNames(names)))
	}
	count := func(n int, noun string) string { return units.Plural(int64(n), noun) }
	return append(effects, fmt.Sprintf("restore %s, %s, %s and %s from the metadata of generation "+
		"%d, as of %v", count(len(b.configs), "config"), count(len(b.acls), "ACL"),
		count(len(b.quotas), "quota"), count(len(b.credentials), "SCRAM credential"), b.generation,
		units.Timestamp(b.at)))
}

// prepareCluster restores what must be in place before any records are.
func (p *Plan) prepareCluster(t *task.Task) error {
	p.client.progressf("restoring configs, untiered topics and ACLs")
	b := p.backup
	if err := p.writeBackupState(t); err != nil { // a later run needs the source and the new IDs
		return err
	}
	for _, configs := range byResource(b.configs) {
		if err := p.setConfigs(t, configs, false); err != nil {
			return err
		}
	}
	p.eachOf(t, p.untiered(), "creating", p.createUntiered)
	if err := p.createACLs(t, false); err != nil {
		return err
	}
	b.state.Prepared, b.state.SkippedACLs = true, b.state.SkippedACLs || b.skipsACLs
	return p.writeBackupState(t)
}

// admitClients restores the rest of the metadata. The credentials come this late so that
// applications cannot connect before their topics and offsets are there.
func (p *Plan) admitClients(t *task.Task) error {
	denied := func(topic *Topic) bool { return isDenied(topic.Err) }
	if slices.ContainsFunc(slices.Concat(p.Topics, p.backup.topics), denied) {
		return errors.New("quotas, users and the ACLs of the cluster resource are not restored yet, so " +
			"that you can grant yourself the missing permissions and run the command again")
	}
	p.client.progressf("restoring quotas and users")
	err := p.setQuotas(t)
	if err == nil {
		err = p.createCredentials(t)
	}
	if err == nil {
		err = p.release(t) // the ACLs may forbid it
	}
	if err == nil {
		err = p.createACLs(t, true)
	}
	if err != nil {
		return err
	}
	b := p.backup
	b.state.SkippedACLs = b.skipsACLs
	b.state.Finished, b.state.Secrets = true, b.state.Secrets || b.opened
	return p.writeBackupState(t)
}
