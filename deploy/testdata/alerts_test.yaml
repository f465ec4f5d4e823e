# For `promtool test rules`. Samples are a minute apart. Each fault begins at minute 10, and its
# alert must be silent a minute before it is due.
rule_files: [../helm/monitoring/alerts.yaml]
tests:
  - name: NodeDown
    interval: 1m
    input_series:
      - series: up{job="odradek",instance="a"}
        values: 1x9 0x60
    alert_rule_test:
      - {alertname: OdradekNodeDown, eval_time: 11m}
      - alertname: OdradekNodeDown
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a cannot be scraped.
              description: Check that the process is running, and read its log.

  - name: NoTargets
    interval: 1m
    input_series:
      - series: up{job="odradek",instance="a"}
        values: 1x9 stale
    alert_rule_test:
      - {alertname: OdradekNoTargets, eval_time: 14m}
      - alertname: OdradekNoTargets
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Prometheus has no Odradek targets.
              description: Check that the nodes exist and that the job name starts with odradek.

  - name: NodeNotReady
    interval: 1m
    input_series:
      - series: odradek_ready{job="odradek",instance="a"}
        values: 1x9 0x60
    alert_rule_test:
      - {alertname: OdradekNodeNotReady, eval_time: 14m}
      - alertname: OdradekNodeNotReady
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a is running but not ready.
              description: Its /readyz endpoint returns the reason.

  - name: NodeRestarting
    interval: 1m
    input_series:
      - series: process_start_time_seconds{job="odradek",instance="a"}
        values: 1x6 2 3 4 5x60
    alert_rule_test:
      - {alertname: OdradekNodeRestarting, eval_time: 9m}
      - alertname: OdradekNodeRestarting
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a keeps restarting.
              description: Read its log, and check for out-of-memory kills.

  - name: BrokerFenced
    interval: 1m
    input_series:
      - series: kafka_controller_kafkacontroller_fencedbrokercount{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekBrokerFenced, eval_time: 14m}
      - alertname: OdradekBrokerFenced
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek}
            exp_annotations:
              summary: odradek has a fenced broker.
              description: Find it with `odradek cluster health`, and start or remove it.

  - name: All nodes are down
    interval: 1m
    input_series:
      - series: up{job="odradek",instance="a"}
        values: 1x9 0x60
      - series: up{job="odradek",instance="b"}
        values: 0x70
      - series: up{job="kafka"}
        values: 0x70
    alert_rule_test:
      - {alertname: OdradekNoActiveController, eval_time: 10m}
      - alertname: OdradekNoActiveController
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: odradek}
            exp_annotations:
              summary: odradek has no active controller.
              description: Start a majority of the voters, and check the network between them.

  - name: NoActiveController
    interval: 1m
    input_series:
      - series: kafka_controller_kafkacontroller_activecontrollercount{job="odradek",instance="a"}
        values: 1x9 0x60
      - series: kafka_controller_kafkacontroller_activecontrollercount{job="odradek",instance="b"}
        values: 0x70
      - series: kafka_controller_kafkacontroller_activecontrollercount{job="odradek-other",instance="c"}
        values: 1x70
    alert_rule_test:
      - {alertname: OdradekNoActiveController, eval_time: 10m}
      - alertname: OdradekNoActiveController
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: odradek}
            exp_annotations:
              summary: odradek has no active controller.
              description: Start a majority of the voters, and check the network between them.

  - name: QuorumUnstable
    interval: 1m
    input_series:
      - series: kafka_server_raftmetrics_current_epoch{job="odradek",instance="a"}
        values: 1 1+1x60
    alert_rule_test:
      - {alertname: OdradekQuorumUnstable, eval_time: 9m}
      - alertname: OdradekQuorumUnstable
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek}
            exp_annotations:
              summary: odradek has frequent controller elections.
              description: Check the voters for CPU throttling, slow disks and packet loss.

  - name: OfflinePartitions
    interval: 1m
    input_series:
      - series: kafka_controller_kafkacontroller_offlinepartitionscount{job="odradek",instance="a"}
        values: 0x9 2x60
    alert_rule_test:
      - {alertname: OdradekOfflinePartitions, eval_time: 10m}
      - alertname: OdradekOfflinePartitions
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: odradek}
            exp_annotations:
              summary: odradek has partitions without a leader.
              description: Start their replicas, or see `odradek cluster recover --help`.

  - name: UnderMinISR
    interval: 1m
    input_series:
      - series: kafka_server_replicamanager_underminisrpartitioncount{job="odradek",instance="a"}
        values: 0x9 2x60
    alert_rule_test:
      - {alertname: OdradekUnderMinISR, eval_time: 10m}
      - alertname: OdradekUnderMinISR
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: odradek}
            exp_annotations:
              summary: odradek has partitions that reject acks=all writes.
              description: Find the missing replicas with `odradek cluster health`.

  - name: UnderReplicated
    interval: 1m
    input_series:
      - series: kafka_server_replicamanager_underreplicatedpartitions{job="odradek",instance="a"}
        values: 0x9 2x60
    alert_rule_test:
      - {alertname: OdradekUnderReplicated, eval_time: 19m}
      - alertname: OdradekUnderReplicated
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek}
            exp_annotations:
              summary: odradek has under-replicated partitions.
              description: Find the lagging broker with `odradek cluster health`. Restart no others.

  - name: HealingBlocked
    interval: 1m
    input_series:
      - series: odradek_healing_obstacles{job="odradek",instance="a",kind="no_space"}
        values: 0x9 1x5 stale
      - series: odradek_healing_obstacles{job="odradek",instance="b",kind="no_space"}
        values: _x16 1x60 # the next active controller
      - series: odradek_healing_obstacles{job="odradek",instance="a",kind="mixed_versions"}
        values: 1x70
      - series: odradek_healing_obstacles{job="odradek",instance="a",kind="mass_failure"}
        values: 1x70
    alert_rule_test:
      - {alertname: OdradekHealingBlocked, eval_time: 24m}
      - alertname: OdradekHealingBlocked
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, kind: no_space}
            exp_annotations:
              summary: odradek cannot heal itself because of no_space.
              description: Run `odradek cluster healing` for the partitions and the remedy.

  - name: MassFailure
    interval: 1m
    input_series:
      - series: odradek_healing_obstacles{job="odradek",instance="a",kind="mass_failure"}
        values: 0x9 1x60
      - series: odradek_healing_obstacles{job="odradek",instance="a",kind="no_space"}
        values: 1x70
    alert_rule_test:
      - {alertname: OdradekMassFailure, eval_time: 14m}
      - alertname: OdradekMassFailure
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, job: odradek}
            exp_annotations:
              summary: odradek has so many brokers down that healing is paused.
              description: Check the network. If they are lost, raise cluster.healing.max.failed.percent.

  - name: HealingAwaitsUpgrade
    interval: 1m
    input_series:
      - series: odradek_healing_obstacles{job="odradek",instance="a",kind="mixed_versions"}
        values: 0x9 1x1500
      - series: odradek_healing_obstacles{job="odradek",instance="a",kind="no_space"}
        values: 1x1500
    alert_rule_test:
      - {alertname: OdradekHealingAwaitsUpgrade, eval_time: 1449m}
      - alertname: OdradekHealingAwaitsUpgrade
        eval_time: 1450m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek}
            exp_annotations:
              summary: odradek has had mixed versions for a day, and does not heal itself.
              description: Upgrade or remove the nodes that run Apache Kafka or an earlier release.

  - name: HealingMovesCancelled
    interval: 1m
    input_series:
      - series: odradek_healing_moves_total{job="odradek",reason="disk",outcome="cancelled"}
        values: 0x9 1+1x70
      - series: odradek_healing_moves_total{job="odradek-once",reason="disk",outcome="cancelled"}
        values: 0x9 8x70
      - series: odradek_healing_moves_total{job="odradek-once",reason="disk",outcome="completed"}
        values: 0+1x80
    alert_rule_test:
      - {alertname: OdradekHealingMovesCancelled, eval_time: 69m}
      - alertname: OdradekHealingMovesCancelled
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek}
            exp_annotations:
              summary: odradek keeps cancelling its own reassignments.
              description: Run `odradek cluster healing` for the causes.

  - name: UncleanElection
    interval: 1m
    input_series:
      - series: kafka_controller_controllerstats_uncleanleaderelections_total{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekUncleanElection, eval_time: 9m}
      - alertname: OdradekUncleanElection
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: odradek}
            exp_annotations:
              summary: odradek had an unclean leader election.
              description: Acknowledged records may be lost. Read the active controller's log.

  - name: LogDirectoryOffline
    interval: 1m
    input_series:
      - series: kafka_log_logmanager_offlinelogdirectorycount{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekLogDirectoryOffline, eval_time: 9m}
      - alertname: OdradekLogDirectoryOffline
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: odradek, instance: a}
            exp_annotations:
              summary: a has an offline log directory.
              description: Repair or replace the disk, and restart the node.

  - name: ReplicasOffline
    interval: 1m
    input_series:
      - series: kafka_server_replicamanager_offlinereplicacount{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekReplicasOffline, eval_time: 14m}
      - alertname: OdradekReplicasOffline
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a has offline replicas.
              description: Look for storage errors in its log.

  - name: DiskFull
    interval: 1m
    input_series:
      - series: odradek_disk_full{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekDiskFull, eval_time: 10m}
      - alertname: OdradekDiskFull
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: odradek, instance: a}
            exp_annotations:
              summary: a has a full disk and rejects writes.
              description: Enlarge the volume, lower retention or delete topics.

  - name: DiskSpaceLow
    interval: 1m
    input_series:
      - series: odradek_disk_free_bytes{job="odradek",instance="a"}
        values: 16x9 14x60
      - series: odradek_disk_total_bytes{job="odradek",instance="a"}
        values: 100x9 100x60
    alert_rule_test:
      - {alertname: OdradekDiskSpaceLow, eval_time: 19m}
      - alertname: OdradekDiskSpaceLow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a has less than 15 percent free disk space.
              description: Enlarge the volume, lower retention or delete topics.

  - name: DiskSlow
    interval: 1m
    input_series:
      - series: odradek_journal_commit_time_ms_total{job="odradek",instance="a"}
        values: 0+90x9 1010+200x60
      - series: odradek_journal_commits_total{job="odradek",instance="a"}
        values: 0+1x70
    alert_rule_test:
      - {alertname: OdradekDiskSlow, eval_time: 19m}
      - alertname: OdradekDiskSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a needs over 100 ms per journal commit.
              description: Check the disk's health and its IOPS and throughput limits.

  - name: Corruption
    interval: 1m
    input_series:
      - series: odradek_corruptions_total{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekCorruption, eval_time: 9m}
      - alertname: OdradekCorruption
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a has detected corrupt data.
              description: Check its disk, and confirm the repair in its log.

  - name: DiskStalled
    interval: 1m
    input_series:
      - series: odradek_disk_stalled{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekDiskStalled, eval_time: 10m}
      - alertname: OdradekDiskStalled
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: odradek, instance: a}
            exp_annotations:
              summary: a has a disk that does not complete I/O.
              description: Check the device or volume. The node resumes without a restart.

  - name: MetadataStalled
    interval: 1m
    input_series:
      - series: odradek_metadata_stalled{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekMetadataStalled, eval_time: 10m}
      - alertname: OdradekMetadataStalled
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: odradek, instance: a}
            exp_annotations:
              summary: a cannot apply metadata and has given up its roles.
              description: Check its disks and their free space. Its log names the cause.

  - name: MetadataRecovering
    interval: 1m
    input_series:
      - series: odradek_metadata_recovering{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekMetadataRecovering, eval_time: 14m}
      - alertname: OdradekMetadataRecovering
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a has not recovered its corrupt metadata from the quorum.
              description: Start all other voters, and check its disk.

  - name: MetadataHistoryConflict
    interval: 1m
    input_series:
      - series: odradek_quorum_history_conflicts_total{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekMetadataHistoryConflict, eval_time: 9m}
      - alertname: OdradekMetadataHistoryConflict
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: odradek, instance: a}
            exp_annotations:
              summary: a has met a node with another metadata history.
              description: Stop the nodes that run on empty directories, and mount their disks.

  - name: OutOfInodes
    interval: 1m
    input_series:
      - series: odradek_disk_out_of_inodes{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekOutOfInodes, eval_time: 10m}
      - alertname: OdradekOutOfInodes
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: odradek, instance: a}
            exp_annotations:
              summary: a has a disk without free inodes and rejects writes.
              description: Delete topics or unrelated files, or grow the file system.

  - name: InodesLow
    interval: 1m
    input_series:
      - series: odradek_disk_free_inodes{job="odradek",instance="a"}
        values: 16x9 14x60
      - series: odradek_disk_total_inodes{job="odradek",instance="a"}
        values: 100x9 100x60
    alert_rule_test:
      - {alertname: OdradekInodesLow, eval_time: 19m}
      - alertname: OdradekInodesLow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a has less than 15 percent free inodes.
              description: Delete topics or unrelated files, or grow the file system.

  - name: FileDescriptorsExhausted
    interval: 1m
    input_series:
      - series: odradek_files_exhausted_total{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekFileDescriptorsExhausted, eval_time: 9m}
      - alertname: OdradekFileDescriptorsExhausted
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a had no descriptor to open a file.
              description: Raise the limit on open files.

  - name: ClockDisagrees
    interval: 1m
    input_series:
      - series: odradek_clock_disagrees{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekClockDisagrees, eval_time: 10m}
      - alertname: OdradekClockDisagrees
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: odradek, instance: a}
            exp_annotations:
              summary: a has a clock that disagrees with other nodes.
              description: Time-based deletion is suspended. Synchronize the system clocks.

  - name: DeletionSuspended
    interval: 1m
    input_series:
      - series: odradek_clock_deletion_suspended{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekDeletionSuspended, eval_time: 10m}
      - alertname: OdradekDeletionSuspended
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a does not trust its clock, and deletes nothing by time.
              description: Check its system clock now. Unless other nodes contradict it, it is accepted after clock.probation.ms.

  - name: MetadataMemoryFull
    interval: 1m
    input_series:
      - series: odradek_metadata_memory_rejections_total{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekMetadataMemoryFull, eval_time: 9m}
      - alertname: OdradekMetadataMemoryFull
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a rejects new topics or other metadata for lack of memory.
              description: Its log names the node that is full, and the remedy.

  - name: ClientStateFull
    interval: 1m
    input_series:
      - series: odradek_client_state_full_shards{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekClientStateFull, eval_time: 9m}
      - alertname: OdradekClientStateFull
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a rejects new client state for lack of memory.
              description: Its log names the kind of state, the owner and the remedy.

  - name: ReplacementUnverified
    interval: 1m
    input_series:
      - series: odradek_replicas_awaiting_verification{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekReplacementUnverified, eval_time: 24m}
      - alertname: OdradekReplacementUnverified
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a keeps a replica because it cannot verify the leader's log.
              description: Read the leader's log. This replica may have the last intact copy.

  - name: StrayLogs
    interval: 1m
    input_series:
      - series: odradek_stray_logs{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekStrayLogs, eval_time: 39m}
      - alertname: OdradekStrayLogs
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a has logs that were set aside.
              description: Inspect the *-stray directories, and delete those that are not needed.

  - name: RemoteStorageFailing
    interval: 1m
    input_series:
      - series: odradek_remote_failing_partitions{job="odradek",instance="a"}
        values: 0x9 3x60
      - series: odradek_remote_controller_failing{job="odradek",instance="a"}
        values: 0x9 1x60
      - series: odradek_remote_controller_failing{job="odradek",instance="b"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekRemoteStorageFailing, eval_time: 19m}
      - alertname: OdradekRemoteStorageFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a cannot maintain remote storage.
              description: Its log has the cause and the remedy. Local disks fill up while uploads fail.
          - exp_labels: {severity: warning, job: odradek, instance: b}
            exp_annotations:
              summary: b cannot maintain remote storage.
              description: Its log has the cause and the remedy. Local disks fill up while uploads fail.

  - name: RemoteReadsFailing
    interval: 1m
    input_series:
      - series: kafka_server_brokertopicmetrics_remotefetcherrors_total{job="odradek",instance="a",topic="t"}
        values: 0x9 1+1x60
      - series: kafka_server_brokertopicmetrics_remotefetcherrors_total{job="odradek",instance="a",topic="once"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekRemoteReadsFailing, eval_time: 19m}
      - alertname: OdradekRemoteReadsFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a, topic: t}
            exp_annotations:
              summary: a cannot read t from remote storage.
              description: Check the object store, and run odradek remote verify.

  - name: RemoteUploadLagGrowing
    interval: 1m
    input_series:
      - series: kafka_server_brokertopicmetrics_remotecopylagbytes{job="odradek",instance="a",topic="t"}
        values: 0x9 100+100x60
      - series: kafka_server_brokertopicmetrics_remotecopylagbytes{job="odradek",instance="a",topic="burst"}
        values: 0x9 2000-100x20 0x40
    alert_rule_test:
      - {alertname: OdradekRemoteUploadLagGrowing, eval_time: 39m}
      - alertname: OdradekRemoteUploadLagGrowing
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a, topic: t}
            exp_annotations:
              summary: a uploads t more slowly than it grows.
              description: Check the object store, the copy quota and odradek transactions hanging.

  - name: LossWindowExceeded
    interval: 1m
    input_series:
      - series: odradek_remote_overdue_partitions{job="odradek",instance="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekLossWindowExceeded, eval_time: 14m}
      - alertname: OdradekLossWindowExceeded
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a has records that are overdue for upload.
              description: Run odradek remote describe and odradek transactions hanging.

  - name: RemoteStorageNotOwned
    interval: 1m
    input_series:
      - series: odradek_remote_owner{job="odradek",instance="a"}
        values: 1x9 0x60
    alert_rule_test:
      - {alertname: OdradekRemoteStorageNotOwned, eval_time: 19m}
      - alertname: OdradekRemoteStorageNotOwned
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: odradek has not confirmed that it owns its remote storage.
              description: Run odradek remote list. If another cluster is the owner, nothing is uploaded.

  - name: FileDescriptorsLow
    interval: 1m
    input_series:
      - series: process_open_fds{job="odradek",instance="a"}
        values: 89x9 91x60
      - series: process_max_fds{job="odradek",instance="a"}
        values: 100x9 100x60
    alert_rule_test:
      - {alertname: OdradekFileDescriptorsLow, eval_time: 14m}
      - alertname: OdradekFileDescriptorsLow
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a is running out of file descriptors.
              description: Raise the limit, or find the client that leaks connections.

  - name: CertificateExpiring
    interval: 1m
    input_series:
      - series: odradek_tls_certificate_expiry_timestamp_seconds{job="odradek",instance="a"}
        values: 1210170x70
    alert_rule_test:
      - {alertname: OdradekCertificateExpiring, eval_time: 9m}
      - alertname: OdradekCertificateExpiring
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a has a certificate that expires within 14 days.
              description: Replace the certificate files. No restart is needed.

  - name: ConsumerGroupStalled
    interval: 1m
    input_series:
      - series: kafka_consumergroup_lag{job="odradek",consumergroup="stuck",partition="0"}
        values: 0x9 5x60
      - series: kafka_consumergroup_current_offset{job="odradek",consumergroup="stuck",partition="0"}
        values: 1x70
      - series: kafka_consumergroup_members{job="odradek",consumergroup="stuck"}
        values: 1x70
      - series: kafka_consumergroup_lag{job="odradek",consumergroup="busy",partition="0"}
        values: 0x9 5x60
      - series: kafka_consumergroup_current_offset{job="odradek",consumergroup="busy",partition="0"}
        values: 1+1x70
      - series: kafka_consumergroup_members{job="odradek",consumergroup="busy"}
        values: 1x70
      - series: kafka_consumergroup_lag{job="odradek",consumergroup="empty",partition="0"}
        values: 0x9 5x60
      - series: kafka_consumergroup_current_offset{job="odradek",consumergroup="empty",partition="0"}
        values: 1x70
      - series: kafka_consumergroup_members{job="odradek",consumergroup="empty"}
        values: 0x70
      - series: kafka_consumergroup_lag{job="odradek",consumergroup="uncommitted",partition="0"}
        values: 0x9 5x60
      - series: kafka_consumergroup_members{job="odradek",consumergroup="uncommitted"}
        values: 1x70
      - series: kafka_consumergroup_lag{job="odradek",consumergroup="latest",partition="0"}
        values: 5x70
      - series: kafka_consumergroup_members{job="odradek",consumergroup="latest"}
        values: 1x70
    alert_rule_test:
      - {alertname: OdradekConsumerGroupStalled, eval_time: 24m}
      - alertname: OdradekConsumerGroupStalled
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, consumergroup: stuck}
            exp_annotations:
              summary: Group stuck has members and lag, but makes no progress.
              description: Check its consumers with `odradek groups describe`.
          - exp_labels: {severity: warning, job: odradek, consumergroup: uncommitted}
            exp_annotations:
              summary: Group uncommitted has members and lag, but makes no progress.
              description: Check its consumers with `odradek groups describe`.

  - name: MetricsOmitted
    interval: 1m
    input_series:
      - series: odradek_metrics_omitted_groups{job="odradek",instance="a"}
        values: 0x70
      - series: odradek_metrics_omitted_group_offsets{job="odradek",instance="a"}
        values: 0x9 5x60
    alert_rule_test:
      - {alertname: OdradekMetricsOmitted, eval_time: 24m}
      - alertname: OdradekMetricsOmitted
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a omits the metrics of some groups or topics.
              description: Delete unused groups and topics, or raise the `metrics.max.*` settings.

  - name: ConnectionsShed
    interval: 1m
    input_series:
      - series: odradek_connections_shed_total{job="odradek",instance="a"}
        values: 0x9 40x60
    alert_rule_test:
      - {alertname: OdradekConnectionsShed, eval_time: 9m}
      - alertname: OdradekConnectionsShed
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: odradek, instance: a}
            exp_annotations:
              summary: a closes connections for lack of memory or descriptors.
              description: Its log names the application that has the most, and the remedy.
      - {alertname: OdradekConnectionsShed, eval_time: 25m}

  - name: ConnectDown
    interval: 1m
    input_series:
      - series: up{job="connect",instance="a"}
        values: 1x9 0x60
      - series: up{job="connectivity",instance="b"}
        values: 1x9 0x60
    alert_rule_test:
      - {alertname: OdradekConnectDown, eval_time: 11m}
      - alertname: OdradekConnectDown
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, job: connect, instance: a}
            exp_annotations:
              summary: a runs connectors and cannot be scraped.
              description: Read its log. `connect run` exits once all its connectors have halted.

  - name: ConnectWorkerNotReady
    interval: 1m
    input_series:
      - series: odradek_connect_worker_ready{instance="a"}
        values: 1x9 0x60
    alert_rule_test:
      - {alertname: OdradekConnectWorkerNotReady, eval_time: 14m}
      - alertname: OdradekConnectWorkerNotReady
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: Worker a is not a member of its group.
              description: Read its log, and check that it can reach the brokers.

  - name: ConnectorHalted
    interval: 1m
    input_series:
      - series: odradek_connect_task_halted{connector="a"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekConnectorHalted, eval_time: 9m}
      - alertname: OdradekConnectorHalted
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, connector: a}
            exp_annotations:
              summary: Connector a or a part of it has halted.
              description: Run `odradek connect status`, which names the cause and the remedy.

  - name: ConnectorLostData
    interval: 1m
    input_series:
      - series: odradek_connect_losses_total{connector="a"}
        values: _x10 1x60
      - series: odradek_connect_losses_total{connector="fine"}
        values: 0x70
    alert_rule_test:
      - {alertname: OdradekConnectorLostData, eval_time: 9m}
      - alertname: OdradekConnectorLostData
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, connector: a}
            exp_annotations:
              summary: Connector a has reported a loss of data.
              description: Search its log for "data was lost". Restart it to clear this alert.

  - name: ConnectorFailing
    interval: 1m
    input_series:
      - series: odradek_connect_task_state{connector="failed",state="FAILED"}
        values: 0x9 1x60
      - series: odradek_connect_task_halted{connector="failed"}
        values: 0x70
      - series: odradek_connect_failures_total{connector="flapping"}
        values: 0x9 1+1x60
      - series: odradek_connect_task_halted{connector="flapping"}
        values: 0x70
      - series: odradek_connect_retries_total{connector="retrying"}
        values: 0x9 1+1x60
      - series: odradek_connect_task_halted{connector="retrying"}
        values: 0x70
      - series: odradek_connect_failures_total{connector="recovered"}
        values: 0x9 1+1x3 4x56
      - series: odradek_connect_task_halted{connector="recovered"}
        values: 0x70
      - series: odradek_connect_task_state{connector="paused",state="PAUSED"}
        values: 0x9 1x60
      - series: odradek_connect_task_halted{connector="paused"}
        values: 0x70
      - series: odradek_connect_task_state{connector="halted",state="FAILED"}
        values: 0x9 1x60
      - series: odradek_connect_task_halted{connector="halted"}
        values: 0x9 1x60
    alert_rule_test:
      - {alertname: OdradekConnectorFailing, eval_time: 19m}
      - alertname: OdradekConnectorFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, connector: failed}
            exp_annotations:
              summary: Connector failed or a part of it keeps failing.
              description: It is retried. Run `odradek connect status`, and read its log.
          - exp_labels: {severity: warning, connector: flapping}
            exp_annotations:
              summary: Connector flapping or a part of it keeps failing.
              description: It is retried. Run `odradek connect status`, and read its log.
          - exp_labels: {severity: warning, connector: retrying}
            exp_annotations:
              summary: Connector retrying or a part of it keeps failing.
              description: It is retried. Run `odradek connect status`, and read its log.

  - name: ConnectorRejectsRecords
    interval: 1m
    input_series:
      - series: odradek_connect_rejected_records_total{connector="new"}
        values: _x10 3x60
      - series: odradek_connect_rejected_records_total{connector="old"}
        values: 0x9 3x60
    alert_rule_test:
      - {alertname: OdradekConnectorRejectsRecords, eval_time: 9m}
      - alertname: OdradekConnectorRejectsRecords
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, connector: new}
            exp_annotations:
              summary: Connector new skips records.
              description: Read its log and its dead-letter topic.
          - exp_labels: {severity: warning, connector: old}
            exp_annotations:
              summary: Connector old skips records.
              description: Read its log and its dead-letter topic.
      - {alertname: OdradekConnectorRejectsRecords, eval_time: 30m}

  - name: MirrorDelayed
    interval: 1m
    input_series:
      - series: odradek_connect_delay_seconds{connector="a"}
        values: 0x9 61+60x60
      - series: odradek_connect_delay_seconds{connector="idle"}
        values: 0x70
    alert_rule_test:
      - {alertname: OdradekMirrorDelayed, eval_time: 14m}
      - alertname: OdradekMirrorDelayed
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, connector: a}
            exp_annotations:
              summary: Mirror a is more than a minute behind its source.
              description: Run `odradek connect status`, and check both clusters and their network.
