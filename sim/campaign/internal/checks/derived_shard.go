package checks

import (
	"slices"

	"odradek/broker"
	"odradek/controller"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
)

// Rule V-Shard: No request waits for a condition that already holds, or without a timer.
var shardRule = derivedRule{"V-Shard",
	"A shard's roles, settings, waiting requests and counters agree with its metadata and logs."}

// Each kind of check rests for a number of turns that grows with its work, so that it takes a
// bounded share of a run of any size.
const (
	// shardRest is the rest after a check of a shard, plus replicaRest for each replica.
	shardRest   = 32
	replicaRest = 4
	// settingsRest is the rest after a check of the settings.
	settingsRest = 2048
	// logRest is the rest after a check of one log, plus one turn for workPerTurn of its work.
	logRest     = 32
	workPerTurn = 4
)

// shard checks one shard of one process.
type shard struct {
	*derivedNode
	index int
	// broker is nil until the process serves.
	broker *broker.Shard
	// view, expirationMs and topics are valid for one image, and logs also for one value of Moves.
	view         controller.View
	expirationMs int64
	topics       map[string]*config.TopicConfig
	moves        int
	logs         []*watchedLog
	// nextLog is the index in logs at which the search for a changed log continues.
	nextLog int
	// settingsOf is the image at the last check of the settings.
	settingsOf *image.Image
	// turn counts the turns, and the others are the turns at which the checks are due.
	turn, shardDue, settingsDue, logDue int
}

func (s *shard) afterTurn() {
	s.noteWall()
	s.turn++
	if s.broker == nil && s.index < len(s.Shards()) {
		s.broker = s.Shards()[s.index]
	}
	if s.broker == nil || s.Doomed() {
		return
	}
	s.follow()
	if s.turn >= s.shardDue {
		s.checkShard()
	}
	if s.turn >= s.logDue {
		s.logDue = s.turn + logRest + s.checkNextLog()/workPerTurn
	}
}

// follow keeps up with the shard's metadata and replicas.
func (s *shard) follow() {
	if s.view.Image != s.broker.Metadata() {
		s.view.Image = s.broker.Metadata()
		s.topics = map[string]*config.TopicConfig{}
		s.expirationMs, _ = s.view.Layers().Integer(config.ProducerIDExpirationMs)
		s.expirationMsMin = min(s.expirationMsMin, s.expirationMs)
	}
	if s.moves == s.broker.Moves() {
		return
	}
	s.moves = s.broker.Moves()
	before := s.logs
	var logs []*watchedLog
	for _, r := range s.broker.Replicas() {
		at := slices.IndexFunc(before, func(l *watchedLog) bool { return l.Replica == r })
		if at < 0 {
			logs = append(logs, &watchedLog{Replica: r, recoveredEnd: r.Log.LogEndOffset()})
			continue
		}
		logs = append(logs, before[at])
		before = before[at+1:]
	}
	// A shutdown retires all replicas at once, and checkShutdown still needs them.
	if len(logs) > 0 || !s.WasStopped(s.Incarnations()) {
		s.logs = logs
	}
}

func (s *shard) checkShard() {
	s.shardDue = s.turn + shardRest + replicaRest*len(s.logs)
	settings := s.turn >= s.settingsDue && s.settingsOf != s.view.Image
	if settings {
		s.settingsDue = s.turn + settingsRest
		s.settingsOf = s.view.Image
	}
	s.report(shardRule, s.Name(), s.broker.CheckDerived(settings))
	for _, path := range s.broker.FailedLogDirs() {
		s.checkOffline(path, errDirOffline)
	}
}

// settings returns the settings of a topic.
func (s *shard) settings(topic string) *config.TopicConfig {
	if s.topics[topic] == nil {
		settings := s.view.TopicConfig(topic)
		s.topics[topic] = &settings
	}
	return s.topics[topic]
}
