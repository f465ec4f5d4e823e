package metrics

const referenceIntro = "Every node serves these metrics at `/metrics` on its " +
	"`metrics.listener`; see [monitoring](../operate/monitor.md). Names that start with `kafka_` " +
	"match those of kafka_exporter, and of the JMX exporter with the usual lowercase rules, as " +
	"in Strimzi. A node that is recovering or waiting for a quorum omits the metrics of " +
	"partitions, groups and the journal."

// sections describes every metric of a node. The type of a metric follows from its name.
var sections = []section{
	{
		title: "Requests",
		intro: "Latency quantiles cover the last one to two minutes, and overestimate by up to " +
			"12.5%.",
		metrics: []metric{
			{"kafka_network_requestmetrics_requests_total", "request",
				"Requests by API. `Fetch` is the sum of `FetchConsumer` and `FetchFollower`."},
			{"kafka_network_requestmetrics_errors_total", "request error",
				"Error codes in responses, except `NONE`. Those of consumers count only under `Fetch`."},
			{"kafka_network_requestmetrics_totaltimems", "request quantile",
				"Milliseconds from the arrival of a request to its response. It also has the counters " +
					"`_count` and `_sum`. A Produce, Fetch or OffsetCommit request counts as 0 ms if it " +
					"completes in the event loop iteration in which it arrived."},
		},
	},
	{
		title: "Traffic",
		intro: "These metrics count the traffic of clients and followers, without the writes of " +
			"coordinators. A series without a `topic` label is the total of the node.",
		metrics: []metric{
			{"kafka_server_brokertopicmetrics_bytesin_total", "topic",
				"Bytes of record batches from producers."},
			{"kafka_server_brokertopicmetrics_bytesout_total", "topic",
				"Bytes of record batches sent to consumers."},
			{"kafka_server_brokertopicmetrics_messagesin_total", "topic", "Records from producers."},
			{"kafka_server_brokertopicmetrics_totalproducerequests_total", "topic",
				"Produce requests, counted once per partition."},
			{"kafka_server_brokertopicmetrics_failedproducerequests_total", "topic",
				"Failed Produce requests, counted once per partition."},
			{"kafka_server_brokertopicmetrics_totalfetchrequests_total", "topic",
				"Fetch requests, counted once per partition, except for the idle ones of a fetch session."},
			{"kafka_server_brokertopicmetrics_failedfetchrequests_total", "topic",
				"Failed Fetch requests, counted once per partition."},
			{"kafka_server_brokertopicmetrics_replicationbytesin_total", "",
				"Bytes fetched from leaders."},
			{"kafka_server_brokertopicmetrics_replicationbytesout_total", "", "Bytes sent to followers."},
		},
	},
	{
		title: "Connections, security and quotas",
		intro: "See [security](../operate/security.md).",
		metrics: []metric{
			{"kafka_server_socket_server_metrics_connection_count", "listener", "Open connections."},
			{"kafka_server_socket_server_metrics_connection_creation_total", "listener",
				"Accepted connections."},
			{"kafka_server_socket_server_metrics_successful_authentication_total", "",
				"Successful SASL authentications."},
			{"kafka_server_socket_server_metrics_failed_authentication_total", "",
				"Failed SASL authentications."},
			{"kafka_server_socket_server_metrics_successful_reauthentication_total", "",
				"Successful SASL re-authentications."},
			{"kafka_server_socket_server_metrics_expired_connections_killed_count", "",
				"Connections closed since startup because their SASL session had expired."},
			{"odradek_connection_memory_bytes", "", "Estimated memory of the connections."},
			{"odradek_connections_shed_total", "",
				"Connections closed because the node was at its limit of memory or file descriptors " +
					"for connections."},
			{"odradek_tls_handshakes_total", "result",
				"TLS handshakes of inbound and outbound connections that `succeeded` or `failed`."},
			{"odradek_tls_certificate_expiry_timestamp_seconds", "listener",
				"The earliest expiry in the listener's certificate chains, in Unix time."},
			{"odradek_authorization_denied_total", "",
				"Denied operations, including those that the audit log dropped."},
			{"odradek_throttles_total", "quota", "Times that a quota throttled a client."},
			{"odradek_throttle_time_ms_total", "quota", "Milliseconds for which clients were throttled."},
			{"odradek_client_throttle_time_ms_total", "quota user client_id ip",
				"Milliseconds for which one user, client ID or IP address was throttled. A series ends " +
					"10 to 20 minutes after its quota was last used."},
			{"odradek_throttled_connections", "", "Connections that are being throttled."},
		},
	},
	{
		title: "Node",
		intro: "A node runs one [event loop](../internals/architecture.md) per shard. It also " +
			"reports the usual `process_` and `go_` metrics for CPU, memory and I/O, including " +
			"`process_open_fds` and `process_max_fds`.",
		metrics: []metric{
			{"odradek_build_info", "version go_version", "Always 1."},
			{"odradek_ready", "", "1 while `/readyz` succeeds."},
			{"odradek_unresponsive_shards", "", "Shards that have not responded for 5 s."},
			{"odradek_loop_longest_turn_ms", "shard",
				"The longest turn of the event loop in the last one to two minutes. Every connection " +
					"of the shard may wait this long. CPU throttling and a busy machine also lengthen a " +
					"turn."},
			{"odradek_loop_slow_turns_total", "shard",
				"Turns of 100 ms or more. The longest of each minute is logged as `slow turn of the " +
					"event loop`, with its `longest_step`."},
			{"odradek_clock_deletion_suspended", "",
				"1 while the clock is not trusted, which suspends time-based deletion."},
			{"odradek_clock_disagrees", "",
				"1 while this node's clock is more than 15 minutes from the majority's, or no clock has " +
					"a majority."},
			{"odradek_clock_offset_seconds", "",
				"How far the system clock is ahead of the nodes that contradict it, or else of the " +
					"earliest clock, by which data expires."},
			{"odradek_clock_steps_total", "", "Jumps of the clock that the node has accepted."},
		},
	},
	{
		title: "Memory",
		intro: "The limits follow the memory limit of the node; see " +
			"[troubleshooting](../operate/troubleshoot.md).",
		metrics: []metric{
			{"odradek_unsent_response_bytes", "",
				"Memory of the responses that sockets have not accepted yet."},
			{"odradek_metadata_memory_bytes", "",
				"Estimated memory of this node's metadata and replicas."},
			{"odradek_metadata_memory_limit_bytes", "",
				"The effective `metadata.memory.max.bytes`, or 0 without a limit."},
			{"odradek_metadata_memory_rejections_total", "",
				"Requests that this node, as the controller, rejected for lack of metadata memory."},
			{"odradek_client_state_bytes", "kind",
				"Estimated memory of the state that clients accumulate. The kinds are `producers`, " +
					"`transactions`, `groups`, `share_state`, `quotas` and `segments`, and the caches " +
					"`fetch_sessions`, `responses` and `metrics`."},
			{"odradek_client_state_rejections_total", "kind",
				"Additions to the client state that did not fit."},
			{"odradek_client_state_limit_bytes", "", "The effective `client.state.max.bytes`."},
			{"odradek_client_state_full_shards", "",
				"Shards that have rejected more than a cache entry in the last minute."},
		},
	},
	{
		title: "Replicas",
		intro: "Each node reports its own replicas.",
		metrics: []metric{
			{"kafka_server_replicamanager_partitioncount", "", "Replicas on this node."},
			{"kafka_server_replicamanager_leadercount", "", "Partitions that this node leads."},
			{"kafka_server_replicamanager_offlinereplicacount", "",
				"Replicas on this node that are offline."},
			{"kafka_server_replicamanager_underreplicatedpartitions", "",
				"Partitions that this node leads and whose ISR is smaller than their replication " +
					"factor. Replicas that a reassignment is adding do not count."},
			{"kafka_server_replicamanager_underminisrpartitioncount", "",
				"Partitions that this node leads and whose ISR is smaller than `min.insync.replicas`."},
			{"kafka_server_replicamanager_atminisrpartitioncount", "",
				"Partitions that this node leads and whose ISR has exactly the minimum size."},
			{"kafka_server_replicamanager_reassigningpartitions", "",
				"Partitions that this node leads and that are being reassigned."},
			{"kafka_server_replicamanager_isrshrinks_total", "",
				"Times that the ISR of a partition shrank while this node led it."},
			{"kafka_server_replicamanager_isrexpands_total", "",
				"Times that the ISR of a partition grew while this node led it."},
			{"odradek_out_of_sync_replicas", "", "Replicas on this node that make `/insyncz` fail."},
		},
	},
	{
		title: "Controller and quorum",
		intro: "The `kafka_controller_kafkacontroller_` metrics are 0 except on the active " +
			"controller, so you can sum them over the nodes.",
		metrics: []metric{
			{"kafka_controller_kafkacontroller_activecontrollercount", "", "1 on the active controller."},
			{"kafka_controller_kafkacontroller_offlinepartitionscount", "",
				"Partitions without a leader."},
			{"kafka_controller_kafkacontroller_preferredreplicaimbalancecount", "",
				"Partitions whose leader is not the preferred leader."},
			{"kafka_controller_kafkacontroller_globaltopiccount", "", "Topics in the cluster."},
			{"kafka_controller_kafkacontroller_globalpartitioncount", "", "Partitions in the cluster."},
			{"kafka_controller_kafkacontroller_activebrokercount", "",
				"Registered brokers that are not fenced."},
			{"kafka_controller_kafkacontroller_fencedbrokercount", "",
				"Registered brokers that are fenced."},
			{"kafka_controller_controllerstats_uncleanleaderelections_total", "",
				"Unclean leader elections while this node was the active controller. Each may have " +
					"lost records."},
			{"odradek_leader_elections_total", "",
				"Partition leader elections while this node was the active controller."},
			{"kafka_server_raftmetrics_current_leader", "", "The node ID of the quorum leader, or -1."},
			{"kafka_server_raftmetrics_current_epoch", "",
				"The epoch of the quorum. Each election increases it."},
			{"kafka_server_raftmetrics_high_watermark", "", "The high watermark of the metadata log."},
			{"odradek_quorum_has_leader", "",
				"1 while this node is the quorum leader or is in contact with it."},
			{"odradek_quorum_history_conflicts_total", "",
				"Times that this node rejected a peer with another metadata history."},
			{"odradek_metadata_stalled", "", "1 while this node cannot apply metadata."},
			{"odradek_metadata_recovering", "",
				"1 while this node recovers corrupt metadata from the quorum, and cannot lead it."},
		},
	},
	{
		title: "Disks and files",
		intro: "The label `directory` is present only if the node has several open [log " +
			"directories](../operate/disks.md). The inode counts are absent if the file system has " +
			"no limit.",
		metrics: []metric{
			{"kafka_log_logmanager_offlinelogdirectorycount", "", "Log directories that have failed."},
			{"kafka_log_logmanager_logdirectoryoffline", "logdirectory",
				"1 if the log directory has failed."},
			{"odradek_disk_free_bytes", "directory", "Free space of the file system."},
			{"odradek_disk_total_bytes", "directory",
				"Used plus free space of the file system, without the blocks that it reserves for root."},
			{"odradek_disk_kept_aside_bytes", "directory",
				"Space that the node has reserved for when the disk is full."},
			{"odradek_disk_full", "directory",
				"1 while the disk counts as full, also for lack of inodes."},
			{"odradek_disk_stalled", "directory",
				"1 while the directory has completed no I/O for `log.dir.stall.timeout.ms`."},
			{"odradek_disk_free_inodes", "directory", "Free inodes of the file system."},
			{"odradek_disk_total_inodes", "directory", "Inodes of the file system."},
			{"odradek_disk_kept_aside_inodes", "directory", "Inodes that the node has reserved."},
			{"odradek_disk_out_of_inodes", "directory", "1 while too few inodes are free."},
			{"odradek_journal_commits_total", "", "Commits of the journal."},
			{"odradek_journal_commit_time_ms_total", "",
				"Milliseconds spent in commits. Divide it by the commits to get the flush latency of " +
					"the disk."},
			{"odradek_journal_written_bytes_total", "", "Bytes written to the journal."},
			{"odradek_journal_staged_bytes", "", "Bytes that wait for a commit."},
			{"odradek_journal_waiting_appends", "", "Appends that wait for space in the journal."},
			{"odradek_files_open", "", "Open files in the log directories."},
			{"odradek_files_limit", "",
				"The file descriptors that log directories may use. A full cache of segments takes up " +
					"to 85% of them."},
			{"odradek_files_exhausted_total", "",
				"Calls that failed because no file descriptor was free."},
			{"odradek_files_copied_fetch_bytes_total", "",
				"Bytes that fetches copied because unread responses held their whole share of files. " +
					"Raise the open file limit if it keeps growing."},
		},
	},
	{
		title: "Corruption and repair",
		intro: "See [disks](../operate/disks.md).",
		metrics: []metric{
			{"odradek_scrub_read_bytes_total", "", "Bytes that the background scrub has read."},
			{"odradek_scrub_passes_total", "shard", "Completed passes of the scrub."},
			{"odradek_scrub_completed_timestamp_seconds", "shard",
				"When the scrub last completed a pass, in Unix time."},
			{"odradek_corruptions_total", "", "Corruptions detected."},
			{"odradek_corrupt_replicas", "", "Replicas that await verification or repair."},
			{"odradek_replicas_awaiting_verification", "",
				"Logs that are kept until the leader's log has been verified."},
			{"odradek_stray_logs", "", "Directories that were set aside and await an operator."},
			{"odradek_repairs_total", "method",
				"Repairs, by the method `batch`, `replica`, `index`, `snapshot`, `node-file` or " +
					"`metadata`."},
			{"odradek_files_rebuilt_total", "kind",
				"Corrupt or missing files that were rebuilt. The kinds are `segment`, `offset_index`, " +
					"`time_index`, `transaction_index`, `producer_snapshot`, `leader_epochs`, " +
					"`partition_metadata` and `journal`."},
			{"odradek_replica_fetch_rejected_total", "",
				"Invalid fetch responses that this follower rejected."},
		},
	},
	{
		title: "Topics and groups",
		intro: "A node reports the groups that it coordinates, of all types. To compute their " +
			"lag, it requests the end offsets from the partition leaders. With an authorizer, its " +
			"principal needs the Describe permission on those topics.",
		metrics: []metric{
			{"kafka_log_log_size", "topic partition", "Size of the replica on this node, in bytes."},
			{"kafka_topic_partitions", "topic", "Partitions of the topic. Every broker reports it."},
			{"kafka_topic_partition_oldest_offset", "topic partition",
				"The start offset of a partition that this node leads."},
			{"kafka_topic_partition_current_offset", "topic partition",
				"The high watermark of a partition that this node leads."},
			{"kafka_consumergroup_members", "consumergroup", "Members of the group."},
			{"kafka_consumergroup_current_offset", "consumergroup topic partition",
				"The committed offset, including a commit that is still being replicated. A share " +
					"group reports its start offset."},
			{"kafka_consumergroup_lag", "consumergroup topic partition",
				"Offsets left to read, for every partition of the group's topics. It is 0 if only " +
					"transaction markers and aborted records remain."},
			{"odradek_offsets_scrape_success", "",
				"0 if a group or share coordinator could not be read."},
			{"odradek_metrics_unknown_lags", "",
				"Reported offsets without a lag, usually because the partition's leader did not " +
					"respond."},
		},
	},
	{
		title: "Omitted series",
		intro: "Clients can create any number of groups, topics and client IDs, so a node limits " +
			"their series. Totals without these labels always cover everything. A sum over groups or " +
			"topics is complete only while these gauges are 0.",
		metrics: []metric{
			{"odradek_metrics_omitted_groups", "",
				"Groups that are omitted, beyond `metrics.max.groups` or for lack of memory. Groups " +
					"with members are kept first, from small to large, and then those that committed " +
					"last."},
			{"odradek_metrics_omitted_group_offsets", "",
				"Offsets that are omitted, usually because of `metrics.max.group.offsets`. A group " +
					"has all of its offsets or none."},
			{"odradek_metrics_omitted_topics", "",
				"Topics beyond `metrics.max.partitions`. Topics are kept in the order of their names."},
			{"odradek_metrics_omitted_series", "",
				"Series of throttled clients and share groups beyond 10,000 per metric. The largest " +
					"values are kept."},
		},
	},
	{
		title: "Queues",
		intro: "The metrics with a `group` label cover the [share " +
			"partitions](../guides/queues.md) in this node's memory, so a group without consumers " +
			"drops out.",
		metrics: []metric{
			{"odradek_share_backlog_records", "group", "Records that the group has not finished."},
			{"odradek_share_acquired_records", "group", "Records that consumers have acquired."},
			{"odradek_share_delayed_records", "group", "Records that wait for their next delivery."},
			{"odradek_share_archiving_records", "group",
				"Records that wait for their dead letter to be written."},
			{"odradek_share_ranges", "group", "Ranges of offsets whose state is held in memory."},
			{"odradek_share_deliveries_total", "", "Records delivered."},
			{"odradek_share_redeliveries_total", "", "Records delivered again."},
			{"odradek_share_expired_locks_total", "", "Records whose acquisition lock expired."},
			{"odradek_share_expired_records_total", "",
				"Records that a share group skipped because they were deleted before it finished them."},
			{"odradek_share_acknowledgements_total", "type",
				"Records acknowledged as `accept`, `release`, `reject`, `renew` or `gap`."},
			{"odradek_share_sessions", "", "Open share sessions."},
			{"odradek_share_sessions_lost_total", "", "Share sessions that a disconnect ended."},
			{"odradek_share_partitions", "", "Share partitions in memory."},
			{"odradek_share_partition_loads_total", "", "Loads of share partitions."},
			{"odradek_share_state_write_time_ms", "quantile",
				"Milliseconds that this node's partition leaders take to write share state, including " +
					"retries. It also has the counters `_count` and `_sum`."},
			{"odradek_share_state_write_errors_total", "", "Failed writes of share state."},
			{"odradek_share_state_keys", "",
				"Share partitions that this node's share coordinators store."},
			{"odradek_share_state_pruned_records_total", "",
				"Records that this node's share coordinators have pruned."},
			{"odradek_dead_letters_written_total", "", "Dead letters written."},
			{"odradek_dead_letters_without_copy_total", "",
				"Dead letters that lack the requested copy, because the record was too large or had " +
					"been deleted."},
			{"odradek_dead_letter_write_errors_total", "",
				"Failed writes of dead letters. They are retried."},
		},
	},
	{
		title: "Tiered storage",
		intro: "These metrics appear once a topic is [tiered or backed " +
			"up](../operate/tiered-storage.md). A node reports the partitions that it leads.",
		metrics: []metric{
			{"kafka_server_brokertopicmetrics_remotelogsizebytes", "topic", "Bytes in the object store."},
			{"kafka_server_brokertopicmetrics_remotelogmetadatacount", "topic",
				"Segments in the object store."},
			{"kafka_server_brokertopicmetrics_remotecopylagbytes", "topic",
				"Bytes of closed local segments that are not uploaded."},
			{"kafka_server_brokertopicmetrics_remotecopylagsegments", "topic",
				"Closed local segments that are not uploaded."},
			{"kafka_server_brokertopicmetrics_remotedeletelagbytes", "topic",
				"Bytes of expired remote segments that are not deleted."},
			{"kafka_server_brokertopicmetrics_remotedeletelagsegments", "topic",
				"Expired remote segments that are not deleted."},
			{"kafka_server_brokertopicmetrics_remotecopybytes_total", "topic", "Bytes uploaded."},
			{"kafka_server_brokertopicmetrics_remotecopyrequests_total", "topic", "Uploads of segments."},
			{"kafka_server_brokertopicmetrics_remotecopyerrors_total", "topic", "Failed uploads."},
			{"kafka_server_brokertopicmetrics_remotefetchbytes_total", "topic",
				"Bytes downloaded. A read from the cache is not a download."},
			{"kafka_server_brokertopicmetrics_remotefetchrequests_total", "topic",
				"Downloads of segments."},
			{"kafka_server_brokertopicmetrics_remotefetcherrors_total", "topic", "Failed downloads."},
			{"kafka_server_brokertopicmetrics_remotedeleterequests_total", "topic",
				"Deletions of remote segments."},
			{"kafka_server_brokertopicmetrics_remotedeleteerrors_total", "topic", "Failed deletions."},
			{"odradek_remote_requests_total", "",
				"Requests to the store for this node's partitions, including retries."},
			{"odradek_remote_failed_requests_total", "",
				"Requests to the store that timed out, or were throttled or denied."},
			{"odradek_remote_pending_records", "topic",
				"Records that are only local, including the active segment. All local records count " +
					"until the leader has read the manifest."},
			{"odradek_remote_pending_bytes", "topic", "Bytes of the records that are only local."},
			{"odradek_remote_pending_age_milliseconds", "topic partition",
				"How long the oldest record that is only local has waited on this leader."},
			{"odradek_remote_overdue_partitions", "", "Partitions that exceed their loss window."},
			{"odradek_remote_failing_partitions", "",
				"Partitions that cannot be uploaded, offloaded or recovered."},
			{"odradek_remote_cache_bytes", "", "Bytes of downloaded segments in the cache."},
			{"odradek_remote_copy_throttle_milliseconds_total", "",
				"Time that uploads have waited for their quota."},
			{"odradek_remote_fetch_throttle_milliseconds_total", "",
				"Time that downloads have waited for their quota."},
			{"odradek_remote_owner", "",
				"1 once the active controller has confirmed that the cluster owns the store. Only that " +
					"node reports it."},
			{"odradek_remote_controller_failing", "",
				"1 while the active controller cannot update the store. Only that node reports it."},
			{"odradek_remote_deleted_topics", "",
				"Deleted topics that are in their grace period or being purged. Only the active " +
					"controller reports it."},
			{"odradek_remote_purged_topics_total", "",
				"Topics that the active controller has purged. Only that node reports it."},
		},
	},
	{
		title: "Healing",
		intro: "Only the active controller reports the metrics of " +
			"[self-healing](../operate/scale.md). Its counters start at 0 after a failover.",
		metrics: []metric{
			{"odradek_healing_mode", "mode", "1 for the effective mode."},
			{"odradek_healing_state", "state", "1 for the current state."},
			{"odradek_healing_moves", "reason", "Moves in flight."},
			{"odradek_healing_moves_total", "reason outcome",
				"Moves that were `completed` or `cancelled`."},
			{"odradek_healing_move_remaining_bytes", "topic partition reason",
				"Bytes that a move in flight has yet to replicate."},
			{"odradek_healing_planned_moves", "", "Partitions that wait to move."},
			{"odradek_healing_remaining_bytes", "",
				"Bytes that the planned moves and those in flight have yet to replicate."},
			{"odradek_healing_obstacles", "kind",
				"Obstacles to healing. `odradek cluster healing` prints their remedies. The kinds are " +
					"`no_broker`, `no_space`, `disk_full`, `no_leader`, `excluded`, `pinned`, " +
					"`operator_move`, `stalled_move`, `no_report`, `lost_voter`, `mass_failure` and " +
					"`mixed_versions`."},
			{"odradek_healing_pause_remaining_seconds", "", "Time left of a maintenance pause, or 0."},
		},
	},
	{
		title: "Client telemetry",
		intro: "With `telemetry.enable`, a node also serves the gauges and sums that clients " +
			"push. For example, `org.apache.kafka.producer.record.send.total` becomes " +
			"`kafka_client_producer_record_send_total`. Its labels are the client's attributes, " +
			"`user`, `client_id` and `client_instance_id`. A push is kept for three push intervals " +
			"or one minute, whichever is longer.",
		metrics: []metric{
			{"odradek_telemetry_clients", "", "Clients whose latest push is kept, at most 16,384."},
			{"odradek_telemetry_pushes_total", "", "Pushes received."},
			{"odradek_telemetry_dropped_series_total", "",
				"Series that exceeded a limit. The text of one client may take 1 MiB. That of all " +
					"clients may take 32 MiB, or 1/32 of the memory limit if that is less."},
		},
	},
}

// otherPrograms have their names, types and descriptions in the file that writes their metrics.
var otherPrograms = []struct {
	title, intro, file, prefix string
	labels                     map[string]string
}{
	{
		title:  "Schema registry",
		intro:  "The [registry](../guides/schemas.md) serves these at `/metrics` on its own address.",
		file:   "schema/registry/api/monitoring.go",
		prefix: "odradek_registry_",
		labels: map[string]string{"requests_total": "status"},
	},
	{
		title: "Connectors",
		intro: "Connect workers and `connect run` [serve these](../operate/monitor.md#connectors) for " +
			"their own tasks. Every series of a task also has the labels `connector` and `task`. " +
			"Counters start from 0 when a task moves, or when you restart or reconfigure its connector.",
		file:   "connect/worker/metrics.go",
		prefix: "odradek_connect_",
		labels: map[string]string{"task_state": "state"},
	},
	{
		title: "Streams",
		intro: "A [streams application](../guides/streams-operations.md) serves these with " +
			"`App.MetricsHandler`. Every series also has the label `application`.",
		file:   "streams/prometheus.go",
		prefix: "odradek_streams_",
		labels: map[string]string{"state": "state", "task_lag": "task state",
			"task_waiting": "task state", "task_stream_time_seconds": "task state"},
	},
}
